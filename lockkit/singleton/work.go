package singleton

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit"
)

// Work is a job. Its ctx ends when the lease is lost, when the run is asked to
// stop, when the reserve before the deadline begins, or when the caller's does;
// [context.Cause] tells which. It must return soon after that, and must not leave
// goroutines behind that write: the lock is released when it returns. Returning
// nil completes the tick, unless ctx had ended by then.
//
// One invocation may call it more than once: first to finish an older tick that left a
// cursor, then for the delivered tick, and under the policy Queue for ticks that waited.
type Work func(ctx context.Context, run *Run) error

// workResult is how a work ended.
type workResult struct {
	run      *Run
	outcome  Outcome // "": the tick is not due, and the work was not called
	err      error
	panicked bool
	value    any    // what it panicked with
	stack    string // where
}

// workContext returns the context of the work. It ends with the lease, with the time for
// the work, and when the run is asked to stop.
func (inv *invocation) workContext(ctx context.Context, lease *lockkit.Lease) (working context.Context, stop func()) {
	bounded, cancel := inv.budget.workContext(ctx)
	stoppable, cancelWith := context.WithCancelCause(bounded)
	inv.ext.onStop(cancelWith)
	working, leave := lease.Context(stoppable)
	return working, func() { leave(); cancelWith(nil); cancel() }
}

// runWork calls the work for one tick, and finds out how it ended. When it returns, the work
// has returned, and it is known what became of its transactions. A tick that is not due has no
// outcome, and its work is not called.
func (inv *invocation) runWork(ctx, working context.Context, lease *lockkit.Lease) workResult {
	covers, err := inv.ext.beginRun()
	r := workResult{run: inv.newRun(lease, covers), err: err}
	if err == nil {
		began := time.Now()
		due := covers.tick
		if covers.backlog {
			due, inv.tick.Time = covers.next, covers.next
		}
		if !inv.serverTime.waitUntilDue(working, due) {
			r.err = inv.notDue(due)
			return r
		}
		inv.res.WaitedMS += time.Since(began).Milliseconds()
	}
	inv.res.setInterval(covers)
	if err == nil && working.Err() == nil && leaseErr(lease) == nil { // the acquire's answer may have come late
		r = inv.callWork(ctx, working, r.run)
	}
	inv.resolveTransaction(ctx, r.run)
	r.outcome, r.err = inv.judgeWork(working, r)
	return r
}

// callWork waits for the work to return. One that ignores the end of its context is given
// up, which ends the process.
func (inv *invocation) callWork(ctx, working context.Context, run *Run) (r workResult) {
	inv.outbox.publishStarted(ctx, &inv.res)
	begin := time.Now()
	abandoned, disarm := inv.budget.abandoned(ctx)
	defer disarm()
	returned := startWork(working, inv.work, run)
	ignores := false
	select {
	case r = <-returned:
	case <-abandoned:
		select {
		case r = <-returned:
		default:
			ignores = true
		}
	}
	inv.res.WorkedMS, inv.res.Counts = time.Since(begin).Milliseconds(), run.counts.copy()
	if ignores {
		inv.abandonWork(ctx, run)
	}
	return r
}

// startWork runs the work on a goroutine of its own, so that the run can outlive a
// work that does not return. The channel gets exactly one value.
func startWork(ctx context.Context, work Work, run *Run) <-chan workResult {
	out := make(chan workResult, 1)
	go func() {
		normal := false
		r := workResult{run: run}
		defer func() {
			if !normal {
				// recover returns nil for runtime.Goexit, which t.FailNow calls.
				if v := recover(); v != nil {
					r.panicked, r.value, r.stack, r.err = true, v, string(debug.Stack()), fmt.Errorf("the work panicked: %v", v)
				} else {
					r.err = errors.New("the work ended its goroutine with runtime.Goexit")
				}
			}
			out <- r
		}()
		r.err = work(ctx, run)
		normal = true
	}()
	return out
}

// errStillWorking is the cause of a run whose work did not return.
var errStillWorking = errors.New("singleton: the work ignores its context and still runs: the process ends, after other invocations that it may have, so that no frozen environment can thaw it into a later one; the lock is free one lease after that")

