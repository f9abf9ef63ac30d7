package health

import (
	"iter"
	"slices"
	"sort"
	"time"
)

// packedTicks is a compact, lossless form of a [tickList]. The observer has only a fraction of a core, so a check
// cannot visit every tick of a long pause. Most operations therefore handle a whole [tickSeries] in one step.
// An every-minute cron that is paused for 35 days has 50,000 ticks, but only about one series for each day.
//
// The series are in ascending order, do not overlap and are never empty. The same ticks can be packed in several
// ways, so len shows only whether there are any. An operation leaves its operands unchanged, unless its comment says
// that it reuses the list's array.
type packedTicks []tickSeries

// A tickSeries has evenly spaced ticks that differ only in their due times.
type tickSeries struct {
	first missedTick // a change to its evidence applies to the whole series
	step  time.Duration
	count int
	// consecutive reports that the series is known to omit no due time of its timetable. Even spacing does not prove
	// that: every second tick of a job can fail.
	consecutive bool
}

func (s tickSeries) at(i int) missedTick {
	m := s.first
	m.due = m.due.Add(time.Duration(i) * s.step)
	return m
}

func (s tickSeries) last() missedTick { return s.at(s.count - 1) }

// take returns the first n ticks.
func (s tickSeries) take(n int) tickSeries {
	s.count = n
	return s
}

// drop returns all but the first n ticks.
func (s tickSeries) drop(n int) tickSeries {
	s.first = s.at(n)
	s.count -= n
	return s
}

// countUpTo returns the number of ticks that are due at or before a time.
func (s tickSeries) countUpTo(at time.Time) int {
	return sort.Search(s.count, func(i int) bool { return s.at(i).due.After(at) })
}

// appendSeries appends a series, unless it is empty. It reuses the list's array.
func appendSeries(p packedTicks, s tickSeries) packedTicks {
	if s.count == 0 {
		return p
	}
	return append(p, s)
}

func (l tickList) pack() (packed packedTicks) {
	for len(l) > 0 {
		s := tickSeries{first: l[0], count: 1}
		if len(l) > 1 {
			s.step = l[1].due.Sub(l[0].due)
		}
		for s.count < len(l) && s.at(s.count) == l[s.count] {
			s.count++
		}

		packed = append(packed, s)
		l = l[s.count:]
	}
	return packed
}

// all yields the ticks, oldest first.
func (p packedTicks) all() iter.Seq[missedTick] {
	return func(yield func(missedTick) bool) {
		for _, s := range p {
			for i := range s.count {
				if !yield(s.at(i)) {
					return
				}
			}
		}
	}
}

// unpack returns a new list, which the caller may change. It visits every tick, so do not unpack a whole ledger in
// code that every check or event runs.
func (p packedTicks) unpack() tickList {
	return slices.AppendSeq(make(tickList, 0, p.count()), p.all())
}

func (p packedTicks) count() (n int) {
	for _, s := range p {
		n += s.count
	}
	return n
}

// lastDue returns the newest due time, or zero.
func (p packedTicks) lastDue() time.Time {
	if len(p) == 0 {
		return time.Time{}
	}
	return p[len(p)-1].last().due
}

// newest returns the last n ticks, or all if there are fewer.
func (p packedTicks) newest(n int) (kept packedTicks) {
	excess := max(p.count()-n, 0)
	for _, s := range p {
		dropped := min(excess, s.count)
		kept = appendSeries(kept, s.drop(dropped))
		excess -= dropped
	}
	return kept
}

// A thresholdTest is a test whose result changes at most once within a series, so that a binary search finds the change.
// It may read any evidence, because that is the same for the whole series. It must limit the due time on only one side.
//
// "Open and due before 12:00" is such a test. "Due from 11:00 to 12:00" is not, because both ends of a series can
// fail it while the middle passes. To select a period, first cut the list at one end with [packedTicks.splitAfter].
type thresholdTest func(missedTick) bool

// partition returns the ticks that pass a test, and the others.
func (p packedTicks) partition(test thresholdTest) (passing, others packedTicks) {
	for _, s := range p {
		firstPasses := test(s.first)
		n := s.count // the number of ticks with the first tick's result
		if n > 1 && test(s.last()) != firstPasses {
			n = sort.Search(s.count, func(i int) bool { return test(s.at(i)) != firstPasses })
		}

		if firstPasses {
			passing = append(passing, s.take(n))
			others = appendSeries(others, s.drop(n))
		} else {
			others = append(others, s.take(n))
			passing = appendSeries(passing, s.drop(n))
		}
	}
	return passing, others
}

// splitAfter returns the ticks that are due at or before a time, and the later ticks.
func (p packedTicks) splitAfter(at time.Time) (upTo, later packedTicks) {
	return p.partition(func(m missedTick) bool { return !m.due.After(at) })
}

// contains reports whether any tick passes a test.
func (p packedTicks) contains(test thresholdTest) bool {
	return slices.ContainsFunc(p, func(s tickSeries) bool { return test(s.first) || test(s.last()) })
}

// edit returns the list with new evidence for the ticks that pass a test. It calls change once for each series, so
// change must neither read nor set the due time.
func (p packedTicks) edit(test thresholdTest, change func(*missedTick)) packedTicks {
	passing, others := p.partition(test)
	for i := range passing {
		change(&passing[i].first)
	}
	return merge(passing, others)
}

// merge returns the ticks of two lists, in order. It does not remove duplicates.
func merge(a, b packedTicks) (merged packedTicks) {
	a, b = slices.Clone(a), slices.Clone(b) // the loop shortens their series

	for len(a) > 0 && len(b) > 0 {
		if b[0].first.due.Before(a[0].first.due) {
			a, b = b, a
		}

		// The oldest series is now a[0]. Move its ticks up to the start of b.
		n := a[0].countUpTo(b[0].first.due)
		merged = append(merged, a[0].take(n))
		a[0] = a[0].drop(n)
		if a[0].count == 0 {
			a = a[1:]
		}
	}

	return slices.Concat(merged, a, b)
}
