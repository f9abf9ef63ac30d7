package lockkit

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/releasehook"
)

// Lease is a held lock. Its heartbeat renews it every third of its duration until it is
// released or lost. A lost lease never recovers. All methods are safe for concurrent use.
//
// Each renewal and the release cost one UpdateItem. The writes of a lease never overlap. A
// lease uses a goroutine only during a renewal.
//
// A heartbeat retries conflicts with transactions about every 15 ms, for up to five seconds. A
// failed heartbeat is retried after 100 ms, and the pause doubles up to a sixth of the lease.
//
// # Timing
//
// The holder starts timing the lease just before it sends a write. A contender starts timing
// after it first sees that write, so the lease always expires for the holder first. Each
// process uses its own monotonic clock:
//
//	0               the last successful renewal is sent
//	0.9 of a lease  Done is closed, with the default safety margin
//	1.0 of a lease  the earliest takeover, plus any takeover delay
//
// The holder also checks its wall clock, because the monotonic clock stops while a machine is
// suspended. Contenders use the renewal timestamp on the item to schedule polls. They use it to
// expire a lease only with [WithClockExpiry].
//
// Use a lease of at least ten seconds with [Lease.Write] or
// [Lease.ConditionCheck]. A transaction that stalls inside DynamoDB can block renewals for
// about five seconds.
type Lease struct {
	t           *LockTable
	name, owner string
	label       string
	token       int64
	duration    time.Duration
	former      *PreviousHolder    // nil unless acquired by takeover
	ext         lockhook.Extension // may be nil
	noTTL       bool               // the item must not expire
	acquired    context.Context    // the acquire's context without cancellation, for logs and trace links
	requests    *atomic.Int64      // from CountRequests; may be nil

	writeSlot slot          // serializes the lease's writes
	queue     slot          // held by the transaction that is next in line for writeSlot
	done      chan struct{} // closed when the lease ends

	mu       sync.Mutex    // never held across I/O
	sent     clock.Instant // when the latest successful acquire or renewal was first sent
	failure  error         // error of the latest renewal
	ended    *EndedError
	contexts map[*leaseContext]struct{} // contexts to cancel when the lease ends
	failures int                        // consecutive failed renewals

	releasing     bool        // Release has suspended the heartbeat
	timer         clock.Timer // fires at the next renewal or when the lease must end
	cancelRenewal func()      // cancels the heartbeat's request
	releaseHooks  []func()    // see package releasehook

	// Guarded by writeSlot.
	versions            versions
	seen                Item // latest item from DynamoDB; set only if ext is not nil
	released            bool // Release has finished, and repeated calls return releaseErr
	releaseResponseLost bool // a release got no response and may have been applied
	releaseErr          error
}

// PreviousHolder describes the previous holder after a takeover. That holder stopped renewing without
// releasing the lock.
type PreviousHolder struct {
	Owner  string // owner ID of the previous lease
	Holder string // the previous holder's label, if any
	Token  int64  // fencing token of the previous lease
	Lease  time.Duration
}

func newLease(a *acquisition, token int64, version string, sent clock.Instant) *Lease {
	l := &Lease{
		t: a.t, name: a.name, owner: a.owner, label: a.Label, token: token, duration: a.lease,
		former: a.former, ext: a.Extension, noTTL: a.NoTTL, requests: a.Requests,
		writeSlot: make(slot, 1), queue: make(slot, 1), done: make(chan struct{}), contexts: map[*leaseContext]struct{}{},
		sent: sent, cancelRenewal: func() {},
	}
	l.versions.add(version, sent)
	return l
}

// start schedules the first heartbeat of a new lease.
func (l *Lease) start(ctx context.Context) {
	l.acquired = context.WithoutCancel(ctx)
	now := l.t.clock.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = l.t.clock.AfterFunc(min(l.untilRenewal(now), l.remainingLocked(now)), l.heartbeat)
}

// Name returns the name of the lock.
func (l *Lease) Name() string { return l.name }

// Token returns the fencing token, which is higher than all earlier tokens of this lock. Send
// it with every write to a resource that can reject lower tokens; see package fence.
//
// If a resource cannot check tokens, guard it with a conditional write to a row, item or
// object. If that is impossible, make the operation idempotent. Without one of these measures,
// no lock can ensure correctness. A longer lease only reduces the risk.
//
// If the lock item is deleted, tokens restart from the wall clock in milliseconds. Tokens can
// decrease in four cases:
//
//   - The item is deleted, and the next holder's clock is behind by more than the time that
//     the item existed.
//   - An acquire request is delayed for so long that the item is created and deleted before
//     the request arrives.
//   - A client in another language recreates the item and starts at 1.
//   - The table is restored from a backup.
//
// If a resource stores tokens, do not delete its lock item or let the item expire.
func (l *Lease) Token() int64 { return l.token }

