package period_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var (
	firstStart = time.Date(2030, time.March, 1, 0, 0, 0, 0, time.UTC)
	newDays    = period.Calendar{Unit: period.Day, TimeZone: "UTC", First: "2030-03-01"}
	months     = period.Calendar{Unit: period.Month, TimeZone: "UTC", First: "2030-03"}
	hours      = period.Calendar{Unit: period.Hour, TimeZone: "UTC", First: "2030-03-01T00"}
)

// runDeployed runs a tick as a deployed function does, and returns its outcome and the keys of its periods.
func runDeployed(w *singletontest.World, c period.Calendar, tick events.Tick) (singleton.Outcome, string) {
	spec := job.Spec{Name: "report", ExpectedInterval: time.Minute}
	var keys []string
	res, _ := singleton.Do(firstrun.With(w.T.Context(), spec.Name, ""), w.Process().Locks(), spec, tick, func(ctx context.Context, run *singleton.Run) error {
		return c.Each(ctx, run, func(_ context.Context, p period.Period) error {
			keys = append(keys, p.Key)
			return nil
		})
	})
	return res.Outcome, strings.Join(keys, " ")
}

func TestNewCalendarAsksOnlyIfItMayBeRenamed(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		calendar  period.Calendar
		tick, age time.Duration // the tick counts from the first period's start
		forced    bool
		want      singleton.Outcome
		keys      string
	}{
		"before the first period":        {newDays, -day, 0, false, singleton.Completed, ""},
		"forced within the first period": {newDays, day - time.Second, 0, true, singleton.Completed, ""},
		"after the first period":         {newDays, day + 4*time.Hour, 0, false, singleton.Completed, "2030-03-01"},
		"late retry":                     {newDays, day + 4*time.Hour, day - time.Second, false, singleton.Completed, "2030-03-01"},
		"old tick":                       {newDays, day + 4*time.Hour, day, false, singleton.NoStart, ""},
		"forced":                         {newDays, day + 4*time.Hour, 0, true, singleton.NoStart, ""},
		"first day after a month":        {months, 32*day - time.Second, 0, false, singleton.Completed, "2030-03"},
		"second day after a month":       {months, 32 * day, 0, false, singleton.NoStart, ""},
		"after the second period":        {hours, 2 * time.Hour, 0, false, singleton.NoStart, ""},
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				tick := events.Tick{Time: firstStart.Add(c.tick), Force: c.forced}
				time.Sleep(time.Until(tick.Time.Add(c.age)))

				if outcome, keys := runDeployed(w, c.calendar, tick); outcome != c.want || keys != c.keys {
					t.Fatalf("got %s with the periods %q, want %s with %q", outcome, keys, c.want, c.keys)
				}
				state, err := control.New(w.Process().Locks()).Look(w.T.Context(), "report")
				if err != nil {
					t.Fatal(err)
				}
				if got := state.NoStart.Calendar; c.want == singleton.NoStart && !got.Equal(firstStart) {
					t.Errorf("the lock advises the start %s, want %s", got, firstStart)
				}
			})
		})
	}
}

func TestRerunBeforeFirstPeriodEndsFails(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		tick := events.Tick{Time: firstStart.Add(time.Hour)}
		time.Sleep(time.Until(tick.Time))
		if outcome, _ := runDeployed(w, newDays, tick); outcome != singleton.Completed {
			t.Fatalf("the tick is %s, want completed", outcome)
		}

		tick.Force = true
		if outcome, _ := runDeployed(w, newDays, tick); outcome != singleton.Failed {
			t.Errorf("the rerun is %s, want failed", outcome)
		}
	})
}
