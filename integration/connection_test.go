//go:build integration

package integration

import (
	"context"
	"net"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
)

// count returns a write that increments a counter, so that a duplicate is detectable.
func count(table, name string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: &table, Key: counterKey(name),
		UpdateExpression:          aws.String("ADD #n :one"),
		ExpressionAttributeNames:  map[string]string{"#n": "n"},
		ExpressionAttributeValues: map[string]types.AttributeValue{":one": &types.AttributeValueMemberN{Value: "1"}},
	}}
}

func counterKey(name string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "counter"}, "sk": &types.AttributeValueMemberS{Value: name}}
}

func counted(t *testing.T, url, table, name string) int {
	t.Helper()
	out, err := plainClient(url, nil).GetItem(t.Context(), &dynamodb.GetItemInput{TableName: &table, Key: counterKey(name), ConsistentRead: aws.Bool(true)})
	if err != nil {
		t.Fatal(err)
	}
	v, ok := out.Item["n"].(*types.AttributeValueMemberN)
	if !ok {
		return 0
	}
	n, err := strconv.Atoi(v.Value)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// A connection that breaks at any point of a request must only cause a retry. The retry learns
// from the lock item whether the first attempt was applied. Some endpoints do not return the
// item when a condition fails, so the retry needs an extra read.
func TestBrokenConnectionIsRetried(t *testing.T) {
	t.Parallel()
	url := endpoint(t)
	table := newTable(t, url)
	cut := func(name string, h fault, dropItems bool) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newProxy(t, url)
			w.gap, w.dropItems = 20*time.Millisecond, dropItems
			locks := newLocks(t, plainClient(w.url, nil), table)

			w.faultNext("UpdateItem", h)
			var transact lockhook.Transact
			l, requests, took := acquire(t, locks, name, stableLease, lockhook.GetTransact(&transact))
			if dropItems && (requests < 3 || requests > 3+2*timeoutsIn(took, stableLease)) {
				t.Errorf("acquired with %d requests, want a lost write, a rejected retry and a read", requests)
			}
			if st := state(t, url, table, name); !st.Held || st.Token != l.Token() || l.Err() != nil {
				t.Errorf("acquired token %d, error %v, lock state %+v", l.Token(), l.Err(), st)
			}

			w.faultNext("TransactWriteItems", h)
			if err := transact(t.Context(), count(table, name)); err != nil {
				t.Errorf("transact: %v", err)
			}
			if got := counted(t, url, table, name); got != 1 {
				t.Errorf("the transaction was applied %d times", got)
			}

			version := state(t, url, table, name).Version
			w.faultNext("UpdateItem", h) // the next heartbeat
			time.Sleep(4 * lease)
			if st := state(t, url, table, name); l.Err() != nil || st.Version == version {
				t.Errorf("after renewals: error %v, lock state %+v", l.Err(), st)
			}

			w.faultNext("UpdateItem", h)
			release(t, l)
			if st := state(t, url, table, name); st.Held || st.Token != l.Token() {
				t.Errorf("released token %d, lock state %+v", l.Token(), st)
			}
		})
	}
	for _, h := range []fault{cutBefore, cutAfter, resetAfter, cutInHead, cutInBody, split, blackHole, failed} {
		cut(h.String(), h, false)
	}
	cut("cut after, without the item", cutAfter, true)
}

// leaveIdle uses the lock until exactly one idle connection remains. It loops because the SDK
// sometimes closes a reusable connection.
func leaveIdle(t *testing.T, w *proxy, locks *lockkit.LockTable, name string) {
	t.Helper()
	for range 10 {
		l, _, _ := acquire(t, locks, name, stableLease)
		release(t, l)
		time.Sleep(50 * time.Millisecond) // let the proxy notice closed connections
		if w.open() == 1 {
			return
		}
	}
	t.Fatalf("%d connections are open, want the idle one", w.open())
}

// Idle connections may die while a process is frozen between invocations. The next acquire
// must recover with one quick retry.
func TestAcquireRetriesOnDeadIdleConnection(t *testing.T) {
	t.Parallel()
	url := endpoint(t)
	table := newTable(t, url)
	for _, c := range []struct {
		name  string
		fault func(*proxy)
		lease time.Duration
		limit time.Duration // time limit for the acquire, generous for busy machines
	}{
		{"closed", (*proxy).closeAll, stableLease, stableLease},
		{"reset", (*proxy).resetAll, stableLease, stableLease},
		{"black hole", (*proxy).blackHoleAll, stableLease, stableLease},
		{"black hole, long lease", (*proxy).blackHoleAll, 30 * time.Second, 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newProxy(t, url)
			var f freezer
			locks := newLocks(t, plainClient(w.url, f.transport()), table)
			leaveIdle(t, w, locks, c.name)
			f.freeze(true)
			c.fault(w)
			time.Sleep(20 * time.Millisecond) // let the close reach the client's socket
			before := w.requests()
			l, requests, took := acquire(t, locks, c.name, c.lease)
			f.freeze(false)
			t.Logf("%d requests, %d of which reached the proxy, in %s", requests, w.requests()-before, took)
			if requests < 2 || requests > 2+timeoutsIn(took, c.lease) || took > c.limit {
				t.Errorf("acquired with %d requests in %s, want one that fails and a quick retry within %s", requests, took, c.limit)
			}
			time.Sleep(4 * stableLease / 3)
			if err := l.Err(); err != nil {
				t.Error(err)
			}
			release(t, l)
			if st := state(t, url, table, c.name); st.Held || st.Token != l.Token() {
				t.Errorf("released token %d, lock state %+v", l.Token(), st)
			}
		})
	}
}

// freezer simulates the connections of a process that Lambda freezes between invocations. If a
// connection closes during the freeze, the process notices only after its next write.
type freezer struct {
	mu     sync.Mutex
	frozen bool
}

// transport returns the SDK's own HTTP client over the freezer's connections.
func (f *freezer) transport() *awshttp.BuildableClient {
	return awshttp.NewBuildableClient().WithTransportOptions(func(tr *http.Transport) { tr.DialContext = f.dial })
}

func (f *freezer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &freezable{Conn: conn, of: f, closed: make(chan struct{}), written: make(chan struct{}, 1)}, nil
}

// freeze delays read errors on each open connection until its next write.
func (f *freezer) freeze(yes bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.frozen = yes
}

func (f *freezer) isFrozen() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.frozen
}

type freezable struct {
	net.Conn
	of      *freezer
	once    sync.Once
	closed  chan struct{}
	written chan struct{}
}

// Read delays an error that occurs during a freeze until after the next write.
func (c *freezable) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil && c.of.isFrozen() {
		select {
		case <-c.written:
		case <-c.closed:
		}
	}
	return n, err
}

func (c *freezable) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if c.of.isFrozen() {
		select {
		case c.written <- struct{}{}:
		default:
		}
	}
	return n, err
}

func (c *freezable) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
