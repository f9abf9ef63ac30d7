package alert

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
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
	// unchanged keeps the State, because a healthy job has no problem, its page is not due, a read has failed, or a
	// restored trigger may still deliver a tick.
	unchanged transition = iota
	// awaitingRepair keeps the State and the recovery baseline until the result of a repair is known.
	awaitingRepair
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
	// started makes the job Healthy without a run, because it only waited for its start.
	started
	// corrected makes the job Healthy without a run, because only its settings were wrong.
	corrected
	// restored makes the job Healthy without a run, because only its trigger was off. Like a recovery, it
	// waits while the job is flapping.
	restored
	// dismissed makes the job Healthy without a recovery; see [Record.dismissalReason].
	dismissed
)

// transition chooses the effect of a check on the job's State. The found argument is the job's most
// serious problem now, or Healthy.
func (r Record) transition(o Observation, found State, now time.Time) transition {
	if found == Healthy {
		return r.transitionWithoutProblem(o, now)
	}
	delay, delayed := r.delay(o, now)
	switch {
	case found != Disabled && delayed:
		return delay
	case found != Disabled && (r.failsAgain(o, now) || r.failsAfterCorrection(o)):
		// An operator has acted on the reported problem, and the job has failed or become overdue since.
		return reopened
	case !r.alreadyReported(found):
		return opened
	case found != Disabled && r.awaitsRepairResult(o, now):
		// The recovery baseline must stay, so that the completed tick still counts for a recovery or a relapse.
		return awaitingRepair
	}
	return persisted
}

// transitionWithoutProblem chooses the transition for a job that has no problem now. A reported problem
// stays open, as settling, until the job completes work, its settings are corrected, its trigger is
// restored or the problem is dismissed.
func (r Record) transitionWithoutProblem(o Observation, now time.Time) transition {
	switch {
	case r.State == Healthy, o.readFailed():
		return unchanged
	case o.Outage.Pending: // no quiet period starts, so that another outage still includes these ticks
		return unchanged
	case r.startSinceProblem(o) != "":
		return started
	case r.awaitsMissed(o, now): // the recovery waits, so that its alert can name the missed ticks
		return settling
	case r.workSinceProblem(o.Lock) != "" && !r.flapping(now):
		// The job has completed work since its problem, and need not stay quiet for longer first.
		return recovered
	case r.State == Failing && r.Blocked != 0 && !o.AwaitsTick(now):
		// The job could not run, and now it can. If a tick is due, that tick must complete first.
		return corrected
	case r.onlyTriggerWasOff(o) && !r.flapping(now):
		return restored
	case o.Outage.LosesWork(): // a notice must name those ticks first, because the alert of a dismissal has no news
		return settling
	case r.dismissalReason(o) != "": // the problem no longer needs an incident
		return dismissed
	}
	return settling
}

// nextState returns the record after one check. An operator's closure ends the incident, and a pause
// keeps any State but Bypassed and Unpaused. Otherwise nextState applies the result of [Record.transition].
func (r Record) nextState(o Observation, now time.Time) Record {
	r.again = false
	r.covers = false
	r.subject = ""
	r.advice = nil
	switch {
	case o.Closure != nil && !o.readFailed(): // an operator has closed the incident of a trigger that is off
		return r.closeTrigger(*o.Closure)
	case o.Paused && r.bypassEnded(o):
		return r.endPausedBypass(o)
	case o.Paused && r.State != Unpaused:
		return r.withPause(o.Lock.Paused)
	case o.readFailed() && r.State == Disabled: // the trigger's state may be what could not be read
		return r
	}
	// Off remembers a reported disabled trigger until a check finds the trigger enabled.
	triggerOff := o.Trigger != ""
	mayBeOff := triggerOff || o.readFailed()
	offWasReported := r.Off || r.State == Disabled
	r.Off = mayBeOff && offWasReported

	found, reason := r.problemToReport(o, now)
	if next, decided := r.withLostPause(o, now); decided && (found == Healthy || o.Paused) {
		return next
	}

	switch r.transition(o, found, now) {
	case unchanged:
		r.Waiting = 0 // ends any wait for a retry
	case awaitingRepair:
		r.Waiting = cmp.Or(r.Waiting, now.UnixMilli()) // keep the start of a wait in progress
	case waiting:
		r = r.withRetryWait(o, now)
	case opened:
		r = r.withRecoveryBaseline(o, found)
		if found != Disabled || r.State == Healthy { // turning the trigger off does not solve an earlier problem
			r = r.withCause(o, now)
		}
		r = r.enter(found, reason)
		r = r.withBlocked(o)
	case reopened:
		r.Blocked = 0 // it belonged to the earlier problem
		r = r.withRecoveryBaseline(o, found)
		r = r.enter(found, reason)
		r = r.withCause(o, now)
		r = r.withBlocked(o)
		r.again = true // alert even if the State is the same
	case persisted:
		r = r.withRelapse(o, found, reason, now)
		r.Waiting = 0 // ends any wait for a repair
		r = r.withOngoingProblem(o, found, now)
	case settling:
		r.QuietSince = cmp.Or(r.QuietSince, now.UnixMilli()) // keep the first check without a problem
	case recovered:
		r.covers = r.mayHaveCoveredTicks(o)
		r = r.enter(Healthy, r.workSinceProblem(o.Lock))
		r.Recovered = now.UnixMilli()
	case restored:
		r = r.enter(Healthy, "its trigger works again")
		r.Recovered = now.UnixMilli()
	case started:
		r = r.enter(Healthy, r.startSinceProblem(o))
	case corrected:
		r = r.enter(Healthy, "it can run again")
	case dismissed:
		r = r.dismiss(r.dismissalReason(o))
	}
	return r
}

