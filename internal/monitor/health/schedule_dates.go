package health

import (
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// TriggerIdle is the value of [history.Watched.Trigger] for a stack's schedule that is off without
// being a problem: it is outside its dates, or an operator has closed its incident. An adopted function
// needs no such value, because discovery shows that its trigger is off.
const TriggerIdle = "idle"

// AwaitsLastTick reports whether a job's schedule has ended, but its last ticks can still make the job
// overdue. Until then, the schedule counts as enabled.
func AwaitsLastTick(j catalog.Job, lock control.State, watched history.Watched, now time.Time) bool {
	if !j.OutsideDates || j.Ends.IsZero() || now.Before(j.Ends) { // the schedule has not ended
		return false
	}
	// Treat the schedule as enabled, and see whether the next tick to complete was due by the end date.
	j.Disabled = false
	watch, err := j.Entry().Watch()
	if err != nil || watched.Fingerprint != j.Entry().Fingerprint() { // the observer does not monitor it as enabled
		return false
	}
	watch.Since = watched.Since
	watch.Done = lock.Tick
	watch.Freed = freedBy(lock)
	if j.Tickless {
		watch.Done = LastRun(lock).Started
	}
	awaited := watch.Awaited()
	return !awaited.IsZero() && !awaited.After(j.Ends)
}

// untilEnd returns the earlier of t and the end date of a job's schedule, or t if the schedule has no end date.
func untilEnd(j catalog.Job, t time.Time) time.Time {
	if !j.Ends.IsZero() && j.Ends.Before(t) {
		return j.Ends
	}
	return t
}

// Lost returns the job's [catalog.Job.Lost]. It is empty unless the job has lost its trigger or its lock.
func (r Report) Lost() string { return r.job.Lost }

// Triggerless reports whether discovery has found the job's function, but no trigger that takes its lock.
func (r Report) Triggerless() bool { return r.job.Found != nil && !r.job.HasTrigger() }

// offState decides whether the job's trigger is off, from the deployment and from what the observer has seen.
// It returns the job with its final value of Disabled, and the value of [Report.TriggerChange]. The result problem is
// true if the trigger was disabled, deleted or bypassed unexpectedly, which causes an alert.
//
// A discovered trigger that is merely disabled can be a problem although off is "", because discovery cannot
// tell whether a deployment disabled it.
func offState(j catalog.Job, lock control.State, watched history.Watched, now time.Time) (_ catalog.Job, off string, problem bool) {
	switch {
	case j.Bypassed:
		return j, "bypassed", true
	case j.Lost != "":
		return j, history.TriggerRemoved, true
	case AwaitsLastTick(j, lock, watched, now):
		j.Disabled = false
		return j, "", false
	case j.Found != nil: // discovery has just read the trigger, so it knows better than the observer
		return j, "", TurnedOff(j, watched)
	case j.Disabled, watched.Trigger == "": // the deployment disables the schedule, or it is on
		return j, "", false
	}
	j.Disabled = true // the observer has found a stack's schedule off
	if watched.Trigger == TriggerIdle {
		return j, "", false
	}
	return j, watched.Trigger, true
}
