package observer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/runner/control"
)

// guard invokes a function whose code may take no lock, as after a rollback. Such code does all its
// work at each invocation and leaves no record, so it looks like a function that failed to start.
// Until a run has acquired the lock since the last deployment, the function therefore gets only one
// invocation for each FinishWithin period, which a new tick or an operator's resume starts.
// [health.Assess] reports the job as failing.
//
// That invocation is the trial. The code is proven after a run has acquired the lock.
//
// A guard serves one event or check, which can invoke several partitions.
type guard struct {
	jobs    *installationJobs
	invoker Invoker
	job     catalog.Job
	event   events.Detail // nil in a check

	once   wait.Once
	proven bool  // the deployed code takes the lock
	err    error // from decide
}

// lastInvocation is the stored record of the observer's latest invocation of a guarded job.
type lastInvocation struct {
	Tick time.Time `json:"tick"`
	At   time.Time `json:"at"`
	// Unread is set if a run's event prompted the invocation, so the function was not read first.
	Unread bool `json:"unread,omitempty"`
}

// usedTrial reports whether the last invocation has used up the trial of unproven code. It is false if no
// invocation is recorded, or if that invocation was for another tick or preceded the last deployment.
//
// Otherwise it is true until a new FinishWithin period has begun, as after a newer tick or an operator's resume.
// A period that starts in the future, at the end of a handler's wait, has not begun.
func (last lastInvocation) usedTrial(j catalog.Job, lock control.State, tick time.Time) bool {
	otherTick := !last.Tick.Equal(tick)
	olderCode := last.At.Before(j.Deployed)
	if otherTick || olderCode {
		return false
	}
	if !health.LongTickUnfinished(lock) { // no run has started a period
		return true
	}
	periodStart := lock.Chain.Started // in the future during a wait
	invokedInPeriod := !periodStart.After(last.At)
	waiting := periodStart.After(time.Now())
	return invokedInPeriod || waiting
}

// invocationKey returns the partition key of a job's [lastInvocation].
func (d *installationJobs) invocationKey(j catalog.Job) string {
	return d.key + "#invoked#" + hash(j.Spec.Name)
}

// Invoke implements reconcile.Invoker. If the code is proven, every call invokes the function.
// Otherwise only the first call can, as the trial. Invoke returns nil if it withholds the invocation.
// A trial that Lambda rejects or denies does not count, so a later check can repeat it.
func (g *guard) Invoke(ctx context.Context, _ string, tick events.Tick) error {
	trial := false // stays false in every call but the first
	g.once.Do(func() { trial, g.err = g.decide(ctx, tick) })
	switch {
	case g.err != nil:
		return fmt.Errorf("cannot tell whether the function takes the lock: %w", g.err)
	case !g.proven && !trial:
		g.jobs.app.Logger.LogAttrs(ctx, slog.LevelWarn, "invocation withheld: no run has acquired the lock since the last deployment", slog.String("job", g.job.Label))
		return nil
	}
	err := g.invoker.Invoke(ctx, g.job, tick)
	// The invoker returns nil for a denied invocation, so only Denial shows it.
	if trial && (isRejected(err) || g.invoker.Denial(ctx, g.job) != "") {
		// The function did not run, so the period's one invocation is still available.
		clearErr := g.jobs.items.Clear(ctx, g.jobs.invocationKey(g.job))
		return errors.Join(err, clearErr)
	}
	return err
}

// decide sets g.proven, and reports whether this invocation is the trial of unproven code:
//
//   - For proven code, it records the invocation, ignores a failure of that write, and returns false.
//   - For unproven code whose trial is available, it records the invocation and returns true.
//   - For unproven code whose trial is used up, it records nothing and returns false.
func (g *guard) decide(ctx context.Context, tick events.Tick) (trial bool, _ error) {
	// The end of a run that began after the deployment proves the code without any read.
	ended, _ := g.event.(events.RunEnded) // zero for any other event
	justRan := ended.Job == g.job.Spec.Name && ended.Began.After(g.job.Deployed)
	g.proven = justRan
	if !justRan {
		proven, withhold, err := g.readProof(ctx, tick)
		if err != nil {
			return false, err
		}
		if withhold {
			return false, nil
		}
		g.proven = proven
	}
	invocation := lastInvocation{Tick: tick.Time, At: time.Now(), Unread: justRan}
	err := g.jobs.items.Set(ctx, g.jobs.invocationKey(g.job), invocation)
	// An unrecorded trial could be repeated. Proven code is safe to invoke without the record.
	if err != nil && !g.proven {
		return false, err
	}
	return !g.proven, nil
}

