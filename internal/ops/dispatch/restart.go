package dispatch

// This file warns before a command starts over the work of a run that failed, died or was stopped.

import (
	"context"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
)

// PlannedRun describes the runs that a command is about to start.
type PlannedRun struct {
	Ticks []time.Time // in ascending order; the zero time means a run without a tick
	Force bool
	Extra bool // the command selects the present instead of a due time
	// Ended is the request ID of an invocation that has just ended, if any. If that invocation still holds the
	// lock, its run has died.
	Ended string
}

// RestartWarning returns a warning if [health.RestartsWork] is true for the runs, and otherwise "".
// A failed read loses only that warning.
func RestartWarning(ctx context.Context, c *operator.Client, j catalog.Job, run PlannedRun) string {
	ctx, cancel := context.WithTimeout(ctx, repeatTimeout)
	defer cancel()

	lock, _ := c.Look(ctx, j.Spec.Name)
	ticks := run.workedTicks(j, lock, c.Now())
	if len(ticks) == 0 {
		return ""
	}

	first, last := ticks[0], ticks[len(ticks)-1]
	q := history.Query{From: first.Truncate(time.Minute), To: last.Add(sametick.Spread), Limit: repeatEntries}
	if j.CatchesUp() && lock.Tick.Before(q.From) { // the run also covers the earlier uncompleted ticks
		q.From = lock.Tick
	}

	var entries []history.Entry
	if c.History != nil && !first.IsZero() {
		entries, _ = c.History.List(ctx, j.Spec.Name, q)
	}

	at := c.Now()
	if run.Ended != "" && lock.Run != nil && lock.Run.RequestID == run.Ended {
		at = at.Add(lock.Lease) // the last heartbeat is so recent that the run would seem to be in progress
	}
	if !health.RestartsWork(j, lock, entries, first, last, at) {
		return ""
	}
	return health.RestartWarningFor(j, lock, first)
}

// workedTicks returns the ticks whose work the runs do.
func (r PlannedRun) workedTicks(j catalog.Job, lock control.State, now time.Time) []time.Time {
	ticks := slices.Clone(r.Ticks)
	latest := health.LastRun(lock).Tick
	switch {
	case r.Extra && !j.CatchesUp(): // the handler usually does the work of the latest period
		ticks = []time.Time{latest}
	case ticks[0].IsZero() && !latest.IsZero(): // without --tick, an adopted function gets the present as its tick
		ticks = []time.Time{now}
	}

	if r.Force {
		return ticks
	}
	completed := func(tick time.Time) bool { return !tick.IsZero() && !tick.After(lock.Tick) }
	return slices.DeleteFunc(ticks, completed)
}
