package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// With the Queue policy, a successful run also runs any queued tick before releasing the lock.
// The release is conditional on an empty queue, so it cannot miss a tick. If that condition
// fails, the run performs a handover: a renewal that completes the current tick and starts the
// queued tick. A pause or stop request rejects the handover.
//
// Without FinishWithin, all policies also use a handover to move from a backlog to the
// delivered tick; see backlog.go.

// handover describes a lease renewal that also completes the current tick and starts the next
// tick, without releasing the lock.
type handover struct {
	next    time.Time
	started time.Time
	item    lockkit.Item // the item after the renewal; nil until confirmed
}

// pendingError means that the lock was not released because a tick is queued, or that a pause
// or stop request kept the queued tick from starting.
type pendingError struct {
	tick    time.Time // zero if the tick must be left for the next run
	expired bool      // the tick exceeds MaxAge
	invalid error     // set if the pending attribute is invalid
}

func (e *pendingError) Error() string {
	if e.invalid != nil {
		return e.invalid.Error()
	}
	if e.tick.IsZero() {
		return "singleton: a queued tick is left for the next run"
	}
	return fmt.Sprintf("singleton: queued tick %s must run before the lock is released", e.tick.Format(time.RFC3339Nano))
}

// mayRunNext reports whether another tick may follow the current one under the same lease.
func (inv *invocation) mayRunNext() bool {
	if inv.spec.FinishWithin > 0 {
		return false // the observer starts the next tick
	}
	return inv.spec.Policy == job.Queue || inv.ext.interval.backlog
}

// takeNext completes the current tick and starts the next with one renewal. It reports whether
// the renewal was confirmed.
func (inv *invocation) takeNext(ctx context.Context, lease *lockkit.Lease, next time.Time) (taken bool) {
	if next.IsZero() || !inv.budget.fitsWork(time.Now()) {
		return false
	}
	ext, h := inv.ext, &handover{next: next, started: time.Now()}
	ext.mu.Lock()
	ext.handover = h
	ext.mu.Unlock()
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), inv.budget.releaseEnd(time.Now()))
	defer cancel()
	wait.Retry(ctx, initialBackoff, func() (done bool) {
		err := lease.Renew(ctx)
		ext.mu.Lock()
		defer ext.mu.Unlock()
		_, gone := errors.AsType[*lockkit.EndedError](err)
		_, rejected := errors.AsType[*pendingError](err)
		taken = h.item != nil && !gone
		return h.item != nil || gone || rejected
	})
	return taken
}

// beginNextTick resets the invocation so that it can run another tick under the same lease.
func (inv *invocation) beginNextTick() {
	inv.tick = inv.ext.beginNextTick()
	if inv.ext.interval.backlog {
		return // reportBacklog has prepared the result
	}
	inv.requestsBefore = inv.requests.Load()
	inv.res = Result{
		Job: inv.res.Job, Tick: inv.tick.Time, Source: inv.tick.Source, Token: inv.res.Token, RequestID: inv.res.RequestID, Queued: true,
	}
	if inv.outbox != nil {
		inv.outbox.began = inv.ext.began
	}
}

// reportExpired logs and publishes the queued ticks that expired. It does not change the
// invocation's result.
func (inv *invocation) reportExpired(ctx context.Context) {
	for _, tick := range inv.expired {
		res := Result{
			Job: inv.res.Job, Tick: tick, Source: inv.res.Source, Token: inv.res.Token, RequestID: inv.res.RequestID, Queued: true, Outcome: Expired,
		}
		res.log(ctx, inv.logger, "")
		inv.outbox.runEnded(&res)
	}
	inv.expired = nil
}

// requireNonePending makes the release fail if a queued tick still needs to run. A release that
// succeeds clears the queue.
func (e *runExtension) requireNonePending(add *lockkit.Addition) {
	remove(add, lockkit.AttrPending)
	if e.interval.tick.IsZero() && e.expired.IsZero() {
		add.Condition = "attribute_not_exists(#pending) OR #pending <= #tick"
		add.Names["#tick"] = lockkit.AttrTick
		return
	}
	add.Condition = "attribute_not_exists(#pending) OR #pending <= :done"
	add.Values[":done"] = attribute.Number(e.newestHandled().UnixMilli())
}

