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
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

const concurrentChecks = 8

// checkJobs logs each overdue job and then a summary. Alarms fire on an overdue line and on a
// missing summary.
func (o *observer) checkJobs(ctx context.Context, input json.RawMessage, now time.Time) error {
	var jobs []overdue.Job
	var names []string
	err := json.Unmarshal(input, &jobs)
	switch {
	case len(jobs) > 0 && json.Unmarshal(input, &names) == nil, slices.ContainsFunc(jobs, func(j overdue.Job) bool { return j.Schedule == "" }):
		// Older stacks send this format until they are redeployed.
		o.logger.LogAttrs(ctx, slog.LevelWarn, "jobs not monitored: deploy the stack again to pass their schedules", slog.String("jobs", string(input)))
		return nil
	case err != nil:
		return fmt.Errorf("observer: invalid job list %s (%w): expected a list of objects with job, schedule and takes_s; deploy the stack and its functions together", input, err)
	}
	summary := []slog.Attr{slog.Int("jobs", len(jobs))}
	if o.alerts != nil {
		var records []alert.Record
		records, err = o.checkAndAlert(ctx, jobs)
		count := map[alert.State]int{}
		for _, r := range records {
			count[r.State]++
		}
		summary = []slog.Attr{slog.Int("jobs", len(records)), slog.Int("failing", count[alert.Failing]), slog.Int("overdue", count[alert.Overdue])}
	} else {
		err = errors.Join(wait.Each(jobs, concurrentChecks, func(_ int, j overdue.Job) error {
			_, err := o.checkJob(ctx, j, now)
			return err
		})...)
	}
	if err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	o.logger.LogAttrs(ctx, slog.LevelInfo, "jobs looked after", summary...)
	return nil
}

// checkJob reads a job's lock, logs whether the job is paused or overdue, and resumes an
// unfinished tick.
func (o *observer) checkJob(ctx context.Context, j overdue.Job, now time.Time) (seen alert.Observation, _ error) {
	state, err := o.controls.Look(ctx, j.Name)
	if _, broken := errors.AsType[*lockkit.NotALockError](err); err != nil && !broken { // a corrupt lock item blocks runs, so the job is still checked
		return seen, err
	}
	seen.Lock = state
	if j.Schedule == "" { // a discovered function without a known trigger
		return seen, nil
	}
	w, err := j.Watch()
	if err != nil {
		return seen, err
	}
	noted, err := o.history.Watched(ctx, j.Name)
	if err != nil {
		return seen, err
	}
	if current := watched(noted, j.Rhythm(), state, now); current != noted {
		if err := o.history.Watch(ctx, j.Name, current); err != nil {
			return seen, err
		}
		noted = current
	}
	if j.Disabled { // a manual tick may still be unfinished
		return seen, o.continuations.check(ctx, j, time.Time{})
	}
	if p := state.Paused; p != nil && state.Rests {
		o.logger.LogAttrs(ctx, slog.LevelInfo, "job paused", slog.String("job", j.Name), slog.String("by", p.By), slog.Time("paused_at", p.At))
		return seen, nil
	}
	w.Since, w.Done, w.Deadline = noted.Since, state.Tick, state.OverdueAt()
	if j.Tickless && state.Prev != nil {
		w.Done = state.Prev.Started
	}
	if _, rate := w.Schedule.Every(); rate && !j.Tickless {
		if w.Delivered, err = o.history.Delivered(ctx, j.Name, noted.Changed); err != nil {
			return seen, err
		}
	}
	if w.Overdue(now) {
		if seen.Missed = w.Awaited(); state.Chain != nil {
			seen.Missed = state.Chain.Tick
		}
		o.logger.LogAttrs(ctx, slog.LevelError, "job overdue", slog.String("job", j.Name), slog.Time("due", seen.Missed), slog.Time("last_completed", state.Tick))
	}
	return seen, o.continuations.check(ctx, j, w.Missed(now))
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
