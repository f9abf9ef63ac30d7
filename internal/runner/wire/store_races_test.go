package wire_test

import (
	"errors"
	"maps"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

const lockName = "report"

// storedLock is a lock item in an in-memory DynamoDB.
type storedLock struct {
	*testing.T
	db    *locktest.DB
	store wire.Store
	key   lockkit.Item
}

// withLock runs a subtest on virtual time.
func withLock(t *testing.T, name string, test func(l storedLock)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			db := locktest.New()
			if err := locktest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
				t.Fatal(err)
			}

			locks, _ := lockkit.New(db.Client(), "locks")
			key, _ := locks.Key(lockName)
			test(storedLock{t, db, wire.Store{Locks: locks}, key})
		})
	})
}

func (l storedLock) item() lockkit.Item { return l.db.Item("locks", l.key) }

// put replaces the item with a free lock that has the given attributes.
func (l storedLock) put(attrs lockkit.Item) {
	l.Helper()
	item := lockkit.Item{"_type": attribute.String("LOCK"), "fence": attribute.Number(7)}
	maps.Copy(item, l.key)
	maps.Copy(item, attrs)
	if err := l.db.Put("locks", item); err != nil {
		l.Fatal(err)
	}
}

func numberAttr(name string, n int64) lockkit.Item { return lockkit.Item{name: attribute.Number(n)} }

func TestSwapRejectsChangedAttribute(t *testing.T) {
	set := lockkit.Item{"pending": attribute.Number(5), "retry": attribute.Number(5)}
	for _, attr := range []string{"tick", "pending", "retry"} {
		for name, c := range map[string]struct {
			seen, now lockkit.Item
			want      error
		}{
			"unchanged": {numberAttr(attr, 2), numberAttr(attr, 2), nil},
			"added":     {nil, numberAttr(attr, 6), wire.ErrConflict},
			"removed":   {numberAttr(attr, 2), nil, wire.ErrConflict},
			"lowered":   {numberAttr(attr, 2), numberAttr(attr, 1), wire.ErrConflict},
			"raised":    {numberAttr(attr, 2), numberAttr(attr, 6), wire.ErrConflict},
		} {
			withLock(t, attr+" "+name, func(l storedLock) {
				l.put(c.now)
				want := l.item()
				if c.want == nil {
					maps.Copy(want, set)
				}

				if err := l.store.Swap(l.Context(), lockName, c.seen, set); !errors.Is(err, c.want) {
					l.Errorf("error = %v, want %v", err, c.want)
				}
				if got := l.item(); !reflect.DeepEqual(got, want) {
					l.Errorf("item = %v, want %v", got, want)
				}
			})
		}
	}
}

func TestSwapRecognizesOnlyItsOwnWrite(t *testing.T) {
	for name, c := range map[string]struct {
		now   lockkit.Item
		fault locktest.FaultKind
		want  error
	}{
		"lost response":                   {nil, locktest.FaultDropAnswer, nil},
		"lost response and another value": {numberAttr("pending", 6), locktest.FaultDropAnswer, wire.ErrConflict},
		"equal value from another client": {numberAttr("pending", 5), locktest.FaultNone, wire.ErrConflict},
	} {
		withLock(t, name, func(l storedLock) {
			l.put(c.now)
			l.db.Inject(locktest.Fault{Kind: c.fault})

			if err := l.store.Swap(l.Context(), lockName, nil, numberAttr("pending", 5)); !errors.Is(err, c.want) {
				l.Errorf("error = %v, want %v", err, c.want)
			}
		})
	}
}

func TestChangeStartsAgainAfterConflict(t *testing.T) {
	for name, seen := range map[string]lockkit.Item{
		"chain added":   nil,
		"chain changed": {"chain": wire.Chain{Deliveries: 1}.Value()},
	} {
		withLock(t, name, func(l storedLock) {
			l.put(seen)

			_, err := l.store.Change(l.Context(), lockName, func(p *wire.Progress, invalid error) error {
				l.put(lockkit.Item{"chain": wire.Chain{Deliveries: 5}.Value()})
				p.Chain = wire.ReadChain(p.Item)
				p.Chain.Deliveries++
				return invalid
			})
			if err != nil {
				l.Fatal(err)
			}

			if got := wire.ReadChain(l.item()).Deliveries; got != 6 {
				l.Errorf("%d deliveries, want the other client's 5 and 1 more", got)
			}
		})
	}
}

func TestNoteDoneMarksOnlyItsOpenTick(t *testing.T) {
	tick := time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)
	open := func(offset time.Duration) wire.Cursor {
		return wire.Cursor{Tick: tick.Add(offset), HasSince: true, Since: tick.Add(-time.Hour), Open: wire.Open{Count: 2}}
	}

	for name, c := range map[string]struct {
		cursor wire.Cursor
		want   bool
	}{
		"older tick":    {open(-time.Second), false},
		"same tick":     {open(0), true},
		"newer tick":    {open(time.Second), false},
		"no partitions": {wire.Cursor{Tick: tick, Data: "row-7"}, false},
	} {
		withLock(t, name, func(l storedLock) {
			l.put(lockkit.Item{"cursor": c.cursor.Value()})
			if err := l.store.NoteDone(l.Context(), lockName, tick, 1); err != nil {
				l.Fatal(err)
			}

			cursor, err := wire.ReadCursor(l.item())
			if err != nil {
				l.Fatal(err)
			}
			if got := cursor.Open.Done[1]; got != c.want {
				l.Errorf("partition done = %t, want %t", got, c.want)
			}
		})
	}
}
