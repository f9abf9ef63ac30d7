package singleton

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/standstill"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// firstPause is that before the second try of a request under the lease.
const firstPause = 50 * time.Millisecond

// budget divides a run's time. The points are zero for a run without a deadline.
//
//	contend, then work | the work returns | release | log line, events | response
//	-------------------|------------------|---------|------------------|----------> deadline
//	                workEnd            abandon   released           response
//
// These are the latest times: the release begins as soon as the work has returned.
type budget struct {
	reserve  time.Duration
	workTime time.Duration // the least time for the work that is worth starting with
	workEnd  time.Time     // the work's ctx ends
	abandon  time.Time     // a work that has not returned by now is given up
	released time.Time     // the last moment of the release
	response time.Time     // the last moment before the response: no event is waited for any more

	clock *standstill.Clock
	still time.Duration // by that clock, when the points were where they are
}

// newBudget refuses a deadline that waiting out a dead holder could use up: a run
// would take over and have no time to work, at each of its ticks.
func newBudget(ctx context.Context, spec job.Spec, takeoverDelay time.Duration, now time.Time) (budget, error) {
	b := budget{reserve: spec.Reserve, workTime: spec.WorkTime, clock: standstill.Here()}
	b.still = b.clock.Total()
	deadline, ok := ctx.Deadline()
	if ok && !deadline.After(now) {
		return b, fmt.Errorf("singleton: job %q: the deadline passed %s ago, so nothing was started: %w", spec.Name, now.Sub(deadline), context.DeadlineExceeded)
	}
	if ctx.Err() != nil {
		return b, fmt.Errorf("singleton: job %q: the context has ended, so nothing was started: %w", spec.Name, context.Cause(ctx))
	}
	if !ok {
		return b, nil
	}
	// MinWork less than the work is to have: it is the room for an invocation that
	// begins a little after its deadline was set.
	work := spec.WorkTime - job.MinWork
	need, left := spec.Overhead()+takeoverDelay+work, deadline.Sub(now)
	if left <= need {
		return b, fmt.Errorf("singleton: job %q: the deadline is %s away, and waiting out a dead holder can take lease %s + takeover delay %s + contend margin %s, giving the lock back reserve %s, and the work needs %s of its work time, %s in all: raise the function's timeout above that, or shorten the lease",
			spec.Name, left.Round(time.Millisecond), spec.Lease, takeoverDelay, spec.ContendMargin, spec.Reserve, work, need)
	}
	b.workEnd = deadline.Add(-b.reserve)
	b.abandon = deadline.Add(-b.reserve / 4)
	b.released = deadline.Add(-b.reserve / 8)
	b.response = deadline.Add(-b.reserve / 16)
	return b, nil
}

// shifted returns the budget with its points where they are now: they move on while a
// debugger holds the job's process.
func (b budget) shifted() budget {
	late := b.clock.Total() - b.still
	if late == 0 || b.workEnd.IsZero() {
		return b
	}
	b.still += late
	for _, point := range []*time.Time{&b.workEnd, &b.abandon, &b.released, &b.response} {
		*point = point.Add(late)
	}
	return b
}

// workContext returns a context that ends when the work's time does.
func (b budget) workContext(ctx context.Context) (context.Context, context.CancelFunc) {
	if b.workEnd.IsZero() {
		return context.WithCancel(ctx)
	}
	return b.clock.WithDeadlineCause(ctx, b.shifted().workEnd, ErrOutOfTime)
}

// contendContext returns a context that ends when contending has to: for a patient
// policy, while there is still time to work.
func (b budget) contendContext(ctx context.Context, patient bool) (context.Context, context.CancelFunc) {
	if patient && !b.workEnd.IsZero() {
		return b.clock.WithDeadlineCause(ctx, b.shifted().workEnd.Add(-b.workTime), ErrOutOfTime)
	}
	return b.workContext(ctx)
}

// workOver reports whether the work's time has passed; after a freeze the timer
// that says so comes late.
func (b budget) workOver(now time.Time) bool {
	return !b.workEnd.IsZero() && !now.Before(b.shifted().workEnd)
}

// fitsWork reports whether there is time for the work once more.
func (b budget) fitsWork(now time.Time) bool {
	end := b.shifted().workEnd
	return end.IsZero() || !now.Add(b.workTime).After(end)
}

// abandoned returns a channel that is closed at the moment when a work is given up that
// ignores its ctx; without a deadline it never is, and the run waits.
func (b budget) abandoned(ctx context.Context) (closed <-chan struct{}, stop func()) {
	if b.abandon.IsZero() {
		return nil, func() {}
	}
	ctx, cancel := b.clock.WithDeadlineCause(context.WithoutCancel(ctx), b.shifted().abandon, nil)
	return ctx.Done(), cancel
}

// releaseEnd is when to give up on an answer to the release: one reserve from
// now, and early enough for the log line and the response. Where it is too late for
// that, there is a moment for one try: a time that has passed would be no limit.
func (b budget) releaseEnd(now time.Time) time.Time {
	b = b.shifted()
	end := now.Add(b.reserve)
	if b.released.IsZero() || end.Before(b.released) {
		return end
	}
	if least := now.Add(b.reserve / 16); b.released.Before(least) {
		return least
	}
	return b.released
}

// publishEnd is when events are given up that are not accepted by then.
func (b budget) publishEnd(now time.Time) time.Time {
	end := now.Add(maxPublishing)
	if b = b.shifted(); !b.response.IsZero() && b.response.Before(end) {
		return b.response
	}
	return end
}
