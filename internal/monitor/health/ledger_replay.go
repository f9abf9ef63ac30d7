package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/history"
)

// This file finds the ticks that failed between a schedule edit and the check that saw the edit. Until that
// check, a completion at the old schedule's next due time looks healthy, so the observer reads no history for it.

// replayPeriod is how long before a check the schedule may have been edited. Discovery can lag by several checks.
const replayPeriod = 24 * time.Hour

// ReplayQueries returns the history that [Report.LedgerAfterReplay] needs. It returns nil unless the schedule has been
// edited, disabled or enabled since the last replay. The report needs [Input.Evidence].
func (r Report) ReplayQueries() []history.Query {
	previousChange := fromMilli(r.ledger.Replayed)
	firstCheck := previousChange.IsZero()
	if firstCheck || !r.watched.Changed.After(previousChange) {
		return nil
	}
	from := r.watched.Changed.Add(-replayPeriod)
	return []history.Query{{From: from, To: r.watched.Changed, Limit: 1000}}
}

// LedgerAfterReplay returns the ledger with the ticks that a trigger delivered before the schedule's change was seen,
// and that a later completion left behind. The entries are the results of [Report.ReplayQueries].
func (r Report) LedgerAfterReplay(stored EncodedLedger, entries []history.Entry) EncodedLedger {
	changed := toMilli(r.watched.Changed)
	if r.ledger.Replayed == changed {
		return stored
	}
	l := readLedger(stored, r.watched, r.job.HasRule(), r.at)
	notRerun := l.withoutRerunTicks(entries)
	for _, entry := range entries {
		e, _ := LedgerEventOf(entry.Detail)
		if e.completes && e.advances && !l.hasExplained(e) {
			r.replayCompletion(&l, e, e.coveredTick(l.times, r.watched, entries), notRerun)
		}
	}
	l.Replayed = changed
	return l.encode(r.at)
}

// hasExplained reports whether the observer has already read the history of a completion's interval. It has if
// the interval began before the previous schedule, or contains a missed tick. A replay could then
// list a tick twice, because the new schedule can give the tick another due time.
func (l *ledger) hasExplained(e LedgerEvent) bool {
	beganEarlier := e.Since.Before(fromMilli(l.Replayed))
	lastBeforeTick := l.ticks.lastDueUpTo(e.Tick.Add(-time.Nanosecond))
	hasMissed := e.passes(lastBeforeTick)
	return beganEarlier || hasMissed
}

// withoutRerunTicks returns the entries except those of a tick that a rerun has completed. The rerun's tick can
// be the due time, while a rule delivered the tick some seconds later.
func (l *ledger) withoutRerunTicks(entries []history.Entry) []history.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(entry history.Entry) bool {
		tick := entry.Detail.About().Tick
		return slices.ContainsFunc(l.Completed, func(ms int64) bool {
			rerun := fromMilli(ms)
			return sametick.Minute(tick, rerun) || sametick.Firing(tick, rerun)
		})
	})
}

// passes reports whether a tick is between the previous completed tick and the event's tick.
func (e LedgerEvent) passes(tick time.Time) bool { return tick.After(e.Since) && tick.Before(e.Tick) }

// replayCompletion adds the delivered ticks that a completion has left behind, except the covered tick.
func (r Report) replayCompletion(l *ledger, e LedgerEvent, covered time.Time, entries []history.Entry) {
	leftBehind := func(entry history.Entry) bool { return e.passes(entry.Detail.About().Tick) }
	if !slices.ContainsFunc(entries, leftBehind) {
		return
	}
	span := interval{since: e.Since, end: e.Tick.Add(-time.Millisecond), times: l.times, watched: r.watched, now: r.at, covered: covered}
	l.add(span.explain(nil, Records{Lock: r.Lock, History: entries}).pack())
	l.markPassed(e.Tick, r.at)
}
