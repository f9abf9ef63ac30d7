package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/control"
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
	return other.To.Sub(fromMilli(g.From)) > time.Second && fromMilli(g.To).Sub(other.From) > time.Second
}

// gapOf returns the lock item's gap. It reports false for the time before a job's first run, and for a
// gap that only repeats work left.
func gapOf(s control.State) (_ control.Gap, found bool) {
	g := s.Gap
	if g == nil || g.From.IsZero() {
		return control.Gap{}, false
	}
	repeats := slices.ContainsFunc(s.Undone, func(u control.Undone) bool {
		return sameSecond(u.Tick, g.To) && u.Since.Sub(g.From) < time.Second
	})
	return *g, !repeats
}

// recordGap copies the lock item's gap.
func (l *ledger) recordGap(s control.State, now time.Time) {
	g, found := gapOf(s)
	if !found {
		return
	}
	stored := storedGap{From: g.From.UnixMilli(), To: g.To.UnixMilli(), At: now.UnixMilli()}
	if slices.ContainsFunc(l.Gaps, func(old storedGap) bool { return old.From == stored.From && old.To == stored.To }) {
		return
	}
	l.Gaps = append(slices.DeleteFunc(l.Gaps, func(old storedGap) bool { return old.overlaps(g) }), stored)
}

// coverGaps removes the time that a rerun of the interval (since, tick] has covered. Like the lock item's
// gap, a copy shrinks only from its start. A rule's tick can differ from its due time by seconds.
func (l *ledger) coverGaps(since, tick time.Time) {
	var rest []storedGap
	for _, g := range l.Gaps {
		from := fromMilli(g.From)
		missesStart := since.Sub(from) >= time.Minute || tick.Sub(from) <= time.Second
		reachesEnd := !tick.Before(fromMilli(g.To).Truncate(time.Minute))
		switch {
		case missesStart:
			rest = append(rest, g)
		case !reachesEnd:
			g.From = tick.UnixMilli()
			rest = append(rest, g)
		}
	}
	l.Gaps = rest
}

// gapEntries returns the lock item's gap, and the earlier gaps that it has replaced.
func (r Report) gapEntries() (entries []Entry) {
	current, found := gapOf(r.Lock)
	if found && !r.listedAsMissed(current) {
		entries = append(entries, r.gapEntry(current))
	}
	for _, g := range r.ledger.Gaps {
		isCurrent := found && g.overlaps(current)
		if isCurrent || rerunCompleted(r.Lock, fromMilli(g.To), fromMilli(g.At)) {
			continue
		}
		entries = append(entries, r.gapEntry(control.Gap{From: fromMilli(g.From), To: fromMilli(g.To)}))
	}
	return entries
}

// listedAsMissed reports whether the ledger accounts for a gap, because it has a missed or rerun tick in it.
func (r Report) listedAsMissed(g control.Gap) bool {
	copied := slices.ContainsFunc(r.ledger.Gaps, func(s storedGap) bool { return s.overlaps(g) })
	if !r.TracksMissed() || copied {
		return false
	}
	hasMissed := slices.ContainsFunc(r.missed, func(m missedTick) bool { return inGap(g, m.due) })
	hasRerun := slices.ContainsFunc(r.ledger.Completed, func(ms int64) bool { return inGap(g, fromMilli(ms)) })
	return hasMissed || hasRerun
}

func (r Report) gapEntry(g control.Gap) Entry {
	e := Entry{Kind: KindGap, First: r.firstDue(g.From, g.To), Last: g.To, Since: g.From, Level: Healthy, Remedy: forceTick(g.To)}
	switch {
	case r.job.Spec.After != "":
		e.Remedy.Needs = []Prerequisite{RerunUpstream}
	case r.job.CatchesUp(): // one run covers the whole gap
	case hasStart(g.From) && r.changed.After(g.From): // the current schedule could select ticks that were never due
		e.Remedy = Remedy{}
		e.ticksUnknown = true
	case e.First.Before(e.Last):
		e.Remedy.Action = ForceRange
		e.Remedy.First = g.From.Add(time.Second)
	}
	return e
}
