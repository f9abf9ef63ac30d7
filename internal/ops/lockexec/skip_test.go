package lockexec

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestUntilDecidedSkipsOnlyForLiveHolder(t *testing.T) {
	const lease = 30 * time.Second
	for name, c := range map[string]struct {
		holds   time.Duration // 0 if the holder has just crashed
		timeout time.Duration
		want    singleton.Outcome // empty for a deadline error
		within  time.Duration
	}{
		"renews":      {holds: time.Hour, timeout: time.Hour, want: singleton.Skipped, within: lease/3 + watchInterval},
		"releases":    {holds: 2 * time.Second, timeout: time.Hour, want: singleton.Skipped, within: 2*time.Second + watchInterval},
		"crashed":     {timeout: time.Hour, want: singleton.Completed, within: lease},
		"interrupted": {timeout: 5 * time.Second, within: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				locks := heldLock(t, lease, c.holds)
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()

				began := time.Now()
				result, err := untilDecided(ctx, locks, "backup", func() (singleton.Result, error) {
					spec := job.Spec{Name: "backup", Lease: lease, Policy: job.SkipAtOnce}
					return singleton.Do(t.Context(), locks, spec, events.Tick{Source: events.KindManual}, func(context.Context, *singleton.Run) error { return nil })
				})

				if waited := time.Since(began); waited > c.within {
					t.Errorf("waited %s, want at most %s", waited, c.within)
				}
				if c.want == "" && !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got %v, want a deadline error", err)
				}
				if c.want != "" && (err != nil || result.Outcome != c.want) {
					t.Errorf("got %s, %v; want %s", result.Outcome, err, c.want)
				}
			})
		})
	}
}

// heldLock returns a table whose lock "backup" is held for the given time. With 0, its holder has just crashed.
func heldLock(t *testing.T, lease, holds time.Duration) *lockkit.LockTable {
	t.Helper()
	client := locktest.New().Client()
	if err := locktest.CreateTable(t.Context(), client, "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(client, "locks", lockkit.WithLogger(nil))
	if err != nil {
		t.Fatal(err)
	}

	if holds == 0 {
		if _, err := locktest.SimulateHolder(t.Context(), client, "locks", "backup", lease, "crashed"); err != nil {
			t.Fatal(err)
		}
		return locks
	}

	holder, err := locks.Acquire(t.Context(), "backup", lease)
	if err != nil {
		t.Fatal(err)
	}
	release := func() { _ = holder.Release(context.WithoutCancel(t.Context())) }
	time.AfterFunc(holds, release)
	t.Cleanup(release)
	return locks
}
