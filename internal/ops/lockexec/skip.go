package lockexec

import (
	"context"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// watchInterval is the time between reads of a lock whose holder may have crashed.
const watchInterval = time.Second

// untilDecided repeats a skipped attempt unless the lock's holder proves to be alive. A run that has
// just crashed looks alive for half a lease, and this command may be its only retry.
//
// The policy job.SkipWhenAlive also waits for a renewal, but it acquires a released lock. Machines
// that share a crontab would then run a short command without a tick one after another.
func untilDecided(ctx context.Context, locks *lockkit.LockTable, name string, attempt func() (singleton.Result, error)) (singleton.Result, error) {
	for {
		result, err := attempt()
		if err != nil || result.Outcome != singleton.Skipped {
			return result, err
		}

		if alive, err := holderIsAlive(ctx, locks, name); alive || err != nil {
			return result, err
		}
	}
}

// holderIsAlive reports whether the lock's holder renews or releases the lock within half a lease.
func holderIsAlive(ctx context.Context, locks *lockkit.LockTable, name string) (bool, error) {
	first, err := locks.State(ctx, name)
	deadline := time.Now().Add(first.Lease / 2)

	state := first
	for err == nil && state.Held && state == first {
		if time.Now().After(deadline) {
			return false, nil
		}
		if !wait.For(ctx, watchInterval) {
			return false, ctx.Err()
		}
		state, err = locks.State(ctx, name)
	}
	return err == nil, err
}
