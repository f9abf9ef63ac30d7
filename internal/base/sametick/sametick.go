// Package sametick decides whether two times mean the same tick.
//
// Equality is not enough, because an EventBridge rule fires at any second of its minute, and that second is part of
// its tick. The due time 10:00 can therefore be stored as 10:00:41, and an operator can type either time.
//
// The comparisons differ in what the caller knows about the two times. TestComparisons shows where they disagree.
//
//	Both times are            Use
//	deliveries of one rule    [Firing]
//	due times or deliveries   [Minute], or [LaterMinute] for their order
//	of unknown origin         [Near], or [Follows] for their order
//
//	One time is               Use
//	a whole minute            [FiredIn]
//	typed by an operator      [Typed]
//	due on a known schedule   [InPeriod], and [Punctual]
//	due on a lost schedule    [Unscheduled]
package sametick

import "time"

const (
	// FiringDistance is the distance below which two ticks of a rule count as one. A rule fires at most once a
	// minute, and AWS does not say whether a repeated firing keeps its time.
	FiringDistance = 30 * time.Second

	// Spread is the most that two ticks of one minute can differ.
	Spread = time.Minute - time.Second

	// LateRule is how long after its due time a rule's tick can be: its own minute, and one more.
	LateRule = 2 * time.Minute
)

// Firing reports whether two ticks of a rule count as one firing.
func Firing(a, b time.Time) bool { return a.Sub(b).Abs() < FiringDistance }

// Minute reports whether two times are in the same minute.
func Minute(a, b time.Time) bool { return FiredIn(a.Truncate(time.Minute), b) }

// LaterMinute reports whether a is in a later minute than b.
func LaterMinute(a, b time.Time) bool { return a.Truncate(time.Minute).After(b) }

// Near reports whether two times are less than a minute apart, so that they may belong to one due time.
func Near(a, b time.Time) bool { return !Follows(a, b) && !Follows(b, a) }

// Follows reports whether a is at least a minute after b, so that it cannot be b's own tick.
func Follows(a, b time.Time) bool { return a.Sub(b) >= time.Minute }

// FiredIn reports whether a tick is in a minute. It is false if minute has seconds.
func FiredIn(minute, tick time.Time) bool { return tick.Truncate(time.Minute).Equal(minute) }

// Typed reports whether a time that an operator typed can mean a tick; see [EndOfPrecision].
func Typed(typed, tick time.Time) bool {
	return !tick.Before(typed) && !tick.After(EndOfPrecision(typed))
}

// EndOfPrecision returns the last millisecond that a typed time can refer to. For example, 02:00 extends to
// 02:00:59.999, and 02:00:15 extends to 02:00:15.999.
func EndOfPrecision(typed time.Time) time.Time {
	if FiredIn(typed, typed) {
		return typed.Add(time.Minute - time.Millisecond)
	}
	return typed.Truncate(time.Second).Add(time.Second - time.Millisecond)
}

// InPeriod reports whether a tick is at or after a due time, and before the next one, which is zero if there is none.
// Both limits move back by early, for a schedule whose ticks can precede their due times.
func InPeriod(due, next, tick time.Time, early time.Duration) bool {
	tick = tick.Add(early)
	return !tick.Before(due) && (next.IsZero() || tick.Before(next))
}

// Punctual reports whether a tick is early enough to be the delivery of a due time. A later tick of that period comes
// from an operator or from a new schedule.
func Punctual(due, tick time.Time) bool { return tick.Sub(due) < LateRule }

// Unscheduled reports whether a tick belongs to a due time whose schedule is unknown. The tick can be slightly early,
// because such a due time can itself be a delivery in the next minute.
func Unscheduled(due, tick time.Time) bool {
	return Minute(due, tick) || (tick.Before(due) && Firing(due, tick))
}
