package wire

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// Waiter is an entry of [lockitem.AttrWaiting], in Unix milliseconds. Entries only delay an acquire,
// so a wrong clock or a missing entry cannot affect mutual exclusion.
type Waiter struct{ Tick, Until int64 }

// Value encodes the entry.
func (w Waiter) Value() types.AttributeValue {
	return &types.AttributeValueMemberM{Value: lockkit.Item{lockitem.AttrTick: attribute.Number(w.Tick), KeyUntil: attribute.Number(w.Until)}}
}

// Waiters returns the runs that item lists as waiting for the lock. It omits entries that are
// malformed or expired, or whose tick is already completed. Newer ticks and backfills let
// these runs go first.
func Waiters(item lockkit.Item, now time.Time) (live []Waiter) {
	done, _ := DoneTick(item) // the acquire reports an invalid tick
	for _, entry := range WaiterEntries(item) {
		w := ReadWaiter(entry)
		if left := time.UnixMilli(w.Until).Sub(now); w.Tick > done.UnixMilli() && left > 0 && left <= lambdalimit.Timeout {
			live = append(live, w)
		}
	}
	return live
}

// WaiterEntries returns the stored list, including the entries that [Waiters] omits.
func WaiterEntries(item lockkit.Item) []types.AttributeValue {
	if list, ok := item[lockitem.AttrWaiting].(*types.AttributeValueMemberL); ok {
		return list.Value
	}
	return nil
}

// ReadWaiter decodes an entry. A malformed entry gives the zero Waiter, which has expired.
func ReadWaiter(entry types.AttributeValue) Waiter {
	if fields, ok := entry.(*types.AttributeValueMemberM); ok {
		until, _ := attribute.Integer(fields.Value[KeyUntil])
		if tick, err := attribute.Integer(fields.Value[lockitem.AttrTick]); err == nil {
			return Waiter{tick, until}
		}
	}
	return Waiter{}
}
