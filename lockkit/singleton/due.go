package singleton

import (
	"context"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

// Due converts the time at which a timer fired into a tick for [Do], so that all replicas use
// the same tick. Due returns the latest multiple of the interval every, in UTC, that is at most 5
// seconds ahead. For example, hourly timers that fire at 08:59:57, 09:00:00.1 and 09:00:00.3 all
// get the 09:00 tick. A timer that fires earlier gets the 08:00 tick. An interval of 0 or less
// means one minute, so every replica must then fire within 55 seconds of the scheduled time.
//
// If the timer follows a time zone, as cron does, pass 0. With 24 hours, two daily firings can
// get the same tick when the clocks go forward, and Do skips the second as a duplicate. Pass the
// timer's interval only if that interval never changes, as with a [time.Ticker]. A timer that fires
// more than once a minute must pass its interval, or Do runs only one firing per minute.
//
// If your scheduler provides the scheduled time, put it in an [events.Tick] instead.
func Due(fired time.Time, every time.Duration) events.Tick {
	if every <= 0 {
		every = time.Minute
	}
	return events.Tick{Time: fired.Add(min(plan.MaxEarly, every/2)).UTC().Truncate(every), Source: events.KindSchedule}
}

// lastDay is the latest date that JSON can encode. It is passed to input validation as the
// current time, which disables the check for future ticks. The run makes that check later,
// using DynamoDB's clock.
var lastDay = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// serverTime estimates DynamoDB's time, which decides whether a tick is due. The invocation's
// goroutine writes it before the lease exists, so the heartbeat can read it without a mutex.
type serverTime struct {
	wall     func() time.Time // the local clock
	date     time.Time        // Date header of DynamoDB's first response; zero until one is received
	received time.Time        // when that response arrived
	offset   time.Duration    // correction to add to wall
}

// setDate records the Date header of DynamoDB's first response.
func (c *serverTime) setDate(date time.Time) {
	c.date = date
	c.received = time.Now()
	if offset := date.Sub(c.wall()); offset.Abs() >= 2*time.Second { // a smaller offset may be rounding, as Date has whole seconds
		c.offset = offset
	}
}

func (c *serverTime) read() plan.Clock {
	now := plan.Clock{Local: time.Now(), Skew: c.offset, Now: c.wall().Add(c.offset)}
	if !c.date.IsZero() {
		now.Server = c.date.Add(time.Since(c.received))
	}
	return now
}

// waitUntilDue waits until a tick is due or ctx is canceled. It returns an error immediately if the
// tick is more than [plan.MaxEarly] ahead.
func (c *serverTime) waitUntilDue(ctx context.Context, job string, tick time.Time) error {
	now := c.read()
	if err := now.CheckDue(job, tick); err != nil {
		return err
	}
	wait.For(ctx, now.Until(tick))
	return nil
}
