package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// sweep calls work, which must do its reads and writes under the lease. The work must be safe to
// repeat, because sweep gets the lock if another sweep ends during the wait.
func sweep(ctx context.Context, locks *lockkit.LockTable, work func(context.Context, *lockkit.Lease) error) error {
	waiting, stopWaiting := context.WithTimeout(ctx, 35*time.Second) // one lease, plus earlier callers' work
	defer stopWaiting()
	lease, err := locks.Acquire(waiting, "sweeper", 30*time.Second, lockkit.GiveUpWhenAlive())
	if errors.Is(err, lockkit.ErrHeld) {
		return nil // another process is sweeping
	}
	if err != nil {
		return err
	}
	defer lease.Release(ctx)

	held, cancel := lease.Context(ctx) // canceled if the lease is lost
	defer cancel()
	return work(held, lease)
}

// Skip the work only after ErrHeld, because a deadline error can also mean that DynamoDB is
// unreachable. In a Lambda function, end the wait early enough to leave time for the work.
func ExampleGiveUpWhenAlive_sweep() {
	ctx := context.Background()
	client := locktest.New().Client() // an in-memory DynamoDB; use your own client and table
	if err := locktest.CreateTable(ctx, client, "locks", "pk", "sk"); err != nil {
		panic(err)
	}
	locks, err := lockkit.New(client, "locks")
	if err != nil {
		panic(err)
	}

	err = sweep(ctx, locks, func(_ context.Context, lease *lockkit.Lease) error {
		fmt.Println("holding", lease.Name())
		return nil
	})
	fmt.Println("error:", err)
	// Output:
	// holding sweeper
	// error: <nil>
}
