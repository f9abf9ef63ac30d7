package lockkit

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
)

// Item is a DynamoDB item, or its key.
type Item = map[string]types.AttributeValue

const (
	keyPrefix  = "LOCK#"
	sortKey    = "LOCK"
	maxKeySize = 2048
)

// record is a decoded lock item.
type record = lockitem.Record

// formerOf returns the record's holder in the form that Lease.Takeover reports. It returns nil if
// the lock is free.
func formerOf(r *record) *PreviousHolder {
	if !r.Held() {
		return nil
	}
	return &PreviousHolder{Owner: r.Owner, Holder: r.Holder, Token: r.Token, Lease: r.Lease}
}

// wallTime converts a time since the Unix epoch. It maps 0 to the zero Time.
func wallTime(sinceEpoch time.Duration) time.Time {
	if sinceEpoch == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(sinceEpoch))
}

// stampValue encodes an {owner, ms} timestamp.
func stampValue(owner, ms types.AttributeValue) types.AttributeValue {
	return &types.AttributeValueMemberM{Value: Item{"owner": owner, "ms": ms}}
}

// decode parses the item stored for the named lock. It returns a [NotALockError] if the item is
// invalid.
func (t *LockTable) decode(name string, item Item) (record, error) {
	r, err := lockitem.Decode(item)
	if err != nil {
		return r, &NotALockError{Lock: name, Table: t.table, Why: err.Error()}
	}
	return r, nil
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
	return State{Exists: r.Exists, Held: r.Held(), Holder: r.Holder, Lease: r.Lease, Token: r.Token, Version: r.Version}, nil
}
