package sequence

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// copier is a handler that stores a record for each row of its interval.
type copier struct {
	delay time.Duration
	since func(*singleton.Run) time.Time
	key   func(*singleton.Run) any // joins the row's ID in the record's key
}

// failedStep returns the step after which the copier's records are wrong, or "".
func (c copier) failedStep(w *singletontest.World) (last Step) {
	stamps := map[int]time.Time{}
	records := map[[2]any]int{}
	handler := func(_ context.Context, run *singleton.Run) error {
		for id, stamp := range stamps {
			if due := stamp.Add(c.delay); due.After(c.since(run)) && !due.After(run.Tick) {
				records[[2]any{id, c.key(run)}] = id
			}
		}
		return nil
	}

	err := Run(Sample{
		Schedule: Every(time.Hour, time.Now()),
		Deliver:  InWorld(w, job.Spec{Name: "copy"}, func(*singletontest.Process) singleton.Work { return handler }),
		Rows:     Rows{Delay: c.delay, Insert: func(id int, stamp time.Time) { stamps[id] = stamp }},
		Check: func(s State) error {
			last = s.Step
			return s.CheckRows(slices.Collect(maps.Values(records)))
		},
	})
	if err == nil {
		return ""
	}
	w.T.Log(err)
	return last
}

func TestRunFindsEachMistakeAtItsStep(t *testing.T) {
	interval := runtest.Since
	lastHour := func(run *singleton.Run) time.Time { return run.Tick.Add(-time.Hour) }
	rowOnly := func(*singleton.Run) any { return nil }

	for name, tc := range map[string]struct {
		copier
		want Step
	}{
		"no mistake":           {copier{time.Minute, interval, rowOnly}, ""},
		"one hour for any run": {copier{time.Minute, lastHour, rowOnly}, MissedTicks},
		"no delay":             {copier{0, interval, rowOnly}, ManualTick},
		"token in the key":     {copier{time.Minute, interval, func(run *singleton.Run) any { return run.Token() }}, Retry},
		"tick in the key":      {copier{time.Minute, interval, func(run *singleton.Run) any { return run.Tick.Unix() }}, ForcedRerun},
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				if got := tc.failedStep(w); got != tc.want {
					w.T.Errorf("failed after %q, want %q", got, tc.want)
				}
			})
		})
	}
}