// abandonWork ends a run whose work did not return: it does not release, because the
// work may still write, and it panics, which aws-lambda-go reports and ends the
// process on, once the invocations beside this one have ended. The lease's heartbeat ends
// with the process. Where somebody recovers the panic, work and heartbeat both go on, so
// the lock stays held while the work runs.
func (inv *invocation) abandonWork(ctx context.Context, run *Run) {
	outcome, cause := OutOfTime, errStillWorking
	if err := leaseErr(run.lease); err != nil {
		outcome, cause = Lost, fmt.Errorf("%w; %w", err, errStillWorking)
	}
	if run.transactions.isCommitted() {
		outcome = Completed
		inv.res.setCommitted(run)
	}
	if inv.reportBacklog(ctx, outcome, false, cause) {
		outcome = OutOfTime
	}
	_, err := inv.finish(ctx, outcome, cause, "")
	if err == nil {
		err = cause
	}
	inv.contenders.stopAll()
	panic(err)
}

// resolveTransaction finds out what became of a transaction whose answer never came, in half
// of the time that the release has. A renewal is what tells: it shows the item as it
// is, and no copy of the transaction is applied after it. A lease that has expired
// has no renewals; then a read may show that it was applied, and the release
// prevents what is still under way.
func (inv *invocation) resolveTransaction(ctx context.Context, run *Run) {
	if run.transactions.unknown() == nil {
		return
	}
	now := time.Now()
	half := inv.budget.releaseEnd(now).Sub(now) / 2
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), half)
	defer cancel()
	wait.Retry(ctx, firstPause, func() (done bool) {
		once, stop := context.WithTimeout(ctx, half/2)
		defer stop()
		over, err := leaseErr(run.lease), error(nil)
		if over == nil {
			err = run.lease.Renew(once)
		} else if e, ok := errors.AsType[*lockkit.EndedError](over); ok && e.Reason == lockkit.ReasonExpired {
			err = inv.readStep(once, run)
		}
		if err == nil {
			run.transactions.resolve(over == nil)
		}
		return err == nil || run.transactions.unknown() == nil
	})
}

// readStep reads the item for the step that it shows of this lease.
func (inv *invocation) readStep(ctx context.Context, run *Run) error {
	key, err := inv.locks.Key(run.lease.Name())
	if err != nil {
		return err
	}
	inv.requests.Add(1)
	out, err := inv.locks.Client().GetItem(ctx, &dynamodb.GetItemInput{TableName: new(inv.locks.Table()), Key: key, ConsistentRead: new(true)})
	if err != nil {
		return err
	}
	run.transactions.observeStep(run.lease.Owner(), run.lease.Token(), out.Item)
	return nil
}

// judgeWork returns the outcome of a work that has ended. A Commit that was applied has
// completed the tick, whatever came after it. Otherwise the end of its ctx counts more than
// what it returned: a work that returns nil because it was told to stop has not
// done the tick.
func (inv *invocation) judgeWork(working context.Context, r workResult) (Outcome, error) {
	lost, transactions := leaseErr(r.run.lease), r.run.transactions
	switch {
	case transactions.isCommitted():
		if lost != nil && !r.panicked {
			return Completed, withReturned(lost, r.err)
		}
		return Completed, r.err
	case r.panicked:
		return Failed, r.err
	case lost != nil:
		return Lost, withReturned(lost, r.err)
	case errors.Is(context.Cause(working), ErrStopped):
		inv.res.Stopped = inv.ext.stoppedBy()
		if errors.Is(r.err, context.Canceled) || errors.Is(r.err, ErrStopped) {
			return Stopped, nil // it says no more than that it stopped
		}
		return Stopped, r.err
	case working.Err() != nil:
		return OutOfTime, withReturned(context.Cause(working), r.err)
	case inv.budget.workOver(time.Now()):
		return OutOfTime, withReturned(ErrOutOfTime, r.err)
	}
	if unknown := transactions.unknown(); unknown != nil {
		return OutOfTime, withReturned(unknown, r.err)
	}
	switch {
	case errors.Is(r.err, errYielded):
		return OutOfTime, r.err
	case r.err != nil:
		return Failed, r.err
	}
	if outcome, err := transactions.incomplete(); err != nil {
		return outcome, err
	}
	return Completed, nil
}

// withReturned says why a run ended and what its work returned, once where one says the
// other.
func withReturned(cause, returned error) error {
	switch {
	case returned == nil || errors.Is(cause, returned):
		return cause
	case errors.Is(returned, cause) && strings.Contains(returned.Error(), cause.Error()):
		return returned
	default:
		return fmt.Errorf("%w; the work returned: %w", cause, returned)
	}
}

// leaseErr returns why a lease has ended, or nil: by the clocks and exactly, where
// its context may end late. It takes an interface because what a lease logs
// about its own loss belongs to no request, so there is no ctx to pass on.
func leaseErr(lease interface{ Err() error }) error { return lease.Err() }
