package lockhook

import (
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
)

// Verb identifies the kind of a [Write].
type Verb int

// The kinds of write that a lease sends to the lock item.
const (
	// VerbAcquire acquires the lock.
	VerbAcquire Verb = iota + 1
	// VerbRenew extends the lease, from the heartbeat or from Renew.
	VerbRenew
	// VerbRelease releases the lock.
	VerbRelease
	// VerbTransact is a renewal that is the first action of a transaction.
	VerbTransact
)

// String returns the verb's name in lower case.
func (v Verb) String() string {
	switch v {
	case VerbAcquire:
		return "acquire"
	case VerbRenew:
		return "renew"
	case VerbRelease:
		return "release"
	case VerbTransact:
		return "transact"
	default:
		return fmt.Sprintf("verb(%d)", int(v))
	}
}

// Write describes an update of the lock item to the methods
// of an [Extension].
type Write struct {
	Verb  Verb
	Lock  string    // name of the lock
	Owner string    // owner id of this acquire, the same for all writes of its lease
	Token int64     // fencing token; 0 while acquiring
	Sent  time.Time // local time just before the write was first sent
	// Seen is the latest item returned to this acquire or lease, or nil if none has been
	// returned. It may be stale.
	Seen lockitem.Item
}

// Addition holds the DynamoDB expressions that an
// [Extension] adds to a write. The zero value adds nothing.
//
// Use aliases ("#tick") for attribute names and placeholders (":tick") for values. The
// prefixes "#lk" and ":lk" are reserved. Do not modify the keys or the lock's own attributes:
// _type, owner, rvn, fence, leaseMs, holder, at and until.
type Addition struct {
	Condition string            // joined to lockkit's own condition by AND
	Set       []string          // assignments, such as "#tick = :tick"
	Remove    []string          // paths, such as "#cursor"
	Names     map[string]string // aliases to attribute names
	Values    map[string]types.AttributeValue
}

// Extension stores the runner's state on the lock item. It adds
// expressions to the lease's conditional writes, so its updates are atomic and need no extra
// requests. DynamoDB itself evaluates its conditions, such as "this tick is not completed".
//
// Pass an extension to [Extend].
//
// Methods run on the goroutine that sends the write, and must not block or call the lease. One
// lease never calls them concurrently. An extension shared between acquires must be safe for
// concurrent use.
type Extension interface {
	// Add returns the expressions to add to a write. It is not called again when the same write
	// is resent.
	Add(w Write) Addition
	// Refuse returns an error if the item fails the extension's condition. The item comes from a
	// poll or a rejected write. It is a valid lock, or nil if no item exists.
	//
	// An acquire returns this error even if the lock is also held. A renewal or release returns
	// it only if the lease still holds the lock. The error does not end the lease.
	Refuse(w Write, item lockitem.Item) error
	// Wrote is called after a successful write. For an acquire or release, the item argument is
	// the previous item, or nil if none existed. For a renewal, it is the updated item. For a
	// transaction, it is nil.
	//
	// If a response was lost, the argument is instead the current item, which showed that the
	// write had succeeded. To detect this case after an acquire, check whether the item's owner
	// is w.Owner.
	Wrote(w Write, item lockitem.Item)
	// Landed reports whether the item proves that a release or transaction succeeded although
	// its response was lost. The item comes from a rejected retry. After a release, the lock may
	// be free or have a new holder.
	Landed(w Write, item lockitem.Item) bool
}

// NoExtension is an [Extension] that does nothing.
// Embed it and override the methods you need.
type NoExtension struct{}

var _ Extension = NoExtension{}

// Add adds nothing.
func (NoExtension) Add(Write) Addition { return Addition{} }

// Refuse returns nil.
func (NoExtension) Refuse(Write, lockitem.Item) error { return nil }

// Wrote does nothing.
func (NoExtension) Wrote(Write, lockitem.Item) {}

// Landed reports whether the lock is free and still has the lease's token.
func (NoExtension) Landed(w Write, item lockitem.Item) bool {
	r, err := lockitem.Decode(item)
	return err == nil && r.Exists && !r.Held() && r.Token == w.Token
}
