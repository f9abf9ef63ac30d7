package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/runner/wire"
)

// shortWait is the longest wait that a run spends in the function instead of ending.
const shortWait = 30 * time.Second

type waitError struct{ delay time.Duration }

func (e *waitError) Error() string { return fmt.Sprintf("the handler asked to wait %s", e.delay) }

// RetryAfter is the result of a loop's function that must be called again after a delay, as after HTTP
// status 429. It is valid in a page function, whose writes are then discarded, and in a [Loop]'s
// functions. The delay is at least one second. A delay over 24 hours is shortened to that, with a
// warning.
//
// A loop waits for up to 30 seconds in the function. A longer wait requires FinishWithin: the run
// ends as [Continued], and the observer invokes the job after the delay. Such a wait is neither
// progress nor a failed attempt. The FinishWithin period restarts when it ends, but the tick becomes
// overdue at the same time as without it. A newer tick does not shorten the wait, but an operator can.
// A forced rerun always waits in the function, and fails if the delay exceeds its remaining time.
func RetryAfter(delay time.Duration) error { return &waitError{max(delay, time.Second)} }

// saveWait checkpoints a loop's position together with the end of a wait.
type saveWait func(ctx context.Context, until time.Time) error

// resumeWait finishes the wait that an earlier invocation of a rerun asked for.
func (p *pacer) resumeWait(ctx context.Context, save saveWait) error {
	if left := time.Until(p.run.plan.WaitUntil); left > 0 {
		return p.wait(ctx, save, left.Round(time.Millisecond))
	}
	return nil
}

// call calls a function of a loop, and repeats the call after each wait that it asks for.
func (p *pacer) call(ctx context.Context, save saveWait, f func() error) error {
	for ctx.Err() == nil {
		err := f()
		asked, waits := errors.AsType[*waitError](err)
		if !waits {
			return err
		}
		if err := p.wait(ctx, save, asked.delay); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// wait waits in the function, or returns an error that ends the run.
func (p *pacer) wait(ctx context.Context, save saveWait, delay time.Duration) error {
	if delay > wire.MaxWait {
		p.run.warn(fmt.Sprintf("a wait of %s was shortened to the limit of %s: check that RetryAfter gets a delay in the right unit, and not a timestamp", delay, wire.MaxWait))
		delay = wire.MaxWait
	}

	chained := p.run.plan.Chained
	long := p.run.plan.Spec.FinishWithin > 0
	asked := &waitError{delay}
	left, limited := timeLeft(ctx)
	short := delay <= shortWait
	fits := !limited || delay+2*p.slowest < left
	manualRun := !chained && long // the job has FinishWithin, but the observer does not continue this run
	if fits && (short || manualRun) {
		wait.For(ctx, delay)
		p.left, _ = timeLeft(ctx) // the wait is not part of the step's time
		return nil
	}

	if !short && !long {
		return fmt.Errorf("%w, but a wait over %s requires FinishWithin in the job's settings", asked, shortWait)
	}

	until := time.Now().Add(delay)
	if chained {
		p.run.extendPeriod(ctx, until) // first, so that a crash cannot leave a wait that outlasts the period
	}
	if err := save(ctx, until); err != nil {
		return err
	}

	if short || chained {
		return p.run.Yield()
	}
	return fmt.Errorf("%w, but a manual run must wait in the function, and has only %s left: resume it after the wait", asked, left.Round(time.Second))
}

// extendPeriod makes the observer continue the tick after a wait. The period is stored on the job's
// item, so it also covers the other partitions and the final handler.
func (r *Run) extendPeriod(ctx context.Context, until time.Time) {
	_, err := r.store.Change(ctx, r.plan.Spec.Name, func(p *wire.Progress, _ error) error {
		p.Extend(until)
		return nil
	})
	if err != nil { // failing the run would retry the handler before the wait ends
		r.warn("cannot extend FinishWithin for the wait, so the tick may continue only with the next tick: " + err.Error())
	}
}
