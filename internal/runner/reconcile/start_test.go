package reconcile_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

func asks(_ context.Context, run *singleton.Run) error {
	_, _, err := run.Interval()
	return err
}

func needsNoStart(context.Context, *singleton.Run) error { return nil }

func TestWaitingJobIsTriedOnceForEachTick(t *testing.T) {
	slow.SkipIfShort(t)
	for name, c := range map[string]struct {
		fn    function
		waits int // for each tick
	}{
		"long job":      {function{daily(time.Hour, 0), asks, nil}, 1},
		"partitions":    {function{daily(time.Hour, 3), asks, nil}, 3},
		"final handler": {function{daily(time.Hour, 3), needsNoStart, asks}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inStack(t, c.fn, func(t *testing.T, s *stack) {
				t.Helper()
				s.needsStart.Store(true)
				for i := range 3 {
					s.invoke(scheduled(time.Duration(i) * 24 * time.Hour))
					time.Sleep(time.Minute)
					s.wantInvocations(0, 24*time.Hour-time.Minute)

					if got, want := len(s.events(singleton.NoStart)), (i+1)*c.waits; got != want {
						t.Fatalf("after tick %d, %d runs have waited, want %d", i, got, want)
					}
					if state := s.look(); !state.WaitsForStart() || !state.NoStart.First.Equal(night) {
						t.Fatalf("after tick %d, the job has the wait %+v, want one since %s", i, state.NoStart, night)
					}
				}
				if seen := s.seen(); seen.failures > 0 {
					t.Errorf("%d invocations failed", seen.failures)
				}
				for _, run := range s.seen().ended {
					if run.Warning != "" {
						t.Errorf("warning: %s", run.Warning)
					}
				}

				// A handler that no longer asks runs at the next tick.
				s.update(func() { s.fn.work, s.fn.final = needsNoStart, nil })
				next := scheduled(72 * time.Hour)
				s.invoke(next)
				s.wantCompleted(next.Time, time.Minute)
			})
		})
	}
}
