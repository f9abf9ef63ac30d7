package singleton_test

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// report is the result of a delivery, and when it came.
type report struct {
	res        singleton.Result
	err        error
	process    int
	begin, end time.Time
	disturbed  bool // something was in its way
	maxAge     time.Duration
}

// ranTick is the tick that the run was for.
func (s report) ranTick() time.Time {
	if !s.res.RunsTick.IsZero() {
		return s.res.RunsTick
	}
	return s.res.Tick
}

// checkReport checks the result that a live process returned.
func (l *checker) checkReport(s report) {
	untrue := func(why string) {
		l.broken(reportTrue, "process %d told of tick %s, token %d: %s; %s", s.process, hour(s.res.Tick), s.res.Token, s.res.Outcome, why)
	}
	switch s.res.Outcome {
	case singleton.Completed:
		l.checkCompleted(s, untrue)
	case singleton.Skipped:
		if !l.sawRenewal(s) {
			untrue("no other run proved alive")
		}
		if l.leftUndone(s) {
			untrue("it has asked an older run to stop, and nobody runs what that one leaves")
		}
	case singleton.Duplicate:
		if !l.done[s.res.Tick] && !l.wasRun(s.res.Tick, s.end) {
			untrue("it is neither done nor run by anybody")
		}
	case singleton.Queued:
		if !l.waitedOnItem(s.res.Tick) {
			untrue("neither it nor a newer one ever waited on the item")
		}
	case singleton.Superseded:
		if !l.doneAfter(s.res.Tick) {
			untrue("no newer one is done")
		}
	case singleton.Paused:
		if !l.pausedIn(s.begin, s.end) {
			untrue("the job was not paused")
		}
	case singleton.Stopped:
		if !l.stops[s.res.Token] {
			l.broken(stopAddressed, "process %d was stopped, and no stop was addressed to its token %d", s.process, s.res.Token)
		}
	case singleton.Expired:
		if s.maxAge == 0 || s.begin.Sub(s.res.Tick) <= s.maxAge {
			untrue("it is not too old")
		}
	case singleton.Blocked:
		if !s.disturbed {
			untrue("nothing was in its way: " + s.err.Error())
		}
	default: // failed, lost, out of time: whatever happened to the work
	}
	if s.res.Outcome != singleton.Completed && (s.res.Marked || s.res.Committed) {
		untrue("and says that the tick is completed")
	}
	// The first tick under a lease tells whom it was taken over from.
	if t := l.byToken[s.res.Token]; t != nil && (s.res.Takeover != nil) != (t.from != 0 && !s.res.Queued) {
		untrue(fmt.Sprintf("it took over from token %d, and says from %+v", t.from, s.res.Takeover))
	} else if t != nil && s.res.Takeover != nil {
		if from := l.byToken[t.from]; s.res.Takeover.Token != t.from || from != nil && !s.res.Takeover.Tick.Equal(from.tick) {
			untrue("the lock was taken over from another run than it says")
		}
	}
}

// checkCompleted checks a run that says it has completed its tick.
func (l *checker) checkCompleted(s report, untrue func(string)) {
	if s.ranTick().Before(s.res.Tick) {
		untrue("it completed only an older tick")
	}
	if s.ranTick().IsZero() || s.res.Forced {
		return
	}
	t := l.byToken[s.res.Token]
	switch {
	case t == nil:
		untrue("it never held the lock")
	case s.res.Marked || s.res.Committed:
		if !t.raised[s.ranTick()] {
			untrue(fmt.Sprintf("what it wrote has completed %v", t.raised))
		}
	case s.res.Warning == "":
		untrue("and neither marked nor warned")
	}
}

// sawRenewal reports whether another holder has given a sign of life while a run
// contended, or is on schedule where that is enough.
func (l *checker) sawRenewal(s report) bool {
	for _, renewal := range l.renewals {
		since := s.begin
		if l.policy == job.SkipAtOnce {
			since = since.Add(-simLease / 2)
		}
		if renewal.at.After(since) && !renewal.at.After(s.end) {
			return true
		}
	}
	return false
}

// leftUndone reports whether a run that asked an older one to stop has left its interval
// to nobody: no run of its tick or a newer one has begun until it ended.
func (l *checker) leftUndone(s report) bool {
	a, stopRequests := l.stopRequests[s.res.Tick]
	if !stopRequests || a.process != s.process || a.at.Before(s.begin) || a.at.After(s.end) {
		return false
	}
	for _, t := range l.byToken {
		for tick := range t.named {
			if !tick.Before(s.res.Tick) && !t.acquired.After(s.end) {
				return false
			}
		}
	}
	return true
}

// wasRun reports whether a run of the tick has begun until then.
func (l *checker) wasRun(tick, until time.Time) bool {
	for _, t := range l.byToken {
		if t.named[tick] && !t.acquired.After(until) {
			return true
		}
	}
	return false
}

// waitedOnItem reports whether the tick, or a newer one, was left for a holder.
func (l *checker) waitedOnItem(tick time.Time) bool {
	for pending := range l.pendings {
		if !pending.Before(tick) {
			return true
		}
	}
	return false
}

func (l *checker) doneAfter(tick time.Time) bool {
	for done := range l.done {
		if done.After(tick) {
			return true
		}
	}
	return false
}

func (l *checker) pausedIn(from, to time.Time) bool {
	for _, p := range l.pauses {
		if !p.from.After(to) && p.to.After(from) {
			return true
		}
	}
	return false
}

// undecided reports whether the run left open whether its tick is done: the tick is a
// duplicate when it is delivered again. A careless work ignores the error of its
// Commit, and then only the lease is reported as lost. Of a Commit
// that was refused for a conflict a copy may be applied later, which only a release
// with an answer shows.
func (e tokenReport) undecided() bool {
	lost, late := e.outcome == singleton.Lost, e.outcome == singleton.OutOfTime
	return lost && e.disturbed || e.unknown && (lost || late) || e.warned && e.disturbed
}

// hasSuccessor reports whether somebody acquired the lock after the run of a token, until
// then.
func (l *checker) hasSuccessor(token int64, until time.Time) bool {
	for later, t := range l.byToken {
		if later > token && !t.acquired.After(until) {
			return true
		}
	}
	return false
}

// checkRecords checks, when nothing is under way any more, that every run has reported
// what it has written.
func (l *checker) checkRecords(reports map[int64]tokenReport) {
	for token, t := range l.byToken {
		reports, ok := reports[token]
		if !ok {
			continue // it died
		}
		// A run whose release was answered has seen the item, and so what became of
		// its tick. Where the first answer was lost, the next may show the item under
		// a successor, who may have completed the tick just as well.
		knows := t.how != "" && !reports.warned && (!reports.disturbed || !l.hasSuccessor(token, reports.at))
		if t.raised[t.tick] && reports.outcome != singleton.Completed && (knows || !reports.undecided()) {
			l.broken(recordReported, "token %d completed tick %s and told: %s", token, hour(t.tick), reports.outcome)
		}
		// A Commit without an answer may turn out by the release's to have been
		// applied, when that has written what was known until then.
		// So may a release, and where the run completes no tick, nothing on the item
		// tells once a successor has come and gone: then the lease is lost.
		lost := reports.outcome == singleton.Lost && reports.disturbed
		if t.how != "" && t.how != string(reports.outcome) && !reports.committed && !lost && !t.backlog {
			l.broken(recordTrue, "token %d told %s and recorded %s", token, reports.outcome, t.how)
		}
	}
}
