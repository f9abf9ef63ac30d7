package dispatch

import (
	"context"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// If a job has a newer unfinished tick, its function runs that tick instead of the requested tick, and responds with
// success. This file decides whether that run has done the requested work. If not, the requested tick is displaced.

const (
	coveredNote     = "was covered by a newer tick"
	otherRunNote    = "was completed by another run"
	upstreamGapNote = "is completed, but has a gap that `status` shows"
)

// Displaced reports whether the job has completed a newer tick that does not cover the requested tick.
func (r Ran) Displaced() bool { return r.remedy.id != "" }

// Token returns the value of --resume that forces a displaced tick, and does not repeat the newer tick's work.
func (r Ran) Token() string { return r.remedy.String() }

// DiscardsRerun reports whether forcing the displaced tick would discard another command's unfinished rerun.
func (r Ran) DiscardsRerun() bool { return r.discards }

// ResultFor returns the result of a later tick of the same range, if this run has done that tick's work too. The
// function would reject that tick, and the advice to force it would repeat the work.
func (r Ran) ResultFor(j catalog.Job, tick time.Time) (_ Ran, done bool) {
	if !r.Done() || r.newer.IsZero() || tick.After(r.newer) {
		return Ran{}, false
	}

	later := Ran{Job: r.Job, Tick: tick, Outcome: r.Outcome, note: r.note}
	if sameTick(j, tick, r.newer) {
		later.note = otherRunNote
	}
	return later, true
}

// checkCompletion corrects the result of a successful, unforced run if the function ran a newer tick. The requested
// interval starts at since, and before is the job's state before the run.
func checkCompletion(ctx context.Context, c *operator.Client, r RunRequest, before control.State, since time.Time, ran Ran) Ran {
	j := r.Job
	actual := ran.actualTick(before)
	if ran.Tick.IsZero() || !actual.After(ran.Tick) || sameTick(j, ran.Tick, actual) {
		return ran
	}

	after, err := c.Look(ctx, j.Spec.Name)
	if err != nil { // the run has succeeded, so the read must not fail the command
		r.Warn("cannot confirm which ticks the run covered: " + err.Error())
		after.Gap = &control.Gap{To: catchUpLimit(j, actual)}
	} else if after.Tick.Before(actual) { // the requested tick ran after all
		return ran
	}

	var covered bool
	if j.CatchesUp() {
		start := ran.knownStart(after, actual)
		covered = !start.After(since) || !start.After(before.Tick)
	} else {
		covered = inPeriod(ctx, c, r, ran.Tick, actual)
	}

	ran.newer = actual
	switch {
	case covered:
		r.Warn(health.CoverageCaveat)
		ran.note = coveredNote
	case !before.Tick.IsZero() && gapIsUpstream(j, since, actual):
		ran.note = upstreamGapNote
	default:
		ran.Outcome = string(singleton.Superseded)
		ran.note = "was not run, because the job completed its unfinished tick " + show.Moment(actual, operator.Zone(j)) + " instead"
		ran.followed = false
		ran.remedy = resumeToken{id: newRerunID(ran.Tick), done: before.Tick, unfinished: actual}
		ran.discards = before.Rerun != nil && !before.Rerun.Done
	}
	return ran
}

// inPeriod is like [operator.Client.InPeriod], and warns if the result is an assumption.
func inPeriod(ctx context.Context, c *operator.Client, r RunRequest, tick, later time.Time) bool {
	covered, err := c.InPeriod(ctx, r.Job, tick, later)
	if err != nil {
		r.Warn("cannot confirm that the newer tick does the same work, because it may belong to an earlier schedule: " + err.Error())
	}
	return covered
}

// resumedTick returns the tick that the job's next unforced run continues, or zero.
func resumedTick(s control.State) time.Time {
	// A failed run without a checkpoint is unfinished too, but no other tick's run continues it.
	s.Run = nil
	s.Prev = nil
	return s.Unfinished()
}

// actualTick returns the tick that an unforced run has processed. It can be zero if that is the requested tick.
func (r Ran) actualTick(before control.State) time.Time {
	// The response is not enough: a long job's result describes one invocation, and a wrapped function may have none.
	if resumed := resumedTick(before); !resumed.Before(r.Tick) {
		return resumed
	}
	if r.Result == nil {
		return time.Time{}
	}
	return r.Result.RunsTick
}

// knownStart returns a time before which the run of a completed tick processed nothing, or zero.
func (r Ran) knownStart(s control.State, tick time.Time) time.Time {
	if res := r.Result; res != nil && res.RunsTick.Equal(tick) && !res.Since.IsZero() {
		return res.Since
	}

	for _, u := range s.Undone {
		if u.Tick.Equal(tick) { // s.Gap may then show the work left
			return u.Since
		}
	}

	if s.Gap != nil && s.Gap.To.Before(tick) {
		return s.Gap.To
	}
	return time.Time{}
}

// catchUpLimit returns the earliest start that CatchUp allows for a tick's interval, or zero if there is no limit.
func catchUpLimit(j catalog.Job, tick time.Time) time.Time {
	limit := j.Spec.WithDefaults().CatchUp
	if limit == 0 {
		return time.Time{}
	}
	return tick.Add(-limit)
}

// gapIsUpstream reports whether a gap after since comes from an upstream job, so that the run of the completed tick
// has covered that time. That is true of a job with After, unless CatchUp cut off the time.
func gapIsUpstream(j catalog.Job, since, completed time.Time) bool {
	return j.Spec.After != "" && !since.Before(catchUpLimit(j, completed))
}
