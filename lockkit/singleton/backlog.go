package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// A backlog is an older tick that an earlier run left unfinished, with a cursor. An invocation
// finishes the backlog first, and then runs the delivered tick under the same lease; see
// handover.go. With the Queue policy, a newer queued tick replaces the delivered tick.
//
// If the backlog does not complete, its outcome becomes the delivery's outcome, with RunsTick
// set. A completed backlog is reported under its own tick. Otherwise logs and events would
// show the delivered tick as completed before it has run.

// reportBacklog logs and publishes the completion of a backlog, the older unfinished tick that
// ran first. It then resets inv.res for the delivered tick. It returns false and does nothing
// if the run did not complete a backlog. The next argument is true if the run kept its lease
// for another tick.
func (inv *invocation) reportBacklog(ctx context.Context, outcome Outcome, next bool, err error) bool {
	if !inv.ext.interval.backlog || outcome != Completed {
		return false
	}
	if !next && !inv.res.Tick.After(inv.ext.interval.tick) {
		return false // the backlog includes the delivered tick, and the next run gets the queued tick
	}
	r, requests := inv.res, inv.requests.Load()
	inv.res = Result{
		Job: r.Job, Tick: r.Tick, Source: r.Source, Attempt: r.Attempt, Forced: r.Forced, Queued: r.Queued,
		Token: r.Token, WaitedMS: r.WaitedMS, Takeover: r.Takeover, RequestID: r.RequestID,
	}
	older := Result{
		Job: r.Job, Tick: inv.ext.interval.tick, Since: r.Since, Gap: r.Gap, First: r.First, Source: r.Source, Outcome: Completed,
		Marked: r.Marked, Committed: r.Committed, Token: r.Token, WorkedMS: r.WorkedMS, Counts: r.Counts, Partitions: r.Partitions, Final: r.Final,
		Requests: int(requests - inv.requestsBefore), RequestID: r.RequestID, Warning: wire.Truncate(r.Warning, maxError),
	}
	if err != nil {
		older.Error = errorText(err)
	}
	inv.requestsBefore = requests
	older.log(ctx, inv.logger, "")
	inv.outbox.backlogEnded(&older)
	return true
}

// notStarted returns the outcome for an invocation that finished an older tick but could not
// start the delivered tick, for example because time ran out or the job was paused.
func (inv *invocation) notStarted(w workResult) (Outcome, error) {
	if inv.ext.role.chained {
		return inv.leftToChain(), nil
	}
	inv.ext.mu.Lock()
	item := inv.ext.rejected
	inv.ext.mu.Unlock()
	if stop, err := wire.ReadStop(item[lockkit.AttrStop]); err == nil && stop.Token == inv.res.Token {
		inv.res.Stopped = &Stop{By: stop.By, Tick: stop.Tick}
		return Stopped, nil
	}
	pauseErr := checkPaused(item, time.Now())
	if paused, ok := errors.AsType[*pausedError](pauseErr); ok {
		inv.res.Paused = new(Pause(paused.pause))
		return Paused, nil
	}
	outcome, cause := OutOfTime, ErrOutOfTime
	switch ended, ok := errors.AsType[*lockkit.EndedError](leaseErr(w.run.lease)); {
	case w.panicked:
		outcome, cause = Failed, w.err
	case pauseErr != nil:
		outcome, cause = Blocked, pauseErr
	case ok && ended.Reason != lockkit.ReasonReleased:
		outcome, cause = Lost, ended
	case inv.budget.fitsWork(time.Now()):
		cause = errors.New("DynamoDB did not confirm the lease renewal in time")
	}
	return outcome, fmt.Errorf("the run finished the older tick %s, but could not start the delivered tick: %w", w.run.Tick.Format(time.RFC3339Nano), cause)
}
