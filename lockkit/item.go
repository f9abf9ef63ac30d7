package lockkit

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
)

// Item is a lock item as DynamoDB returned it. Whoever is handed one must not
// change it: lockkit and the extension look at the same map.
type Item = map[string]types.AttributeValue

// Names of the attributes of a lock item. They are the wire form, shared with
// clients of other languages and with items that already exist, so they can
// never change. The first group is common to every client; the others are ours,
// and a client that does not know them leaves them where they are.
const (
	AttrType    = "_type"   // S, always "LOCK"
	AttrOwner   = "owner"   // S, a new id for every acquire; absent while free
	AttrVersion = "rvn"     // S, a new id on every acquire and renewal
	AttrFence   = "fence"   // N, the fencing token
	AttrLease   = "leaseMs" // N, the lease in milliseconds; absent while free
	AttrHolder  = "holder"  // S, optional label; absent while free

	AttrAt    = "at"    // M {owner S, ms N}, when the holder sent its newest write
	AttrUntil = "until" // M {owner S, ms N}, when the holder is certainly gone

	AttrRun     = "run"     // M, record of the run that holds the lock
	AttrPrev    = "prev"    // M, record of the run before
	AttrTick    = "tick"    // N, Unix ms, the last completed tick
	AttrStart   = "t0"      // N, Unix ms, the start of the first interval; ignored once a tick is completed
	AttrGap     = "gap"     // N, the newest time that no run of the job covers: two Unix times in seconds, ten digits each
	AttrPending = "pending" // N, Unix ms, a tick that waits for the holder
	AttrStep    = "step"    // N, counts the transactions of a job
	AttrCursor  = "cursor"  // M {tick N, data S, since N, gap N}, where a started interval resumes
	AttrStop    = "stop"    // M {token N, tick N}, asks one holder to stop
	AttrPaused  = "paused"  // M {id, by, at, why, until}, refuses every run
)

const (
	typeLock   = "LOCK"
	keyPrefix  = "LOCK#"
	sortKey    = "LOCK"
	maxKeySize = 2048
	maxLabel   = 256 // characters
)

// reserved lists every attribute a lock item may have besides its keys.
func reserved() []string {
	return []string{
		AttrType, AttrOwner, AttrVersion, AttrFence, AttrLease, AttrHolder, AttrAt, AttrUntil,
		AttrRun, AttrPrev, AttrTick, AttrStart, AttrGap, AttrPending, AttrStep, AttrCursor, AttrStop, AttrPaused,
	}
}

// record is a lock item, decoded. The zero value is a lock without an item.
type record struct {
	exists  bool
	owner   string // "" while the lock is free
	version string
	holder  string
	token   int64
	lease   time.Duration
	sent    time.Duration // when the holder sent its newest write, since 1970; 0: unknown
	until   time.Duration // when the holder is certainly gone; 0: unknown
}

func (r *record) held() bool { return r.owner != "" }

// former is the holder, for whoever takes the lock over; nil while it is free.
func (r *record) former() *Former {
	if !r.held() {
		return nil
	}
	return &Former{Owner: r.owner, Holder: r.holder, Token: r.token, Lease: r.lease}
}

// decode reads an item. It fails on whatever is not a lock, and on a lock of
// which it cannot tell how long it is held: guessing there would take over a
// live holder or wait for a dead one for ever.
func decode(item Item) (r record, err error) {
	if len(item) == 0 {
		return r, nil
	}
	if name, expected := r.read(item); expected != "" {
		return record{}, fmt.Errorf("attribute %s is %s, expected %s", name, attribute.Describe(item[name]), expected)
	}
	return r, nil
}

// read returns the first attribute that is not as expected of a lock's item.
func (r *record) read(item Item) (name, expected string) {
	if kind, _ := attribute.Text(item[AttrType]); kind != typeLock {
		return AttrType, `the string "` + typeLock + `"`
	}
	r.exists = true
	owned := item[AttrOwner] != nil
	if fence := item[AttrFence]; fence != nil || owned {
		var err error
		if r.token, err = attribute.Integer(fence); err != nil || r.token < 0 {
			return AttrFence, "a whole number from 0 to 9223372036854775807"
		}
	}
	r.version, _ = attribute.Text(item[AttrVersion])
	if !owned {
		return "", ""
	}
	const text = "a string that is not empty, since the lock has an owner"
	if r.owner, _ = attribute.Text(item[AttrOwner]); r.owner == "" {
		return AttrOwner, text
	}
	if r.version == "" {
		return AttrVersion, text
	}
	// Other clients may hold for longer than we allow ourselves; what cannot be
	// a duration at all is refused.
	ms, _ := attribute.Integer(item[AttrLease])
	if r.lease = milliseconds(ms); r.lease == 0 {
		return AttrLease, "a positive whole number of milliseconds, since the lock has an owner"
	}
	r.holder = label(item[AttrHolder])
	r.sent = stamp(item[AttrAt], r.owner)
	r.until = stamp(item[AttrUntil], r.owner)
	return "", ""
}

