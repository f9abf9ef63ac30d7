// Greets each customer whose birthday is today, at 09:30. See docs/recipes.md#todays-work for the limits.
//
// A retry on a later day sends nothing, and alerts. For singletontest.CrashEverywhere, pass singletontest.Ticks with two
// ticks of the same day, at or after the due time.

package samples

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick"
)

// dueTime is a local time of day, in whole minutes. It must not be a time that a clock change skips or repeats.
// Changing it can lose or repeat one day.
const dueTime = 9*time.Hour + 30*time.Minute

// greetingSchedule is the job's Schedule. It uses dueTime, because an earlier schedule would send nothing.
var greetingSchedule = fmt.Sprintf("cron(%d %d * * ? *)", dueTime%time.Hour/time.Minute, dueTime/time.Hour)

var errExpired = errors.New("the remaining greetings expired; a rerun does not send them")

type greeter interface {
	Birthdays(ctx context.Context, day, after string) (customers []string, more bool, err error)
	// Greet returns solotick.Skip for an invalid address. Any other error blocks the remaining greetings.
	Greet(ctx context.Context, customer, idempotencyKey string) error
}

// greetToday is the job's handler. In main, load the job's TimeZone, and parse FIRST_DAY with time.DateOnly.
func greetToday(ctx context.Context, run *solotick.Run, zone *time.Location, firstDay time.Time, mail greeter) error {
	if run.Tick.IsZero() {
		return errors.New("this job needs a tick: use --tick now")
	}

	day := dueDay(run.Tick.In(zone))
	first := firstDay.Format(time.DateOnly)
	if day < first {
		return nil // the old system has done that day
	}
	if day > first || run.HasInterval() { // a new job needs no start on its first day
		since, _, err := run.Interval()
		if err != nil || day <= dueDay(since.In(zone)) { // an earlier run has done that day
			return err
		}
	}

	err := solotick.Items(ctx, run, solotick.Loop[string]{
		List: func(ctx context.Context, after string) ([]string, bool, error) {
			return mail.Birthdays(ctx, day, after)
		},
		Key: func(customer string) string { return customer },
		Handle: func(ctx context.Context, customer, _ string) error {
			if time.Now().In(zone).Format(time.DateOnly) > day { // a retry can run days after its tick
				return errExpired
			}
			return mail.Greet(ctx, customer, "birthday/"+day+"/"+customer)
		},
	})
	if errors.Is(err, errExpired) { // an error after Commit causes an alert, but no retry
		return errors.Join(run.Commit(ctx), err)
	}
	return err
}

// dueDay returns the date of the latest due time at or before t. It counts in UTC, which has no clock changes.
func dueDay(t time.Time) string {
	clock := time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), 0, 0, time.UTC)
	return clock.Add(-dueTime).Format(time.DateOnly)
}
