package observer_test

import (
	"slices"
	"testing"

	"github.com/solotick/solotick/internal/ops/dispatch"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// dueReasons returns why `solotick run --due` would not run each job that it lists.
func (f *stepped) dueReasons() (reasons []string) {
	f.Helper()
	client, jobs := f.Client()
	due, err := dispatch.DueTicks(f.Context(), client, jobs)
	f.Must(err)
	for _, d := range due {
		reasons = append(reasons, d.Reason)
	}
	return reasons
}

func TestDueTickIsNotRunWithinFlexibleWindow(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.Account.Adopted("export")
		f.Account.Schedule("due", nightlyCron, "export", "")["FlexibleTimeWindow"] = accounttest.Object{"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 60}
		f.check()
		f.fire(f.job("export"), 0, nil)
		until(day + 20*minute)
		if got := f.dueReasons(); !slices.Equal(got, []string{"delivering"}) {
			f.Errorf("got the reasons %q within the window", got)
		}
		until(day + 70*minute)
		if got := f.dueReasons(); !slices.Equal(got, []string{""}) {
			f.Errorf("got the reasons %q after the window", got)
		}
	})
}

func TestDueTickIsNotRunWhileItWaitsForLock(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(nightlyCron)
		f.fire(j, 0, nil)
		until(day - second)
		lease, err := f.Locks.Acquire(f.Context(), j.Spec.Name, minute)
		f.Must(err)
		f.Fire("due", night.Add(day))
		until(day + 2*second)
		if got := f.dueReasons(); !slices.Equal(got, []string{"attempted"}) {
			f.Errorf("got the reasons %q", got)
		}
		f.Must(lease.Release(f.Context()))
		f.Settle()
	})
}
