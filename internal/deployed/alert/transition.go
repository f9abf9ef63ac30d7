package alert

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// A job that recovered within flapWindow must have no problem for settleTime before it recovers
// again.
const (
	flapWindow = 24 * time.Hour
	settleTime = time.Hour
)

// A transition is the effect of one check on a job's State. [Record.transition] chooses it, and
// [Record.nextState] applies it.
type transition int

const (
	// unchanged keeps the State, because a healthy job has no problem or a read has failed.
	unchanged transition = iota
	// waiting keeps a job Healthy while Lambda retries its failed run.
	waiting
	// opened reports the problem of a healthy job, or a different problem than the reported one.
	opened
	// reopened reports a new problem after an operator's skip, resume or correction of the settings,
	// even in the same State.
	reopened
	// persisted keeps the State of a job that still has a problem.
	persisted
	// settling keeps the State of a job whose problem has ended, until the job has recovered.
	settling
	// recovered makes the job Healthy. That takes completed work, not a pause or a new schedule.
	recovered
	// corrected makes the job Healthy without a run, because only its settings were wrong.
	corrected
	// dismissed makes the job Healthy without a recovery; see [Record.dismissal].
	dismissed
)

// transition chooses the transition for a job whose most serious problem is now found.
func (r Record) transition(o Observation, found State, now time.Time) transition {
	switch {
	case found == Healthy:
		return r.ending(o, now)
	case found == Failing && r.awaitsRetry(o, now):
		return waiting
	case found != Disabled && (r.failsAgain(o, now) || r.failsAfterCorrection(o)):
		return reopened
	case r.covers(found):
		return persisted
	}
	return opened
}

// ending chooses the transition for a job that has no problem now.
func (r Record) ending(o Observation, now time.Time) transition {
	switch {
	case r.State == Healthy, o.Incomplete:
		return unchanged
	case r.awaitsMissed(o, now):
		return settling
	case r.completion(o.Lock) != "" && !r.flapping(now):
		return recovered
	case r.State == Failing && r.Blocked != 0 && !o.AwaitsTick(now):
		return corrected
	case r.dismissal(o) != "":
		return dismissed
	}
	return settling
}

// nextState returns the record after a check's transition. A pause keeps the State.
func (r Record) nextState(o Observation, now time.Time) Record {
	r.again = false
	r.subject = ""
	switch {
	case o.Closure != nil && !o.Incomplete:
		return r.closeTrigger(*o.Closure)
	case o.Paused:
		return r.withPause(o.Lock.Paused)
	case o.Incomplete && r.State == Disabled: // the trigger's state may be what could not be read
		return r
	}
	mayBeOff := o.Trigger != "" || o.Incomplete
	r.Off = mayBeOff && (r.Off || r.State == Disabled)

	found, reason := r.problem(o, now)
	switch r.transition(o, found, now) {
	case unchanged:
		r.Waiting = 0
	case waiting:
		r = r.withWait(o, now)
	case opened:
		r = r.withEvidence(o, found)
		r = r.withCause(o, now).withSparedCause(o)
		r = r.enter(found, reason)
		r = r.withBlock(o)
	case reopened:
		r.Blocked = 0
		r = r.withEvidence(o, found)
		r = r.enter(found, reason)
		r = r.withCause(o, now)
		r = r.withBlock(o)
		r.again = true
	case persisted:
		r = r.persist(o, found, now)
	case settling:
		r.QuietSince = cmp.Or(r.QuietSince, now.UnixMilli())
	case recovered:
		r = r.enter(Healthy, r.completion(o.Lock))
		r.Recovered = now.UnixMilli()
	case corrected:
		r = r.enter(Healthy, "it can run again")
	case dismissed:
		r = r.dismiss(r.dismissal(o))
	}
	return r
}

// enter sets the State, and ends any wait for a retry or a recovery.
func (r Record) enter(state State, reason string) Record {
	if state == Healthy {
		r.Blocked = 0
	}
	r.State = state
	r.Reason = reason
	r.QuietSince = 0
	r.Spared = 0
	r.Waiting = 0
	return r
}

// persist updates the evidence of a problem that is already reported.
func (r Record) persist(o Observation, found State, now time.Time) Record {
	if r.Cause == 0 { // the record is from an earlier release
		r = r.withCause(o, now)
	}
	return r.withEvidence(o, found).withBlock(o)
}

