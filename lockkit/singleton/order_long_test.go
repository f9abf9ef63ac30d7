package singleton_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// waitsLong has the longest timeout of Lambda Managed Instances.
var waitsLong = job.Spec{Name: spec.Name, Policy: job.Wait, Lease: 2 * time.Minute, Timeout: 90 * time.Minute, WorkTime: 20 * time.Minute}

// waiting returns the number of runs that the lock lists.
func (w *world) waiting() int {
	w.Helper()
	state, err := control.New(w.process("operator").locks).Look(w.Context(), spec.Name)
	if err != nil {
		w.Fatal(err)
	}
	return len(state.Waiters)
}

// An entry lasts at most 15 minutes. If it lapsed, a newer tick could overtake and supersede its run.
// One in five responses is lost.
func TestTickOrderHoldsDuringLongWait(t *testing.T) {
	slow.SkipIfShort(t)
	const waiters = 9 // appending each renewal would fill the list
	inWorld(t, func(w *world) {
		ran := make(chan int, waiters+1)
		var runs sync.WaitGroup
		start := func(tick int, takes time.Duration) {
			p := w.process("")
			runs.Go(func() {
				res, err := w.invoke(p, waitsLong, w.scheduled(time.Duration(tick)*time.Second), func(ctx context.Context, run *singleton.Run) error {
					ran <- tick
					return sleepsFor(takes)(ctx, run)
				}, singleton.WithTickOrder())
				if err != nil || res.Outcome != singleton.Completed {
					t.Errorf("tick %d: %s, %v", tick, res.Outcome, err)
				}
			})
			time.Sleep(time.Second)
		}
		start(0, 35*time.Minute)
		for tick := waiters; tick > 0; tick-- {
			start(tick, 0)
		}
		var requests atomic.Int64
		w.db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer, Count: -1, Match: func(dynamotest.FaultRequest) bool {
			return requests.Add(1)%5 == 0
		}})
		for began := time.Now(); time.Since(began) < 34*time.Minute; time.Sleep(7 * time.Second) {
			if n := w.waiting(); n != waiters {
				t.Errorf("after %s, %d runs are listed, want %d", time.Since(began), n, waiters)
				break
			}
		}
		runs.Wait()
		close(ran)
		var order []int
		for tick := range ran {
			order = append(order, tick)
		}
		if fmt.Sprint(order) != "[0 1 2 3 4 5 6 7 8 9]" {
			t.Errorf("ran %v", order)
		}
	})
}

// The lock is free, but an older tick keeps waiting. Earlier releases leave expired entries behind.
func TestWaiterBehindOlderTickRenewsInFullList(t *testing.T) {
	inWorld(t, func(w *world) {
		older := func(until time.Time) types.AttributeValue {
			return plan.Waiter{Tick: w.due.UnixMilli(), Until: until.UnixMilli()}.Value()
		}
		list := &types.AttributeValueMemberL{Value: []types.AttributeValue{older(time.Now().Add(lambdalimit.Timeout))}}
		for range 15 {
			list.Value = append(list.Value, older(time.Now()))
		}
		w.put(lockkit.Item{"_type": s("LOCK"), "fence": n(7), lockitem.AttrWaiting: list})
		var run sync.WaitGroup
		defer run.Wait()
		run.Go(func() {
			res, err := w.invoke(w.process("a"), waitsLong, w.scheduled(time.Second), sleepsFor(0), singleton.WithTickOrder())
			if err != nil || res.Outcome != singleton.Completed {
				t.Errorf("%s, %v", res.Outcome, err)
			}
		})
		for began := time.Now(); time.Since(began) < lambdalimit.Timeout-time.Minute; {
			if time.Sleep(50 * time.Second); w.waiting() != 2 {
				t.Errorf("after %s, %d runs are listed, want 2", time.Since(began), w.waiting())
				return
			}
		}
	})
}
