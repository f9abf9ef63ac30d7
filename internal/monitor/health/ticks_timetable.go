package health

import (
	"iter"
	"math"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/history"
)

// A timetable matches the ticks of an adopted function to its due times. They differ, because a rule
// fires at any second of its minute and a manual run can have any tick.
type timetable struct {
	schedule.Schedule
	fingerprint string        // empty for a tick whose schedule is unknown
	every       time.Duration // the interval of a rate whose due times depend on a delivered tick
	rule        bool
}

// timetableOf returns the timetable for the fingerprint of a schedule. It is never due if the schedule
// is disabled or invalid.
// A rule with a rate of one minute is due at the start of each minute, and so does not count as a rate.
func timetableOf(fingerprint string, rule bool) *timetable {
	s := overdue.ParseFingerprint(fingerprint)
	t := &timetable{Schedule: s, fingerprint: fingerprint, rule: rule}
	t.every, _ = s.Every()
	if rule && t.every == time.Minute { // the rule fires once in each minute, so it has no phase
		t.Schedule = s.From(time.Unix(0, 0))
		t.every = 0
	}
	return t
}

// from returns a copy of a rate, shifted so that it is due at the given tick. It returns any other
// timetable unchanged.
func (t *timetable) from(tick time.Time) *timetable {
	if t.every == 0 {
		return t
	}
	shifted := *t
	shifted.Schedule = t.From(tick)
	return &shifted
}

// earlyMargin is how long a tick can precede its due time: up to a minute for a rate, and zero otherwise. The due
// times of a rate are counted from one delivered tick, which may have been later in its minute than the
// others.
func (t *timetable) earlyMargin() time.Duration { return min(t.every/2, time.Minute) }

// aligned reports whether two ticks of a rate are a whole number of intervals apart, within [timetable.earlyMargin].
// The timetable must be a rate. For a rate of an hour, 10:07:10 and 13:07:40 are aligned, but 10:07 and 13:30 are not.
func (t *timetable) aligned(a, b time.Time) bool { return t.drift(a, b) <= t.earlyMargin() }

// drift returns how far two ticks of a rate are from being a whole number of intervals apart.
func (t *timetable) drift(a, b time.Time) time.Duration {
	remainder := a.Sub(b).Abs() % t.every
	return min(remainder, t.every-remainder)
}

// inPhase is like aligned, but accepts any timetable. It is always true for a timetable that is not a rate,
// because only a rate has a phase.
func (t *timetable) inPhase(a, b time.Time) bool { return t.every == 0 || t.aligned(a, b) }

// covers reports whether a tick belongs to a due time of the timetable.
func (t *timetable) covers(tick, due time.Time) bool {
	if t.fingerprint == "" {
		return sametick.Unscheduled(due, tick)
	}
	return sametick.InPeriod(due, t.from(due).Next(due), tick, t.earlyMargin())
}

// between returns the due times in (after, last].
func (t *timetable) between(after, last time.Time) packedTicks {
	return slices.Collect(t.series(t.Next(after), last, math.MaxInt))
}

// expand returns the due times in [first, last], but no more than limit. It assumes that first is a due time.
func (t *timetable) expand(first, last time.Time, limit int) tickList {
	series := t.from(first).series(first, last, limit)
	return packedTicks(slices.Collect(series)).unpack()
}

// series yields first and the following due times up to last, but no more than limit ticks.
//
// The first tick is a series by itself, because it can come from a stored record and need not be a due time. Each
// later series takes its step from the distance to the previous tick, and lasts while the schedule keeps that step.
func (t *timetable) series(first, last time.Time, limit int) iter.Seq[tickSeries] {
	return func(yield func(tickSeries) bool) {
		var previous time.Time
		due := first
		left := limit

		for !due.IsZero() && !due.After(last) && left > 0 {
			s := tickSeries{first: missedTick{due: due, times: t}, count: 1, consecutive: true}
			if !previous.IsZero() {
				s.step = due.Sub(previous)
				stepsToLast := int(last.Sub(due) / s.step)
				s.count += min(t.Streak(due, s.step), stepsToLast, left-1)
			}
			if !yield(s) {
				return
			}

			previous = s.last().due
			due = t.Next(previous)
			left -= s.count
		}
	}
}

// dueTimeOf returns the due time of a scheduled tick. If no due time precedes the tick within [sametick.LateRule], the
// tick comes from another schedule. It is then its own due time, with an empty timetable.
func (t *timetable) dueTimeOf(tick time.Time) missedTick {
	if due := t.from(tick).Last(tick); !due.IsZero() && sametick.Punctual(due, tick) {
		return missedTick{due: due, times: t}
	}
	return missedTick{due: tick, times: &timetable{}}
}

// explains reports whether the timetable can have delivered a tick: a due time precedes the tick within [sametick.LateRule].
// A rate explains any tick, because its due times are counted from that tick.
func (t *timetable) explains(tick time.Time) bool { return t.dueTimeOf(tick).times == t }

// dueTimeOfRun returns the due time of a run's tick, like dueTimeOf. If the timetable is a rate and the tick is
// older than that schedule, however, the tick is its own due time, with an empty timetable. The earlier schedule
// may have fired every minute, and the rate would merge such neighboring ticks.
func (t *timetable) dueTimeOfRun(tick time.Time, watched history.Watched) missedTick {
	// Only a new or edited schedule advances both times. Turning a trigger off and on advances only Changed.
	precedesSchedule := tick.Before(watched.Changed) && tick.Before(watched.Tracked)
	if t.every > 0 && precedesSchedule {
		return missedTick{due: tick, times: &timetable{}}
	}
	return t.dueTimeOf(tick)
}

// nextSoon returns the due time after a due time, and whether both can fall between two of the observer's checks.
func (t *timetable) nextSoon(due time.Time) (next time.Time, soon bool) {
	next = t.from(due).Next(due)
	return next, !next.IsZero() && next.Sub(due) < overdue.Every
}
