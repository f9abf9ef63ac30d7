//go:build integration

package integration

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/integration/history"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
)

// contenderEnv makes the test binary run as a contender. Its value is the contender's settings
// as JSON.
const contenderEnv = "INTEGRATION_CONTENDER"

// contender is a process that repeatedly acquires a lock, makes fenced writes and releases the
// lock. It logs its actions and lease state, and exits when its standard input closes.
type contender struct {
	Name       string
	Endpoint   string
	Nameserver string // DNS server that resolves the endpoint
	Table      string
	Locks      []string
	Lease      time.Duration
	Delay      time.Duration // takeover delay
	Hold       time.Duration // maximum hold time; 0 means until the lease is lost
	Log        string
	Seed       uint64

	random *rand.Rand
	locks  *lockkit.LockTable
	client *dynamodb.Client
	log    *history.Log
}

func runContender(config string) error {
	var c contender
	if err := json.Unmarshal([]byte(config), &c); err != nil {
		return err
	}
	file, err := os.OpenFile(c.Log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	c.random = rand.New(rand.NewPCG(c.Seed, 0))
	c.log = history.NewLog(c.Name, file)
	names := &nameserver{address: c.Nameserver}
	transport := awshttp.NewBuildableClient().WithTransportOptions(func(tr *http.Transport) { tr.DialContext = names.dial })
	c.client = plainClient(c.Endpoint, transport)
	rec := &recorder{Client: c.client, log: c.log}
	if c.locks, err = lockkit.New(rec, c.Table, lockkit.WithHolderLabel(c.Name), lockkit.WithTakeoverDelay(c.Delay), lockkit.WithTracer(rec)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = os.Stdin.Read(make([]byte, 1)) // returns when the test finishes or dies
		cancel()
	}()
	for ctx.Err() == nil {
		if err := c.term(ctx, c.Locks[c.random.IntN(len(c.Locks))]); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return c.log.Err()
}

// term acquires the lock and works until the lease is released or lost.
func (c *contender) term(ctx context.Context, lock string) error {
	var transact lockhook.Transact
	l, err := c.locks.Acquire(ctx, lock, c.Lease, lockkit.KeepTrying(), lockhook.GetTransact(&transact))
	if err != nil {
		return err
	}
	c.holds(l)
	signaled := make(chan struct{})
	go func() {
		defer close(signaled)
		<-l.Done()
		if !errors.Is(l.Err(), lockkit.ErrReleased) {
			c.log.Append(history.Record{Kind: history.Lost, Lock: lock, Token: l.Token(), To: history.Now()})
		}
	}()
	// Renew immediately, so that the log has an exact time from which the lease counts. The start
	// of the Acquire call is not exact, because Acquire may have waited before it took the lock.
	from := history.Now()
	if l.Renew(ctx) == nil {
		c.log.Append(history.Record{Kind: history.Renewed, Lock: lock, Token: l.Token(), From: from, To: history.Now()})
	}
	c.work(ctx, l, transact)
	r := history.Record{Kind: history.Releasing, Lock: lock, Token: l.Token(), From: history.Now()}
	c.log.Append(r)
	err = l.Release(context.WithoutCancel(ctx))
	r.Kind, r.To = history.Released, history.Now()
	switch {
	case err == nil:
		r.Outcome = history.Done
	case errors.Is(err, lockkit.ErrLeaseLost):
		r.Outcome = history.Stale
	default:
		r.Outcome = history.Unknown
	}
	c.log.Append(r)
	<-signaled
	return nil
}

// holds reports whether l.Err is still nil. If so, it logs a history.Holds record.
func (c *contender) holds(l *lockkit.Lease) bool {
	from := history.Now()
	if l.Err() != nil {
		return false
	}
	c.log.Append(history.Record{Kind: history.Holds, Lock: l.Name(), Token: l.Token(), From: from})
	return true
}

// work writes entries under the lease. After losing the lease it sends one more write, like a
// process that stalled just before writing.
func (c *contender) work(ctx context.Context, l *lockkit.Lease, transact lockhook.Transact) {
	var hold <-chan time.Time
	if c.Hold != 0 {
		timer := time.NewTimer(time.Duration(c.random.Int64N(int64(c.Hold))))
		defer timer.Stop()
		hold = timer.C
	}
	pause := time.NewTicker(40 * time.Millisecond)
	defer pause.Stop()
	for number, by := 0, byWrite; ; by = (by + 1) % writeMethods {
		held := c.holds(l)
		// A write with an entry number that is already taken is rejected. After losing the lease,
		// query the next free number, so that only fencing can reject the write.
		if number == 0 || !held {
			number = c.nextNumber(ctx, l.Name())
		}
		if number != 0 {
			if !held {
				by = byRawTransaction
			}
			number = c.write(ctx, l, transact, number, by)
		}
		if !held {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-hold:
			return
		case <-pause.C:
		}
	}
}

// nextNumber returns the sequence number for the next history.Entry written under the lock, or 0 if
// the query fails.
func (c *contender) nextNumber(ctx context.Context, lock string) int {
	ctx, cancel := context.WithTimeout(ctx, c.Lease)
	defer cancel()
	out, err := c.client.Query(ctx, &dynamodb.QueryInput{
		TableName: &c.Table, KeyConditionExpression: aws.String("pk = :pk"), ExpressionAttributeValues: map[string]types.AttributeValue{":pk": entriesKey(lock)},
		ScanIndexForward: aws.Bool(false), Limit: aws.Int32(1), ConsistentRead: aws.Bool(true),
	})
	if err != nil {
		return 0
	}
	if len(out.Items) == 0 {
		return 1
	}
	return entry(lock, out.Items[0]).Number + 1
}

// writeMethod selects how a fenced write is sent.
type writeMethod int

const (
	byWrite          writeMethod = iota // Lease.Write
	byTransact                          // lockhook.Transact, which renews the lease
	byRawTransaction                    // a caller-built transaction, sent even after the lease has ended
	writeMethods
)

// write sends an entry. It returns the next entry's number, or 0 if that number is unknown.
func (c *contender) write(ctx context.Context, l *lockkit.Lease, transact lockhook.Transact, number int, by writeMethod) int {
	id := cryptorand.Text()
	put := types.TransactWriteItem{Put: &types.Put{
		TableName: &c.Table, ConditionExpression: aws.String("attribute_not_exists(pk)"),
		Item: map[string]types.AttributeValue{
			"pk": entriesKey(l.Name()), "sk": &types.AttributeValueMemberS{Value: fmt.Sprintf("%09d", number)},
			"token": &types.AttributeValueMemberN{Value: strconv.FormatInt(l.Token(), 10)}, "id": &types.AttributeValueMemberS{Value: id},
		},
	}}
	r := history.Record{Kind: history.Writing, Lock: l.Name(), Token: l.Token(), ID: id, From: history.Now()}
	c.log.Append(r)
	var err error
	switch by {
	case byWrite:
		err = l.Write(ctx, put)
	case byTransact:
		if err = transact(ctx, put); err == nil {
			c.log.Append(history.Record{Kind: history.Renewed, Lock: l.Name(), Token: l.Token(), From: r.From, To: history.Now()})
		}
	default:
		ctx, cancel := context.WithTimeout(ctx, c.Lease)
		defer cancel()
		_, err = c.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
			TransactItems: []types.TransactWriteItem{l.ConditionCheck(), put},
		}, func(o *dynamodb.Options) { o.RetryMaxAttempts = 1 }) // if the first attempt succeeded, a retry could still report a rejection
	}
	r.Kind, r.To, r.Outcome = history.Wrote, history.Now(), outcome(err, by)
	c.log.Append(r)
	if r.Outcome == history.Done {
		return number + 1
	}
	return 0
}

