package lockkit_test

import (
	"bytes"
	"context"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

const (
	table = "locks"
	name  = "nightly-report"
	lease = 30 * time.Second
)

// world is a test fixture with an in-memory lock table that runs on virtual time.
type world struct {
	t      *testing.T
	db     *locktest.DB
	client *dynamodb.Client
}

// inWorld runs f in virtual time, with a table that uses the default key names.
func inWorld(t *testing.T, f func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, db: locktest.New()}
		w.client = w.db.Client()
		if err := locktest.CreateTable(t.Context(), w.client, table, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		w.db.ResetRequests()
		f(w)
	})
}

// process returns a new LockTable, which acts as a separate process.
func (w *world) process(opts ...lockkit.Option) *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.New(w.client, table, opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}

func (w *world) acquire(locks *lockkit.LockTable, opts ...lockkit.AcquireOption) *lockkit.Lease {
	w.t.Helper()
	l, err := locks.Acquire(w.t.Context(), name, lease, opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

func (w *world) release(l *lockkit.Lease) {
	w.t.Helper()
	if err := l.Release(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// crash simulates a killed holder by dropping its requests until reconnect is called.
func (w *world) crash(l *lockkit.Lease) (reconnect func()) {
	return w.db.Inject(locktest.Fault{
		Operation: "UpdateItem", Count: -1, Kind: locktest.FaultFailBefore,
		Match: func(r locktest.FaultRequest) bool { return sentBy(r, l) },
	})
}

// sentBy reports whether l sent the request. Searching for l's owner id is not enough, because
// a contender's takeover request also contains it. The :lko placeholder always holds the
// sender's id.
func sentBy(r locktest.FaultRequest, l *lockkit.Lease) bool {
	return bytes.Contains(r.Body, []byte(`":lko":{"S":"`+l.Owner()+`"}`))
}

func key() map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": s("LOCK#" + name), "sk": s("LOCK")}
}

func (w *world) item() map[string]types.AttributeValue { return w.db.Item(table, key()) }

// putItem puts an item at the lock's key.
func (w *world) putItem(attributes map[string]types.AttributeValue) {
	w.t.Helper()
	item := key()
	maps.Copy(item, attributes)
	if err := w.db.Put(table, item); err != nil {
		w.t.Fatal(err)
	}
}

// heldItem returns the item of a lock held by another client.
func heldItem(owner, version, token string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{
		"_type": s("LOCK"), "owner": s(owner), "rvn": s(version), "fence": n(token), "leaseMs": n("30000"),
	}
}

// counts holds the number of requests since the request log was last reset.
type counts struct{ writes, rejected, reads int }

func (w *world) counts() counts {
	var c counts
	for _, r := range w.db.Requests() {
		switch {
		case r.Operation == "GetItem":
			c.reads++
		case r.Error == "ConditionalCheckFailedException":
			c.rejected++
		default:
			c.writes++
		}
	}
	return c
}

func s(v string) types.AttributeValue { return &types.AttributeValueMemberS{Value: v} }
func n(v string) types.AttributeValue { return &types.AttributeValueMemberN{Value: v} }

// elapsed calls f and returns how much virtual time the call took.
func elapsed(f func()) time.Duration {
	start := time.Now()
	f()
	return time.Since(start)
}

// background starts f and returns a function that waits for it.
func background(f func()) (wait func()) {
	done := make(chan struct{})
	go func() { defer close(done); f() }()
	return func() { <-done }
}

// noItems is a client that omits the item from a ConditionalCheckFailedException.
type noItems struct{ *dynamodb.Client }

func (c noItems) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	plain := *in
	plain.ReturnValuesOnConditionCheckFailure = ""
	return c.Client.UpdateItem(ctx, &plain, o...)
}

func (w *world) processWithoutItems() *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.New(noItems{w.client}, table)
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}
