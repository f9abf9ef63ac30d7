package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/runner/control"
)

// maxGaps limits the gaps in a ledger.
const maxGaps = 20

// A storedGap is a copy of the lock item's gap, which the next gap replaces. Times are in Unix milliseconds.
type storedGap struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	At   int64 `json:"at"` // when the observer recorded it
}

// overlaps reports whether the gaps share more than the second that rounding can add.
func (g storedGap) overlaps(other control.Gap) bool {
	startsBeforeOtherEnds := other.To.Sub(fromMilli(g.From)) > time.Second
	endsAfterOtherStarts := fromMilli(g.To).Sub(other.From) > time.Second
	return startsBeforeOtherEnds && endsAfterOtherStarts
}

// recordGap copies the lock item's gap to the ledger, where it replaces the copies that it overlaps. An
// identical copy stays, so that a duplicate event does not extend its retention.
func (l *ledger) recordGap(lock control.State, now time.Time) {
	g, found := gapOf(lock)
	if !found {
		return
	}
	stored := storedGap{From: g.From.UnixMilli(), To: g.To.UnixMilli(), At: now.UnixMilli()}
	if slices.ContainsFunc(l.Gaps, func(old storedGap) bool { return old.From == stored.From && old.To == stored.To }) {
		return
	}
	l.Gaps = slices.DeleteFunc(l.Gaps, func(old storedGap) bool { return old.overlaps(g) })
	l.Gaps = append(l.Gaps, stored)
}

// hasCopy reports whether the ledger has a copy of a gap, or of a part of it.
func (l *ledger) hasCopy(g control.Gap) bool {
	return slices.ContainsFunc(l.Gaps, func(stored storedGap) bool { return stored.overlaps(g) })
}

// coverGaps removes from the ledger's gaps the time that a rerun of the interval (since, tick] has covered.
// Like the lock item's gap, a copy shrinks only from its start.
//
// For a gap from 10:00 to 14:00, a rerun of (10:00, 12:00] leaves 12:00 to 14:00. A rerun of (10:00, 14:00] removes
// the gap, and a rerun of (11:00, 12:00] changes nothing.
func (l *ledger) coverGaps(since, tick time.Time) {
	var remaining []storedGap
	for _, g := range l.Gaps {
		from, to := fromMilli(g.From), fromMilli(g.To)
		startsAfterGapStart := sametick.Follows(since, from)
		endsBeforeGap := tick.Sub(from) <= time.Second // a gap is rounded to seconds
		endsInsideGap := sametick.LaterMinute(to, tick)
		switch {
		case startsAfterGapStart, endsBeforeGap:
			remaining = append(remaining, g)
		case endsInsideGap:
			g.From = tick.UnixMilli()
			remaining = append(remaining, g)
		default: // the rerun has covered the whole gap, so it is dropped
		}
	}
	l.Gaps = remaining
}

// gapEntries returns the entries for the lock item's gap, and for the earlier gaps that only the ledger keeps.
// It omits an earlier gap whose last tick the latest run has just rerun.
// It omits the lock item's gap if that gap is listed as missed ticks, or has no due time.
func (r Report) gapEntries() (entries []Entry) {
	current, found := gapOf(r.Lock)
	if found && !r.listedAsMissed(current) && !r.betweenTicks(current) {
		entries = append(entries, r.gapEntry(current))
	}
	for _, g := range r.ledger.Gaps {
		copiesCurrent := found && g.overlaps(current)
		if copiesCurrent || rerunCompleted(r.Lock, fromMilli(g.To), fromMilli(g.At)) {
			continue
		}
		entries = append(entries, r.gapEntry(control.Gap{From: fromMilli(g.From), To: fromMilli(g.To)}))
	}
	return entries
}

// listedAsMissed reports whether a gap needs no entry, because the ledger tracks its ticks individually: it has
// a missed or rerun tick in the gap, and no copy of the gap itself.
func (r Report) listedAsMissed(g control.Gap) bool {
	if !r.TracksMissed() || r.ledger.hasCopy(g) {
		return false
	}
	hasMissed := inGap(g, r.missed.lastDueUpTo(g.To))
	hasRerun := slices.ContainsFunc(r.ledger.Completed, func(ms int64) bool { return inGap(g, fromMilli(ms)) })
	return hasMissed || hasRerun
}

// betweenTicks reports whether a gap has no due time, and so no work for a job that does not catch up. Such a
// gap remains if an operator skips up to a time between two ticks, and then reruns the skipped ticks.
// The result is false if the due times of that period are unknown.
func (r Report) betweenTicks(g control.Gap) bool {
	t := r.ledger.times
	if t == nil || !r.TracksMissed() { // a result of [Assess] has no ledger
		return false
	}
	rescheduledSinceStart := r.changed.After(g.From)
	scheduleKnown := hasStart(g.From) && !rescheduledSinceStart
	phaseKnown := t.every == 0 || r.delivered.After(r.changed) // only a delivered tick shows when a rate is due
	if !scheduleKnown || !phaseKnown {
		return false
	}
	// Both ends of the gap are ticks, which can precede their due times by the margin.
	firstDue := t.from(r.delivered).Next(g.From.Add(t.earlyMargin()))
	return firstDue.After(g.To.Add(t.earlyMargin()))
}

// gapEntry returns the entry of a gap, which does not affect the job's health. If the job catches up or has After,
// the remedy is a rerun of the gap's last tick. Any other job needs a rerun of each due time, and has no remedy if
// its schedule has changed since the gap began.
func (r Report) gapEntry(g control.Gap) Entry {
	e := Entry{Kind: KindGap, First: r.firstDue(g.From, g.To), Last: g.To, Since: g.From, Level: Healthy, Remedy: forceTick(g.To)}
	switch {
	case r.job.Spec.After != "":
		e.Remedy.Needs = []Prerequisite{RerunUpstream}
	case r.job.CatchesUp(): // one run covers the whole gap
	case hasStart(g.From) && r.changed.After(g.From): // the current schedule could select ticks that were never due
		e.Remedy = Remedy{}
		e.ticksUnknown = true
	case e.First.Before(e.Last): // the gap has several due times
		e.Remedy.Action = ForceRange
		e.Remedy.First = g.From.Add(time.Second)
	}
	return e
}
