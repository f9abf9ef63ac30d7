package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit"
)

// release gives the lock back and, for a run that completed without a Commit,
// completes its tick with the same write. It returns the outcome, which the answer may
// have changed. next says that the lock is held on, for a tick that waited.
func (inv *invocation) release(ctx context.Context, w workResult) (_ Outcome, next bool, _ error) {
	end := inv.planEnding(w)
	inv.ext.setEnding(end)
	before := inv.requests.Load()
	next, left, err := inv.releaseOrTakeNext(ctx, w.run.lease)
	if err == nil {
		w.run.transactions.resolve(false)
	}
	if err == nil && left != nil {
		inv.res.Warning = "what waits on the lock's item to be run was left there: " + left.Error()
	}
	outcome, err := inv.judgeRelease(w, end, err, inv.requests.Load() > before+1)
	return outcome, next, err
}

// planEnding decides what the release is to write.
func (inv *invocation) planEnding(w workResult) ending {
	if w.outcome == "" {
		return ending{restores: true}
	}
	end := ending{at: time.Now(), outcome: w.outcome, committed: w.run.transactions.isCommitted()}
	if w.err != nil {
		end.err = shortCause(w.err)
	}
	// A run that has completed its tick looks for one that waits, if there is time for
	// another. Its transactions are closed then: they would count for the next tick.
	end.takesNext = inv.mayRunNext() && w.outcome == Completed && !w.panicked && inv.budget.fitsWork(time.Now()) && w.run.transactions.close()
	return end
}

// judgeRelease returns the run's outcome and error after the release, which failed with err,
// or nil. They are those of the work, but for two cases: a lease that turns out to have been
// taken over is lost, whatever the work returned, and a Commit that turns out to have been
// applied has completed the tick. retried says that the release was sent more than once, so
// that an earlier request may have been applied although its answer was lost.
func (inv *invocation) judgeRelease(w workResult, end ending, err error, retried bool) (Outcome, error) {
	ended, gone := errors.AsType[*lockkit.EndedError](err)
	committed := w.run.transactions.isCommitted()
	if committed {
		inv.res.setCommitted(w.run)
	}
	outcome, hasTick := w.outcome, !w.run.Tick.IsZero()
	switch {
	case committed && !end.committed:
		inv.res.Warning = fmt.Sprintf("the Commit had failed or had no answer, and the release found it applied: the tick is done, although `solotick status` shows this run as %s", outcome)
		return Completed, w.err
	case err == nil:
		inv.res.Marked = outcome == Completed && hasTick
	case committed && gone:
		if w.err == nil {
			return outcome, ended
		}
	case outcome == Completed && gone && retried && inv.ext.completedSince():
		inv.res.Warning = "the work is done and its tick is completed, by this run's release, whose answer was lost, or by a run that came after it: " + ended.Error()
	case outcome == Completed && gone:
		return Lost, fmt.Errorf("the work returned nil, and then the release found the lease gone: %w", ended)
	case outcome == Completed && hasTick && !committed:
		inv.res.Warning = "the work is done, and the release that marks its tick had no answer: if it was not applied, another delivery of the tick runs it again: " + err.Error()
	case !gone:
		inv.res.Warning = "the lock was not given back, it is free after one lease: " + err.Error()
	}
	return outcome, w.err
}

// releaseOrTakeNext releases the lock, or keeps it for the next tick. left says why a queued
// tick is invalid and stays on the item.
//
// Unlike [lockkit.Lease.Release], it retries every error for the whole reserve, because a
// finished tick runs again if its release is not applied.
func (inv *invocation) releaseOrTakeNext(ctx context.Context, lease *lockkit.Lease) (next bool, left, err error) {
	if inv.ext.interval.backlog && inv.ext.ending.takesNext {
		if inv.takeNext(ctx, lease, inv.tick.Time) {
			return true, nil, nil
		}
		inv.ext.leavePending()
	}
	deadline, pause := inv.budget.releaseEnd(time.Now()), firstPause
	for {
		bounded, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
		err = lease.Release(bounded)
		_, gone := errors.AsType[*lockkit.EndedError](err)
		pending, queued := errors.AsType[*pendingError](err)
		retry := err != nil && !gone && !queued && wait.For(bounded, pause)
		cancel()
		switch {
		case retry:
			pause *= 2
			continue
		case !queued:
			return false, left, err
		case pending.expired:
			inv.ext.dropPending(pending.tick)
			inv.expired = append(inv.expired, pending.tick)
		case inv.takeNext(ctx, lease, pending.tick):
			return true, nil, nil
		default:
			left = pending.invalid
			inv.ext.leavePending()
		}
		deadline, pause = inv.budget.releaseEnd(time.Now()), firstPause // the next write is a different one
	}
}
