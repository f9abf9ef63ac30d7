package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// CheckRange rejects a range of ticks if a deployed catch-up job has no start. Its first tick would become the
// start, so the next run would repeat or omit work. The error has the commands that state a start.
func CheckRange(ctx context.Context, c *operator.Client, r RunRequest, first time.Time) error {
	if c.IsLocal() || !r.Job.CatchesUp() {
		return nil
	}
	s, err := c.Look(ctx, r.Job.Spec.Name)
	if err != nil || s.HasStart() || len(s.Faults) > 0 { // a forced run repairs an invalid item
		return err
	}

	problem := fmt.Sprintf("cannot backfill %s, because it has no start yet", r.Job.Name())
	start, err := c.Start(ctx, r.Job)
	if err != nil {
		return fmt.Errorf("%s: %w", problem, err)
	}

	problem += ". Its first run processes everything after its start, and nothing earlier, so a new job needs no backfill. " +
		"A new calendar starts with its first period. " +
		"If the job has run under another name or in another stack, its start must be its last completed tick"
	at := cmp.Or(c.PreviousTick(r.Job, first), first)
	if own := start.Time(); !own.IsZero() && own.Before(at) { // the range is only a part of the job's work
		at = own
	}
	return operator.WithSteps(problem, operator.StepsNear(start, at), r.FormatCommand)
}

// PrepareRange prepares a job for a range that begins with the given tick.
func PrepareRange(ctx context.Context, c *operator.Client, r RunRequest, first time.Time) error {
	if err := checkUpstream(ctx, c, r, first); err != nil {
		return err
	}
	if err := limitLocalRange(ctx, c, r, first); err != nil {
		return err
	}
	return awaitUpstreamTick(ctx, c, r, first)
}

// limitLocalRange makes the first interval of a local job start at the tick before first. A local job never waits
// for a start, so its first run would otherwise also process older data. If that is not possible, it warns.
func limitLocalRange(ctx context.Context, c *operator.Client, r RunRequest, first time.Time) error {
	previous := c.PreviousTick(r.Job, first)
	if !c.IsLocal() || !r.Job.CatchesUp() || previous.IsZero() {
		return nil
	}
	s, err := c.Look(ctx, r.Job.Spec.Name)
	if err != nil || !s.Tick.IsZero() || s.PauseInEffect || len(s.Faults) > 0 {
		return err
	}

	if s.Cursor != "" || health.LongTickUnfinished(s) {
		err = errors.New("the job has already started its first tick")
	} else if !c.AWS.DryRun {
		_, err = c.Controls.Skip(ctx, s, previous) // the write fails if a run has started since Look
		err = c.ExplainUpdate(err)
	}

	start := show.Moment(previous, operator.Zone(r.Job))
	if err != nil {
		r.Warn(fmt.Sprintf("the first run can include data from before %s: %v", start, err))
	} else {
		r.Report(fmt.Sprintf("%s has never completed a tick, so its first interval starts at %s.", r.Job.Spec.Name, start))
	}
	return ctx.Err()
}

// WaitError means that a job waits for its start, so no run can do its work.
type WaitError struct{ error }

// ExplainWait returns a [WaitError] with the commands that state a start, if a run has not completed and its job waits
// for one. It returns nil otherwise, if the run has its own diagnosis, or if the lock cannot be read.
func ExplainWait(ctx context.Context, c *operator.Client, r RunRequest, ran Ran) error {
	if ran.Done() || ran.Why != nil {
		return nil
	}
	if s, _ := c.Look(ctx, r.Job.Spec.Name); !s.WaitsForStart() {
		return nil
	}

	start, err := c.Start(ctx, r.Job)
	if err != nil {
		return WaitError{fmt.Errorf("%s is waiting for its start: see `%s`: %w", r.Job.Name(), r.FormatCommand("why", r.Job.Spec.Name), err)}
	}
	return WaitError{operator.WithSteps(start.Summary(), start.Steps(), r.FormatCommand)}
}
