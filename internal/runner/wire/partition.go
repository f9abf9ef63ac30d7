package wire

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// An open tick is a tick that was split into partitions and is not yet completed. It is stored
// as a cursor without the data key. Versions that predate partitions reject such a cursor, so
// they cannot repeat the tick. The cursor has these additional keys.
const (
	KeyPartitions = "parts" // N
	keyFloor      = "floor" // N
	keySkip       = "skip"  // BOOL; optional
	keyInherited  = "from"  // S; optional
	keyFinalData  = "final" // S, the final handler's cursor; optional
	keyDone       = "done"  // M, with a key for each partition that the observer saw completed
)

// Open describes a tick that runs as partitions.
type Open struct {
	Count int
	Floor int64 // partitions must get fencing tokens above this value
	Skip  bool  // an operator is skipping the tick, so no handler runs
	// Inherited is a cursor from before the job had partitions. If it is set, the tick has a
	// single partition, which starts at this cursor.
	Inherited string
	// Done lists the partitions that the observer has seen completed, so that it need not read
	// them again. It may lag behind the partitions' own items.
	Done [job.MaxPartitions]bool
}

// IsOpen reports whether the cursor describes a tick that was split into partitions and is not
// yet completed.
func (c Cursor) IsOpen() bool { return c.Open.Count > 0 }

func (c Cursor) encodeOpen(m lockkit.Item) {
	delete(m, keyCursorData)
	done := lockkit.Item{}
	for p, is := range c.Open.Done {
		if is {
			done[strconv.Itoa(p)] = &types.AttributeValueMemberBOOL{Value: true}
		}
	}
	m[KeyPartitions] = attribute.Number(int64(c.Open.Count))
	m[keyFloor] = attribute.Number(c.Open.Floor)
	m[keyDone] = &types.AttributeValueMemberM{Value: done}
	if c.Open.Skip {
		m[keySkip] = &types.AttributeValueMemberBOOL{Value: true}
	}
	if c.Open.Inherited != "" {
		m[keyInherited] = attribute.String(c.Open.Inherited)
	}
	if c.Data != "" {
		m[keyFinalData] = attribute.String(c.Data)
	}
}

func (c *Cursor) decodeOpen(m lockkit.Item) (err error) {
	o := &c.Open
	o.Count = count(m[KeyPartitions])
	if o.Count < 1 || o.Count > job.MaxPartitions {
		return invalidCursor(KeyPartitions, m[KeyPartitions], fmt.Sprint("1 to ", job.MaxPartitions))
	}

	o.Floor, err = attribute.Integer(m[keyFloor])
	if err != nil || o.Floor < 0 {
		return invalidCursor(keyFloor, m[keyFloor], "a fencing token")
	}
	if m[keyCursorSince] == nil {
		return invalidCursor(keyCursorSince, nil, "Unix milliseconds")
	}

	for key, into := range map[string]*string{keyInherited: &o.Inherited, keyFinalData: &c.Data} {
		var ok bool
		*into, ok = attribute.Text(m[key])
		if !ok && m[key] != nil {
			return invalidCursor(key, m[key], "a string")
		}
	}

	skip, ok := m[keySkip].(*types.AttributeValueMemberBOOL)
	o.Skip = ok && skip.Value
	for p := range o.Count {
		o.Done[p] = mapOf(m[keyDone])[strconv.Itoa(p)] != nil
	}
	return nil
}

// Completed reports whether a partition's item shows that it has completed the tick.
func Completed(item lockkit.Item, tick time.Time) bool {
	done, err := DoneTick(item)
	return err == nil && !done.Before(tick)
}

// Vacate frees a partition's lock by taking it over and releasing it, so that its holder's later
// writes fail. It returns the lock's new fencing token, or a [lockkit.HeldError] if the holder is
// alive. A takeover takes as long as the holder's lease.
func (s Store) Vacate(ctx context.Context, name string) (token int64, err error) {
	// Unlike GiveUpOnSchedule, OnHeld omits the quick polls, which a dead holder would waste.
	isAlive := func(_ context.Context, seen lockhook.Sighting) bool { return seen.Alive || seen.OnSchedule }
	lease, err := s.Locks.Acquire(ctx, name, job.DefaultLease, lockhook.OnHeld(isAlive), lockkit.WithoutTTL(), lockhook.CountRequests(s.Requests))
	if err != nil {
		return 0, err
	}
	return lease.Token(), lease.Release(ctx)
}

// NoteDone records on the job's item that a partition has completed the tick; see [Open.Done].
// It does nothing if the whole tick is already completed.
func (s Store) NoteDone(ctx context.Context, name string, tick time.Time, partition int) error {
	key, err := s.Locks.Key(name)
	if err != nil {
		return err
	}
	_, err = Update{
		Key: key, Requests: s.Requests,
		Expression: "SET #cursor.#done.#p = :true", Condition: "#cursor.#tick = :tick AND attribute_exists(#cursor.#done)",
		Names:  map[string]string{"#cursor": lockitem.AttrCursor, "#done": keyDone, "#p": strconv.Itoa(partition), "#tick": keyCursorTick},
		Values: lockkit.Item{":true": &types.AttributeValueMemberBOOL{Value: true}, ":tick": timeValue(tick)},
	}.Send(ctx, s.Locks)
	return err
}

// EachPartition calls the given function for partitions 0 to n-1, several at a time. It waits
// for all calls and returns the error of the lowest partition that failed.
func EachPartition(n int, do func(partition int) error) error {
	const workers = 16
	errs := make([]error, n)
	var wg sync.WaitGroup
	for first := range min(n, workers) {
		wg.Go(func() {
			for p := first; p < n; p += workers {
				if err := do(p); err != nil {
					errs[p] = fmt.Errorf("partition %d: %w", p, err)
				}
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}
