package singleton

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
)

// A tick must not run early. If it did, its scheduled delivery would be skipped as a
// duplicate, and data that arrived between the early run and the tick would never be
// processed. The local clock may be wrong, so runs use the Date header of DynamoDB's response
// if there is one.

// maxEarly is the longest that a run waits for its tick to become due. Timers can fire
// slightly early, but Lambda bills the wait.
const maxEarly = 5 * time.Second

// Due converts the time at which a timer fired into a tick for [Do], so that all replicas use
// the same tick. The every argument is the timer's interval. Due returns the latest multiple of
// that interval, in UTC, that is at most 5 seconds ahead. For example, hourly timers that fire
// at 08:59:57, 09:00:00.1 and 09:00:00.3 all get the 09:00 tick. A timer that fires earlier gets
// the 08:00 tick.
//
// If the interval is 0 or negative, Due uses one minute, which suits a process started by cron.
// If your scheduler provides the scheduled time, put it in an [events.Tick] instead.
func Due(fired time.Time, every time.Duration) events.Tick {
	if every <= 0 {
		every = time.Minute
	}
	return events.Tick{Time: fired.Add(min(maxEarly, every/2)).UTC().Truncate(every), Source: events.KindSchedule}
}

// lastDay is the latest date that JSON can encode. It is passed to input validation as the
// current time, which disables the check for future ticks. The run makes that check later,
// using DynamoDB's clock.
var lastDay = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// serverTime estimates DynamoDB's time, which decides whether a tick is due. It is set before
// the lease exists, so the heartbeat can read it without a mutex.
type serverTime struct {
	wall     func() time.Time // the local clock
	date     time.Time        // Date header of DynamoDB's first response; zero until one is received
	received time.Time        // when that response arrived
	offset   time.Duration    // correction to add to wall
}

// setDate records the Date header of DynamoDB's first response.
func (c *serverTime) setDate(date time.Time) {
	c.date, c.received = date, time.Now()
	if offset := date.Sub(c.wall()); offset.Abs() >= 2*time.Second { // a smaller offset may be rounding, as Date has whole seconds
		c.offset = offset
	}
}

// now returns the local time, corrected for clock skew.
func (c *serverTime) now() time.Time { return c.wall().Add(c.offset) }

// until returns the time until a tick is due, or a value <= 0 if it is due. The Date header has
// whole seconds, so a tick within the current second is due.
func (c *serverTime) until(tick time.Time) time.Duration {
	if c.date.IsZero() {
		return tick.Sub(c.wall())
	}
	return tick.Truncate(time.Second).Sub(c.atDynamoDB())
}

// atDynamoDB estimates DynamoDB's current time: the Date header of its first response, plus
// the time since that response arrived.
func (c *serverTime) atDynamoDB() time.Time { return c.date.Add(time.Since(c.received)) }

// waitUntilDue waits until a tick is due or ctx is canceled. It returns false immediately if the
// tick is more than maxEarly ahead.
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

// notDue returns the error for a tick that is too far in the future.
func (inv *invocation) notDue(tick time.Time) error {
	now, source := inv.serverTime.wall(), "the local clock"
	if !inv.serverTime.date.IsZero() {
		now, source = inv.serverTime.atDynamoDB(), "DynamoDB's clock"
	}
	fix := "check its year" // a tick that is a year or more ahead is probably a typo
	if tick.Before(now.AddDate(1, 0, 0)) {
		fix = fmt.Sprintf("run it in %s, when it is due", max(inv.serverTime.until(tick), time.Second).Round(time.Second))
	}
	return fmt.Errorf("singleton: job %q: %w", inv.spec.Name, &events.InputError{
		Got:  fmt.Sprintf("the tick is %s and now is %s by %s", tick.Format(time.RFC3339Nano), now.In(tick.Location()).Format(time.RFC3339), source),
		Want: "a tick that is due, because an early run would miss data that has not arrived yet",
		Fix:  fix + ", or run the job now with `--tick now`",
	})
}

// tooOld reports whether tick is older than maxAge. A maxAge of 0 means no limit.
func tooOld(tick time.Time, maxAge time.Duration, now time.Time) bool {
	return maxAge > 0 && now.Sub(tick) > maxAge
}
