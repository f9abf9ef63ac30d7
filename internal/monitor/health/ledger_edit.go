package health

import (
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/history"
)

// This file matches the runs of a replaced schedule to their due times, which the current timetable cannot do.
//
// After an operator edits a schedule, the list can omit a failed tick in these cases:
//
//   - The operator makes the schedule more frequent, and undoes that edit before the check.
//   - The old and new schedules deliver ticks in the same or adjacent minutes.
//   - The history records the failure only after the next completion.
//   - The operator runs a tick between the failed tick and its successor on either schedule.
//
// The list can also have these extra ticks:
//
//   - A due time of the old schedule, if the job was paused between the edit and the check.
//   - A failed tick that a manual run covered, up to a day before the check.
//   - A duplicate, such as 10:01 for a late delivery of 10:00, if the new rule fires every minute, or after a second edit.
//
// If a rate restarts up to a minute late and its next tick fails too, the earlier failed ticks can be listed up to
// a minute late. Two of them can then be listed as one.

// coveredTick returns the delivered tick that a manual completion covered before a check saw the schedule change.
// A manual run covers only the newest due time. The time of the change is unknown, so the result is zero if either
// schedule may have been due again before the manual tick.
func (e LedgerEvent) coveredTick(current *timetable, watched history.Watched, entries []history.Entry) time.Time {
	manual := e.run.TickSource == events.KindManual && e.run.Tick.Equal(e.Tick)
	if !manual || !e.run.At.Before(watched.Changed) {
		return time.Time{}
	}

	_, newest := newestScheduledTicks(entries, e.Tick)
	if !e.passes(newest) {
		return time.Time{}
	}

	// Only the recorded runs still show the period of the replaced schedule.
	_, previous := newestScheduledTicks(entries, newest.Add(-time.Nanosecond))
	period := newest.Sub(previous).Round(time.Minute)
	replacedWasDue := e.Tick.Sub(newest.Truncate(time.Minute)) >= period
	currentWasDue := !current.covers(e.Tick, current.dueTimeOf(newest).due)
	unseenSchedule := LastSeenDisabled(watched) && !current.explains(newest) // an edit preceded the disabling
	if replacedWasDue || currentWasDue || unseenSchedule {
		return time.Time{}
	}
	return newest
}

// addExplained is like [ledger.add], for the result of [interval.explain] on the interval after since. A tick that is
// recorded under a replaced schedule keeps that due time, so that it is not listed twice.
//
// For example, a run of 10:01:02 belongs to the recorded 10:00 of an hourly schedule, unless 10:00 has another run.
func (l *ledger) addExplained(since time.Time, ticks tickList) {
	for i, m := range ticks {
		recorded, found := l.replacedDueNear(m)
		if !found || !recorded.due.After(since) {
			continue
		}

		hasOtherRun := ticks[:i].indexOfSameDue(recorded) >= 0 || ticks[i+1:].indexOfSameDue(recorded) >= 0
		if !hasOtherRun {
			ticks[i].due = recorded.due
			ticks[i].times = recorded.times
		}
	}

	l.add(ticks.pack())
}

// replacedDueNear returns the recorded due time of a replaced schedule that a new tick with a cause may repeat. If a
// rule's tick slips into the next minute, two timetables can assign it to different minutes.
func (l *ledger) replacedDueNear(m missedTick) (_ missedTick, found bool) {
	if !m.hasCause() || l.ticks.candidates(m.due).indexOfSameDue(m) >= 0 {
		return missedTick{}, false
	}

	recorded, found := l.ticks.coveredBy(m.due.Add(time.Minute))
	if !found || recorded.times.fingerprint == l.Schedule {
		return missedTick{}, false
	}

	if recorded.hasCause() && recorded.cause != m.cause { // the evidence comes from different runs
		return missedTick{}, false
	}

	// On a more frequent schedule, the neighboring minute can be another tick.
	infrequent := recorded.times.covers(recorded.due.Add(sametick.LateRule), recorded.due)
	return recorded, infrequent && sametick.Punctual(recorded.due, m.due)
}
