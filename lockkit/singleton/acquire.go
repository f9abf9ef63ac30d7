package singleton

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

// errTakeoverTimeout cancels an acquire that is still undecided after the holder's lease and the
// contend margin. It indicates that DynamoDB is slow or unavailable.
var errTakeoverTimeout = errors.New("singleton: timed out waiting for DynamoDB to confirm the takeover")

// contender is a run that is waiting for the lock. It waits for the lease duration stored on
// the item, because the holder may use a different duration than this job. If that lease
// outlasts the run, the contender polls until its time runs out, in case the holder renews.
type contender struct {
	*invocation
	claim   *plan.Claim // the extension's claim
	res     *Result
	policy  policy
	stop    context.CancelCauseFunc // cancels the wait
	timeout clock.Timer             // starts when a holder is observed; nil if policy.patient is true
	lease   time.Duration           // lease duration of the first observed holder; 0 until then
	seen    time.Time               // when the first holder was observed
	holder  lockhook.Sighting       // the holder at the latest poll
	listing listing                 // this run's place in the item's waiting list
}

// acquire gets the claim's lock and returns the first turn, or the run's verdict instead. The
// policy decides when to stop waiting for a live holder.
func (inv *invocation) acquire(ctx context.Context, claim plan.Claim, res *Result) (*turn, verdict) {
	ext := newExtension(inv, claim)
	c := &contender{invocation: inv, claim: &ext.claim, res: res}
	c.policy = c.newPolicy()

	bounded, cancel := inv.budget.contendContext(ctx, c.policy.patient())
	defer cancel()
	waiting, stop := context.WithCancelCause(bounded)
	defer stop(nil)
	defer inv.contenders.add(inv, stop)()
	c.stop = stop

	began := time.Now()
	lease, err := c.acquireInOrder(waiting, lockhook.TokenAbove(claim.Floor),
		lockhook.OnHeld(c.onHeld), lockhook.LookEarly(c.pollEarly), lockkit.Labelled(inv.label()), lockkit.KeepTrying(), lockkit.WithoutTTL(),
		lockhook.Extend(ext), lockhook.GetTransact(&ext.transact), lockhook.CountRequests(&inv.requests), lockhook.OnDate(inv.serverTime.setDate))
	if c.timeout != nil {
		c.timeout.Stop()
	}
	if err == nil {
		res.Token = lease.Token()
		res.Takeover = takeover(lease, ext.found)
		return &turn{lease: lease, ext: ext, claim: claim, found: ext.found, record: ext.record}, verdict{}
	}

	// A declined or early tick would not have run anyway, so any observed holder is not relevant.
	if outcome := inv.decline(err, res); outcome != "" {
		return nil, verdict{outcome: outcome}
	}
	if early := inv.serverTime.read().CheckDue(inv.spec.Name, claim.Delivery.Time); early != nil {
		return nil, verdict{err: early}
	}

	// Report the holder's start time, because later runs overwrite it on the item and operators
	// need it to explain a skipped tick.
	run, _ := holderRun(c.holder)
	res.Holder = c.holder.Holder
	res.HeldSince = run.Started
	switch {
	case ctx.Err() != nil && !errors.Is(context.Cause(bounded), ErrOutOfTime):
		return nil, verdict{OutOfTime, fmt.Errorf("canceled while waiting for the lock: %w", err)}
	case errors.Is(err, plan.ErrOlderWaits) && bounded.Err() != nil:
		return nil, verdict{outcome: Skipped}
	default:
		return nil, c.whyNotAcquired(err, time.Since(began))
	}
}

// whyNotAcquired returns the verdict for a run that stopped waiting for the lock.
func (c *contender) whyNotAcquired(err error, waited time.Duration) verdict {
	outOfTime := errors.Is(err, ErrOutOfTime)
	if errors.Is(err, lockkit.ErrHeld) || outOfTime || errors.Is(err, errTakeoverTimeout) {
		switch outcome, why := c.policy.outcome(); {
		case outcome.IsError():
			return verdict{outcome, fmt.Errorf("%w: %w", why, err)}
		case outcome != "":
			c.warnIfShared(c.holder.Item, c.res)
			if outcome == Skipped && c.claim.Chained {
				outcome = Outcome(c.claim.LeftToOthers().Outcome)
			}
			return verdict{outcome: outcome}
		}
	}
	if outOfTime && waited < c.lease+c.locks.TakeoverDelay() {
		return verdict{Blocked, c.blocked(err)}
	}
	return verdict{Blocked, fmt.Errorf("the lock could not be acquired: %w", err)}
}

