package diagnose

import (
	"context"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/runner/control"
)

// upstreamReruns returns the latest rerun of each upstream job, if it ended after the job had processed that tick, and
// within [health.MissedRetention]. Any later rerun of the job removes it, because only the operator knows which ticks
// used the old result. It omits a rerun that it cannot read.
func upstreamReruns(ctx context.Context, c *operator.Client, f why.Facts) (reruns []why.UpstreamRerun) {
	for _, lock := range f.Spec.Upstream() {
		upstream, found := c.UpstreamJob(f.Job, lock)
		if !found || c.History == nil {
			continue
		}

		state, _ := c.Look(ctx, lock)
		rerun := lastRerun(ctx, c, lock, state)
		if f.Now.Sub(rerun.At) >= health.MissedRetention {
			continue
		}

		tick := rerun.Tick.Truncate(time.Minute) // a rerun of a rule's tick can have other seconds
		original := firstCompletion(ctx, c, f.Spec.Name, history.Query{From: tick, OldestFirst: true, Limit: 100})
		usedOldResult := !original.At.IsZero() && sametick.LaterMinute(rerun.Tick, original.Since) && original.Began.Before(rerun.At)
		if usedOldResult && lastRerun(ctx, c, f.Spec.Name, f.State).Began.Before(rerun.At) {
			reruns = append(reruns, why.UpstreamRerun{Job: upstream.Name(), Tick: rerun.Tick, At: rerun.At})
		}
	}
	return reruns
}

// lastRerun returns the run that has completed a job's latest rerun, or zero.
func lastRerun(ctx context.Context, c *operator.Client, lock string, state control.State) history.Run {
	if state.Rerun == nil || !state.Rerun.Done {
		return history.Run{}
	}
	return firstCompletion(ctx, c, lock, history.Query{From: state.Rerun.Tick, To: state.Rerun.Tick, Limit: 10})
}

// firstCompletion returns the first completed run that a query finds, or zero.
func firstCompletion(ctx context.Context, c *operator.Client, lock string, q history.Query) history.Run {
	entries, _ := c.History.List(ctx, lock, q)
	for _, run := range history.Runs(entries) {
		if run.Completed() {
			return run
		}
	}
	return history.Run{}
}
