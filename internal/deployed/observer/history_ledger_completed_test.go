package observer_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

// The tick of 2m3s is the late delivery of the pause's last minute, unless that minute has its own run.
func TestLateTickAfterPauseCompletesItsMinute(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rejected, completed time.Duration
		want                []string
	}{
		"late delivery":         {completed: 123 * second},
		"after a longer pause":  {completed: 183 * second, want: []string{"1m0s paused"}},
		"after a rejected tick": {rejected: 90 * second, completed: 123 * second, want: []string{"1m0s paused"}},
		"usual delivery":        {completed: 178 * second, want: []string{"1m0s paused"}},
	} {
		t.Run(name, func(t *testing.T) {
			inMonitoring(t, func(f *stepped) {
				until(-30 * second)
				j := f.adopt("rate(1 minute)")
				f.fire(j, 58*second, nil)

				f.pause(j, c.completed-70*second)
				if c.rejected > 0 {
					f.fire(j, c.rejected, nil)
				}
				f.fire(j, c.completed, nil)

				f.wantMissed(j, c.want...)
			})
		})
	}
}

// A rerun from a direct invocation has no interval start, just like a job's first run.
func TestDirectRerunIsNotFirstCompletion(t *testing.T) {
	t.Parallel()
	for name, rerun := range map[string]time.Duration{"older tick": minute, "newest tick": 2 * minute} {
		t.Run(name, func(t *testing.T) {
			inMonitoring(t, func(f *stepped) {
				until(-30 * second)
				j := f.adopt("rate(1 minute)")
				f.Copies = func(events.Detail) int { return 0 }
				f.fire(j, 0, nil)
				f.Copies = nil
				f.fire(j, minute, nil)
				f.fire(j, 2*minute, nil)

				f.runManually(j, night.Add(rerun), true, nil)

				until(5 * minute) // after the retries of the first tick
				f.wantMissed(j)
			})
		})
	}
}

func TestLateEventOfForcedFirstRunListsEarlierTicks(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-30 * second)
		j := f.adopt("rate(1 minute)")
		until(minute)
		f.held = true
		f.runManually(j, night.Add(minute), true, nil)
		late := f.Held
		f.Held = nil
		f.fire(j, 2*minute, nil)

		f.Held = append(f.Held, late...)
		f.flush()

		until(5 * minute) // after the retries of the first tick
		f.wantMissed(j, "0s")
	})
}