// Owner returns the random id that identifies this lease on the lock item.
func (l *Lease) Owner() string { return l.owner }

// Duration returns the requested lease duration.
func (l *Lease) Duration() time.Duration { return l.duration }

// Takeover returns the previous holder if the lease was acquired by takeover. If the lock was
// free, ok is false.
func (l *Lease) Takeover() (former PreviousHolder, ok bool) {
	if l.former == nil {
		return PreviousHolder{}, false
	}
	return *l.former, true
}

// Done returns a channel that is closed when the lease ends. If renewals fail, a local timer
// closes the channel shortly before the lease expires (see [WithSafetyMargin]), even if
// DynamoDB is unreachable. The timer may fire late in a suspended process, whereas Err checks
// the clocks on every call.
func (l *Lease) Done() <-chan struct{} { return l.done }

// Err returns nil while the lease is held, and an [EndedError] afterward. It checks only local
// clocks. The lease can end right after Err returns, so only a condition in the write itself
// protects a resource.
func (l *Lease) Err() error {
	if err := l.check(l.t.clock.Now()); err != nil {
		return err
	}
	return nil
}

// check ends the lease if it has expired according to the monotonic clock or the wall clock. It
// returns the reason that the lease ended, or nil while the lease is held.
func (l *Lease) check(now clock.Instant) *EndedError {
	ended, first := l.expire(now)
	if first {
		l.reportLoss(ended)
	}
	return ended
}

// remaining returns the time until Done is closed, assuming no further renewal.
func (l *Lease) remaining(now clock.Instant) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.remainingLocked(now)
}

// remainingLocked is like remaining, but callers hold mu.
func (l *Lease) remainingLocked(now clock.Instant) time.Duration {
	return timeLeft(l.duration-l.margin(), now, l.sent)
}

// timeLeft returns the remainder of a period that began when a write was sent. It measures the
// elapsed time on the monotonic and wall clocks and uses the larger value, because the monotonic
// clock stops during suspension and the wall clock can be set back.
func timeLeft(period time.Duration, now, sent clock.Instant) time.Duration {
	monotonic, wall := now.Since(sent)
	return period - max(monotonic, wall)
}

func (l *Lease) margin() time.Duration {
	return time.Duration(l.t.cfg.margin * float64(l.duration))
}

// expire ends the lease if its time has run out. The result named first is true if this call ended
// the lease, in which case the caller must report the loss.
func (l *Lease) expire(now clock.Instant) (ended *EndedError, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil || l.remainingLocked(now) > 0 {
		return l.ended, false
	}

	mono, wall := now.Since(l.sent)
	detail := "the last successful renewal was sent " + mono.Round(time.Millisecond).String() + " ago"
	if wall > mono+l.margin() {
		detail = "the wall clock jumped ahead: the machine was suspended or its clock was changed"
	}
	return l.endLocked(ReasonExpired, detail, l.failure)
}

