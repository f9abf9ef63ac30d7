package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// This file records what a full check sees. The evidence then no longer depends on the job's schedule,
// on the length of its history, or on the event of the completion that passes it.

// CheckQueries returns the history that [Report.Checked] needs. It returns nil unless a tick has used
// up its time since the last check. Call [Report.WithLedger] first.
func (r Report) CheckQueries() []history.Query {
	ticks := r.unrecorded(&r.ledger)
	if len(ticks) == 0 {
		return nil
	}
	from := ticks[0].due.Add(-time.Minute)
	if r.Disabled || r.watched.Changed.After(r.Done) { // earlier ticks can have failed under another schedule
		from = later(r.Done, r.at.Add(-MissedRetention))
	}
	return intervalQueries(from, time.Time{}, r.Done.IsZero())
}

// unrecorded returns the ticks that have used up their time, and are newer than all recorded ticks.
func (r Report) unrecorded(l *ledger) tickList {
	if !r.TracksMissed() {
		return nil
	}
	ticks := r.outstanding(l.times)
	if failed, found := r.failedTick(l.times); found {
		unlisted := ticks.find(r.failingRun().Tick) < 0
		if unlisted && !failed.due.After(r.outOfTime()) {
			ticks = ticks.with(failed)
		}
	}
	if len(l.ticks) == 0 {
		return ticks
	}
	newest := l.ticks[len(l.ticks)-1].due
	return slices.DeleteFunc(ticks, func(m missedTick) bool { return !m.due.After(newest.Add(m.times.early())) })
}

// Checked returns the ledger after a full check. The entries are the results of [Report.CheckQueries].
func (r Report) Checked(stored Ledger, entries []history.Entry) Ledger {
	if !settingsUnknown(r.job) {
		stored.Record = withRule(stored.Record, r.job.HasRule())
	}
	l := readLedger(stored, r.watched, r.job.HasRule(), r.at)
	l.settle(r.Lock, r.watched, r.Done, r.at)
	if ticks := r.unrecorded(&l); len(ticks) > 0 {
		// A tick that is not on the schedule counts only if the history shows that a trigger delivered it.
		ticks = slices.DeleteFunc(ticks, func(m missedTick) bool { return m.times.fingerprint == "" })
		// The history shows when a pause began, so forget the guess that it explains all earlier ticks.
		for i, m := range ticks {
			if m.cause == CausePaused {
				ticks[i].cause = ""
			}
		}
		span := interval{since: r.Done, end: r.outOfTime(), times: l.times, watched: r.watched, now: r.at}
		l.add(span.explain(ticks, Records{Lock: r.Lock, History: entries}))
	}
	scheduleInForce := !r.Disabled && !settingsUnknown(r.job)
	if scheduleInForce && slices.ContainsFunc(l.ticks, l.unconfirmed) {
		l.Checked = r.at.UnixMilli()
	}
	return l.encode(r.at)
}

func withRule(record string, rule bool) string {
	l := decodeLedger(record)
	l.Rule = &rule
	return marshal(l)
}

// settle applies what the lock item shows before the observer has received its events. It reports
// whether a recent completion has passed ticks, whose own events may still be in flight.
func (l *ledger) settle(s control.State, w history.Watched, done, now time.Time) (awaitsEvent bool) {
	if g, found := skippedPeriod(s); found {
		l.add(l.dueInGap(g, s, w))
		l.waive(g, now)
	}
	if i := l.ticks.find(done); i >= 0 && l.ticks[i].passed.IsZero() {
		l.ticks = l.ticks.withoutDelivered(done)
	}
	if run := s.Prev; run != nil && rerunCompleted(s, run.Tick, time.Time{}) {
		l.ticks = l.ticks.withoutDelivered(run.Tick)
	}
	passesTicks := slices.ContainsFunc(l.ticks, func(m missedTick) bool { return m.passed.IsZero() && m.due.Before(done) })
	l.pass(done, now)
	justEnded := s.Prev != nil && now.Sub(s.Prev.Ended) < time.Minute
	return passesTicks && justEnded
}
