package lockkit

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
)

// Item is a lock item as DynamoDB returned it. Do not modify it, because lockkit and the
// extension share the map.
type Item = map[string]types.AttributeValue

// The Attr constants are part of a hook for the job runner. They name the attributes of a lock item,
// and their comments give the DynamoDB types. The names are part of the stored format and never
// change. Lock clients in other languages use only the first six attributes (AttrType to AttrHolder)
// and leave the rest untouched. Package singleton uses AttrRun and the attributes after it.
//
// This package implements the item format of the .NET library DynaSharp.Coordination, and is tested
// only against a Go imitation of that library. Both libraries can contend for one lock if they use
// the same table, key attributes and TTL attribute. A compatible library uses the attributes _type,
// owner, rvn, fence, leaseMs and holder, and preserves all others.
//
//   - Do not use TTL if a resource stores the lock's tokens. The .NET client restarts at token 1 after
//     the item is deleted.
//   - A .NET process may hold a job's lock to block the job. It must not do the job's work, because it
//     ignores ticks, pauses and cursors.
//   - A run that takes over from a .NET process sets unknown_client in its log record and events.
const (
	AttrType    = "_type"   // S, always "LOCK"
	AttrOwner   = "owner"   // S, a new id for every acquire; absent while free
	AttrVersion = "rvn"     // S, the record version, a new id for every acquire and renewal
	AttrFence   = "fence"   // N, the fencing token
	AttrLease   = "leaseMs" // N, the lease in milliseconds; absent while free
	AttrHolder  = "holder"  // S, optional label; absent while free

	AttrAt    = "at"    // M {owner S, ms N}, when the holder sent its newest write
	AttrUntil = "until" // M, stored by releases up to 23; ignored, and removed by an acquire or release

	AttrRun     = "run"     // M, record of the run that holds the lock
	AttrPrev    = "prev"    // M, record of the previous run
	AttrTick    = "tick"    // N, Unix ms, the last completed tick
	AttrStart   = "t0"      // N, Unix ms, the start of the first interval; ignored once a tick is completed
	AttrGap     = "gap"     // N, the latest period that no run covered: start and end in Unix seconds, ten digits each
	AttrPending = "pending" // N, Unix ms, a tick that is queued until the current run ends
	AttrStep    = "step"    // N, counts the transactions of a job
	AttrCursor  = "cursor"  // M {tick N, data S, since N, gap N}, the checkpoint of an unfinished interval
	AttrStop    = "stop"    // M {token N, tick N}, a stop request for the holder with that token
	AttrPaused  = "paused"  // M {id, by, at, why, until}, blocks all runs
	AttrChain   = "chain"   // M, the time limit and invocation count of a job with FinishWithin
	AttrRetry   = "retry"   // M, the observer function's attempts to resume an unfinished tick
	AttrRerun   = "rerun"   // M, the ID and cursor of the latest forced rerun
	AttrWaiting = "waiting" // L of M {tick N, until N}, the runs that wait for the lock in tick order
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
		AttrRun, AttrPrev, AttrTick, AttrStart, AttrGap, AttrPending, AttrStep, AttrCursor, AttrStop, AttrPaused, AttrChain, AttrRetry, AttrRerun, AttrWaiting,
		"fired", "ignored", "moved", "nostart", "redo", "restart", "skipped", "stated", "undone", "upstream", // defined in singleton/internal/wire
	}
}

// record is a decoded lock item. The zero value means that the item does not exist.
type record struct {
	exists  bool
	owner   string // "" while the lock is free
	version string
	holder  string
	token   int64
	lease   time.Duration
	sent    time.Duration // time of the holder's latest write, since the Unix epoch; 0 if unknown
}

func (r *record) held() bool { return r.owner != "" }

// former returns the record's holder in the form that Lease.Takeover reports. It returns nil if
// the lock is free.
func (r *record) former() *Former {
	if !r.held() {
		return nil
	}
	return &Former{Owner: r.owner, Holder: r.holder, Token: r.token, Lease: r.lease}
}

// decode parses a lock item. It rejects a held lock without a valid lease duration. A
// contender that guessed the duration could take over from a live holder or wait forever for a
// dead one.
func decode(item Item) (r record, err error) {
	if len(item) == 0 {
		return r, nil
	}
	if name, expected := r.read(item); expected != "" {
		return record{}, fmt.Errorf("attribute %s is %s, but must be %s", name, attribute.Describe(item[name]), expected)
	}
	return r, nil
}

