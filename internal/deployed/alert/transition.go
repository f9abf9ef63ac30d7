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
	// unchanged keeps the record, because a healthy job has no problem or a read has failed.
	unchanged transition = iota
	// opened reports the problem of a healthy job, or a different problem than the reported one.
	opened
	// reopened reports a new problem after an operator's skip or resume, even in the same State.
	reopened
	// persisted keeps the State of a job that still has a problem.
	persisted
	// settling keeps the State of a job whose problem has ended, until the job has recovered.
	settling
	// recovered makes the job Healthy. That takes completed work, not a pause or a new schedule.
	recovered
)

// transition chooses the transition for a job whose most serious problem is now found.
func (r Record) transition(o Observation, found State, now time.Time) transition {
	if found != Healthy {
		switch {
		case found != Disabled && r.failsAgain(o, now):
			return reopened
		case r.covers(found):
			return persisted
		}
		return opened
	}
	switch {
	case r.State == Healthy, o.Incomplete:
		return unchanged
	case r.completion(o.Lock) == "", r.flapping(now), r.awaitsMissed(o, now):
		return settling
	}
	return recovered
}

func (r Record) nextState(o Observation, now time.Time) Record {
	r.again = false
	if o.Paused {
		return r.withPause(o.Lock.Paused)
	}
	if o.Incomplete && r.State == Disabled { // the trigger's state may be what could not be read
		return r
	}
	mayBeOff := o.Trigger != "" || o.Incomplete
	r.Off = mayBeOff && (r.Off || r.State == Disabled)

	found, reason := o.Problem(r.Off)
	switch r.transition(o, found, now) {
	case unchanged:
	case opened:
		r = r.withEvidence(o, found).enter(found, reason).withCause(o, now)
	case reopened:
		r = r.withEvidence(o, found).enter(found, reason).withCause(o, now)
		r.again = true
	case persisted:
		r = r.withEvidence(o, found)
		if r.Cause == 0 { // the record is from an earlier release
			r = r.withCause(o, now)
		}
	case settling:
		r.QuietSince = cmp.Or(r.QuietSince, now.UnixMilli())
	case recovered:
		r = r.enter(Healthy, r.completion(o.Lock))
		r.Recovered = now.UnixMilli()
	}
	return r
}

func (r Record) enter(state State, reason string) Record {
	r.State = state
	r.Reason = reason
	r.QuietSince = 0
	return r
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
	return now.Sub(time.UnixMilli(r.Recovered)) < flapWindow && now.Sub(quietSince) < settleTime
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
	failed := health.LastRun(o.Lock).Tick
	rerunFailed := found == Failing && !failed.IsZero() && !failed.After(o.Lock.Tick)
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
	switch tickless := r.Job.Tickless || r.Job.Schedule == ""; {
	case s.Tick.UnixMilli() > r.LastTick && !health.EndsInGap(s):
		return "tick " + formatTime(s.Tick) + " completed"
	case last.Outcome != string(singleton.Completed) || last.Ended.UnixMilli() == r.LastRun:
		return ""
	case tickless || r.Rerun && !last.Tick.IsZero():
		return "a run succeeded at " + formatTime(last.Ended)
	}
	return ""
}
