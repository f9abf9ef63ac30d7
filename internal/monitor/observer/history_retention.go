package observer

import (
	"context"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// frequentJobs stores events in the history. It keeps the run events of jobs that are due more often
// than every ten minutes only for [history.FrequentRetention].
type frequentJobs struct {
	history *history.Store // has history.FrequentRetention
	others  *history.Store
	cache   sync.Map // frequency by job name, to avoid a read for every event
}

type frequency struct {
	high    bool
	expires time.Time
}

// Put is like [history.Store.Put], but gives the run of a frequent job the short retention.
func (f *frequentJobs) Put(ctx context.Context, e events.Envelope) (kept bool, _ error) {
	if f.isFrequentRun(ctx, e.Detail) {
		return f.history.Put(ctx, e)
	}
	return f.others.Put(ctx, e)
}

// isFrequentRun reports whether an event belongs to a run of a frequent job. It is false for an operator's action
// and for a gap. It is also false if the monitoring state cannot be read, so that the event gets the full
// retention. The job's frequency is cached for an hour, even after a failed read.
func (f *frequentJobs) isFrequentRun(ctx context.Context, d events.Detail) bool {
	if d.DetailType() == events.TypeControlChanged || d.DetailType() == events.TypeGap {
		return false
	}
	name := d.About().Job
	now := time.Now().Round(0) // the monotonic clock may stop while Lambda freezes the process
	value, _ := f.cache.Load(name)
	if cached, ok := value.(frequency); ok && now.Before(cached.expires) {
		return cached.high
	}
	w, err := f.history.Watched(ctx, name)
	high := err == nil && w.Frequent
	f.cache.Store(name, frequency{high: high, expires: now.Add(time.Hour)})
	return high
}

// isFrequent reports whether a schedule averages more than one tick in ten minutes during the
// next week. It returns false for an invalid schedule.
func isFrequent(spec job.Spec, now time.Time) bool {
	const week = 7 * 24 * time.Hour
	s, err := schedule.Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		return false
	}
	const maxInfrequent = int(week / (10 * time.Minute)) // ticks in a week
	// The job is frequent if one tick more than the maximum still falls within the week.
	tick := now
	for range maxInfrequent + 1 {
		tick = s.Next(tick)
		if tick.IsZero() || tick.Sub(now) > week {
			return false
		}
	}
	return true
}
