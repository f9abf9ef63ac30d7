package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
)

// problemToReport returns [Observation.Problem], with two corrections for a job that was last reported as
// healthy. The job is Failing if a tick that waited for a retry is now missed. It stays Healthy if its
// failure is older than the closure of its incident.
func (r Record) problemToReport(o Observation, now time.Time) (_ State, reason string) {
	found, reason := o.Problem(r.Off)
	outranksFailure := found != Healthy && found != Failing // it is Disabled or Overdue
	if r.State != Healthy || outranksFailure {
		return found, reason
	}
	// A later tick has replaced the failure on the lock item, so no check would find it again.
	if r.awaitedTickMissed(o) {
		return Failing, "tick " + formatTime(time.UnixMilli(r.Spared)) + " failed, and no retry completed it"
	}
	if found == Failing && r.failedBeforeClosure(o, now) {
		return Healthy, ""
	}
	return found, reason
}

// awaitedTickMissed reports whether the failed tick whose alert waited for a retry, r.Spared, is now
// missed.
func (r Record) awaitedTickMissed(o Observation) bool {
	awaitedTick := r.Spared
	return awaitedTick != 0 && o.missedUnexpectedly(time.UnixMilli(awaitedTick))
}

// withAwaitedTickAsCause makes r.Spared the problem's tick, if that tick is missed and the lock item
// shows no other. An operator can then end the incident by closing the tick.
func (r Record) withAwaitedTickAsCause(o Observation) Record {
	if r.CauseTick == 0 && r.awaitedTickMissed(o) {
		r.CauseTick = r.Spared
	}
	return r
}

// failedBeforeClosure reports whether the job's failure is a run that preceded the closure of its
// incident. It is false for an unfinished tick and for a job that cannot run, because those problems are
// current.
func (r Record) failedBeforeClosure(o Observation, now time.Time) bool {
	if o.Lock.Chain != nil || o.cannotRun() {
		return false
	}
	failedAt, _ := o.Onset(now)
	closedAt := r.Closed // 0 if the incident was never closed
	return !failedAt.IsZero() && failedAt.UnixMilli() < closedAt
}

// awaitsRetry reports whether to delay the alert about a healthy job's failure, because Lambda may still
// retry the run. A run without a tick waits for only one check, because its retry looks like the next
// delivery.
func (r Record) awaitsRetry(o Observation, now time.Time) bool {
	if r.State != Healthy || r.awaitedTickMissed(o) {
		return false
	}
	tick, retryPending := o.PendingRetry(now)
	// r.Waiting is the first check that waited for the retry of a run without a tick, or 0.
	waitedOneCheck := r.Waiting != 0 && now.Sub(time.UnixMilli(r.Waiting)) >= NextCheck
	hasTick := !tick.IsZero()
	return retryPending && (hasTick || !waitedOneCheck)
}

// withWait stores what a later check needs to end the wait for a retry: the failed tick, or the start of
// the wait if the run has no tick.
func (r Record) withWait(o Observation, now time.Time) Record {
	if tick, _ := o.PendingRetry(now); tick.IsZero() {
		r.Waiting = cmp.Or(r.Waiting, now.UnixMilli()) // keep the start of a wait in progress
	} else {
		r.Spared = tick.UnixMilli()
	}
	return r
}

// missedUnexpectedly reports whether a tick is missed unexpectedly: no run completed it, a later tick has completed,
// and no pause or skip policy explains that.
func (o Observation) missedUnexpectedly(tick time.Time) bool {
	return slices.ContainsFunc(o.missedRanges(), func(m health.MissedTicks) bool { return !m.Expected && m.Includes(tick) })
}

// missedNotice returns a copy of a recovered record whose alert has only its notices as the subject. It
// reports false unless the recovery has notices and leaves unexpected missed ticks.
func (r Record) missedNotice(o Observation) (_ Record, found bool) {
	_, unexpected := health.CountMissed(o.missedRanges())
	if r.State != Healthy || r.notices == nil || unexpected == 0 {
		return Record{}, false
	}
	r.notices = &noticeNews{list: r.notices.list, only: true}
	return r, true
}
