package plan

import (
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// ErrOlderWaits rejects an acquire in favor of an older tick.
var ErrOlderWaits = errors.New("singleton: an older tick is waiting for the lock")

// Ordered reports whether the run must let older waiting ticks acquire the lock first.
func (c Claim) Ordered() bool {
	return c.InOrder && c.Once() && c.Spec.Policy == job.Wait && c.Spec.FinishWithin == 0
}

// Waiter is a run that waits for the lock.
type Waiter = wire.Waiter

// checkOrder returns ErrOlderWaits if another run must acquire the lock first.
func (c Claim) checkOrder(item lockkit.Item, clock Clock) error {
	for _, other := range wire.Waiters(item, clock.Local) {
		if c.Ordered() && other.Tick < c.Delivery.Time.UnixMilli() {
			return ErrOlderWaits
		}
	}
	return nil
}

// requireOrder makes the acquire fail if the list of waiting runs has changed since checkOrder
// examined it. A successful acquire removes this run's entry and any expired entries. Another
// delivery of the same tick stays listed, because this run may fail.
func (c Claim) requireOrder(add *wire.Addition, seen lockkit.Item, clock Clock) {
	if !c.Ordered() {
		return
	}
	if seen[lockitem.AttrWaiting] == nil {
		add.Require("attribute_not_exists(#waiting)")
		add.Names["#waiting"] = lockitem.AttrWaiting
		return
	}

	add.Require("#waiting = :seenWaiting")
	add.Values[":seenWaiting"] = seen[lockitem.AttrWaiting]

	others := &types.AttributeValueMemberL{}
	own := c.Listed
	for _, entry := range wire.Waiters(seen, clock.Local) {
		if entry == own {
			own = Waiter{} // another run can have an equal entry
		} else {
			others.Value = append(others.Value, entry.Value())
		}
	}
	if others.Value == nil {
		add.Delete(lockitem.AttrWaiting)
	} else {
		add.Put(lockitem.AttrWaiting, others)
	}
}
