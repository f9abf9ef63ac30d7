package lockkit

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/deployed/clock"
)

// Lease is a held lock. It renews itself every third of its duration until it
// is released or lost; one that is never released is renewed for as long as the
// process runs. Losing it is final. It waits for its next renewal on a timer, so
// an idle lease costs no goroutine. All methods are safe for concurrent use.
type Lease struct {
	t           *LockTable
	name, owner string
	token       int64
	duration    time.Duration
	former      *Former         // whom it was taken over from; nil: nobody
	ext         Extension       // nil: none
	until       time.Duration   // of Until, since 1970; 0: none
	noTTL       bool            // the item must not expire
	acquired    context.Context // of the acquire, without its end: what logs and links name
	requests    *atomic.Int64   // of CountRequests; nil: nobody counts

	writeSlot slot          // held by whoever sends a write of this lease, so that no two overlap
	queue     slot          // held by the transaction that is next in line for writeSlot
	done      chan struct{} // closed when the lease ends

	mu       sync.Mutex    // never held across I/O
	sent     clock.Instant // first send of the newest version known to be on the item
	failure  error         // of the newest renewal, if it failed
	ended    *EndedError
	carriers map[*carried]struct{} // whose contexts end with the lease
	failures int                   // renewals failed in a row

	releasing     bool        // the heartbeat is suspended
	timer         clock.Timer // of the next renewal, or of the loss signal if that comes first
	cancelRenewal func()      // ends the newest heartbeat's request

	// Guarded by writeSlot.
	versions    versions
	seen        Item // newest item returned, with an extension only
	released    bool // a release got a definite result, releaseErr
	releaseLost bool // a release got no response and may have been applied
	releaseErr  error
}

// Former is the holder that a lock was taken over from: it stopped renewing
// without a release.
type Former struct {
	Owner  string // its owner id
	Holder string // its label, "" without one
	Token  int64  // its fencing token
	Lease  time.Duration
}

func newLease(a *acquisition, token int64, version string, sent clock.Instant) *Lease {
	l := &Lease{
		t: a.t, name: a.name, owner: a.owner, token: token, duration: a.lease,
		former: a.former, ext: a.ext, noTTL: a.noTTL, requests: a.requests,
		writeSlot: make(slot, 1), queue: make(slot, 1), done: make(chan struct{}), carriers: map[*carried]struct{}{},
		until: milliseconds(a.until.UnixMilli()), sent: sent, cancelRenewal: func() {},
	}
	l.versions.add(version, sent)
	return l
}

// start sets the timer of a new lease.
func (l *Lease) start(ctx context.Context) {
	l.acquired = context.WithoutCancel(ctx)
	now := l.t.clock.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = l.t.clock.AfterFunc(min(l.untilRenewal(now), l.left(now)), l.heartbeat)
}

// Name returns the name of the lock.
func (l *Lease) Name() string { return l.name }

// Token returns the fencing token: unique for this lock, and higher than that of
// every holder before, with the exceptions that the package comment lists. Send it
// with every write to a resource that can refuse a lower one.
func (l *Lease) Token() int64 { return l.token }

// Owner returns the id that this acquire put on the item.
func (l *Lease) Owner() string { return l.owner }

// Duration returns the lease's duration as it was asked for.
func (l *Lease) Duration() time.Duration { return l.duration }

// Takeover returns the holder that this lease was taken over from; ok is false
// for a lock that was free.
func (l *Lease) Takeover() (former Former, ok bool) {
	if l.former == nil {
		return Former{}, false
	}
	return *l.former, true
}

// Done returns a channel that is closed when the lease ends. The signal for a
// lease that could not be renewed is a local timer: it comes the safety margin
// before the lease's end, also when DynamoDB cannot be reached. A process that
// was suspended may be told late; Err is exact.
func (l *Lease) Done() <-chan struct{} { return l.done }

