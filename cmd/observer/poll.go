package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// checkJobs logs each overdue job and then a summary. Alarms fire on an overdue line and on a
// missing summary.
func (o *observer) checkJobs(ctx context.Context, input json.RawMessage, now time.Time) error {
	var jobs []overdue.Job
	var names []string
	err := json.Unmarshal(input, &jobs)
	switch {
	case json.Unmarshal(input, &names) == nil, slices.ContainsFunc(jobs, func(j overdue.Job) bool { return j.Schedule == "" }):
		// Older stacks send this format until they are redeployed.
		o.logger.LogAttrs(ctx, slog.LevelWarn, "jobs not monitored: deploy the stack again to pass their schedules", slog.String("jobs", string(input)))
		return nil
	case err != nil:
		return fmt.Errorf("observer: invalid job list %s (%w): expected a list of objects with job, schedule and takes_s; deploy the stack and its functions together", input, err)
	}
	var failures []error
	for _, j := range jobs {
		failures = append(failures, o.checkJob(ctx, j, now))
	}
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	o.logger.LogAttrs(ctx, slog.LevelInfo, "jobs looked after", slog.Int("jobs", len(jobs)))
	return nil
}

func (o *observer) checkJob(ctx context.Context, j overdue.Job, now time.Time) error {
	w, err := j.Watch()
	if err != nil {
		return err
	}
	state, err := o.controls.Look(ctx, j.Name)
	if _, broken := errors.AsType[*lockkit.NotALockError](err); err != nil && !broken { // a corrupt lock item blocks runs, so the job is still checked
		return err
	}
	noted, err := o.history.Watched(ctx, j.Name)
	if err != nil {
		return err
	}
	if current := watched(noted, j.Rhythm(), state, now); current != noted {
		if err := o.history.Watch(ctx, j.Name, current); err != nil {
			return err
		}
		noted = current
	}
	if j.Disabled {
		return nil
	}
	if p := state.Paused; p != nil && state.Rests {
		o.logger.LogAttrs(ctx, slog.LevelInfo, "job paused", slog.String("job", j.Name), slog.String("by", p.By), slog.Time("paused_at", p.At))
		return nil
	}
	w.Since, w.Done = noted.Since, state.Tick
	if _, rate := w.Schedule.Every(); rate {
		if w.Delivered, err = o.history.Delivered(ctx, j.Name, noted.Changed); err != nil {
			return err
		}
	}
	if w.Overdue(now) {
		o.logger.LogAttrs(ctx, slog.LevelError, "job overdue", slog.String("job", j.Name), slog.Time("due", w.Awaited()), slog.Time("last_completed", state.Tick))
	}
	return nil
}

// watched updates a job's monitoring state after a poll. Monitoring restarts when the schedule
// changes or a pause ends.
func watched(w history.Watched, rhythm string, s control.State, now time.Time) history.Watched {
	now = now.UTC().Truncate(time.Millisecond) // the stored precision
	if w.Rhythm != rhythm {
		return history.Watched{Rhythm: rhythm, Changed: now, Since: now, Rests: s.Rests}
	}
	if p := s.Paused; p != nil && !s.Rests && p.Until.After(w.Since) { // the pause expired
		w.Rests, w.Since = false, p.Until
	}
	if w.Rests != s.Rests {
		w.Rests, w.Since = s.Rests, now
	}
	return w
}