// bypassEnded reports whether a full check has found that the reported bypass is over. A job that still bypasses
// the lock has no observation; see [Record.Lose].
func (r Record) bypassEnded(o Observation) bool {
	return r.State == Bypassed && o.Full && !o.readFailed()
}

// endPausedBypass ends the incident of a paused job's bypass, so that another bypass pages. It claims a recovery
// only if the job has no other problem.
func (r Record) endPausedBypass(o Observation) Record {
	const reason = "it no longer bypasses the lock, and is still paused"
	if r.onlyTriggerWasOff(o) {
		return r.enter(Healthy, reason)
	}
	return r.dismiss(reason)
}

// enter sets the State and its reason, and ends any wait for a retry or a recovery. Entering Healthy also
// clears Blocked. A change between Disabled and Bypassed sets MixedOutage.
func (r Record) enter(state State, reason string) Record {
	if state == Healthy {
		r.Blocked = 0
	}
	triggerIsOff := state == Disabled || state == Bypassed
	r.MixedOutage = r.triggerWasOff() && triggerIsOff && state != r.State
	r.State = state
	r.Reason = reason
	r.QuietSince = 0
	r.Spared = 0
	r.Waiting = 0
	return r
}

// withOngoingProblem updates the record of a problem that is already reported, without a new alert. It moves
// the baseline for a recovery to this check, and stores the problem's onset only if none is stored.
func (r Record) withOngoingProblem(o Observation, found State, now time.Time) Record {
	if r.Cause == 0 { // the record is from an earlier release
		r = r.withCause(o, now)
	}
	if found == Disabled && r.State == Disabled {
		return r.withOngoingOutage(o).withBlocked(o)
	}
	return r.withRecoveryBaseline(o, found).withBlocked(o)
}

// withBlocked sets Blocked if the job cannot run, and otherwise leaves it unchanged. The value is the start of the
// last run, so that a later run is recognizable, or 1 if that start is unknown.
func (r Record) withBlocked(o Observation) Record {
	if o.cannotRun() {
		r.Blocked = max(health.LastStart(o.Lock).UnixMilli(), 1)
	}
	return r
}

// failsAfterCorrection reports whether a job that could not run has since started a run that failed.
func (r Record) failsAfterCorrection(o Observation) bool {
	neverBlocked := r.Blocked == 0
	stillBlocked := o.cannotRun()
	if neverBlocked || stillBlocked || o.Failure == "" {
		return false
	}
	// Blocked is the start of the last run before the job became unable to run.
	newRunStarted := health.LastStart(o.Lock).UnixMilli() > r.Blocked
	return newRunStarted
}

// dismissalReason says why the reported problem no longer needs an incident, or returns "". There are three reasons:
// a disabled job's schedule is outside its dates, a bypassed job without a trigger has solotick again, or an
// operator has closed the problem's ticks.
func (r Record) dismissalReason(o Observation) string {
	switch {
	case r.State == Disabled && o.OutsideDates:
		return outsideDates
	case r.State == Bypassed && !r.HadTrigger(): // no tick will ever complete
		return "its function has solotick again"
	case o.Closed != nil: // the job is healthy only because an operator closed its ticks
		return closedBy(*o.Closed)
	}
	// A pause or a new schedule can end the problem, and leave only its tick to be closed. r.CauseTick is
	// that tick, and r.Cause is when the problem began.
	closure, tickIsClosed := o.Closures.Of(time.UnixMilli(r.CauseTick))
	closedSinceProblem := tickIsClosed && closure.At.UnixMilli() > r.Cause
	if closedSinceProblem && (r.State == Failing || r.State == Overdue) {
		return closedBy(closure)
	}
	return ""
}