// read fills r from item. If an attribute is invalid, read returns its name and a description
// of the valid values.
func (r *record) read(item Item) (name, expected string) {
	if kind, _ := attribute.Text(item[AttrType]); kind != typeLock {
		return AttrType, `the string "` + typeLock + `"`
	}
	r.exists = true

	owned := item[AttrOwner] != nil
	if fence := item[AttrFence]; fence != nil || owned {
		var err error
		r.token, err = attribute.Integer(fence)
		if err != nil || r.token < 0 {
			return AttrFence, "a whole number from 0 to 9223372036854775807"
		}
	}
	r.version, _ = attribute.Text(item[AttrVersion])
	if !owned {
		return "", ""
	}

	const text = "a non-empty string while the lock is held"
	r.owner, _ = attribute.Text(item[AttrOwner])
	if r.owner == "" {
		return AttrOwner, text
	}
	if r.version == "" {
		return AttrVersion, text
	}

	// Accept leases above MaxLease, which other clients may write.
	ms, _ := attribute.Integer(item[AttrLease])
	r.lease = milliseconds(ms)
	if r.lease == 0 {
		return AttrLease, "a positive whole number of milliseconds while the lock is held"
	}

	r.holder = label(item[AttrHolder])
	r.sent = stamp(item[AttrAt], r.owner)
	return "", ""
}

// milliseconds converts n to a Duration. It returns 0 if n is not positive or would overflow.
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

// label returns the holder's label, truncated for errors and logs. Other clients may write
// labels of any length.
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

// stamp decodes an {owner, ms} timestamp. It returns 0 if another owner wrote the timestamp.
// That happens after a client in another language takes over, because such clients leave the
// attribute in place.
func stamp(v types.AttributeValue, owner string) time.Duration {
	if m, ok := v.(*types.AttributeValueMemberM); ok {
		if by, _ := attribute.Text(m.Value["owner"]); by == owner {
			ms, _ := attribute.Integer(m.Value["ms"])
			return milliseconds(ms)
		}
	}
	return 0
}

// stampValue encodes an {owner, ms} timestamp.
func stampValue(owner, ms types.AttributeValue) types.AttributeValue {
	return &types.AttributeValueMemberM{Value: Item{"owner": owner, "ms": ms}}
}

// decode parses the item stored for the named lock. It returns a [NotALockError] if the item is
// invalid.
func (t *LockTable) decode(name string, item Item) (record, error) {
	r, err := decode(item)
	if err != nil {
		return r, &NotALockError{Lock: name, Table: t.table, Why: err.Error()}
	}
	return r, nil
}

// Reading is part of a hook for the job runner. It is a lock item decoded by [LockTable.Read].
type Reading struct {
	Owner  string        // the holder's owner id; "" while the lock is free
	Holder string        // the holder's label, if any
	Token  int64         // fencing token of the latest acquire
	Lease  time.Duration // the holder's lease duration
	Sent   time.Time     // time of the holder's latest write, by its clock; zero if unknown
	// Version is the record version. It changes with every acquire and renewal.
	Version string
}

// Read is a hook for the job runner. It decodes a lock item without sending a request; to read a
// lock from the table, use [LockTable.State]. An empty item is treated as a free lock. If Read
// returns a [NotALockError], Acquire fails on that item with the same error.
func (t *LockTable) Read(name string, item Item) (Reading, error) {
	r, err := t.decode(name, item)
	if err != nil {
		return Reading{}, err
	}
	return Reading{Owner: r.owner, Holder: r.holder, Token: r.token, Lease: r.lease, Sent: wallTime(r.sent), Version: r.version}, nil
}

// State is a snapshot of a lock. The zero value means that the lock item does not exist. States
// are comparable with ==.
type State struct {
	Exists  bool          // the lock item exists
	Held    bool          // the item has an owner, which may be dead
	Holder  string        // the holder's label, if any
	Lease   time.Duration // the holder's lease duration; 0 while free
	Token   int64         // the fencing token of the newest acquire
	Version string        // record version; it changes with every acquire and renewal
}

// State returns a snapshot of the lock from a strongly consistent read. The result may already
// be stale, so use it only for display and tests. To protect a write, use
// [Lease.ConditionCheck].
//
// State makes up to four attempts of five seconds each. Without a deadline in ctx, it can take
// 21 seconds.
func (t *LockTable) State(ctx context.Context, name string) (State, error) {
	if err := checkName(name); err != nil {
		return State{}, err
	}

	item, err := t.read(ctx, name, readTimeout, nil)
	if err != nil {
		return State{}, t.wrap("read state of", name, err)
	}

	r, err := t.decode(name, item)
	if err != nil {
		return State{}, err
	}
	return State{Exists: r.exists, Held: r.held(), Holder: r.holder, Lease: r.lease, Token: r.token, Version: r.version}, nil
}
