package alert

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
)

// failsAgain reports whether a failing or overdue job has a new problem after an operator's skip, pause,
// resume or cursor edit. The operator considers the reported problem solved, so the new one needs its own
// alert. It is false if the onset of the reported problem is not stored.
//
// For example, a failure at 10:00 was reported, an operator resumed the job at 10:30, and a run failed at 11:00.
func (r Record) failsAgain(o Observation, now time.Time) bool {
	onsetUnknown := r.Cause == 0
	if onsetUnknown || (r.State != Failing && r.State != Overdue) {
		return false
	}
	onset, tick := o.Onset(now) // of the current problem
	if r.failsAfterSkip(o, tick) {
		return true
	}
	resumed, edited := o.Interventions()
	// r.Cause is the onset of the reported problem, and r.Paused is the start of a pause during it.
	actions := []int64{r.Paused, resumed.UnixMilli(), edited.UnixMilli()}
	betweenProblems := func(acted int64) bool { return r.Cause < acted && acted < onset.UnixMilli() }
	return slices.ContainsFunc(actions, betweenProblems)
}

// withRelapse pages again if a failing or overdue job has completed a tick since its last problem, and now has
// another. No recovery was reported in between, because the job was flapping or no check saw it. But an operator may
// have seen the tick complete, and may have resolved the pager's incident.
//
// A job has at most one such page in flapWindow. It keeps its State, because a change from Overdue to Failing and
// back would page without that limit. Call withRelapse before the recovery baseline moves.
func (r Record) withRelapse(o Observation, found State, reason string, now time.Time) Record {
	pagedRecently := now.Sub(time.UnixMilli(r.Relapsed)) < flapWindow
	work := r.workSinceProblem(o.Lock)
	if pagedRecently || work == "" || found == Disabled || !r.problemIsNew(o, now) {
		return r
	}

	r.covers = r.mayHaveCoveredTicks(o) // the recovery will know only the new problem's tick
	r = r.withCause(o, now)
	r.Reason = "a new problem after " + work + ": " + reason
	r.Relapsed = now.UnixMilli()
	r.again = true
	return r
}

// problemIsNew reports whether a job's problem began after its last completed tick. That is so for most failed
// runs, and after a check without a problem. Other problems can outlast a completed tick: invalid settings, or a tick
// that is still overdue while an operator reruns the earlier ticks.
func (r Record) problemIsNew(o Observation, now time.Time) bool {
	if r.QuietSince != 0 {
		return true
	}
	return o.runFailed() && !r.keepsCrashingAfterCommit(o.Lock, now)
}

// keepsCrashingAfterCommit reports whether the last run crashed after its Commit, as in the reported problem. Each
// such run completes its tick, although the fault is the same.
func (r Record) keepsCrashingAfterCommit(lock control.State, now time.Time) bool {
	if lock.Run == nil || lock.Prev == nil {
		return false
	}

	committed := runMayHaveCommitted(lock) // a check can always find the next run in progress
	if health.LeaseExpired(lock, now) {
		committed = isLastCompleted(lock, lock.Run.Tick)
	}
	previousCrashed := lock.Prev.Ended.IsZero()
	reportedTickCompleted := r.CauseTick <= r.LastTick
	// A run between two checks may have succeeded, or may be the first that crashed.
	previousChecked := r.Waiting != 0 || lock.Prev.Tick.UnixMilli() <= r.LastTick
	return committed && previousCrashed && previousChecked && reportedTickCompleted
}

// awaitsRepairResult reports whether a job has completed a tick since its reported problem, but still shows an older
// failure. Only the end of the next run shows whether the job has recovered or relapsed.
// That is so if a repaired run has called Commit, and is still running.
func (r Record) awaitsRepairResult(o Observation, now time.Time) bool {
	lock := o.Lock
	problemContinues := r.QuietSince == 0 && o.runFailed()
	if !problemContinues || lock.Prev == nil || r.workSinceProblem(lock) == "" {
		return false
	}

	switch {
	case health.LeaseExpired(lock, now): // the crash is newer than the completed tick
		return false
	case lock.Run == nil:
		return false
	case r.Waiting != 0 && lock.Run.Started.UnixMilli() > r.Waiting: // the awaited run has ended, and the failure is newer
		return false
	}
	return runMayHaveCommitted(lock)
}

// runMayHaveCommitted reports whether the last completed tick is the current run's tick, or the failed tick that
// the run may have resumed. The lock must have a current and a previous run.
func runMayHaveCommitted(lock control.State) bool {
	return isLastCompleted(lock, lock.Run.Tick) || isLastCompleted(lock, lock.Prev.Tick)
}

func isLastCompleted(lock control.State, tick time.Time) bool {
	return !tick.IsZero() && tick.Equal(lock.Tick)
}

// failsAfterSkip reports whether the reported problem's tick is in the lock item's gap, and the current
// problem's tick is after that gap. The gap shows a skip even if the skip's event was lost.
//
// The gap excludes From and includes To. The result is false without a gap, or if the gap has no start.
func (r Record) failsAfterSkip(o Observation, currentTick time.Time) bool {
	if gap := o.Lock.Gap; gap != nil && !gap.From.IsZero() {
		reported := time.UnixMilli(r.CauseTick)
		reportedTickSkipped := reported.After(gap.From) && !reported.After(gap.To)
		return reportedTickSkipped && currentTick.After(gap.To)
	}
	return false
}

// withCause stores the time and the tick of the job's current problem, so that a later check can
// distinguish a new problem from it. An unknown time becomes now, and an unknown tick becomes 0.
func (r Record) withCause(o Observation, now time.Time) Record {
	at, tick := o.Onset(now)
	if at.IsZero() {
		at = now
	}
	// These ticks page without making the job failing or overdue. Closing them must end the incident.
	if missed, overtaken := r.overtaken(o); overtaken && tick.IsZero() {
		tick = missed.Last
	}
	if o.EarlyPage() != "" && tick.IsZero() {
		tick = o.Page().Tick
	}
	r.Cause = at.UnixMilli()
	r.CauseTick = max(tick.UnixMilli(), 0)
	return r
}
