package observer

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/monitor/health"
)

// maxHealthReason limits the cost of a line that repeats at every check.
const maxHealthReason = 500

// logHealth logs a "job health" line for each job of a full check. The dashboard and other monitoring
// tools read these lines, so their fields are stable.
func (o *Observer) logHealth(ctx context.Context, c *check) {
	log := func(name string, level health.Level, reason string) {
		// Logs Insights documents sorting by only one field. In descending order, this key puts the newest
		// check first, and that check's worst jobs first.
		sortKey := c.began.Unix()*100 + int64(health.Healthy-level)
		o.Logger.LogAttrs(ctx, slog.LevelInfo, "job health", slog.String("job", name), slog.String("health", level.String()),
			slog.String("reason", cut.Short(reason, maxHealthReason)), slog.Int64("sort_key", sortKey))
	}
	for _, p := range c.polled {
		level, reason := p.health()
		log(p.job.Name(), level, reason)
	}
	for _, lock := range slices.Sorted(maps.Keys(c.lost)) {
		lost := c.lost[lock]
		level, reason := lost.health()
		log(lost.record.Name(), level, reason)
	}
}

// health returns the job's level, and its cause if the job needs attention.
func (p polledJob) health() (_ health.Level, reason string) {
	if p.err != nil {
		return health.Unknown, p.err.Error()
	}
	level := p.Level()
	entries := p.Unfinished().Entries // worst first
	switch {
	case !level.Unhealthy():
		return level, ""
	case level == health.Disabled:
		return level, "its trigger was " + cmp.Or(p.TriggerChange, "disabled")
	case level == health.Bypassed:
		return level, p.Unlocked()
	case level >= health.Missed && len(entries) > 0:
		return level, entries[0].Text()
	}
	return level, cmp.Or(p.Cause, p.Failure, p.EarlyPage(), p.WaitText(), p.LostPause(), p.Unlocked())
}

// health returns the level of a job that has lost its trigger or its lock, and the cause.
func (l lostJob) health() (_ health.Level, reason string) {
	switch {
	case l.err != nil:
		return health.Unknown, l.err.Error()
	case !l.Confirmed: // a deployment can remove a trigger briefly
		return health.Unknown, l.Reason
	case l.Lock.PauseInEffect:
		return health.Paused, ""
	case l.Closure != nil:
		return health.Off, ""
	}
	return health.Disabled, l.Reason
}