// outcome classifies a write's error.
func outcome(err error, by writeMethod) history.Outcome {
	switch why := lockkit.WhyCancelled(err, 0); {
	case err == nil:
		return history.Done
	case errors.Is(err, lockkit.ErrUnknownOutcome), by == byRawTransaction && why == lockkit.NotCancelled:
		return history.Unknown
	case why == lockkit.CancelledLeaseLost:
		return history.Stale
	default:
		return history.NotApplied
	}
}

func entriesKey(lock string) types.AttributeValue {
	return &types.AttributeValueMemberS{Value: "ENTRIES#" + lock}
}

// entry decodes an item stored by write.
func entry(lock string, item map[string]types.AttributeValue) history.Entry {
	e := history.Entry{Lock: lock}
	if v, ok := item["sk"].(*types.AttributeValueMemberS); ok {
		e.Number, _ = strconv.Atoi(v.Value)
	}
	if v, ok := item["token"].(*types.AttributeValueMemberN); ok {
		e.Token, _ = strconv.ParseInt(v.Value, 10, 64)
	}
	if v, ok := item["id"].(*types.AttributeValueMemberS); ok {
		e.ID = v.Value
	}
	return e
}

// entries returns the items that the contenders wrote under the given locks. It queries DynamoDB
// directly, bypassing the fault-injecting proxies.
func entries(t *testing.T, url, table string, locks []string) (all []history.Entry) {
	t.Helper()
	for _, lock := range locks {
		pages := dynamodb.NewQueryPaginator(plainClient(url, nil), &dynamodb.QueryInput{
			TableName: &table, KeyConditionExpression: aws.String("pk = :pk"), ExpressionAttributeValues: map[string]types.AttributeValue{":pk": entriesKey(lock)}, ConsistentRead: aws.Bool(true),
		})
		for pages.HasMorePages() {
			page, err := pages.NextPage(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, item := range page.Items {
				all = append(all, entry(lock, item))
			}
		}
	}
	return all
}

// recorder logs a process's leases and renewals. It acts as both the tracer and the DynamoDB
// client.
type recorder struct {
	lockkit.NoTracer
	lockkit.Client
	log *history.Log
}

// tracedCall is the per-operation state stored in the context. Renewals inherit the state of
// their acquire.
type tracedCall struct {
	from  time.Duration
	lease *tracedCall  // for a renewal, the acquire that started the lease
	token atomic.Int64 // for an acquire, the token that it obtained
	// seen is the send time of the latest request that returned the lock's state, and before is the
	// send time of the previous such request. In a successful acquire, the latest request took the
	// lock, so the lease cannot have started earlier than the previous request.
	seen, before time.Duration
}

func (n *recorder) GetItem(ctx context.Context, in *dynamodb.GetItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	sent := history.Now()
	out, err := n.Client.GetItem(ctx, in, opts...)
	recordResponse(ctx, sent, err == nil)
	return out, err
}

func (n *recorder) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	sent := history.Now()
	out, err := n.Client.UpdateItem(ctx, in, opts...)
	rejected, ok := errors.AsType[*types.ConditionalCheckFailedException](err)
	recordResponse(ctx, sent, err == nil || ok && len(rejected.Item) > 0)
	return out, err
}