// closedBy returns the reason of an alert about a closure, which names the operator.
func closedBy(c health.Closure) string { return c.By + " gave the reason: " + c.Reason }

// dismiss makes the job Healthy without claiming a recovery, and forgets that its trigger was reported as off. If the
// job had a problem, the alert's subject becomes closed.
func (r Record) dismiss(reason string) Record {
	if r.State != Healthy {
		r.subject = closed
	}
	r.Off = false
	return r.enter(Healthy, reason)
}

// closeTrigger applies an operator's closure to a job whose trigger is off, deleted or bypassed. It stores the
// closure's time and makes the job Healthy; see [Record.dismiss].
func (r Record) closeTrigger(c health.Closure) Record {
	r.Closed = c.At.UnixMilli()
	return r.dismiss(closedBy(c))
}

// alreadyReported reports whether an earlier alert makes an alert about the found problem unnecessary.
// An overdue alert also covers a failure.
func (r Record) alreadyReported(found State) bool {
	switch found {
	case Failing:
		return r.State == Failing || r.State == Overdue
	case Disabled:
		return r.State == Disabled || r.Off // Off remembers that alert while another problem is the State
	default:
		return r.State == found
	}
}

// flapping reports whether a recovery must wait, because the job has already recovered within flapWindow and has
// been without a problem for less than settleTime. If no quiet period is stored, that period starts now.
func (r Record) flapping(now time.Time) bool {
	quietSince := time.UnixMilli(cmp.Or(r.QuietSince, now.UnixMilli()))
	recoveredRecently := now.Sub(time.UnixMilli(r.Recovered)) < flapWindow
	return recoveredRecently && now.Sub(quietSince) < settleTime
}

// withPause stores the start of a pause during a problem, for [Record.failsAgain]. It changes nothing if the
// job is healthy or p is nil.
func (r Record) withPause(p *control.Pause) Record {
	if p != nil && r.State != Healthy {
		r.Paused = p.At.UnixMilli()
	}
	return r
}

// withRecoveryBaseline stores the last completed run and tick of a job that has a problem, because
// [Record.workSinceProblem] counts only later work as a recovery. It also records whether only reruns have
// failed, and restarts the job's quiet period.
func (r Record) withRecoveryBaseline(o Observation, found State) Record {
	lastRunTick := health.LastRun(o.Lock).Tick
	lastRunWasRerun := !lastRunTick.IsZero() && !lastRunTick.After(o.Lock.Tick) // its tick was already completed
	// A long job fails because of its unfinished tick, even if no run of that tick has started.
	rerunFailed := found == Failing && lastRunWasRerun && !health.LongTickUnfinished(o.Lock)
	noOtherProblem := r.Rerun || r.State == Healthy // only reruns have failed so far, or nothing has
	r.Rerun = rerunFailed && noOtherProblem
	// If the last run did not succeed, LastRun keeps its value.
	if last := o.Lock.Prev; last != nil && last.Outcome == string(singleton.Completed) {
		r.LastRun = last.Ended.UnixMilli()
	}
	r.LastTick = max(o.Lock.Tick.UnixMilli(), 0)
	r.QuietSince = 0
	return r
}

// workSinceProblem describes the work that the job has completed since its last problem, as in "tick T completed",
// or returns "". That work is a newer tick that was neither skipped nor left with work. A new successful run
// is enough if the job has no ticks, or if only reruns had failed.
func (r Record) workSinceProblem(lock control.State) string {
	last := cmp.Or(lock.Prev, &control.Record{}) // empty if the job has never run
	tickless := r.Job.Tickless || r.Job.Schedule == ""
	// r.LastRun and r.LastTick are the last successful run and completed tick at the time of the problem.
	noNewSuccess := last.Outcome != string(singleton.Completed) || last.Ended.UnixMilli() == r.LastRun
	rerunSuffices := r.Rerun && !last.Tick.IsZero()
	newTickCompleted := lock.Tick.UnixMilli() > r.LastTick && !health.OnlyStated(lock)
	switch {
	case newTickCompleted && !health.EndsInGap(lock): // the tick was neither skipped nor left with work
		return "tick " + formatTime(lock.Tick) + " completed"
	case noNewSuccess:
		return ""
	case tickless, rerunSuffices:
		return "a run succeeded at " + formatTime(last.Ended)
	}
	return ""
}

// mayHaveCoveredTicks reports whether a tick of the reported problem may have had no successful run of its own.
func (r Record) mayHaveCoveredTicks(o Observation) bool {
	if r.CauseTick != 0 && !r.Rerun && o.MayHaveCovered(time.UnixMilli(r.CauseTick)) {
		return true
	}
	return r.LastTick != 0 && o.MayHaveCoveredAfter(time.UnixMilli(r.LastTick))
}
