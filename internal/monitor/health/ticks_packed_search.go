package health

import (
	"slices"
	"sort"
	"time"
)

// This file finds and replaces individual ticks in [packedTicks]. The rules for matching a tick belong to [tickList],
// so a search unpacks the few candidates and applies those rules to them.

// indexFrom returns the index of the first series that ends at or after a time, or the list's length.
func (p packedTicks) indexFrom(at time.Time) int {
	return sort.Search(len(p), func(i int) bool { return !p[i].last().due.Before(at) })
}

// newestUpTo returns the last n ticks that are due at or before a time, or all such ticks if there are fewer.
func (p packedTicks) newestUpTo(at time.Time, n int) tickList {
	ticks := make(tickList, 0, n)
	for i := min(p.indexFrom(at), len(p)-1); i >= 0 && len(ticks) < n; i-- {
		for j := p[i].countUpTo(at) - 1; j >= 0 && len(ticks) < n; j-- {
			ticks = append(ticks, p[i].at(j))
		}
	}

	slices.Reverse(ticks)
	return ticks
}

// lastDueUpTo returns the newest due time up to a time, or zero.
func (p packedTicks) lastDueUpTo(at time.Time) time.Time { return p.newestUpTo(at, 1).lastDue() }

// candidates returns the only ticks that can match a time.
func (p packedTicks) candidates(at time.Time) tickList {
	return p.newestUpTo(at.Add(time.Minute), maxCandidates)
}

// coveredBy returns the due time that a tick belongs to; see [tickList.indexCoveredBy].
func (p packedTicks) coveredBy(tick time.Time) (_ missedTick, found bool) {
	candidates := p.candidates(tick)
	if i := candidates.indexCoveredBy(tick); i >= 0 {
		return candidates[i], true
	}
	return missedTick{}, false
}

// remove removes a due time, which the list must have. It reuses the list's array.
func (p packedTicks) remove(due time.Time) packedTicks { return p.splice(due, tickSeries{}) }

// replace stores new evidence for a due time, which the list must have. It reuses the list's array.
func (p packedTicks) replace(m missedTick) packedTicks {
	return p.splice(m.due, tickSeries{first: m, count: 1})
}

// splice cuts a due time out of its series, and puts a replacement between the two remaining parts.
func (p packedTicks) splice(due time.Time, replacement tickSeries) packedTicks {
	i := p.indexFrom(due)
	position := p[i].countUpTo(due) - 1

	parts := appendSeries(nil, p[i].take(position))
	parts = appendSeries(parts, replacement)
	parts = appendSeries(parts, p[i].drop(position+1))
	return slices.Replace(p, i, i+1, parts...)
}

// without is like [tickList.without]. It reuses the list's array.
func (p packedTicks) without(completed time.Time) packedTicks {
	if m, found := p.coveredBy(completed); found {
		return p.remove(m.due)
	}
	return p
}

// withoutDelivered is like [tickList.withoutDelivered]. It reuses the list's array.
func (p packedTicks) withoutDelivered(completed time.Time) packedTicks {
	if m, found := p.coveredBy(completed); found && m.delivers(completed) {
		return p.remove(m.due)
	}
	return p
}

// notIn returns the ticks for which another list has no entry; see [tickList.indexOfSameDue].
func (p packedTicks) notIn(other packedTicks) (rest packedTicks) {
	for _, s := range p {
		for s.count > 0 {
			match := other.matchStart(s)
			if !match.found {
				rest = append(rest, s.take(match.count))
			}
			s = s.drop(match.count)
		}
	}
	return rest
}

// A seriesMatch says whether a list has entries for the first ticks of a series.
type seriesMatch struct {
	count int        // the number of ticks that the result applies to: at least one, but not always as many as possible
	found bool       // each of those ticks has an entry; otherwise none has
	entry missedTick // the first tick's entry; the other entries have the same evidence
}

// matchStart searches the list for the first tick of a series; see [tickList.indexOfSameDue]. It extends the result to
// the following ticks as far as that is certain, so that the caller need not search for each of them.
func (p packedTicks) matchStart(s tickSeries) seriesMatch {
	candidates := p.candidates(s.first.due)
	i := candidates.indexOfSameDue(s.first)
	if i < 0 {
		return seriesMatch{count: max(p.countOutOfReach(s), 1)}
	}

	entry := candidates[i]
	entries := p[p.indexFrom(entry.due)]
	return seriesMatch{count: max(s.countInStepWith(entries), 1), found: true, entry: entry}
}

// countOutOfReach returns how many ticks at the start of a series are too far from every entry to match one. Matching
// times are at most a minute apart.
func (p packedTicks) countOutOfReach(s tickSeries) int {
	next := p.indexFrom(s.first.due.Add(-time.Minute)) // all series before this one end too early
	if next == len(p) {
		return s.count
	}

	earliestMatch := p[next].first.due.Add(-time.Minute)
	return s.countUpTo(earliestMatch.Add(-time.Nanosecond))
}

// countInStepWith returns how many ticks at the start of s are certain to match one of the entries, given that the
// first does. If both series advance by the same whole minutes, each later pair matches for the same reason as the
// first pair. The entries' last minute does not count, because a tick in it can match the list's next series instead.
func (s tickSeries) countInStepWith(entries tickSeries) int {
	if s.step != entries.step || s.step%time.Minute != 0 {
		return 0
	}
	return s.countUpTo(entries.last().due.Add(-time.Minute))
}