// Err returns nil while the lease is held, and the [EndedError] afterwards. It
// reads this process's clocks, sends nothing, and is old when it returns: only a
// check inside the write itself protects a resource.
func (l *Lease) Err() error {
	if err := l.check(l.t.clock.Now()); err != nil {
		return err
	}
	return nil
}

// check ends a lease whose time is over by either clock, and returns why the
// lease has ended, or nil.
func (l *Lease) check(now clock.Instant) *EndedError {
	ended, first := l.expire(now)
	if first {
		l.report(ended)
	}
	return ended
}

// remaining returns the time until the loss signal.
func (l *Lease) remaining(now clock.Instant) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.left(now)
}

// left is remaining for callers that hold mu.
func (l *Lease) left(now clock.Instant) time.Duration {
	left := timeLeft(l.duration-l.margin(), now, l.sent)
	if l.until != 0 {
		left = min(left, l.until-now.Wall-l.margin())
	}
	return left
}

// timeLeft is what is left of a time that began when something was sent, by whichever
// clock says less: the monotonic clock stands still while a machine is suspended, the
// wall clock may be set.
func timeLeft(of time.Duration, now, sent clock.Instant) time.Duration {
	monotonic, wall := now.Since(sent)
	return of - max(monotonic, wall)
}

func (l *Lease) margin() time.Duration {
	return time.Duration(l.t.cfg.margin * float64(l.duration))
}

// expire is the part of check that holds mu.
func (l *Lease) expire(now clock.Instant) (ended *EndedError, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil || l.left(now) > 0 {
		return l.ended, false
	}
	mono, wall := now.Since(l.sent)
	detail := "the last renewal that succeeded was sent " + mono.Round(time.Millisecond).String() + " ago"
	if l.until != 0 && now.Wall >= l.until-l.margin() {
		detail = "this process is about to be gone, as Until says"
	} else if wall > mono+l.margin() {
		detail = "the wall clock has moved further than the monotonic one: this machine was suspended, or its clock was set"
	}
	return l.endLocked(ReasonExpired, detail, l.failure)
}

// end ends the lease once; later calls return the first reason.
func (l *Lease) end(reason Reason, detail string, err error) *EndedError {
	l.mu.Lock()
	ended, first := l.endLocked(reason, detail, err)
	l.mu.Unlock()
	if first && reason != ReasonReleased {
		l.report(ended)
	}
	return ended
}

// endLocked stops the heartbeat and cancels the lease's contexts. Callers hold mu.
func (l *Lease) endLocked(reason Reason, detail string, err error) (ended *EndedError, first bool) {
	if l.ended != nil {
		return l.ended, false
	}
	l.ended = &EndedError{Lock: l.name, Table: l.t.table, Token: l.token, Reason: reason, Detail: detail, Err: err}
	l.timer.Stop()
	close(l.done)
	l.cancelRenewal()
	for c := range l.carriers {
		c.cancel(l.ended)
	}
	clear(l.carriers)
	return l.ended, true
}

// report logs and traces a lost lease. It calls user code, so callers must not hold mu.
func (l *Lease) report(ended *EndedError) {
	attrs := []any{"reason", string(ended.Reason), "detail", ended.Detail, "token", ended.Token}
	if ended.Err != nil {
		attrs = append(attrs, "error", ended.Err)
	}
	l.t.log(l.acquired, l.name, eventLeaseLost, attrs...)
	if l.t.cfg.tracer != nil {
		l.t.cfg.tracer.TraceLoss(l.acquired, Loss{Lock: l.name, Table: l.t.table, Reason: ended.Reason})
	}
}

// Context returns a context that ends when parent does or when the lease ends,
// then with the lease's [EndedError] as its cause. It carries the lease for
// [LeaseFromContext]. Give it to the work that the lock protects. Calling cancel frees
// what the context holds on to; the end of parent or of the lease does so too.
func (l *Lease) Context(parent context.Context) (ctx context.Context, cancel context.CancelFunc) {
	c := &carried{lease: l}
	c.outer, _ = parent.Value(leaseKey{}).(*carried)
	ctx, c.cancel = context.WithCancelCause(context.WithValue(parent, leaseKey{}, c))
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil {
		c.cancel(l.ended)
		return ctx, c.forget // there is nothing to free
	}
	l.carriers[c] = struct{}{}
	live := context.AfterFunc(parent, c.forget) // not of ctx, whose end by the lease would start a goroutine
	return ctx, func() {
		live()
		c.forget()
		c.cancel(context.Canceled)
	}
}

