package alert

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
)

// problemToReport returns the job's most serious problem now; see [Observation.Problem]. A job without a problem is
// Overdue if its AlertAfter makes it page early. Two more corrections apply if the job was last reported as healthy,
// and is neither Disabled nor Overdue now:
//
//   - The job is Failing or Overdue if a later tick has overtaken a tick that pages.
//   - Otherwise it is Healthy if its failure is older than the closure of its incident.
func (r Record) problemToReport(o Observation, now time.Time) (_ State, reason string) {
	found, reason := o.Problem(r.Off)
	if found == Failing || found == Overdue {
		reason = o.withMissingRun(reason)
	}

	if early := o.EarlyPage(); found == Healthy && early != "" {
		return Overdue, early
	}
	outranksFailure := found != Healthy && found != Failing // it is Disabled or Overdue
	if r.State != Healthy || outranksFailure {
		return found, reason
	}
	missed, overtaken := r.overtaken(o)
	switch {
	case overtaken && missed.Cause == health.CauseFailed:
		return Failing, "tick " + formatTime(missed.Last) + " failed, and no retry completed it"
	case overtaken:
		return Overdue, "tick " + formatTime(missed.Last) + " did not complete in time, and no run of it is recorded"
	case found == Failing && r.failedBeforeClosure(o, now):
		return Healthy, ""
	}
	return found, reason
}

// overtaken returns the result of [health.Report.Overtaken], unless an incident or an alert has covered those ticks.
func (r Record) overtaken(o Observation) (_ health.MissedTicks, found bool) {
	var spared time.Time
	if r.Spared != 0 {
		spared = time.UnixMilli(r.Spared)
	}
	missed, found := o.Overtaken(spared)
	unreported := missed.Last.UnixMilli() > max(r.Missed, r.CauseTick, r.Recovered)
	return missed, found && unreported && r.State == Healthy
}

// delay returns the transition that delays the alert about a failing or overdue job. It reports false if the alert
// is due. [health.Page] decides that, except in the cases that need the stored record.
func (r Record) delay(o Observation, now time.Time) (_ transition, delayed bool) {
	page := o.Page()
	_, overtaken := r.overtaken(o)
	switch {
	case page.Due, overtaken:
		return unchanged, false
	case page.Rule != health.ByOwnTick:
		return unchanged, true
	case r.State != Healthy: // an open incident does not await retries
		return unchanged, false
	case page.Tick.IsZero() && r.waitedOneCheck(now): // without a tick, a retry looks like the next delivery
		return unchanged, false
	}
	return waiting, true
}

// failedBeforeClosure reports whether the job's failure is a run that preceded the closure of its
// incident. It is false for an unfinished tick and for a job that cannot run, because those problems are
// current.
func (r Record) failedBeforeClosure(o Observation, now time.Time) bool {
	if health.LongTickUnfinished(o.Lock) || o.cannotRun() {
		return false
	}
	failedAt, _ := o.Onset(now)
	closedAt := r.Closed // 0 if the incident was never closed
	return !failedAt.IsZero() && failedAt.UnixMilli() < closedAt
}

// waitedOneCheck reports whether an earlier scheduled check has waited for the retry of a run without a tick.
func (r Record) waitedOneCheck(now time.Time) bool {
	return r.Waiting != 0 && now.Sub(time.UnixMilli(r.Waiting)) >= NextCheck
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

// missedNotice turns a recovery that leaves unexpected missed ticks into an alert about only those ticks: it returns
// a copy of the record whose notices are the alert's subject. It reports false if the job is not healthy, has no
// notices, or has neither unexpected missed ticks nor lost ticks of an outage.
func (r Record) missedNotice(o Observation) (_ Record, found bool) {
	_, unexpected := health.CountMissed(o.missedRanges())
	lostWork := unexpected > 0 || o.Outage.LosesWork()
	if r.State != Healthy || r.notices == nil || !lostWork {
		return Record{}, false
	}
	r.notices = &noticeNews{list: r.notices.list, only: true}
	return r, true
}
