package singleton

import (
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// WithTickOrder makes waiting runs acquire the lock oldest tick first. Without it, a newer tick
// can win and supersede the others, which loses work if the handler ignores [Run.Since].
//
// It applies to jobs with the Wait policy and no FinishWithin, except for forced runs and runs
// without a tick. It orders up to 16 waiting runs. A run that waits costs one more write, and
// six rejected writes per lease while an older tick waits. If a waiting run dies, it delays
// newer ticks until it would have stopped waiting.
func WithTickOrder() Option {
	return func(r *runner) { r.ordered = r.spec.Policy == job.Wait && r.spec.FinishWithin == 0 }
}

// maxWaiters limits the number of waiting runs listed on the lock item, to keep the item
// small.
const maxWaiters = 16

// errOlderWaits rejects an acquire in favor of an older tick.
var errOlderWaits = errors.New("singleton: an older tick is waiting for the lock")

// waiter is an entry of [lockkit.AttrWaiting]. Entries only delay an acquire, so a wrong clock
// or a missing entry cannot affect mutual exclusion.
type waiter struct{ tick, until int64 }

func (w waiter) value() types.AttributeValue {
	return &types.AttributeValueMemberM{Value: lockkit.Item{lockkit.AttrTick: attribute.Number(w.tick), wire.KeyUntil: attribute.Number(w.until)}}
}

// waiters returns the runs that item lists as waiting for the lock. It omits entries that are
// malformed or expired, or whose tick is already completed.
func waiters(item lockkit.Item, now time.Time) (live []waiter) {
	list, ok := item[lockkit.AttrWaiting].(*types.AttributeValueMemberL)
	if !ok {
		return nil
	}
	done, _ := doneTick(item) // the acquire reports an invalid tick
	for _, entry := range list.Value {
		if fields, ok := entry.(*types.AttributeValueMemberM); ok {
			tick, err := attribute.Integer(fields.Value[lockkit.AttrTick])
			until, _ := attribute.Integer(fields.Value[wire.KeyUntil])
			if left := time.UnixMilli(until).Sub(now); err == nil && tick > done.UnixMilli() && left > 0 && left <= job.MaxTimeout {
				live = append(live, waiter{tick, until})
			}
		}
	}
	return live
}

// checkOrder returns errOlderWaits if another run must acquire the lock first.
func (e *runExtension) checkOrder(item lockkit.Item) error {
	for _, other := range waiters(item, time.Now()) {
		if e.ordered && other.tick < e.tick.Time.UnixMilli() {
			return errOlderWaits
		}
	}
	return nil
}

// requireOrder makes the acquire fail if the list of waiting runs has changed since checkOrder
// examined it. A successful acquire removes all entries except those for newer ticks.
func (e *runExtension) requireOrder(add *lockkit.Addition, w lockkit.Write) {
	if !e.ordered {
		return
	}
	seen := w.Seen[lockkit.AttrWaiting]
	if seen == nil {
		addCondition(add, "attribute_not_exists(#waiting)")
		add.Names["#waiting"] = lockkit.AttrWaiting
		return
	}
	addCondition(add, "#waiting = :seenWaiting")
	add.Values[":seenWaiting"] = seen
	newer := &types.AttributeValueMemberL{}
	for _, other := range waiters(w.Seen, time.Now()) {
		if other.tick > e.tick.Time.UnixMilli() {
			newer.Value = append(newer.Value, other.value())
		}
	}
	if newer.Value == nil {
		remove(add, lockkit.AttrWaiting)
	} else {
		set(add, lockkit.AttrWaiting, newer)
	}
}

// acquireInOrder repeats Acquire until no older tick is waiting or ctx is canceled.
func (c *contender) acquireInOrder(ctx context.Context, opts ...lockkit.AcquireOption) (*lockkit.Lease, error) {
	for {
		lease, err := c.locks.Acquire(ctx, c.lockName(), c.spec.Lease, opts...)
		if !errors.Is(err, errOlderWaits) {
			return lease, err
		}
		c.joinWaiters(ctx)
		if !c.clock.Sleep(ctx, c.spec.Lease/6) {
			return nil, err
		}
	}
}

// joinWaiters adds this run to the lock item's list of waiting runs. If the write fails, it is
// retried at the next poll.
func (c *contender) joinWaiters(ctx context.Context) {
	if !c.ext.ordered || time.Now().Before(c.listedUntil) {
		return
	}
	key, _ := c.locks.Key(c.lockName()) // Acquire has validated the name
	until := c.budget.limit(time.Now().Add(job.MaxTimeout), c.spec.Reserve+c.spec.WorkTime)
	answer, err := wire.Update{
		Key:        key,
		Expression: "SET #waiting = list_append(if_not_exists(#waiting, :none), :own)",
		Condition:  "attribute_exists(#fence) AND (attribute_not_exists(#waiting) OR size(#waiting) < :max)",
		Names:      map[string]string{"#waiting": lockkit.AttrWaiting, "#fence": lockkit.AttrFence},
		Values: lockkit.Item{
			":none": &types.AttributeValueMemberL{Value: []types.AttributeValue{}}, ":max": attribute.Number(maxWaiters),
			":own": &types.AttributeValueMemberL{Value: []types.AttributeValue{waiter{c.tick.Time.UnixMilli(), until.UnixMilli()}.value()}},
		},
		Timeout: min(c.spec.Lease/3, wire.Timeout), Requests: &c.requests,
	}.Send(ctx, c.locks)
	if err == nil && !answer.Rejected {
		c.listedUntil = until
	}
}