// milliseconds is a duration of another client's, or 0 for one that is not positive or too
// long for a Duration.
func milliseconds(n int64) time.Duration {
	if n <= 0 || n > int64(math.MaxInt64/time.Millisecond) {
		return 0
	}
	return time.Duration(n) * time.Millisecond
}

// wallTime converts a time since the Unix epoch. It maps 0 to the zero Time.
func wallTime(sinceEpoch time.Duration) time.Time {
	if sinceEpoch == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(sinceEpoch))
}

// label reads the holder's label, within what we allow ourselves: it goes into errors
// and logs, and others may have written a book.
func label(v types.AttributeValue) string {
	text, _ := attribute.Text(v)
	characters := 0
	for i := range text {
		if characters == maxLabel {
			return text[:i]
		}
		characters++
	}
	return text
}

// stamp reads {owner, ms} and returns 0 unless it was written by this owner:
// a client that does not know the attribute leaves another holder's in place.
func stamp(v types.AttributeValue, owner string) time.Duration {
	if m, ok := v.(*types.AttributeValueMemberM); ok {
		if by, _ := attribute.Text(m.Value["owner"]); by == owner {
			ms, _ := attribute.Integer(m.Value["ms"])
			return milliseconds(ms)
		}
	}
	return 0
}

// stampValue is what stamp reads.
func stampValue(owner, ms types.AttributeValue) types.AttributeValue {
	return &types.AttributeValueMemberM{Value: Item{"owner": owner, "ms": ms}}
}

// decode reads the item at the key of a lock. The error is a [NotALockError].
func (t *LockTable) decode(name string, item Item) (record, error) {
	r, err := decode(item)
	if err != nil {
		return r, &NotALockError{Lock: name, Table: t.table, Why: err.Error()}
	}
	return r, nil
}

// Reading is what a lock's item says, as an Acquire reads it.
type Reading struct {
	Owner  string        // the holder's owner id; "" while the lock is free
	Holder string        // its label, "" without one
	Token  int64         // of the newest acquire
	Lease  time.Duration // the holder's
	Sent   time.Time     // when the holder sent its newest write, by its clock; zero: it does not say
	// Version is the record version: another one with every acquire and renewal.
	Version string
}

// Read decodes the item at the key of a lock, for tools that look at one: it is
// the decoder of Acquire, so what it refuses with a [NotALockError] keeps every
// contender out. No item is a lock that is free. It sends nothing.
func (t *LockTable) Read(name string, item Item) (Reading, error) {
	r, err := t.decode(name, item)
	if err != nil {
		return Reading{}, err
	}
	return Reading{Owner: r.owner, Holder: r.holder, Token: r.token, Lease: r.lease, Sent: wallTime(r.sent), Version: r.version}, nil
}

// State is what a lock item says. The zero value is a lock without an item.
// States are comparable with ==.
type State struct {
	Exists  bool          // there is an item
	Held    bool          // it has an owner; a dead holder's lock is held until it is taken over
	Holder  string        // label of the holder, "" without one
	Lease   time.Duration // the holder's lease duration; 0 while free
	Token   int64         // the fencing token of the newest acquire
	Version string        // record version; it changes with every acquire and renewal
}

// State reads the lock with one strongly consistent read. What it says is old
// when it arrives, so it is for people and tests: to decide whether a write may
// happen, send [Lease.ConditionCheck] with that write.
//
// The read is tried up to four times, and each try ends after five seconds: without
// a deadline in ctx, State can take 21 seconds on a network that swallows requests.
func (t *LockTable) State(ctx context.Context, name string) (State, error) {
	if err := checkName(name); err != nil {
		return State{}, err
	}
	item, err := t.read(ctx, name, readTimeout, nil)
	if err != nil {
		return State{}, t.failed("state of", name, err)
	}
	r, err := t.decode(name, item)
	if err != nil {
		return State{}, err
	}
	return State{Exists: r.exists, Held: r.held(), Holder: r.holder, Lease: r.lease, Token: r.token, Version: r.version}, nil
}
