package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
)

// A missedTick is a due time that no run has completed. It keeps its timetable, so that it outlives
// the job's schedule.
type missedTick struct {
	due    time.Time
	cause  string // see [MissedTicks]
	times  *timetable
	passed time.Time // when a later tick completed; zero until then
	// mayHaveRun reports that the tick may have run without the lock, although it has a cause. For example, a
	// run could not reach the lock, so a bypass may have followed before its retry.
	mayHaveRun bool
	waived     bool // an operator has skipped the tick
	// retryMissing reports that the history has fewer attempts of the tick than Lambda makes. The others
	// may have run without the lock, if the function was deployed in between.
	retryMissing bool
}

func (m missedTick) hasCause() bool { return m.cause != "" }

// isOpen reports whether no later tick has completed yet, and no operator has skipped the tick.
func (m missedTick) isOpen() bool { return m.passed.IsZero() }

// delivers reports whether a scheduled tick is the delivery of the due time m. If m is 10:00 on an hourly cron
// schedule, 10:00:40 is its delivery. 10:30 is not, because such a late tick comes from a new schedule.
//
// If m belongs to a rate and has no recorded run, any tick that covers m counts, because an update may have
// restarted the rate, so that m was never due.
func (m missedTick) delivers(tick time.Time) bool {
	mayHaveRestarted := m.times.every > 0 && m.cause == ""
	return m.times.covers(tick, m.due) && (mayHaveRestarted || sametick.Punctual(m.due, tick))
}

// A tickList is sorted by due time.
type tickList []missedTick

// lastIndexUpTo returns the index of the newest due time up to a time, or -1.
func (l tickList) lastIndexUpTo(at time.Time) int {
	i, exact := slices.BinarySearchFunc(l, at, func(m missedTick, at time.Time) int { return m.due.Compare(at) })
	if exact {
		return i
	}
	return i - 1
}

// lastDue returns the newest due time, or zero.
func (l tickList) lastDue() time.Time {
	if len(l) == 0 {
		return time.Time{}
	}
	return l[len(l)-1].due
}

// maxCandidates is the number of due times that can match a tick. A tick can precede its due time by up to a minute,
// so a search goes backward from a minute after the tick. That minute can have two due times, so the third candidate
// is the last due time up to the tick.
const maxCandidates = 3

// indexCoveredBy returns the index of the due time that a tick belongs to, or -1. On an hourly cron schedule, any
// tick from 10:00 to 10:59 covers the due time 10:00.
func (l tickList) indexCoveredBy(tick time.Time) int {
	newest := l.lastIndexUpTo(tick.Add(time.Minute))
	for i := newest; i >= 0 && i > newest-maxCandidates; i-- {
		if l[i].times.covers(tick, l[i].due) {
			return i
		}
	}
	return -1
}

// indexOfSameDue returns the index of the entry for the same due time as m, or -1. The entry may have another
// timetable, so the times match if they are in the same minute, or differ by no more than [timetable.earlyMargin].
// If m has no schedule, the entry's margin applies.
func (l tickList) indexOfSameDue(m missedTick) int {
	newest := l.lastIndexUpTo(m.due.Add(time.Minute))
	for i := newest; i >= 0 && i > newest-maxCandidates; i-- {
		margin := m.times.earlyMargin()
		if m.times.fingerprint == "" {
			margin = l[i].times.earlyMargin()
		}
		if sametick.Minute(l[i].due, m.due) || l[i].due.Sub(m.due).Abs() <= margin {
			return i
		}
	}
	return -1
}

// without removes the due time that a completed tick covers, if the list has it. It reuses the list's array.
func (l tickList) without(completed time.Time) tickList {
	if i := l.indexCoveredBy(completed); i >= 0 {
		return slices.Delete(l, i, i+1)
	}
	return l
}

// withoutDelivered is like without, but also requires that the tick is the delivery of that due time; see
// [missedTick.delivers]. Use it for a tick that may come from a schedule.
func (l tickList) withoutDelivered(completed time.Time) tickList {
	if i := l.indexCoveredBy(completed); i >= 0 && l[i].delivers(completed) {
		return slices.Delete(l, i, i+1)
	}
	return l
}