// acquireInOrder repeats Acquire until no older tick is waiting or ctx is canceled.
func (c *contender) acquireInOrder(ctx context.Context, opts ...lockkit.AcquireOption) (*lockkit.Lease, error) {
	for {
		lease, err := c.locks.Acquire(ctx, c.claim.Lock(), c.spec.Lease, opts...)
		if !errors.Is(err, plan.ErrOlderWaits) {
			return lease, err
		}
		c.joinWaiters(ctx, nil)
		if !c.clock.Sleep(ctx, min(c.spec.Lease/6, time.Minute)) {
			return nil, err
		}
	}
}

// onHeld runs on the invocation's goroutine each time Acquire finds the lock held.
func (c *contender) onHeld(ctx context.Context, s lockhook.Sighting) (giveUp bool) {
	tick := c.claim.Delivery.Time
	early := c.serverTime.read().Until(tick) > 0
	if early && c.serverTime.waitUntilDue(ctx, c.spec.Name, tick) != nil {
		return true
	}
	if c.lease == 0 {
		c.seen = time.Now()
		c.lease = min(s.Lease, maxLease)
		if !c.policy.patient() {
			c.timeout = c.clock.AfterFunc(c.lease+c.locks.TakeoverDelay()+c.spec.ContendMargin, func() { c.stop(errTakeoverTimeout) })
		}
	}
	c.holder = s
	c.joinWaiters(ctx, s.Item)
	return !early && c.policy.onHeld(ctx, s) // s is stale after waiting for the tick
}

// takeover describes the holder that a lease took over from, or returns nil. It checks the
// record's owner, because other lock clients leave older run records in place.
func takeover(lease *lockkit.Lease, found lockkit.Item) *Takeover {
	former, ok := lease.Takeover()
	if !ok {
		return nil
	}

	t := &Takeover{Holder: former.Holder, Token: former.Token}
	r, ok := wire.ReadRecord(found[lockitem.AttrRun])
	if !ok || r.Owner != former.Owner { // found may show the item after the acquire moved the record
		r, ok = wire.ReadRecord(found[lockitem.AttrPrev])
	}
	if !ok || r.Owner != former.Owner {
		t.UnknownClient = true
		return t
	}
	if !r.Ended.IsZero() {
		// The holder released just before the acquire was applied. This only looked like a
		// takeover because the acquire's response was lost.
		return nil
	}

	t.Tick = r.Tick
	t.Started = r.Started
	t.RequestID = r.RequestID
	t.LogStream = r.LogStream

	cursor, _ := wire.ReadCursor(found) // the plan reports an invalid cursor
	if rerun, _ := wire.ReadRerun(found); rerun.Cursor.Tick.Equal(r.Tick) {
		cursor = rerun.Cursor
	}
	t.Cursor = cut.Short(cursor.Data, maxShownCursor)
	return t
}

const maxShownCursor = 120 // bytes

// pollEarly returns the delay before the next poll, or 0 to poll at the holder's next renewal.
// It polls early only if the holder is running the same tick. Most ticks finish long before a
// renewal, and Lambda bills the wait.
func (c *contender) pollEarly(s lockhook.Sighting) time.Duration {
	if !runsTick(s, c.claim.Delivery.Time) {
		return 0
	}
	return min(s.Lease/10, time.Second)
}

// maxLease caps the lease duration read from the item, so that sums of durations cannot
// overflow. Other clients can store any value.
const maxLease = 100 * 365 * 24 * time.Hour

// blocked returns the error for a run that timed out before it could take over from a holder
// that had stopped renewing. If such runs were reported as skipped, a dead holder could block
// every tick without causing an error.
func (c *contender) blocked(err error) error {
	need := c.lease + c.locks.TakeoverDelay() + c.spec.ContendMargin + c.spec.Reserve
	return fmt.Errorf("the holder did not renew for %s, and a takeover must wait for its whole lease of %s: raise the function's timeout to more than %s or, if the holder is certainly dead, free lock %q in table %q with `solotick release`: %w",
		time.Since(c.seen).Round(time.Millisecond), c.lease, (need + time.Second - 1).Truncate(time.Second), c.claim.Lock(), c.locks.Table(), err)
}

// errExiting cancels the wait for the lock when the process is about to exit.
var errExiting = errors.New("singleton: the process is exiting because another run's handler ignores its context; a retry will use a new process")

// contenders tracks the invocations that are waiting for the lock. On Lambda Managed
// Instances, a process serves several invocations concurrently. The zero value is ready to
// use.
type contenders struct {
	mu    sync.Mutex
	stops map[*invocation]context.CancelCauseFunc
}

// add tracks inv until the returned function is called.
func (c *contenders) add(inv *invocation, stop context.CancelCauseFunc) (done func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stops == nil {
		c.stops = make(map[*invocation]context.CancelCauseFunc)
	}
	c.stops[inv] = stop
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.stops, inv)
	}
}

// stopAll cancels all waits. Otherwise the process would deadlock: it holds the lock until it
// exits, and it exits only after all invocations return.
func (c *contenders) stopAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, stop := range c.stops {
		stop(errExiting)
	}
}
