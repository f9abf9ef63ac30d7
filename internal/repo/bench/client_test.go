//go:build bench

package bench

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit"
)

// TestClientCost reports the cost of an acquire and a release, including the SDK.
func TestClientCost(t *testing.T) {
	locks, err := lockkit.New(clientOf(&stubEndpoint{}), lockTable)
	if err != nil {
		t.Fatal(err)
	}
	cycles := scaled[uint64](10_000, 10)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	start := cpu()
	for range cycles {
		if err := acquireAndRelease(t.Context(), locks, lockLease); err != nil {
			t.Fatal(err)
		}
	}
	each := (cpu() - start) / time.Duration(cycles)
	runtime.ReadMemStats(&after)
	report(t, row{
		usage, "acquire and release, including the SDK", "",
		fmt.Sprintf("%d µs CPU, %d B allocated", each.Microseconds(), (after.TotalAlloc-before.TotalAlloc)/cycles), control,
	})
}

func acquireAndRelease(ctx context.Context, locks *lockkit.LockTable, lease time.Duration) error {
	l, err := locks.Acquire(ctx, lockName, lease)
	if err != nil {
		return err
	}
	return l.Release(ctx)
}
