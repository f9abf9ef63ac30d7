package schedule

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// sampledTicks covers a day of a cron expression's minutes and hours.
const sampledTicks = 24 * 60

// WindowWarning explains the risk of a flexible window that is longer than the time between two of a
// job's ticks. It returns "" for any other window, and for an invalid schedule.
func WindowWarning(spec job.Spec, window time.Duration, now time.Time) string {
	if window <= time.Minute {
		return ""
	}
	s, err := Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		return ""
	}
	s = s.From(now)
	due := s.Next(now)
	for range sampledTicks {
		next := s.Next(due)
		if due.IsZero() || next.IsZero() {
			break
		}
		if period := next.Sub(due); period < window {
			return fmt.Sprintf("its flexible window of %.0f minutes exceeds the %.0f between two ticks, so a tick can arrive after a newer one and not run: shorten the window", window.Minutes(), period.Minutes())
		}
		due = next
	}
	return ""
}
