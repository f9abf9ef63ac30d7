package readme

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// lockCall is a call from the table in the lock guide's section "Wait for a lock".
type lockCall string

const (
	callAcquire          lockCall = "Acquire"
	callGiveUp           lockCall = "GiveUpWhenAlive"
	callTry              lockCall = "TryAcquire"
	callTryWithoutExpiry lockCall = "TryAcquire without WithClockExpiry"
	callDo               lockCall = "singleton.Do"
)

// run calls work under the lock as a new process, unless the call skips it.
func (c lockCall) run(ctx context.Context, client lockkit.Client, tick time.Time, work func()) error {
	const name, duration = "digest", 10 * time.Second

	var opts []lockkit.Option
	if c != callTryWithoutExpiry {
		opts = append(opts, lockkit.WithClockExpiry(5*time.Second))
	}
	locks, err := lockkit.New(client, "locks", opts...)
	if err != nil {
		return err
	}

	var lease *lockkit.Lease
	switch c {
	case callDo:
		_, err = singleton.Do(ctx, locks, job.Spec{Name: name, Lease: duration}, singleton.Due(tick, 0), func(context.Context, *singleton.Run) error {
			work()
			return nil
		})
		return err
	case callAcquire:
		lease, err = locks.Acquire(ctx, name, duration)
	case callGiveUp:
		lease, err = locks.Acquire(ctx, name, duration, lockkit.GiveUpWhenAlive())
	case callTry, callTryWithoutExpiry:
		lease, err = locks.TryAcquire(ctx, name, duration)
	}
	if err != nil {
		return err
	}

	work()
	return lease.Release(ctx)
}

// contention describes a holder and a second caller. Its times count from the holder's start.
type contention struct {
	works, arrives time.Duration
	crashes        bool // the holder crashes at the end of its work
}

// secondCallerWorks reports whether the second caller does the work if both processes use the call.
func (c contention) secondCallerWorks(t *testing.T, call lockCall) (worked bool) {
	t.Helper()
	db := dynamotest.New()
	if err := dynamotest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}

	var crashed atomic.Bool
	holderClient := db.Client(func(o *dynamodb.Options) {
		o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			if crashed.Load() {
				return nil, errors.New("crashed")
			}
			return db.Do(r)
		})
	})

	tick := time.Now()
	var holder sync.WaitGroup
	defer holder.Wait()
	holder.Go(func() {
		err := call.run(t.Context(), holderClient, tick, func() {
			time.Sleep(c.works)
			crashed.Store(c.crashes)
		})
		if err != nil && !crashed.Load() {
			t.Errorf("the holder failed: %v", err)
		}
	})

	time.Sleep(c.arrives)
	err := call.run(t.Context(), db.Client(), tick, func() { worked = true })
	abandoned := call == callTryWithoutExpiry && c.crashes && c.arrives == time.Hour
	if errors.Is(err, lockkit.ErrAbandoned) != abandoned {
		t.Errorf("got %v, want ErrAbandoned: %t", err, abandoned)
	}
	if err != nil && !abandoned && !errors.Is(err, lockkit.ErrHeld) {
		t.Fatal(err)
	}
	return worked
}

func TestLockGuideTableOfCalls(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct {
		contention
		worksWith []lockCall
	}{
		"during short work":           {contention{works: 2 * s, arrives: s}, []lockCall{callAcquire, callGiveUp}},
		"during long work":            {contention{works: 30 * s, arrives: s}, []lockCall{callAcquire}},
		"after the release":           {contention{works: s, arrives: 2 * s}, []lockCall{callAcquire, callGiveUp, callTry, callTryWithoutExpiry}},
		"before a crash":              {contention{works: 30 * s, arrives: s, crashes: true}, []lockCall{callAcquire}},
		"just after a crash":          {contention{works: s, arrives: 2 * s, crashes: true}, []lockCall{callAcquire, callGiveUp, callDo}},
		"within the lease and margin": {contention{works: s, arrives: 14 * s, crashes: true}, []lockCall{callAcquire, callGiveUp, callDo}},
		"after the lease and margin":  {contention{works: s, arrives: 17 * s, crashes: true}, []lockCall{callAcquire, callGiveUp, callTry, callDo}},
		"an hour after a crash":       {contention{works: s, arrives: time.Hour, crashes: true}, []lockCall{callAcquire, callGiveUp, callTry, callDo}},
	} {
		for _, call := range []lockCall{callAcquire, callGiveUp, callTry, callTryWithoutExpiry, callDo} {
			t.Run(name+"/"+string(call), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					want := slices.Contains(test.worksWith, call)
					if got := test.secondCallerWorks(t, call); got != want {
						t.Errorf("the second caller worked: %t, want %t", got, want)
					}
				})
			})
		}
	}
}