// withBlock stores that the job cannot run.
func (r Record) withBlock(o Observation) Record {
	if o.Report.Problem() != "" {
		r.Blocked = max(health.LastStart(o.Lock).UnixMilli(), 1)
	}
	return r
}

// failsAfterCorrection reports whether a job that could not run has since started a run that failed.
func (r Record) failsAfterCorrection(o Observation) bool {
	if r.Blocked == 0 || o.Report.Problem() != "" || o.Failure == "" {
		return false
	}
	return health.LastStart(o.Lock).UnixMilli() > r.Blocked
}

// dismissal says why the reported problem no longer needs an incident, or returns "".
func (r Record) dismissal(o Observation) string {
	switch {
	case r.State == Disabled && o.OutsideDates:
		return outsideDates
	case r.State == Bypassed && !r.HadTrigger(): // no tick will ever complete
		return "its function has solotick again"
	case o.Closed != nil:
		return closedBy(*o.Closed)
	}
	// A pause or a new schedule can end the problem, and leave only its tick to be closed.
	c, found := o.Closures.Of(time.UnixMilli(r.CauseTick))
	tickClosed := found && c.At.UnixMilli() > r.Cause
	if tickClosed && (r.State == Failing || r.State == Overdue) {
		return closedBy(c)
	}
	return ""
}

func closedBy(c health.Closure) string { return c.By + " gave the reason: " + c.Reason }

// dismiss ends the job's incident, if it has one. The alert does not claim a recovery.
func (r Record) dismiss(reason string) Record {
	if r.State != Healthy {
		r.subject = closed
	}
	r.Off = false
	return r.enter(Healthy, reason)
}

// closeTrigger applies an operator's closure to a job whose trigger is off, deleted or bypassed.
func (r Record) closeTrigger(c health.Closure) Record {
	r.Closed = c.At.UnixMilli()
	return r.dismiss(closedBy(c))
}

// covers reports whether an earlier alert makes an alert about the found problem unnecessary.
func (r Record) covers(found State) bool {
	switch found {
	case Failing:
		return r.State == Failing || r.State == Overdue
	case Disabled:
		return r.State == Disabled || r.Off
	default:
		return r.State == found
	}
}

// flapping reports whether the job has recovered recently, and has not yet been quiet for long enough.
func (r Record) flapping(now time.Time) bool {
	quietSince := time.UnixMilli(cmp.Or(r.QuietSince, now.UnixMilli()))
	recoveredRecently := now.Sub(time.UnixMilli(r.Recovered)) < flapWindow
	return recoveredRecently && now.Sub(quietSince) < settleTime
}

// withPause stores the start of a pause during a problem.
func (r Record) withPause(p *control.Pause) Record {
	if p != nil && r.State != Healthy {
		r.Paused = p.At.UnixMilli()
	}
	return r
}

// withEvidence stores the progress of a job that has a problem. Only later work is a recovery.
func (r Record) withEvidence(o Observation, found State) Record {
	tick := health.LastRun(o.Lock).Tick
	alreadyCompleted := !tick.IsZero() && !tick.After(o.Lock.Tick)
	rerunFailed := found == Failing && alreadyCompleted
	r.Rerun = rerunFailed && (r.Rerun || r.State == Healthy)
	if last := o.Lock.Prev; last != nil && last.Outcome == string(singleton.Completed) {
		r.LastRun = last.Ended.UnixMilli()
	}
	r.LastTick = max(o.Lock.Tick.UnixMilli(), 0)
	r.QuietSince = 0
	return r
}

// completion describes the work that the job has completed since its last problem, if any.
func (r Record) completion(s control.State) string {
	last := cmp.Or(s.Prev, &control.Record{})
	tickless := r.Job.Tickless || r.Job.Schedule == ""
	noNewSuccess := last.Outcome != string(singleton.Completed) || last.Ended.UnixMilli() == r.LastRun
	rerunSuffices := r.Rerun && !last.Tick.IsZero()
	switch {
	case s.Tick.UnixMilli() > r.LastTick && !health.EndsInGap(s):
		return "tick " + formatTime(s.Tick) + " completed"
	case noNewSuccess:
		return ""
	case tickless, rerunSuffices:
		return "a run succeeded at " + formatTime(last.Ended)
	}
	return ""
}
