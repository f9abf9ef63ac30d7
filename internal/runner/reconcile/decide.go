package reconcile

import (
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/outcomes"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// After a lock's first 100 invocations for a tick, a run shorter than ten seconds waits for the
// next check. This bounds the cost of a handler that changes its cursor and returns immediately.
const (
	unthrottledInvocations = 100
	shortRun               = 10 * time.Second
)

// takeoverMargin is the time for a function to start and to report a takeover.
const takeoverMargin = 5 * time.Second

// prompt is the reason for reading a job's state.
type prompt int

const (
	onCheck   prompt = iota // the periodic check
	onEvent                 // progress, a new tick or an operator's action
	onFailure               // the end of a run that failed, or that did not continue the tick
)

// promptOf classifies an event. It reports false if the event cannot have changed what is ready.
func promptOf(d events.Detail) (prompt, bool) {
	switch d := d.(type) {
	case events.RunEnded:
		if d.Outcome == outcomes.Continued || d.Outcome == outcomes.Completed || d.Outcome == outcomes.Queued {
			return onEvent, true
		}
		return onFailure, outcomes.IsError(d.Outcome) && d.Outcome != outcomes.Blocked // a blocked run never had the lock
	case events.ControlChanged:
		return onEvent, true
	default:
		return onCheck, false
	}
}

// target is a lock that may need an invocation: the job's own lock, or a partition's lock.
type target struct {
	name string
	item lockkit.Item
	lock lockitem.Record
	tick events.Tick // selects the partition
}

func (t target) phase(p wire.Progress, now time.Time) phase.Phase {
	return p.Phase(t.item, t.lock, t.tick.Partitioned, now)
}

// decide reports whether to invoke the job for a target now. The caller must store the
// returned retry state before invoking the job.
func decide(p wire.Progress, t target, why prompt, firstDelay time.Duration, now time.Time) (_ wire.Retry, invoke bool) {
	retry := p.Retry(t.item)
	invocations := retry.Total
	if !t.tick.Partitioned {
		invocations += p.Chain.Deliveries
	}

	last, _ := wire.ReadRecord(t.item[lockitem.AttrPrev])
	switch {
	case t.phase(p, now) != phase.Ready, p.WaitsForStart(t.item):
		return retry, false
	case why == onFailure && retry.Attempts > 0 && retry.PeriodAttempts > 0: // no progress and no new request
		return retry, false
	case why != onCheck && invocations >= unthrottledInvocations && last.Ended.Sub(last.Started) < shortRun:
		return retry, false
	}

	retry = p.Attempt(retry, firstDelay, now)
	retry.Total++
	// The holder still looks dead while the invocation waits to take over.
	if taken := now.Add(t.lock.Lease + takeoverMargin); t.lock.Owner != "" && retry.Next.Before(taken) {
		retry.Next = taken
	}
	return retry, true
}
