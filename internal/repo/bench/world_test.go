//go:build bench

package bench

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	lockTable = "locks"
	lockName  = "nightly-report"
	lockLease = 30 * time.Second
)

type attributes = map[string]types.AttributeValue

func number(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

// world is a lock table with realistic request latency, in virtual time.
type world struct {
	t   *testing.T
	rng *rand.Rand // used only by the main goroutine
	db  *dynamotest.DB
	sdk *dynamodb.Client
}

// withLatency runs f in a world with request latencies in [low, high].
func withLatency(t *testing.T, low, high time.Duration, f func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, rng: rand.New(rand.NewPCG(*seed, 0)), db: dynamotest.New()}
		if err := dynamotest.CreateTable(t.Context(), w.db.Client(), lockTable, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		endpoint := &delayedEndpoint{db: w.db, rng: rand.New(rand.NewPCG(*seed, 1)), low: low, high: high}
		w.sdk = w.db.Client(func(o *dynamodb.Options) { o.HTTPClient = endpoint })
		f(w)
	})
}

// maxLatency is the longest that a request takes with typicalLatency.
const maxLatency = 30 * time.Millisecond

// typicalLatency runs f with the latency that the goals assume: 10 to 30 ms per request.
func typicalLatency(t *testing.T, f func(*world)) {
	t.Helper()
	withLatency(t, 10*time.Millisecond, maxLatency, f)
}

// delayedEndpoint adds network latency: half before a request is applied and half after.
type delayedEndpoint struct {
	db        *dynamotest.DB
	mu        sync.Mutex
	rng       *rand.Rand
	low, high time.Duration
}

func (f *delayedEndpoint) Do(req *http.Request) (*http.Response, error) {
	f.mu.Lock()
	way := (f.low + time.Duration(f.rng.Int64N(int64(f.high-f.low)+1))) / 2
	f.mu.Unlock()
	if !wait.For(req.Context(), way) {
		return nil, req.Context().Err()
	}
	resp, err := f.db.Do(req)
	if err != nil {
		return nil, err
	}
	if !wait.For(req.Context(), way) {
		return nil, req.Context().Err()
	}
	return resp, nil
}

// process is the DynamoDB client of one process.
type process struct {
	*dynamodb.Client
	ahead   time.Duration // how far this process's clock is ahead of the holder's
	noHints bool          // hide the timestamp of the holder's last write

	dead atomic.Bool // if true, all requests fail

	mu    sync.Mutex
	calls []call
}

// call is one request of a process.
type call struct {
	sent     time.Time
	read     bool
	rejected bool
	failed   bool
}

// locks returns a new LockTable that uses p as its client.
func (w *world) locks(p *process, opts ...lockkit.Option) *lockkit.LockTable {
	w.t.Helper()
	p.Client = w.sdk
	t, err := lockkit.New(p, lockTable, opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	return t
}

var errKilled = errors.New("this process was killed")

func (p *process) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	if p.dead.Load() {
		return nil, errKilled
	}
	c := call{sent: time.Now()}
	out, err := p.Client.UpdateItem(ctx, in, opts...)
	if rejection, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		c.rejected = true
		p.adjustClock(rejection.Item)
	}
	c.failed = err != nil && !c.rejected
	p.record(c)
	return out, err
}

func (p *process) GetItem(ctx context.Context, in *dynamodb.GetItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	c := call{sent: time.Now(), read: true}
	out, err := p.Client.GetItem(ctx, in, opts...)
	if err == nil {
		p.adjustClock(out.Item)
	}
	c.failed = err != nil
	p.record(c)
	return out, err
}

func (p *process) record(c call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls = append(p.calls, c)
}

// adjustClock simulates clock skew by shifting an item's timestamps, because a synctest bubble
// has only one clock. To a clock that is ahead, timestamps look older.
func (p *process) adjustClock(item attributes) {
	at, ok := item["at"].(*types.AttributeValueMemberM)
	if !ok {
		return
	}
	if p.noHints {
		delete(item, "at")
		return
	}
	if ms, ok := at.Value["ms"].(*types.AttributeValueMemberN); ok {
		if n, err := strconv.ParseInt(ms.Value, 10, 64); err == nil {
			at.Value["ms"] = number(n - p.ahead.Milliseconds())
		}
	}
}

// counts holds the number of DynamoDB requests of each kind.
type counts struct{ reads, writes, rejected, failed int }

func (c counts) all() int { return c.reads + c.writes + c.rejected + c.failed }

// since counts the requests sent at or after the given time.
func (p *process) since(from time.Time) counts {
	p.mu.Lock()
	defer p.mu.Unlock()
	var n counts
	for _, c := range p.calls {
		switch {
		case c.sent.Before(from):
		case c.failed:
			n.failed++
		case c.read:
			n.reads++
		case c.rejected:
			n.rejected++
		default:
			n.writes++
		}
	}
	return n
}

// maxReadsPerLease returns the highest number of reads that the process sent within one lease
// duration. It shortens that window by 1%, because jitter could otherwise make three polls per
// lease count as four.
func (p *process) maxReadsPerLease(lease time.Duration) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	most := 0
	for i, first := range p.calls {
		n := 0
		for _, c := range p.calls[i:] {
			if c.read && c.sent.Sub(first.sent) < lease-lease/100 {
				n++
			}
		}
		most = max(most, n)
	}
	return most
}

// lastWrite returns the send time of the last successful write.
func (p *process) lastWrite() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range slices.Backward(p.calls) {
		if !c.read && !c.rejected && !c.failed {
			return c.sent
		}
	}
	return time.Time{}
}

// skew returns a random offset between two well-synchronized clocks.
func (w *world) skew() time.Duration { return w.between(-15*time.Millisecond, 15*time.Millisecond) }

func (w *world) between(low, high time.Duration) time.Duration {
	return low + time.Duration(w.rng.Int64N(int64(high-low)+1))
}

// spread divides d into n equal slots and returns a random offset in slot i.
func (w *world) spread(i, n int, d time.Duration) time.Duration {
	return time.Duration((float64(i) + w.rng.Float64()) / float64(n) * float64(d))
}

func (w *world) acquire(locks *lockkit.LockTable, name string, lease time.Duration, opts ...lockkit.AcquireOption) *lockkit.Lease {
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
