package singleton

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

const (
	// maxWaiters limits the number of waiting runs listed on the lock item, to keep the item small.
	maxWaiters = 16
	// A reader ignores an entry that expires more than lambdalimit.Timeout ahead. The minute allows
	// for a reader's slow clock.
	entryLifetime = lambdalimit.Timeout - time.Minute
	// entryRenewal is the age at which a run renews its entry. If the entry expired first, a newer
	// tick could take the lock.
	entryRenewal = 10 * time.Minute
)

// listing is the state of a run's entry in the lock item's list of waiting runs.
type listing struct {
	attempted bool          // the run has sent a write
	entries   []plan.Waiter // the run's entries that the list may contain
	renewAt   time.Time
}

// joinWaiters adds this run to the lock item's list of waiting runs, or renews its entry; see
// [WithTickOrder]. If the write fails, it is retried at the next poll. The item is nil if the
// caller has not just read it.
func (c *contender) joinWaiters(ctx context.Context, item lockkit.Item) {
	l := &c.listing
	now := time.Now()
	if !c.claim.Ordered() || now.Before(l.renewAt) {
		return
	}

	key, _ := c.locks.Key(c.claim.Lock()) // Acquire has validated the name
	if item == nil && l.attempted {
		var err error
		c.requests.Add(1)
		if item, err = wire.Read(ctx, c.locks, key); err != nil {
			return
		}
	}

	until := c.budget.limit(now.Add(entryLifetime), c.spec.Reserve+c.spec.WorkTime)
	own := plan.Waiter{Tick: c.claim.Delivery.Time.UnixMilli(), Until: until.UnixMilli()}
	u := listWaiter(item, own, l.entries, now)
	u.Key = key
	u.Timeout = min(c.spec.Lease/3, wire.Timeout)
	u.Requests = &c.requests

	l.attempted = true
	result, err := u.Send(ctx, c.locks)
	switch {
	case result.Rejected && !result.Uncertain:
	case result.Rejected || err != nil: // the write may have been applied
		c.claim.Listed = own
		if !slices.Contains(l.entries, own) {
			l.entries = append(l.entries, own)
		}
	default:
		c.claim.Listed = own
		l.entries = []plan.Waiter{own}
		l.renewAt = now.Add(entryRenewal)
		if until.Before(now.Add(entryLifetime)) { // the entry lasts as long as the wait
			l.renewAt = until
		}
	}
}

// listWaiter returns the write that lists an entry. It replaces the run's previous entry, because
// renewals would otherwise fill the list. It touches no other entry that is live, so that runs can
// join and renew concurrently.
func listWaiter(item lockkit.Item, own plan.Waiter, previous []plan.Waiter, now time.Time) wire.Update {
	entries := wire.WaiterEntries(item)
	live := wire.Waiters(item, now)
	slot := slices.IndexFunc(entries, func(e types.AttributeValue) bool { return slices.Contains(previous, wire.ReadWaiter(e)) })
	if slot < 0 && len(entries) >= maxWaiters { // earlier releases leave expired entries behind
		slot = slices.IndexFunc(entries, func(e types.AttributeValue) bool { return !slices.Contains(live, wire.ReadWaiter(e)) })
	}

	if slot >= 0 {
		path := fmt.Sprintf("#waiting[%d]", slot)
		return wire.Update{
			Expression: "SET " + path + " = :own", Condition: path + " = :seen",
			Names: map[string]string{"#waiting": lockitem.AttrWaiting}, Values: lockkit.Item{":own": own.Value(), ":seen": entries[slot]},
		}
	}

	return wire.Update{
		Expression: "SET #waiting = list_append(if_not_exists(#waiting, :none), :own)",
		Condition:  "attribute_exists(#fence) AND (attribute_not_exists(#waiting) OR size(#waiting) < :max)",
		Names:      map[string]string{"#waiting": lockitem.AttrWaiting, "#fence": lockitem.AttrFence},
		Values: lockkit.Item{
			":none": &types.AttributeValueMemberL{Value: []types.AttributeValue{}}, ":max": attribute.Number(maxWaiters),
			":own": &types.AttributeValueMemberL{Value: []types.AttributeValue{own.Value()}},
		},
	}
}
