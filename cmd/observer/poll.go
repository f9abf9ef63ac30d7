package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

const (
	concurrentChecks = 8
	// requestTimeout keeps one unreachable service from using all of the function's time.
	requestTimeout = 20 * time.Second
)

// checkJobs logs each overdue job and then a summary. One alarm fires on a "job overdue" line,
// and another fires if the summary is missing.
func (o *observer) checkJobs(ctx context.Context, input json.RawMessage) error {
	var jobs []overdue.Job
	var names []string
	err := json.Unmarshal(input, &jobs)
	switch {
	case len(jobs) > 0 && json.Unmarshal(input, &names) == nil, slices.ContainsFunc(jobs, func(j overdue.Job) bool { return j.Schedule == "" }):
		// Older stacks list their jobs without schedules, so the observer cannot tell when a job is
		// overdue.
		o.logger.LogAttrs(ctx, slog.LevelWarn, "jobs not monitored: deploy the stack again to pass their schedules", slog.String("jobs", string(input)))
		return nil
	case err != nil:
		return fmt.Errorf("observer: invalid job list %s: each entry must be an object with the fields job, schedule and takes_s (deploy the stack and its functions together): %w", input, err)
	}
	summary, err := o.poll(ctx, jobs)
	if err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	o.logger.LogAttrs(ctx, slog.LevelInfo, "jobs looked after", summary...)
	return nil
}

// polledJob is the result of checking a job. If err is set, the result is incomplete.
type polledJob struct {
	alert.Observation
	job     overdue.Job
	at      time.Time
	pending time.Time // the newest uncompleted tick that should have arrived
	err     error
}

// poll checks the jobs, and then resumes unfinished ticks and sends alerts. Each part runs even
// if another part fails. If discovery fails, poll checks the jobs that it found earlier.
func (o *observer) poll(ctx context.Context, jobs []overdue.Job) (summary []slog.Attr, _ error) {
	jobs, known, listErr := o.alerts.list(ctx, jobs)
	polled := wait.Each(jobs, concurrentChecks, func(_ int, j overdue.Job) polledJob {
		p := polledJob{job: j, at: time.Now()}
		p.err = o.checkJob(ctx, &p)
		return p
	})
	summary = []slog.Attr{slog.Int("jobs", len(jobs))}
	var alertErr error
	var alerting sync.WaitGroup
	// Send alerts only if the previously reported states are known. Otherwise every poll would
	// repeat the same alerts.
	if known != nil {
		alerting.Go(func() {
			var count map[alert.State]int
			count, alertErr = o.report(ctx, known, polled)
			summary = append(summary, slog.Int("failing", count[alert.Failing]), slog.Int("overdue", count[alert.Overdue]))
		})
	}
	failures := wait.Each(polled, concurrentChecks, func(_ int, p polledJob) error {
		if p.Lock.Rests && p.Lock.Paused != nil {
			return p.err
		}
		return errors.Join(p.err, o.continuations.check(ctx, p.job, p.pending))
	})
	alerting.Wait()
	return summary, errors.Join(append(failures, listErr, alertErr)...)
}

// checkJob reads a job's lock into p, and logs whether the job is paused or overdue.
func (o *observer) checkJob(ctx context.Context, p *polledJob) error {
	j, now := p.job, p.at
	state, err := o.controls.Look(ctx, j.Name)
	if _, broken := errors.AsType[*lockkit.NotALockError](err); err != nil && !broken { // a corrupt lock item blocks runs, so the job is still checked
		return err
	}
	p.Lock = state
	if j.Schedule == "" { // a discovered function without a known trigger
		return nil
	}
	w, err := j.Watch()
	if err != nil {
		return err
	}
	stored, err := o.history.Watched(ctx, j.Name)
	if err != nil {
		return err
	}
	if current := nextWatched(stored, j.Fingerprint(), state, now); current != stored {
		if err := o.history.Watch(ctx, j.Name, current); err != nil {
			return err
		}
		stored = current
	}
	if j.Disabled {
		return nil
	}
	if pause := state.Paused; pause != nil && state.Rests {
		o.logger.LogAttrs(ctx, slog.LevelInfo, "job paused", slog.String("job", j.Name), slog.String("by", pause.By), slog.Time("paused_at", pause.At))
		return nil
	}
	w.Since, w.Done, w.Deadline = stored.Since, state.Tick, state.OverdueAt()
	if j.Tickless && state.Prev != nil {
		w.Done = state.Prev.Started
	}
	if _, rate := w.Schedule.Every(); rate && !j.Tickless {
		// If this read fails, the exact tick times are unknown. That can delay an overdue alert
		// but cannot cause a false alert.
		w.Delivered, err = o.history.Delivered(ctx, j.Name, stored.Changed)
	}
	if w.Overdue(now) {
		if p.Missed = w.Awaited(); state.Chain != nil {
			p.Missed = state.Chain.Tick
		}
		o.logger.LogAttrs(ctx, slog.LevelError, "job overdue", slog.String("job", j.Name), slog.Time("due", p.Missed), slog.Time("last_completed", state.Tick))
	}
	if err == nil {
		p.pending = w.Missed(now)
	}
	return err
}

// nextWatched returns a job's monitoring state after a poll. When the schedule changes or a pause
// ends, it advances Since, so that earlier ticks do not count as missed.
func nextWatched(w history.Watched, fingerprint string, s control.State, now time.Time) history.Watched {
	now = now.UTC().Truncate(time.Millisecond) // the stored precision
	if w.Rhythm != fingerprint {
		return history.Watched{Rhythm: fingerprint, Changed: now, Since: now, Rests: s.Rests}
	}
	if p := s.Paused; p != nil && !s.Rests && p.Until.After(w.Since) { // the pause expired
		w.Rests, w.Since = false, p.Until
	}
	if w.Rests != s.Rests {
		w.Rests, w.Since = s.Rests, now
	}
	return w
}
