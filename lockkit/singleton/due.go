package singleton

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
)

// Whether a tick is due.
//
// A tick that is run before its time is done when that comes: the delivery of then is
// a duplicate, and what has arrived in between is in no run's interval. So no work
// begins before its tick, by the Date of DynamoDB's answers where they have one: a
// process's own clock may be wrong.

// maxEarly is how far ahead a tick may be that is waited for. Timers ring early by a
// little, and a run is billed while it waits.
const maxEarly = 5 * time.Second

// Due returns the tick for [Do] of a timer that rang at the given time and rings at each
// multiple of an interval in UTC, such as each full hour: the newest of those that is
// past, or up to 5 seconds ahead. So replicas whose timers ring at 09:00:00.1 and
// 09:00:00.3 run one tick, and one that rings at 08:59:57 runs that of nine o'clock, for
// which Do waits. One by whose clock it is not yet time, or that comes late by a whole
// interval, has another tick, which mostly is done.
//
// Take a minute, which is also what 0 or less means, for a process that cron or another
// scheduler starts at any time of day: the tick is then the minute in which it began. A
// scheduler that tells for which time it has started the process knows better: put that
// into an [events.Tick].
func Due(rang time.Time, every time.Duration) events.Tick {
	if every <= 0 {
		every = time.Minute
	}
	return events.Tick{Time: rang.Add(min(maxEarly, every/2)).UTC().Truncate(every), Source: events.KindSchedule}
}

// lastDay takes the place of now where an input is read: how far ahead a tick may be is
// judged once DynamoDB has answered. It leaves room to the last time that JSON can write.
var lastDay = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// serverTime estimates DynamoDB's time, which decides whether a tick is due. It is set before
// the lease exists, so the heartbeat can read it without a lock.
type serverTime struct {
	wall     func() time.Time // this process's own
	date     time.Time        // of DynamoDB's first answer to the run; zero: it had none
	received time.Time        // when that answer came
	offset   time.Duration    // what wall lacks
}

// setDate notes the Date of DynamoDB's first answer.
func (c *serverTime) setDate(date time.Time) {
	c.date, c.received = date, time.Now()
	if offset := date.Sub(c.wall()); offset.Abs() >= 2*time.Second { // Date has whole seconds
		c.offset = offset
	}
}

// now is the process's time, or DynamoDB's where the two differ.
func (c *serverTime) now() time.Time { return c.wall().Add(c.offset) }

// until is how long it is until a tick is due; 0 or less: it is. A tick within the
// second that the Date names is due.
func (c *serverTime) until(tick time.Time) time.Duration {
	if c.date.IsZero() {
		return tick.Sub(c.wall())
	}
	return tick.Truncate(time.Second).Sub(c.atDynamoDB())
}

// atDynamoDB is the Date, and the time that has passed since.
func (c *serverTime) atDynamoDB() time.Time { return c.date.Add(time.Since(c.received)) }

// waitUntilDue waits for a tick that is not due, in the time that ctx leaves. It reports
// false at once for one that is too far ahead for that.
func (c *serverTime) waitUntilDue(ctx context.Context, tick time.Time) bool {
	left := c.until(tick)
	if left > maxEarly {
		return false
	}
	if left > 0 {
		wait.For(ctx, left)
	}
	return true
}

// notDue is the error of a run whose tick is too far ahead.
func (inv *invocation) notDue(tick time.Time) error {
	now, whose := inv.serverTime.wall(), "this process's clock"
	if !inv.serverTime.date.IsZero() {
		now, whose = inv.serverTime.atDynamoDB(), "DynamoDB's clock"
	}
	fix := "check its year" // nobody waits for that, and it may be more than a Duration holds
	if tick.Before(now.AddDate(1, 0, 0)) {
		fix = fmt.Sprintf("run it in %s, when it is due", max(inv.serverTime.until(tick), time.Second).Round(time.Second))
	}
	return fmt.Errorf("singleton: job %q: %w", inv.spec.Name, &events.InputError{
		Got:  fmt.Sprintf("the tick is %s and now is %s by %s", tick.Format(time.RFC3339Nano), now.In(tick.Location()).Format(time.RFC3339), whose),
		Want: "a tick that is due: run before its time it would be done when that comes, and what arrives until then would be in no run's interval",
		Fix:  fix + ", or run the job now with `--tick now`",
	})
}

// tooOld reports whether a tick is past the job's age limit; 0: there is none.
func tooOld(tick time.Time, maxAge time.Duration, now time.Time) bool {
	return maxAge > 0 && now.Sub(tick) > maxAge
}