// readProof reports whether a run has acquired the lock since the last deployment. If none has, it
// also reports whether to withhold the invocation, because the trial is used up.
func (g *guard) readProof(ctx context.Context, tick events.Tick) (proven, withhold bool, _ error) {
	last, err := ownitems.Get[lastInvocation](ctx, g.jobs.items, g.jobs.invocationKey(g.job))
	if err != nil {
		return false, false, err
	}
	lock, err := control.New(g.jobs.app.Locks).Look(ctx, g.job.Spec.Name)
	if err != nil {
		return false, false, err
	}
	j := g.currentJob(ctx, last, lock, tick)
	proven = !health.MayTakeNoLock(j, lock)
	withhold = !proven && last.usedTrial(j, lock, tick.Time)
	return proven, withhold, nil
}

// currentJob returns the guarded job, with a deployment time that is recent enough to decide about an invocation.
// It reads that time from Lambda if the last invocation started no run, if the tick has partitions, or if the
// target is an alias or version. Otherwise it keeps the stored time, because a stale time then costs only one
// invocation.
func (g *guard) currentJob(ctx context.Context, last lastInvocation, lock control.State, tick events.Tick) catalog.Job {
	startedNoRun := !last.At.IsZero() && !health.LastStart(lock).After(last.At)
	switch {
	case startedNoRun && last.Unread && !health.MayTakeNoLock(g.job, lock):
		// The code looks proven, but the last invocation did not check for a deployment, and may have
		// reached new code. Assume that any alias moved just before it, so that it counts as the trial.
		return g.refreshed(ctx, last.At)
	case startedNoRun, tick.Partitioned, isQualified(g.job):
		return g.refreshed(ctx, time.Now())
	}
	return g.job
}

// refreshed reads from Lambda when the function was last modified. If that time has changed, it returns and
// stores the job with a new deployment time. Otherwise, or if the read fails, it returns the job unchanged.
// An error is only logged, because the next full check reports one that persists.
//
// Lambda does not say when an alias was moved, so the caller passes its estimate. For an alias or version, the
// deployment time is the later of aliasMoved and the modification.
func (g *guard) refreshed(ctx context.Context, aliasMoved time.Time) catalog.Job {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	j := g.job
	modified, err := discovery.Modified(ctx, g.jobs.app.AWS, j.Function)
	redeployed := err == nil && !modified.IsZero() && !modified.Equal(j.Modified)
	if redeployed {
		j.Modified = modified
		j.Deployed = modified
		if isQualified(j) && aliasMoved.After(modified) {
			j.Deployed = aliasMoved.UTC()
		}
		err = g.jobs.writeAll(ctx, []catalog.Job{j}, g.jobs.save) // so that the alert names the deployment
	}
	if err != nil {
		g.jobs.app.Logger.LogAttrs(ctx, slog.LevelWarn, "deployment time not updated", slog.String("job", j.Label), slog.String("error", err.Error()))
	}
	return j
}

// isRejected reports whether Lambda has certainly not accepted an invocation. It returns false for nil,
// and for a timeout or a server error, after which the function may still run.
func isRejected(err error) bool {
	api, responded := errors.AsType[smithy.APIError](err)
	response, hasStatus := errors.AsType[*smithyhttp.ResponseError](err)
	serverStatus := hasStatus && response.HTTPStatusCode() >= 500 // a gateway's error has no fault
	clientError := responded && api.ErrorFault() != smithy.FaultServer && !serverStatus
	return errors.Is(err, errRejected) || clientError
}

// isQualified reports whether the job's target is an alias or a version.
func isQualified(j catalog.Job) bool { return strings.Contains(j.Function, ":") }

// withAliasMove corrects the deployment time of a guarded job on an alias or version. An alias can be
// moved to a version of any age, so a changed version counts as deployed now. An unchanged version
// keeps the stored job's time. Any other job, or one that is not stored yet, is returned unchanged.
func withAliasMove(j, stored catalog.Job) catalog.Job {
	if !j.MayIgnoreWrapper || !isQualified(j) || stored.Modified.IsZero() {
		return j
	}
	if j.Modified.Equal(stored.Modified) {
		j.Deployed = stored.Deployed
	} else {
		j.Deployed = time.Now().UTC().Truncate(time.Millisecond)
	}
	return j
}
