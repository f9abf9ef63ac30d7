package cost

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// What the observer reads to find out whether a job is overdue, and what that costs.
func TestALookCostsWhatTheDocumentSays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for range 20 {
			time.Sleep(time.Minute)
			w.tick(time.Now().Truncate(time.Second), singleton.Completed, func(context.Context, *singleton.Run) error { return nil })
		}
		if err := w.history.Watch(t.Context(), report.Name, history.Watched{Rhythm: "rate(1 minute)", Since: time.Now(), Changed: time.Now()}); err != nil {
			t.Fatal(err)
		}
		w.lock.reset()
		w.keeper.reset()
		if _, err := control.New(w.locks).Look(t.Context(), report.Name); err != nil {
			t.Fatal(err)
		}
		if _, err := w.history.Watched(t.Context(), report.Name); err != nil {
			t.Fatal(err)
		}
		cron := w.lock.reads + w.keeper.reads
		if tick, err := w.history.Delivered(t.Context(), report.Name, time.Time{}); err != nil || tick.IsZero() {
			t.Fatal(tick, err)
		}
		rate := w.lock.reads + w.keeper.reads

		looks := float64(30*24*time.Hour/overdue.Every) / 1e6
		documented(t,
			fmt.Sprintf("| an invocation of 0.1 s, for all jobs | $%.3f |", looks*(invocation+0.1*job.DefaultMemoryMB/1024*gbSecond)),
			fmt.Sprintf("| %g read units for a job | $%.3f |", cron, looks*cron*readUnit),
			fmt.Sprintf("| %g read units for a job with a rate | $%.3f |", rate, looks*rate*readUnit),
		)
	})
}
