package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
)

// problemToReport returns the job's most serious problem now; see [Observation.Problem]. It makes two corrections if
// the job was last reported as healthy, and is neither Disabled nor Overdue now:
//
//   - The job is Failing if a tick whose alert waited for a retry is now missed.
//   - Otherwise it is Healthy if its failure is older than the closure of its incident.
func (r Record) problemToReport(o Observation, now time.Time) (_ State, reason string) {
	found, reason := o.Problem(r.Off)
	outranksFailure := found != Healthy && found != Failing // it is Disabled or Overdue
	if r.State != Healthy || outranksFailure {
		return found, reason
	}
	// Report the awaited tick's failure here, because a later tick has replaced it on the lock item.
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

// withAwaitedTickAsCause stores the tick whose alert waited for a retry, r.Spared, as the problem's tick. It does so
// only if the problem has no tick yet and the awaited tick is missed. An operator can then end the incident by
// closing that tick.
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
	hasUnfinishedTick := o.Lock.Chain != nil
	if hasUnfinishedTick || o.cannotRun() {
		return false
	}
	failedAt, _ := o.Onset(now)
	closedAt := r.Closed // 0 if the incident was never closed
	return !failedAt.IsZero() && failedAt.UnixMilli() < closedAt
}

// awaitsRetry reports whether to delay the alert about a healthy job's failure, because Lambda may still
// retry the run. A run without a tick waits for only one check, because its retry looks like the next
// delivery.
//
// It is false if the job already has a reported problem, or if a tick that waited earlier is now missed.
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

// withRetryWait stores what a later check needs to end the wait for a retry: the failed tick, or the start of
// the wait if the run has no tick.
func (r Record) withRetryWait(o Observation, now time.Time) Record {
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

// missedNotice turns a recovery that leaves unexpected missed ticks into an alert about only those ticks: it returns
// a copy of the record whose notices are the alert's subject. It reports false if the job is not healthy, has no
// notices, or has no unexpected missed ticks.
func (r Record) missedNotice(o Observation) (_ Record, found bool) {
	_, unexpected := health.CountMissed(o.missedRanges())
	if r.State != Healthy || r.notices == nil || unexpected == 0 {
		return Record{}, false
	}
	r.notices = &noticeNews{list: r.notices.list, only: true}
	return r, true
}
