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

// Under the policy Queue a run that has completed its tick runs the one that waits
// on the item before it gives the lock back. Its release is refused while a tick
// waits, so that none is left behind between a look and the release; then a
// renewal completes the finished tick and makes the waiting one the run's own, and
// the work is called again under the same lease. What would keep the next run's
// acquire from the tick keeps that renewal from it. The same renewal leads from an older
// interval to the delivered tick under every policy; see backlog.go.

// handover is the renewal from one tick to the next under one lease.
type handover struct {
	next    time.Time
	started time.Time
	item    lockkit.Item // as the renewal left it; nil: it is not known to be applied
}

// pendingError refuses the release of a run while a tick waits for it, or the renewal
// that was to hand over to that tick.
type pendingError struct {
	tick    time.Time // zero: it is to be left for the next run
	expired bool      // it is too old to be run
	invalid error     // instead of a tick: why what waits is none
}

func (e *pendingError) Error() string {
	if e.invalid != nil {
		return e.invalid.Error()
	}
	if e.tick.IsZero() {
		return "singleton: a tick waits on the lock's item, and is left for the next run"
	}
	return fmt.Sprintf("singleton: tick %s waits to be run before the lock is released", e.tick.Format(time.RFC3339Nano))
}

// mayRunNext reports whether another tick may follow the current one under the same lease.
func (inv *invocation) mayRunNext() bool {
	return inv.spec.Policy == job.Queue || inv.ext.interval.backlog
}

// takeNext completes the finished tick and makes the next one the run's own, with one
// renewal. It reports whether that is known to be on the item: it is not where the
// next one may not begin.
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
	wait.Retry(ctx, firstPause, func() (done bool) {
		err := lease.Renew(ctx)
		ext.mu.Lock()
		defer ext.mu.Unlock()
		_, gone := errors.AsType[*lockkit.EndedError](err)
		_, refused := errors.AsType[*pendingError](err)
		taken = h.item != nil && !gone
		return h.item != nil || gone || refused
	})
	return taken
}

// beginNextTick makes the invocation that of the tick that it has taken on.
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

// reportExpired tells of the ticks that waited and were not run, because they were too old.
// The answer to the invocation stays that of the run's own.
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

// requireNonePending adds to the release the condition that no tick waits which is newer
// than what is done, and removes one that is not.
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

// newestHandled is the newest tick of which nothing is left to do when this run's is
// completed: older ones that wait are removed from the item.
func (e *runExtension) newestHandled() time.Time {
	if done := e.newestDone(); done.After(e.expired) {
		return done
	}
	return e.expired
}

// explainRefusedRelease finds the tick on an item for which requireNonePending refused the release.
func (e *runExtension) explainRefusedRelease(w lockkit.Write, item lockkit.Item) error {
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
	case e.stop != nil || mayNotBegin(w, item) || e.serverTime.until(pending) > 0:
		return &pendingError{}
	default:
		return &pendingError{tick: pending}
	}
}

// addToRenewal is what the renewal carries that ends one tick and begins the next: the
// condition is that another tick may begin under this lease. Nobody has asked its holder to
// stop, also after a Commit, when that changes nothing for the tick that is done, and the
// job is not paused.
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

// mayNotBegin is the judgement of an item by addToRenewal's condition.
func mayNotBegin(w lockkit.Write, item lockkit.Item) bool {
	stop, err := wire.ReadStop(item[lockkit.AttrStop])
	return err == nil && stop.Token == w.Token || checkPaused(item, time.Now()) != nil
}

// explainRefusedRenewal says that the next tick may not begin, which refused a handover.
func (e *runExtension) explainRefusedRenewal(w lockkit.Write, item lockkit.Item) error {
	e.confirmHandover(w, item)
	if e.handover != nil && e.handover.item == nil && mayNotBegin(w, item) {
		e.rejected = item
		return &pendingError{}
	}
	return nil
}

// confirmHandover detects that a renewal carried the handover. It checks both records,
// because during a backlog the running record names the next tick from the start.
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

// beginNextTick makes the state that of the next tick, after a handover, and returns it.
func (e *runExtension) beginNextTick() events.Tick {
	e.mu.Lock()
	defer e.mu.Unlock()
	h := e.handover
	e.found, e.started, e.began = h.item, h.started, h.started
	e.handover, e.ending, e.expired = nil, ending{}, time.Time{}
	e.transactions = e.transactions.next() // a stop is for the next tick now
	if e.interval.backlog {
		e.tick.Time = h.next
	} else {
		e.tick = events.Tick{Time: h.next, Source: e.tick.Source}
	}
	return e.tick
}

// dropPending has the release remove the tick that waits from the item: it is too old.
func (e *runExtension) dropPending(tick time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.expired = tick
}

// leavePending has the release leave the tick that waits on the item, and say what a
// handover was to say that is not known to have been applied.
func (e *runExtension) leavePending() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.handover, e.ending.takesNext = nil, false
}
