package dispatch

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// This file makes a backfill wait for the job's other runs.

// awaitTurn waits while the lock is held or a scheduled tick can run, and returns the job's state.
func (b *Backfill) awaitTurn(ctx context.Context, tick time.Time) (control.State, error) {
	reported := ""
	for delay := firstPoll; ; delay = nextPoll(delay) {
		s, err := b.look(ctx)
		if err != nil {
			return s, err
		}
		if !b.mustWait(s, tick) {
			return s, nil
		}
		text := "Waiting for the run that holds the lock."
		if len(s.Waiters) > 0 {
			text = fmt.Sprintf("Waiting for tick %s, which runs first.", show.Moment(s.Waiters[0], operator.Zone(b.Job)))
		}
		if s.Chain != nil {
			text = fmt.Sprintf("Waiting for tick %s: %s.", show.Moment(s.Chain.Tick, operator.Zone(b.Job)), show.Progress(s, b.client.Now()))
		}
		if text != reported {
			reported = text
			b.Report(text)
		}
		if !wait.For(ctx, delay) {
			return s, ctx.Err()
		}
	}
}

// mustWait reports whether another run has the lock or comes first.
func (b *Backfill) mustWait(s control.State, tick time.Time) bool {
	now := b.client.Now()
	ticksWait := len(s.Waiters) > 0 || mayWaitUnlisted(b.Job, s, now)
	if ticksWait && !s.Rests { // a forced run does not take its place in that queue
		return true
	}
	p := health.Phase(s, now)
	if p == phase.Delayed && health.Worst(s, now).Stuck(now) {
		// A tick that awaits a retry blocks a rerun only if it has partitions, or if both share a cursor.
		return mustForce(s, tick) && (len(s.Partitions) > 0 || b.old)
	}
	return !s.Rests && (p == phase.Running || worthWaiting(s, now))
}

// mayWaitUnlisted reports whether a scheduled tick may be about to acquire the lock that the last run
// has released. Only adopted functions list their waiting ticks on the lock item.
func mayWaitUnlisted(j health.Job, s control.State, now time.Time) bool {
	const longestPoll = 20 * time.Second // a waiting run polls at least every 15 seconds
	neverWaitsUnlisted := j.Spec.Policy != job.Wait || j.Spec.FinishWithin > 0 || j.Adopted() || j.Disabled
	longIdle := s.Prev == nil || now.Sub(s.Prev.Ended) > longestPoll
	if neverWaitsUnlisted || longIdle {
		return false
	}
	times, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	if err != nil {
		return false
	}
	due := times.From(s.Tick).Last(s.Prev.Ended)
	notRun := due.After(s.Tick) && due.After(s.Prev.Tick)
	hasTimeLeft := now.Sub(due) < j.Window+cmp.Or(j.Spec.Timeout, job.DefaultTimeout)
	return notRun && hasTimeLeft
}