// ConditionCheck returns the held check: an action for any TransactWriteItems of
// the same account and Region, which lets the transaction commit only while the
// lock item shows this owner and this token. It is what makes a write safe: the
// check happens when the transaction commits, not when it was sent. It is made
// from constants and works, by failing at DynamoDB, after the lease has ended.
//
// While such a transaction is under way, a renewal of the lease conflicts with it
// and is tried again a moment later: many goroutines that send checks all the time
// can keep a short lease from its renewals. Writes of [Lease.Write] cannot.
// [WhyCancelled] reads the errors.
func (l *Lease) ConditionCheck() types.TransactWriteItem {
	return types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName:                 &l.t.table,
		Key:                       l.t.key(l.name),
		ConditionExpression:       aws.String(ifHolder),
		ExpressionAttributeNames:  map[string]string{"#lko": AttrOwner, "#lkf": AttrFence},
		ExpressionAttributeValues: Item{":lko": attribute.String(l.owner), ":lkf": attribute.Number(l.token)},
	}}
}

// slot is what one can have at a time. It is a channel because it is held across
// requests.
type slot chan struct{}

// take returns the ctx error when ctx ends first.
func (s slot) take(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	default:
	}
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctxError(ctx)
	}
}

func (s slot) free() { <-s }

// leaseKey is the context key of the current lease, a *carried.
type leaseKey struct{}

// carried is a lease in a context, with the one that the context carried before.
type carried struct {
	lease  *Lease
	outer  *carried
	cancel context.CancelCauseFunc // of the context
}

// forget has the end of the lease leave the context alone.
func (c *carried) forget() {
	c.lease.mu.Lock()
	defer c.lease.mu.Unlock()
	delete(c.lease.carriers, c)
}

// leaseOf returns the live lease of an owner that ctx carries, innermost or not; nil
// when there is none.
func leaseOf(ctx context.Context, owner string) *Lease {
	c, _ := ctx.Value(leaseKey{}).(*carried)
	for ; c != nil; c = c.outer {
		if c.lease.owner == owner && c.lease.Err() == nil {
			return c.lease
		}
	}
	return nil
}

// ErrNoLease says that a context carries no lease.
var ErrNoLease = errors.New("lockkit: no lease in this context: use the context of RunAsLeader's work, of a singleton run or of Lease.Context, or pass the lease itself")

// LeaseFromContext returns the lease that ctx carries, for the work of
// [LockTable.RunAsLeader], which is handed nothing else, and for code deep inside any
// work: its token for a resource that can refuse a lower one, or [Lease.Write].
// Contexts made by [Lease.Context] carry their lease, and so do those of
// RunAsLeader's work and of a run of package singleton; where they nest, it is the
// innermost. Code that outlives its term keeps the lease that has ended. Without a
// lease the error is [ErrNoLease].
//
// Whoever acquired the lease releases it: the work returns instead.
func LeaseFromContext(ctx context.Context) (*Lease, error) {
	c, ok := ctx.Value(leaseKey{}).(*carried)
	if !ok {
		return nil, ErrNoLease
	}
	return c.lease, nil
}

// ConditionCheckFromContext returns the held check of the lease that ctx carries, see
// [LeaseFromContext] and [Lease.ConditionCheck]. That of a lease which has ended fails
// at DynamoDB, which is the point.
func ConditionCheckFromContext(ctx context.Context) (types.TransactWriteItem, error) {
	l, err := LeaseFromContext(ctx)
	if err != nil {
		return types.TransactWriteItem{}, err
	}
	return l.ConditionCheck(), nil
}
