package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
)

// problem is like [Observation.Problem], but also uses what earlier checks have stored.
func (r Record) problem(o Observation, now time.Time) (_ State, reason string) {
	found, reason := o.Problem(r.Off)
	outranksFailure := found != Healthy && found != Failing
	if r.State != Healthy || outranksFailure {
		return found, reason
	}
	// A later tick has replaced the failure on the lock item, so no check would find it again.
	if r.lostSpared(o) {
		return Failing, "tick " + formatTime(time.UnixMilli(r.Spared)) + " failed, and no retry completed it"
	}
	if found == Failing && r.failedBeforeClosure(o, now) {
		return Healthy, ""
	}
	return found, reason
}

// lostSpared reports whether the tick whose alert waited for a retry is now missed.
func (r Record) lostSpared(o Observation) bool {
	return r.Spared != 0 && o.misses(time.UnixMilli(r.Spared))
}

// withSparedCause stores a lost tick that the lock item no longer shows, so that closing the tick ends
// the incident.
func (r Record) withSparedCause(o Observation) Record {
	if r.CauseTick == 0 && r.lostSpared(o) {
		r.CauseTick = r.Spared
	}
	return r
}

// failedBeforeClosure reports whether the job's failure is a run that preceded the closure of its incident.
func (r Record) failedBeforeClosure(o Observation, now time.Time) bool {
	if o.Lock.Chain != nil || o.Report.Problem() != "" {
		return false
	}
	at, _ := o.Onset(now)
	return !at.IsZero() && at.UnixMilli() < r.Closed
}

// awaitsRetry reports whether a healthy job's failure is left to Lambda's retries. A run without a
// tick waits for only one check.
func (r Record) awaitsRetry(o Observation, now time.Time) bool {
	if r.State != Healthy || r.lostSpared(o) {
		return false
	}
	tick, pending := o.PendingRetry(now)
	waited := r.Waiting != 0 && now.Sub(time.UnixMilli(r.Waiting)) >= NextCheck
	return pending && (!tick.IsZero() || !waited)
}

// withWait stores what a later check needs to end the wait for a retry.
func (r Record) withWait(o Observation, now time.Time) Record {
	if tick, _ := o.PendingRetry(now); tick.IsZero() {
		r.Waiting = cmp.Or(r.Waiting, now.UnixMilli())
	} else {
		r.Spared = tick.UnixMilli()
	}
	return r
}

// misses reports whether a later tick has passed a tick that no run completed, and nothing explains that.
func (o Observation) misses(tick time.Time) bool {
	return slices.ContainsFunc(o.passed(), func(m health.MissedTicks) bool { return !m.Expected && m.Includes(tick) })
}

// missedNotice returns the notice for a recovery that leaves unexpected missed ticks.
func (r Record) missedNotice(o Observation) (_ Record, found bool) {
	_, unexpected := health.CountMissed(o.passed())
	if r.State != Healthy || r.notices == nil || unexpected == 0 {
		return Record{}, false
	}
	r.notices = &noticeNews{list: r.notices.list, only: true}
	return r, true
}