// newestHandled returns the newest tick that needs no further run after this one, because it
// is completed or expired.
func (e *runExtension) newestHandled() time.Time {
	if done := e.newestDone(); done.After(e.expired) {
		return done
	}
	return e.expired
}

// explainRejectedRelease returns a pendingError if the release failed because item has a
// queued tick.
func (e *runExtension) explainRejectedRelease(w lockkit.Write, item lockkit.Item) error {
	if !e.ending.takesNext {
		return nil
	}
	now := e.serverTime.now()
	pending, err := pendingTick(item, now)
	switch {
	case err != nil:
		return &pendingError{invalid: err}
	case !pending.After(e.newestHandled()):
		return nil
	case tooOld(pending, e.spec.MaxAge, now):
		return &pendingError{tick: pending, expired: true}
	case e.stop != nil || blocksHandover(w, item) || e.serverTime.until(pending) > 0:
		return &pendingError{}
	default:
		return &pendingError{tick: pending}
	}
}

// addToRenewal makes a renewal complete the current tick and start the next, if takeNext has
// asked for that. Such a renewal fails if the job is paused or the holder was asked to stop. A
// stop request that arrived too late to interrupt a Commit therefore still prevents the next
// tick.
func (e *runExtension) addToRenewal(w lockkit.Write) lockkit.Addition {
	if e.handover == nil || e.handover.item != nil {
		return lockkit.Addition{}
	}
	next := e.record(w.Owner)
	next.Tick, next.Started = e.handover.next, e.handover.started
	add := newAddition()
	set(&add, lockkit.AttrPrev, e.endedRecord(w.Owner).Value())
	set(&add, lockkit.AttrRun, e.workingRecord(next))
	if !e.interval.tick.IsZero() {
		e.completeTick(&add)
	}
	requireNotStopped(&add, w.Token)
	requireNotPaused(&add, w.Sent)
	return add
}

// blocksHandover reports whether item has a pause or a stop request that keeps the holder from
// starting another tick.
func blocksHandover(w lockkit.Write, item lockkit.Item) bool {
	stop, err := wire.ReadStop(item[lockkit.AttrStop])
	return err == nil && stop.Token == w.Token || checkPaused(item, time.Now()) != nil
}

// explainRejectedRenewal returns a pendingError if a pause or stop request rejected the
// handover.
func (e *runExtension) explainRejectedRenewal(w lockkit.Write, item lockkit.Item) error {
	e.confirmHandover(w, item)
	if e.handover != nil && e.handover.item == nil && blocksHandover(w, item) {
		e.rejected = item
		return &pendingError{}
	}
	return nil
}

// confirmHandover saves item in e.handover if the item shows that the holder has moved on to
// the next tick. It checks both the run and prev records, because the run record already names
// the delivered tick while an older unfinished tick is still running.
func (e *runExtension) confirmHandover(w lockkit.Write, item lockkit.Item) {
	if e.handover == nil {
		return
	}
	run, _ := wire.ReadRecord(item[lockkit.AttrRun])
	prev, _ := wire.ReadRecord(item[lockkit.AttrPrev])
	if run.Owner == w.Owner && run.Tick.Equal(e.handover.next) && prev.Owner == w.Owner && prev.Tick.Equal(e.ranTick()) {
		e.handover.item = item
	}
}

// beginNextTick resets the per-tick state so that another tick can run under the same lease,
// and returns that tick.
func (e *runExtension) beginNextTick() events.Tick {
	e.mu.Lock()
	defer e.mu.Unlock()
	h := e.handover
	e.found, e.started, e.began = h.item, h.started, h.started
	e.handover, e.ending, e.expired = nil, ending{}, time.Time{}
	e.transactions = e.transactions.next() // stop requests now apply to the new tick
	if e.interval.backlog {
		e.tick.Time = h.next
	} else {
		e.tick = events.Tick{Time: h.next, Source: e.tick.Source}
	}
	return e.tick
}

// dropPending makes the release remove an expired queued tick.
func (e *runExtension) dropPending(tick time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.expired = tick
}

// leavePending gives up on running another tick under this lease. The release then completes
// the current tick and leaves any queued tick on the lock item for the next run.
func (e *runExtension) leavePending() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.handover, e.ending.takesNext = nil, false
}
