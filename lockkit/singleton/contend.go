package singleton

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/deployed/clock"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// errTakeoverTimeout cancels an acquire that is still undecided after the holder's lease and the
// contend margin. It indicates that DynamoDB is slow or unavailable.
var errTakeoverTimeout = errors.New("singleton: timed out waiting for DynamoDB to confirm the takeover")

// contender is a run that is waiting for the lock. It waits for the lease duration stored on
// the item, because the holder may use a different duration than this job. If that lease
// outlasts the run, the contender polls until its time runs out, in case the holder renews.
type contender struct {
	*invocation
	policy  policy
	stop    context.CancelCauseFunc // cancels the wait
	timeout clock.Timer             // starts when a holder is observed; nil if policy.patient is true
	lease   time.Duration           // lease duration of the first observed holder; 0 until then
	seen    time.Time               // when the first holder was observed
	item    lockkit.Item            // the lock item at the latest poll

	listedUntil time.Time // when this run's entry in the item's waiting list expires
}

// contend acquires the job's lock. On failure it returns the run's outcome, or only an error
// if the tick is not due. The policy decides when to stop waiting for a live holder.
func (inv *invocation) contend(ctx context.Context) (*lockkit.Lease, Outcome, error) {
	c := &contender{invocation: inv, policy: inv.newPolicy()}
	bounded, cancel := inv.budget.contendContext(ctx, c.policy.patient())
	defer cancel()
	waiting, stop := context.WithCancelCause(bounded)
	defer stop(nil)
	defer inv.contenders.add(inv, stop)()
	c.stop = stop
	began := time.Now()
	lease, err := c.acquireInOrder(waiting, lockkit.TokenAbove(inv.ext.role.floor),
		lockkit.OnHeld(c.onHeld), lockkit.LookEarly(c.pollEarly), lockkit.Labelled(inv.label()), lockkit.KeepTrying(), lockkit.WithoutTTL(),
		lockkit.Extend(inv.ext), lockkit.CountRequests(&inv.requests), lockkit.OnDate(inv.serverTime.setDate))
	if c.timeout != nil {
		c.timeout.Stop()
	}
	switch outcome := inv.declined(err); {
	case err == nil || outcome != "":
		inv.res.setHolder("", time.Time{}) // any observed holder is no longer relevant
		return lease, outcome, nil
	case inv.serverTime.until(inv.tick.Time) > maxEarly: // takes precedence over other errors
		inv.res.setHolder("", time.Time{})
		return nil, "", inv.notDue(inv.tick.Time)
	case ctx.Err() != nil && !errors.Is(context.Cause(bounded), ErrOutOfTime):
		return nil, OutOfTime, fmt.Errorf("canceled while waiting for the lock: %w", err)
	case errors.Is(err, errOlderWaits) && bounded.Err() != nil:
		return nil, Skipped, nil
	}
	outOfTime := errors.Is(err, ErrOutOfTime)
	if errors.Is(err, lockkit.ErrHeld) || outOfTime || errors.Is(err, errTakeoverTimeout) {
		switch outcome, why := c.policy.outcome(); {
		case outcome.Err():
			return nil, outcome, fmt.Errorf("%w: %w", why, err)
		case outcome != "":
			inv.warnIfShared(c.item)
			return nil, outcome, nil
		}
	}
	if outOfTime && time.Since(began) < c.lease+inv.locks.TakeoverDelay() {
		return nil, Blocked, c.blocked(err)
	}
	return nil, Blocked, fmt.Errorf("the lock could not be acquired: %w", err)
}

// declined converts an error that is not a failure, such as a completed tick or a paused job,
// into the run's outcome. It returns "" for any other error.
func (inv *invocation) declined(err error) Outcome {
	if done, ok := errors.AsType[*doneError](err); ok {
		inv.res.DoneTick = done.done
		inv.warnIfShared(done.item)
		return done.outcome()
	}
	if paused, ok := errors.AsType[*pausedError](err); ok {
		inv.res.Paused = new(Pause(paused.pause))
		return Paused
	}
	if stopped, ok := errors.AsType[*stoppedError](err); ok {
		inv.res.Stopped = &Stop{By: stopped.by}
		return Stopped
	}
	if errors.Is(err, errNothingToDo) {
		return inv.leftToChain()
	}
	return ""
}

// onHeld runs on Acquire's goroutine each time Acquire finds the lock held.
func (c *contender) onHeld(ctx context.Context, s lockkit.Sighting) (giveUp bool) {
	early := c.serverTime.until(c.tick.Time) > 0
	if early && !c.serverTime.waitUntilDue(ctx, c.tick.Time) {
		return true
	}
	if c.lease == 0 {
		c.seen, c.lease = time.Now(), min(s.Lease, maxLease)
		if !c.policy.patient() {
			c.timeout = c.clock.AfterFunc(c.lease+c.locks.TakeoverDelay()+c.spec.ContendMargin, func() { c.stop(errTakeoverTimeout) })
		}
	}
	// Record the holder's start time now. Later runs overwrite it on the item, and operators
	// need it to explain a skipped tick.
	run, _ := holderRun(s)
	c.item = s.Item
	c.res.setHolder(s.Holder, run.Started)
	c.joinWaiters(ctx)
	return !early && c.policy.onHeld(ctx, s) // s is stale after waiting for the tick
}

// warnIfShared adds a warning to a skipped or duplicate run if a different Lambda function
// completed the previous run. If two deployments share a table and a job name, each tick runs
// in only one of them.
func (inv *invocation) warnIfShared(item lockkit.Item) {
	prev, _ := wire.ReadRecord(item[lockkit.AttrPrev])
	if own := inv.ext.request.function; own != "" && prev.Function != "" && prev.Function != own {
		inv.res.warn(fmt.Sprintf("another function, %q, completed tick %s of this job in table %q: if %q belongs to a separate deployment, give it a different job name or lock table",
			prev.Function, prev.Tick.Format(time.RFC3339Nano), inv.locks.Table(), own))
	}
}

// pollEarly returns the delay before the next poll, or 0 to poll at the holder's next renewal.
// It polls early only if the holder is running the same tick. Most ticks finish long before a
// renewal, and Lambda bills the wait.
func (c *contender) pollEarly(s lockkit.Sighting) time.Duration {
	if !runsTick(s, c.tick.Time) {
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
	return fmt.Errorf("the holder did not renew for %s, and a takeover must wait for its whole lease of %s: raise the function's timeout to more than %s or, if the holder is certainly dead, free lock %q in table %q with `solotick release` or package control: %w",
		time.Since(c.seen).Round(time.Millisecond), c.lease, (need + time.Second - 1).Truncate(time.Second), c.lockName(), c.locks.Table(), err)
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
