package health

import (
	"iter"
	"slices"
	"time"
)

// packedTicks is a compact, lossless form of a [tickList]. A [Report] uses it, because a check keeps the reports of
// all jobs, and the list of one paused job can take 4 MB. Unlike a [MissedTicks], it needs no schedule to unpack.
type packedTicks []tickSeries

// A tickSeries has evenly spaced ticks that differ only in their due times.
type tickSeries struct {
	first missedTick
	step  time.Duration
	count int
}

func (s tickSeries) at(i int) missedTick {
	m := s.first
	m.due = m.due.Add(time.Duration(i) * s.step)
	return m
}

func (l tickList) pack() (packed packedTicks) {
	for _, m := range l {
		packed = packed.with(m)
	}
	return packed
}

// with appends a tick, which must be the newest. It reuses the list's array.
func (p packedTicks) with(m missedTick) packedTicks {
	if len(p) > 0 {
		last := &p[len(p)-1]
		if last.count == 1 {
			last.step = m.due.Sub(last.first.due)
		}
		if last.at(last.count) == m {
			last.count++
			return p
		}
	}

	return append(p, tickSeries{first: m, count: 1})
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

// unpack returns a new list, which the caller may change.
func (p packedTicks) unpack() tickList {
	return slices.AppendSeq(make(tickList, 0, p.count()), p.all())
}

func (p packedTicks) count() (n int) {
	for _, s := range p {
		n += s.count
	}
	return n
}

// lastDueUpTo returns the newest due time up to a time, or zero.
func (p packedTicks) lastDueUpTo(at time.Time) (due time.Time) {
	for m := range p.all() {
		if m.due.After(at) {
			break
		}
		due = m.due
	}
	return due
}