// end ends the lease with the given reason. If the lease has already ended, end returns the
// original EndedError.
func (l *Lease) end(reason Reason, detail string, err error) *EndedError {
	l.mu.Lock()
	ended, first := l.endLocked(reason, detail, err)
	l.mu.Unlock()
	if first && reason != ReasonReleased {
		l.reportLoss(ended)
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
	for c := range l.contexts {
		c.cancel(l.ended)
	}
	clear(l.contexts)
	return l.ended, true
}

// reportLoss logs and traces a lost lease. It calls user code, so callers must not hold mu.
func (l *Lease) reportLoss(ended *EndedError) {
	attrs := []any{"reason", string(ended.Reason), "detail", ended.Detail, "token", ended.Token}
	if ended.Err != nil {
		attrs = append(attrs, "error", ended.Err)
	}
	l.t.log(l.acquired, l.name, eventLeaseLost, attrs...)
	if l.t.cfg.tracer != nil {
		l.t.cfg.tracer.TraceLoss(l.acquired, Loss{Lock: l.name, Table: l.t.table, Reason: ended.Reason})
	}
}

// Context returns a child of parent for the code that the lock protects. When the lease ends,
// the context is canceled with the [EndedError] as its cause. It carries the lease for
// [LeaseFromContext]. Call cancel to free its resources, even if the lease has ended.
func (l *Lease) Context(parent context.Context) (ctx context.Context, cancel context.CancelFunc) {
	c := &leaseContext{lease: l}
	c.outer, _ = parent.Value(leaseKey{}).(*leaseContext)
	ctx, c.cancel = context.WithCancelCause(context.WithValue(parent, leaseKey{}, c))

	l.mu.Lock()
	defer l.mu.Unlock()
	if p, ok := parent.(releasehook.Parent); ok {
		l.releaseHooks = append(l.releaseHooks, p.Hook)
	}
	if l.ended != nil {
		c.cancel(l.ended)
		return ctx, c.forget // c was never registered, so this cancel function has no effect
	}
	l.contexts[c] = struct{}{}

	// Watch parent and not ctx. The end of the lease cancels ctx, which would make AfterFunc start
	// an unnecessary goroutine.
	stopWatching := context.AfterFunc(parent, c.forget)
	return ctx, func() {
		stopWatching()
		c.forget()
		c.cancel(context.Canceled)
	}
}

// ConditionCheck returns an action for any TransactWriteItems call in the same account and
// Region. The transaction succeeds only if the lock item has this lease's owner and token at
// commit time. The method is safe to call after the lease ends. Use [WhyCancelled] to classify
// the transaction's error.
//
// These transactions conflict with each other and with renewals. The SDK does not retry a
// conflict, so retry [CancelledByConflict] after a pause. If you send them in a loop, use a lease
// of at least 30 seconds, so that renewals find a gap. [Lease.Write] avoids such conflicts.
func (l *Lease) ConditionCheck() types.TransactWriteItem {
	return types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName:                 &l.t.table,
		Key:                       l.t.key(l.name),
		ConditionExpression:       aws.String(ifHolder),
		ExpressionAttributeNames:  map[string]string{"#lko": lockitem.AttrOwner, "#lkf": lockitem.AttrFence},
		ExpressionAttributeValues: Item{":lko": attribute.String(l.owner), ":lkf": attribute.Number(l.token)},
	}}
}

// slot is a semaphore of size one. Unlike a mutex, it lets a waiter give up when its context is
// canceled, which matters because a slot is held during network requests.
type slot chan struct{}

// take acquires the slot, or returns an error if ctx is canceled first.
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

// leaseKey is the context key of the current lease, a *leaseContext.
type leaseKey struct{}

// leaseContext is the value that Lease.Context stores in a context. If the parent context also
// carries a lease, outer points to the parent's value.
type leaseContext struct {
	lease  *Lease
	outer  *leaseContext
	cancel context.CancelCauseFunc
}

// forget unregisters the context from the lease.
func (c *leaseContext) forget() {
	c.lease.mu.Lock()
	defer c.lease.mu.Unlock()
	delete(c.lease.contexts, c)
}

// leaseOf returns the live lease in ctx that has the given owner, or nil.
func leaseOf(ctx context.Context, owner string) *Lease {
	c, _ := ctx.Value(leaseKey{}).(*leaseContext)
	for ; c != nil; c = c.outer {
		if c.lease.owner == owner && c.lease.Err() == nil {
			return c.lease
		}
	}
	return nil
}

// ErrNoLease means that a context carries no lease.
var ErrNoLease = errors.New("lockkit: no lease in this context: use a context from RunAsLeader, a singleton run or Lease.Context, or pass the lease explicitly")

// LeaseFromContext returns the innermost lease in ctx, or [ErrNoLease]. Contexts from
// [Lease.Context], [LockTable.RunAsLeader] and package singleton carry a lease. The lease may
// already have ended.
//
// A handler should not release this lease. The code that acquired the lease releases it after
// the handler returns.
func LeaseFromContext(ctx context.Context) (*Lease, error) {
	c, ok := ctx.Value(leaseKey{}).(*leaseContext)
	if !ok {
		return nil, ErrNoLease
	}
	return c.lease, nil
}

// ConditionCheckFromContext returns [Lease.ConditionCheck] for the lease in ctx; see
// [LeaseFromContext]. It succeeds even if the lease has ended, leaving DynamoDB to reject a
// stale transaction.
func ConditionCheckFromContext(ctx context.Context) (types.TransactWriteItem, error) {
	l, err := LeaseFromContext(ctx)
	if err != nil {
		return types.TransactWriteItem{}, err
	}
	return l.ConditionCheck(), nil
}
