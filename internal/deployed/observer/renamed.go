package observer

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// disappear returns the alert about a job that no longer exists, and the job's lock. The lock is zero
// if it cannot be read.
//
// In case the job was renamed, the alert explains how to copy its progress, if it has completed a tick and the new
// job catches up. If that new job is found, disappear also stores the old lock's name in its monitoring state.
func (o *Observer) disappear(ctx context.Context, c *check, record alert.Record) (alert.Record, control.State) {
	record = record.Disappear()
	old, _ := catalog.FromEntry(record.Job) // the schedule is not needed
	lock, _ := o.controls.Look(ctx, record.Job.Name)
	lock = health.Lock(old, lock, time.Now())
	record.Reason += unfinishedTick(lock)
	if lock.Tick.IsZero() { // the job has no progress to keep
		return record, lock
	}
	successor, found := c.successor(record)
	switch {
	case found && successor.job.CatchesUp():
		record = record.WithMove(health.MoveProgress(successor.job.Name(), successor.Lock, lock, successor.at))
		o.noteReplaced(ctx, successor.job.Spec.Name, record.Job.Name)
	case !found && old.CatchesUp(): // assume that the new job is like the old one, and use a placeholder for its name
		record = record.WithMove(health.MoveProgress("NEW_JOB", control.State{}, lock, time.Now()))
	}
	return record, lock
}

// unfinishedTick returns a clause about the unfinished tick of a job without a trigger, or "".
func unfinishedTick(lock control.State) string {
	if lock.Chain == nil {
		return ""
	}
	return "; tick " + lock.Chain.Tick.UTC().Format(time.RFC3339) + " is unfinished, and continues only if you restore the trigger and its input, or copy the progress"
}

// successor returns the job that a removed job was probably renamed to: the only new job with the same
// function, or else the only new job with the same schedule. A job is new if it is unknown or has
// completed no tick. It reports false if neither rule selects exactly one job.
func (c *check) successor(gone alert.Record) (polledJob, bool) {
	sameFunction := func(j catalog.Job) bool {
		return discovery.FunctionName(j.Name()) == discovery.FunctionName(gone.Name())
	}
	sameSchedule := func(j catalog.Job) bool {
		return j.Entry().Schedule == gone.Job.Schedule && j.Spec.After == gone.Job.After
	}
	for _, matches := range []func(catalog.Job) bool{sameFunction, sameSchedule} {
		// A deployment can create the new job one check before it deletes the old one.
		candidates := slices.DeleteFunc(slices.Clone(c.polled), func(p polledJob) bool {
			_, known := c.known[p.job.Spec.Name]
			established := known && !p.Lock.Tick.IsZero()
			return established || !p.assessed || !matches(p.job)
		})
		if len(candidates) == 1 {
			return candidates[0], true
		}
	}
	return polledJob{}, false
}

// noteReplaced stores oldLock in the monitoring state of the job with this lock, so that `solotick why`
// finds the old progress. An error is only logged.
func (o *Observer) noteReplaced(ctx context.Context, lock, oldLock string) {
	_, err := o.History.UpdateWatched(ctx, lock, func(w history.Watched) history.Watched {
		monitored := w.Rhythm != "" // false for a job without a schedule
		if monitored {
			w.Replaces = oldLock
		}
		return w
	})
	if err != nil {
		o.Logger.LogAttrs(ctx, slog.LevelWarn, "earlier lock not recorded", slog.String("job", lock), slog.String("error", err.Error()))
	}
}