func recordResponse(ctx context.Context, sent time.Duration, shown bool) {
	if about, ok := ctx.Value(tracedKey{}).(*tracedCall); ok && shown {
		about.before, about.seen = about.seen, sent
	}
}

type tracedKey struct{}

func (n *recorder) TraceStart(ctx context.Context, start lockkit.TraceStart) context.Context {
	about := &tracedCall{from: history.Now()}
	if start.Acquired != nil {
		about.lease, _ = start.Acquired.Value(tracedKey{}).(*tracedCall)
	}
	return context.WithValue(ctx, tracedKey{}, about)
}

func (n *recorder) TraceEnd(ctx context.Context, end lockkit.TraceEnd) {
	about, _ := ctx.Value(tracedKey{}).(*tracedCall)
	r := history.Record{Lock: end.Lock, From: about.from, To: history.Now()}
	switch {
	case end.Err != nil:
		return
	case end.Operation == lockkit.OpAcquire:
		r.Kind, r.Token, r.LastPoll = history.Acquired, end.Lease.Token(), about.before
		about.token.Store(r.Token)
	case end.Operation == lockkit.OpRenew && about.lease != nil:
		r.Kind, r.Token = history.Renewed, about.lease.token.Load()
	default:
		return
	}
	n.log.Append(r)
}
