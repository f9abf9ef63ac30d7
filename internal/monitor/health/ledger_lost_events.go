package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
)

// This file finds the ticks that the ledger lacks. While no check runs, only the event of the next completion shows
// a missed tick, and the same outage can lose that event.

// lostEventsPeriod is how far back [Report.LostEventsQuery] looks. It covers an outage before a long weekend.
const lostEventsPeriod = 7 * 24 * time.Hour

// LostEventsQuery returns the history that [Report.WithLostEvents] needs. It reports false unless the ledger should
// have all of the job's missed ticks. The report needs [Input.Evidence].
func (r Report) LostEventsQuery() (_ history.Query, needed bool) {
	complete := r.MissedUnread == nil && !r.ledger.dropped(r.at)
	return history.Query{From: r.at.Add(-lostEventsPeriod), Limit: 1000}, r.TracksMissed() && !r.Done.IsZero() && complete
}

// WithLostEvents applies the job's recent completions again, and adds the missed ticks that the observer has not
// recorded to [Report.UnprovenTicks]. They stay unproven, because a tick that ran looks the same if its events are
// lost too. The entries are the result of [Report.LostEventsQuery]. The caller must then read the closures.
func (r Report) WithLostEvents(entries []history.Entry) Report {
	if r.historyIsBehind(entries) { // every recent tick would look lost, even after its rerun
		return r
	}

	lost := r.findUnproven(entries)
	r.EventsLost = len(lost) > 0
	r.unproven = merge(r.unproven, lost)
	return r
}

// UnprovenQuery returns the history that [Report.UnprovenInOutage] needs. It reports false if the observer does not track
// the job's missed ticks, or if no tick can have been due in the outage.
func (r Report) UnprovenQuery(from, until time.Time) (_ history.Query, needed bool) {
	if !r.TracksMissed() || !r.Done.After(r.uncheckedSince(from)) {
		return history.Query{}, false
	}

	// The entries must reach back to a completion before the outage. Each attempt of a tick has up to two.
	const entriesPerTick, margin, limit = 6, 20, 1000
	times := r.ledger.times.from(cmp.Or(r.delivered, r.Done))
	ticks := times.between(r.uncheckedSince(from), r.at)
	dueInOutage := len(ticks) > 0 && !ticks[0].first.due.After(until)
	mayHaveMoved := times.every > 0 // a rate can have restarted
	return history.Query{Limit: min(ticks.count()*entriesPerTick+margin, limit)}, dueInOutage || mayHaveMoved
}

// UnprovenInOutage returns the ticks that an outage of the observer has left without a recorded completion, and that are
// neither listed nor closed. They may have run. The arguments from and until are the checks before and after the outage.
func (r Report) UnprovenInOutage(entries []history.Entry, from, until time.Time) []MissedTicks {
	_, ticks := r.findUnproven(entries).splitAfter(r.uncheckedSince(from))
	ticks, _ = ticks.splitAfter(until)
	return r.withoutClosed(ticks).ranges("", CauseFailed, CauseSkipped)
}

// uncheckedSince returns the time after which a check could not yet list a due tick, because the tick had retries left.
func (r Report) uncheckedSince(check time.Time) time.Time {
	r.at = check
	return r.retryCutoff()
}

// UnprovenText names the result of [Report.UnprovenInOutage], as in "2 ticks: A to B". If there are many ranges, it names
// only the first and the last tick.
func UnprovenText(ranges []MissedTicks) string {
	count, _ := CountMissed(ranges)
	if count == 1 {
		return "1 tick: " + ranges[0].span()
	}
	if len(ranges) > maxOutageRanges {
		return fmt.Sprintf("%d of the ticks from %s to %s", count, formatTime(ranges[0].First), formatTime(ranges[len(ranges)-1].Last))
	}

	var spans []string
	for _, m := range ranges {
		spans = append(spans, m.span())
	}
	return fmt.Sprintf("%d ticks: %s", count, strings.Join(spans, ", "))
}

// findUnproven applies the completions in the entries again, and returns the missed ticks that the job does not list.
func (r Report) findUnproven(entries []history.Entry) packedTicks {
	neverPaused := r.watched // otherwise a later pause would explain every tick
	neverPaused.Since = neverPaused.Changed
	neverPaused.Paused = false

	l := r.ledger // this copy starts without missed ticks
	for _, e := range completionsIn(entries, r.Done) {
		tracked := !e.Since.IsZero() && e.Tick.After(trackedSince(r.watched))
		if tracked && e.needsHistory(l.times, neverPaused, r.at) {
			l.add(e.missedTicks(l.times, neverPaused, Records{History: e.entriesOfInterval(entries)}, r.at).pack())
		}
	}
	l.applyLock(r.Lock, r.watched, r.Done, r.at)

	// Omit the ticks that the job already lists, and those that need no rerun or may still arrive.
	unlisted := l.ticks.notIn(r.missed).notIn(r.unproven)
	ranges := r.rangesOf(unlisted)
	lost := slices.DeleteFunc(unlisted.unpack(), func(m missedTick) bool {
		expected := slices.ContainsFunc(ranges, func(t MissedTicks) bool { return t.Expected && t.Includes(m.due) })
		return expected || r.mayBeLate(m) || !m.due.After(trackedSince(r.watched))
	})
	return lost.pack()
}

// historyIsBehind reports whether more than one run has started since the last recorded one, as while events are late.
func (r Report) historyIsBehind(entries []history.Entry) bool {
	var recorded int64
	for _, entry := range entries {
		recorded = max(recorded, entry.Detail.About().Token)
	}
	return r.Lock.Token > recorded+1
}

// completionsIn returns the unforced completions, oldest first. That includes two kinds whose own event is lost: the
// lock's last completed tick, done, and any tick at which the interval of a recorded run starts.
func completionsIn(entries []history.Entry, done time.Time) (all []LedgerEvent) {
	recorded := map[int64]LedgerEvent{}
	ticks := []time.Time{done}
	for _, entry := range entries {
		e, _ := LedgerEventOf(entry.Detail)
		if e.completes && e.advances {
			recorded[e.Tick.UnixMilli()] = e
			ticks = append(ticks, e.Tick)
		}
		if run, _ := history.RunOf(entry.Detail); !run.Forced && !run.Since.IsZero() { // the run found that tick completed
			ticks = append(ticks, run.Since)
		}
	}
	slices.SortFunc(ticks, time.Time.Compare)

	var previous time.Time
	for _, tick := range slices.CompactFunc(ticks, time.Time.Equal) {
		e, found := recorded[tick.UnixMilli()]
		if !found {
			e = LedgerEvent{Since: previous, Tick: tick, completes: true, advances: true, scheduled: true}
		}
		all = append(all, e)
		previous = tick
	}
	return all
}

// entriesOfInterval returns the entries from Since to Tick.
func (e LedgerEvent) entriesOfInterval(entries []history.Entry) []history.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(entry history.Entry) bool {
		h := entry.Detail.About()
		at := cmp.Or(h.Tick, h.At)
		return at.Before(e.Since) || at.After(e.Tick)
	})
}
