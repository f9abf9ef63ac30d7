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

// errWatched is the cause of a wait that went past the holder's whole lease and
// the margin without an acquire: DynamoDB does not answer as it should.
var errWatched = errors.New("singleton: the holder's lease has passed without an answer that let this run take over")

// contender is a run that waits for the lock. The wait for a holder is bounded by its
// lease as it stands on the item, not by the job's own: a holder deployed with another
// lease, or another client, must be waited out by what it promised. Where that does
// not fit the run's time, the run watches until the time for the work ends: a renewal
// that it sees by then still proves the holder alive.
type contender struct {
	*invocation
	policy  policy
	stop    context.CancelCauseFunc // ends the wait
	timeout clock.Timer             // of the wait; nil for a patient policy, and until the lock is seen as held
	lease   time.Duration           // of the first holder that was seen; 0: none was
	seen    time.Time               // when it was
	item    lockkit.Item            // as last observed
}

// contend acquires the job's lock, or returns the outcome that kept it from that. A tick that
// is not due has no outcome, only an error. Whether the run gives up on a live holder is
// decided by the policy.
func (inv *invocation) contend(ctx context.Context) (*lockkit.Lease, Outcome, error) {
	c := &contender{invocation: inv, policy: inv.newPolicy()}
	bounded, cancel := inv.budget.contendContext(ctx, c.policy.patient())
	defer cancel()
	waiting, stop := context.WithCancelCause(bounded)
	defer stop(nil)
	defer inv.contenders.add(inv, stop)()
	c.stop = stop
	began := time.Now()
	lease, err := inv.locks.Acquire(waiting, inv.spec.Name, inv.spec.Lease,
		lockkit.OnHeld(c.onHeld), lockkit.LookEarly(c.pollEarly), lockkit.Labelled(inv.label()), lockkit.KeepTrying(), lockkit.WithoutTTL(),
		lockkit.Extend(inv.ext), lockkit.CountRequests(&inv.requests), lockkit.OnDate(inv.serverTime.setDate))
	if c.timeout != nil {
		c.timeout.Stop()
	}
	done, isDone := errors.AsType[*doneError](err)
	paused, isPaused := errors.AsType[*pausedError](err)
	if err == nil || isDone || isPaused {
		inv.res.setHolder("", time.Time{}) // whoever was met is gone
	}
	switch {
	case err == nil:
		return lease, "", nil
	case isDone:
		inv.res.DoneTick = done.done
		inv.warnIfShared(done.item)
		return nil, done.outcome(), nil
	case isPaused:
		inv.res.Paused = new(Pause(paused.pause))
		return nil, Paused, nil
	case inv.serverTime.until(inv.tick.Time) > maxEarly: // whatever else kept it from the lock
		inv.res.setHolder("", time.Time{})
		return nil, "", inv.notDue(inv.tick.Time)
	case ctx.Err() != nil && !errors.Is(context.Cause(bounded), ErrOutOfTime):
		return nil, OutOfTime, fmt.Errorf("the caller's context ended while the run contended for the lock: %w", err)
	}
	outOfTime := errors.Is(err, ErrOutOfTime)
	if errors.Is(err, lockkit.ErrHeld) || outOfTime || errors.Is(err, errWatched) {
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

// onHeld is called by Acquire, on its goroutine, each time that it sees the lock as held.
func (c *contender) onHeld(ctx context.Context, s lockkit.Sighting) (giveUp bool) {
	early := c.serverTime.until(c.tick.Time) > 0
	if early && !c.serverTime.waitUntilDue(ctx, c.tick.Time) {
		return true
	}
	if c.lease == 0 {
		c.seen, c.lease = time.Now(), min(s.Lease, maxLease)
		if !c.policy.patient() {
			c.timeout = c.clock.AfterFunc(c.lease+c.locks.TakeoverDelay()+c.spec.ContendMargin, func() { c.stop(errWatched) })
		}
	}
	// Since when it holds is noted too, where its record tells: whoever asks later why the
	// tick was not run finds the records of later runs on the item.
	run, _ := holderRun(s)
	c.item = s.Item
	c.res.setHolder(s.Holder, run.Started)
	return !early && c.policy.onHeld(ctx, s) // what was seen before the wait is old
}

// warnIfShared warns a run that did not get its tick if another function completed the
// job's last run. Two stages that share a table and a job name take each other's ticks.
func (inv *invocation) warnIfShared(item lockkit.Item) {
	prev, _ := wire.ReadRecord(item[lockkit.AttrPrev])
	if own := inv.ext.request.function; own != "" && prev.Function != "" && prev.Function != own {
		inv.res.warn(fmt.Sprintf("another function, %q, completed tick %s of this job in table %q: if %q belongs to a separate deployment, give it a different job name or lock table",
			prev.Function, prev.Tick.Format(time.RFC3339Nano), inv.locks.Table(), own))
	}
}

// pollEarly returns how soon to look at the holder again; 0: at its next renewal, as lockkit
// does by itself. It is a moment where the delivery's very tick is being run: most
// ticks are done long before the holder's next renewal, and the wait for that is billed.
// Who comes for another tick keeps to the two requests that a live holder takes.
func (c *contender) pollEarly(s lockkit.Sighting) time.Duration {
	if !runsTick(s, c.tick.Time) {
		return 0
	}
	return min(s.Lease/10, time.Second)
}

// maxLease keeps sums of durations from overflowing: a lease of another client
// may be any number.
const maxLease = 100 * 365 * 24 * time.Hour

// blocked says how to get past a holder that is silent and whose lease is longer
// than the run's time. Skipping would say "somebody works" for as long as that
// lease lasts, and then again at the next tick.
func (c *contender) blocked(err error) error {
	need := c.lease + c.locks.TakeoverDelay() + c.spec.ContendMargin + c.spec.Reserve
	return fmt.Errorf("the lock's holder gave no sign of life for the %s that this run could watch, and may be taken over only after its whole lease of %s: wait for that, or give a run more than %s (the function's timeout); if the holder is certainly dead, free lock %q in table %q with `solotick release` or package control: %w",
		time.Since(c.seen).Round(time.Millisecond), c.lease, (need + time.Second - 1).Truncate(time.Second), c.spec.Name, c.locks.Table(), err)
}

// errExiting is the cause of a wait in a process that ends.
var errExiting = errors.New("singleton: a run beside this one in the same process has a work that ignores its context, so the process ends when its other invocations have: this one ends at once, and a retry runs in another process")

// contenders are the invocations of one handler that wait for the lock: it serves several at
// a time on Lambda's managed instances. The zero value has none.
type contenders struct {
	mu    sync.Mutex
	stops map[*invocation]context.CancelCauseFunc
}

// add notes an invocation that contends, until it calls done.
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

// stopAll ends the waits. Those runs wait for a lock that this process holds until it ends,
// and it ends after them.
func (c *contenders) stopAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, stop := range c.stops {
		stop(errExiting)
	}
}
