package observer_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

// The operator resumes a pause that has already expired. The tick of 2m3s is the late delivery of 1m0s.
func TestLateTickAfterPauseCompletesItsMinute(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-30 * second)
		j := f.adopt("rate(1 minute)")
		resume := f.pause(j, 20*second)
		f.fire(j, 58*second, nil)

		until(90 * second)
		resume()
		f.fire(j, 123*second, nil)

		until(5 * minute)
		f.wantMissed(j)
	})
}

// After the slow delivery of 45s, the tick of 2m5s resembles a late delivery of 1m0s.
func TestRejectedTickStaysListedAfterSlowDelivery(t *testing.T) {
	t.Parallel()
	for _, copies := range []int{0, 1} {
		inMonitoring(t, func(f *stepped) {
			until(-30 * second)
			j := f.adopt("rate(1 minute)")
			f.fire(j, 45*second, nil)

			f.pause(j, minute)
			f.Copies = func(events.Detail) int { return copies }
			f.fire(j, 65*second, nil)
			f.Copies = nil
			f.fire(j, 125*second, nil)

			f.wantMissed(j, "1m0s paused")
		})
	}
}

func TestRejectedTickStaysListedIfOnlyCheckSawPause(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-30 * second)
		j := f.adopt("rate(1 minute)")
		f.fire(j, 45*second, nil)

		f.Copies = func(events.Detail) int { return 0 }
		resume := f.pause(j, 0)
		f.check()
		f.fire(j, 65*second, nil)
		resume()
		f.Copies = nil
		f.fire(j, 125*second, nil)

		f.wantMissed(j, "1m0s paused")
	})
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
