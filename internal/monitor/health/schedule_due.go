package health

import (
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
)

// A Due is one of a job's due times. Its tick can differ, because a rule fires at any second of its minute.
type Due struct {
	Time time.Time
	// The ticks in [from, until) belong to this due time.
	from, until time.Time
}

// Includes reports whether a tick is the delivery of this due time.
func (d Due) Includes(tick time.Time) bool { return !tick.Before(d.from) && tick.Before(d.until) }

// RecentDue returns the job's latest due times, newest first. It omits the times before the observer saw
// the current schedule, or before unmonitoredSince if no observer has. It returns nil if no ticks are expected.
func (r Report) RecentDue(limit int, unmonitoredSince time.Time) (all []Due) {
	since := r.watched.Changed
	if since.IsZero() {
		since = unmonitoredSince
	}
	if r.times == nil || r.NotFiring || r.job.Tickless || since.IsZero() {
		return nil
	}
	times := timetable{Schedule: r.times.Schedule}
	times.every, _ = times.Every()
	margin := times.earlyMargin()
	newer := r.at.Add(sametick.LateRule + margin)
	for due := times.Last(r.at); due.After(since) && len(all) < limit; due = times.Before(due) {
		d := Due{Time: due, from: due.Add(-margin), until: due.Add(sametick.LateRule)}
		if next := newer.Add(-margin); next.Before(d.until) {
			d.until = next
		}
		all = append(all, d)
		newer = due
	}
	return all
}

// Overrun returns how long the job's last run took, and the time from its due time to the next one. It reports
// false unless the run took longer, and the job loses the ticks that cannot get the lock. It also reports false if
// a later tick has left the lock free, because the overrun cannot explain that.
func (r Report) Overrun() (took, interval time.Duration, found bool) {
	run := r.Lock.Prev
	if run == nil || run.Tick.IsZero() || r.times == nil || r.NotFiring || !tracksMissed(r.job) {
		return 0, 0, false
	}

	times := r.times.Schedule.From(run.Tick)
	nextRunLate := r.at.Sub(times.Next(run.Ended)) > sametick.LateRule
	if nextRunLate && !r.Lock.Held() {
		return 0, 0, false
	}

	interval = times.Next(run.Tick).Sub(times.Last(run.Tick))
	took = run.Ended.Sub(run.Started)
	return took, interval, interval > 0 && took > interval
}
