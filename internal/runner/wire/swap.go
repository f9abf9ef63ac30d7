package wire

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// ErrConflict means that another client changed the item after it was read.
var ErrConflict = errors.New("the lock item was changed concurrently")

// Store reads and writes lock items by name, without holding their locks.
type Store struct {
	Locks    *lockkit.LockTable
	Requests *atomic.Int64   // optional counter of attempts
	OnDate   func(time.Time) // optional; receives DynamoDB's time from each read
}

// Get reads a lock's item consistently. It returns an error if the item is not a lock.
func (s Store) Get(ctx context.Context, name string) (lockkit.Item, error) {
	key, err := s.Locks.Key(name)
	if err != nil {
		return nil, err
	}
	item, err := s.read(ctx, key)
	if err == nil {
		_, err = ReadLock(s.Locks, name, item)
	}
	return item, err
}

// Swap writes the attributes in the set argument. It returns [ErrConflict] if one of those
// attributes or the last completed tick has changed since the caller read the seen item. It
// creates the item if necessary.
func (s Store) Swap(ctx context.Context, name string, seen, set lockkit.Item) error {
	key, err := s.Locks.Key(name)
	if err != nil {
		return err
	}

	u := Update{
		Key: key, Requests: s.Requests,
		Expression: "SET #type = :lock, #fence = if_not_exists(#fence, :base)",
		Names:      map[string]string{"#type": lockitem.AttrType, "#fence": lockitem.AttrFence},
		Values:     lockkit.Item{":lock": attribute.String("LOCK"), ":base": timeValue(time.Now())},
	}

	unchanged := func(attr string) string {
		u.Names["#"+attr] = attr
		if seen[attr] == nil {
			return "attribute_not_exists(#" + attr + ")"
		}
		u.Values[":old"+attr] = seen[attr]
		return "#" + attr + " = :old" + attr
	}
	u.Condition = unchanged(lockitem.AttrTick)
	for _, attr := range slices.Sorted(maps.Keys(set)) {
		u.Condition += " AND " + unchanged(attr)
		u.Expression += ", #" + attr + " = :" + attr
		u.Values[":"+attr] = set[attr]
	}

	res, err := u.Send(ctx, s.Locks)
	if err != nil || !res.Rejected {
		return err
	}

	for attr, v := range set { // an attempt without a response may have been applied
		if !res.Uncertain || !reflect.DeepEqual(res.Item[attr], v) {
			return ErrConflict
		}
	}
	return nil
}

// Change reads a job's progress and passes it to the callback, along with any error from
// [ReadProgress]. If the callback modifies the chain, the pending tick or the upstream progress,
// Change stores them together. After a conflict it starts again.
func (s Store) Change(ctx context.Context, name string, change func(p *Progress, invalid error) error) (Progress, error) {
	const attempts = 10
	for range attempts {
		item, err := s.Get(ctx, name)
		if err != nil {
			return Progress{}, err
		}

		before, invalid := ReadProgress(item, time.Now())
		p := before
		before.Chain.StoppedBy = ReadChain(item).StoppedBy // the acquire checks the stored stop, which ReadProgress may have cleared
		err = change(&p, invalid)
		unchanged := p.Chain == before.Chain && p.Pending.Equal(before.Pending) && p.Upstream == before.Upstream
		if err != nil || unchanged {
			return p, err
		}

		set := lockkit.Item{lockitem.AttrChain: p.Chain.Value()}
		if !p.Pending.IsZero() {
			set[lockitem.AttrPending] = timeValue(p.Pending)
		}
		if p.Upstream != before.Upstream {
			set[AttrUpstream] = p.Upstream.Value()
		}
		if p.delivery != nil {
			set[lockitem.AttrRetry] = p.delivery.Value()
		}
		if err := s.Swap(ctx, name, item, set); !errors.Is(err, ErrConflict) {
			return p, err
		}
	}
	return Progress{}, ErrConflict
}

// ReadLock decodes the lock's own attributes. An empty item is a free lock. If ReadLock returns an
// error, an acquire fails on that item with the same error.
func ReadLock(locks *lockkit.LockTable, name string, item lockkit.Item) (lockitem.Record, error) {
	r, err := lockitem.Decode(item)
	if err != nil {
		return r, &lockkit.NotALockError{Lock: name, Table: locks.Table(), Why: err.Error()}
	}
	return r, nil
}
