package observer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/ownitems"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// guard invokes a function whose code may take no lock, as after a rollback. Such code does all its
// work at each invocation and leaves no record, so it looks like a function that failed to start.
// Until a run has acquired the lock since the last deployment, the function therefore gets only one
// invocation for each FinishWithin period, which a new tick or an operator's resume starts.
// [health.Assess] reports the job as failing.
//
// A guard serves one event or check, which can invoke several partitions.
type guard struct {
	jobs    *installationJobs
	invoker Invoker
	job     catalog.Job
	event   events.Detail // nil in a check

	once   wait.Once
	proven bool
	err    error
}

// lastInvocation is the stored record of the observer's latest invocation of a guarded job.
type lastInvocation struct {
	Tick time.Time `json:"tick"`
	At   time.Time `json:"at"`
	// Unread is set if a run's event prompted the invocation, so the function was not read first.
	Unread bool `json:"unread,omitempty"`
}

// usedTrial reports whether the invocation was for the same tick, code and FinishWithin period. The
// tick alone is not enough, because an unfinished tick stays the same while newer ticks wait for it.
func (l lastInvocation) usedTrial(j catalog.Job, lock control.State, tick time.Time) bool {
	if !l.Tick.Equal(tick) || l.At.Before(j.Deployed) {
		return false
	}
	if lock.Chain == nil {
		return true
	}
	started := lock.Chain.Started // in the future during a wait
	samePeriod := !started.After(l.At)
	waiting := started.After(time.Now())
	return samePeriod || waiting
}

func (d *installationJobs) invocationKey(j catalog.Job) string {
	return d.key + "#invoked#" + hash(j.Spec.Name)
}

// Invoke implements reconcile.Invoker. It returns nil if it withholds the invocation.
func (g *guard) Invoke(ctx context.Context, _ string, tick events.Tick) error {
	trial := false
	g.once.Do(func() { trial, g.err = g.decide(ctx, tick) })
	switch {
	case g.err != nil:
		return fmt.Errorf("cannot tell whether the function takes the lock: %w", g.err)
	case !g.proven && !trial:
		g.jobs.app.Logger.LogAttrs(ctx, slog.LevelWarn, "invocation withheld: no run has acquired the lock since the last deployment", slog.String("job", g.job.Label))
		return nil
	}
	err := g.invoker.Invoke(ctx, g.job, tick)
	if trial && (isRejected(err) || g.invoker.Denial(ctx, g.job) != "") {
		// The function did not run, so the period's one invocation is still available.
		clearErr := g.jobs.items.Clear(ctx, g.jobs.invocationKey(g.job))
		return errors.Join(err, clearErr)
	}
	return err
}

// decide sets g.proven, or else reports whether the period's one invocation is still available. If the
// job may be invoked, decide records the invocation first.
func (g *guard) decide(ctx context.Context, tick events.Tick) (trial bool, _ error) {
	key := g.jobs.invocationKey(g.job)
	ended, _ := g.event.(events.RunEnded)
	justRan := ended.Job == g.job.Spec.Name && ended.Began.After(g.job.Deployed)
	g.proven = justRan
	if !justRan {
		last, err := ownitems.Get[lastInvocation](ctx, g.jobs.items, key)
		if err != nil {
			return false, err
		}
		lock, err := control.New(g.jobs.app.Locks).Look(ctx, g.job.Spec.Name)
		if err != nil {
			return false, err
		}
		j := g.current(ctx, last, lock, tick)
		g.proven = !health.Unproven(j, lock)
		if !g.proven && last.usedTrial(j, lock, tick.Time) {
			return false, nil
		}
	}
	err := g.jobs.items.Set(ctx, key, lastInvocation{Tick: tick.Time, At: time.Now(), Unread: justRan})
	if err != nil && !g.proven { // an unrecorded trial could be repeated
		return false, err
	}
	return !g.proven, nil
}

// current returns the guarded job. It reads the function again, unless stale settings would cost only
// the tick's one invocation.
func (g *guard) current(ctx context.Context, last lastInvocation, lock control.State, tick events.Tick) catalog.Job {
	leftNoRecord := !last.At.IsZero() && !health.LastStart(lock).After(last.At)
	switch {
	case leftNoRecord && last.Unread && !health.Unproven(g.job, lock): // that invocation may have reached the new code
		return g.refreshed(ctx, last.At)
	case leftNoRecord, tick.Partitioned, isQualified(g.job):
		return g.refreshed(ctx, time.Now())
	}
	return g.job
}

// refreshed reads the function again, because it may have been deployed since the last discovery.
// Lambda does not say when an alias was moved, so the caller passes its estimate. The next full check
// reports an error that persists.
func (g *guard) refreshed(ctx context.Context, moved time.Time) catalog.Job {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	j := g.job
	modified, err := discovery.Modified(ctx, g.jobs.app.AWS, j.Function)
	if err == nil && !modified.IsZero() && !modified.Equal(j.Modified) {
		j.Modified = modified
		j.Deployed = modified
		if isQualified(j) && moved.After(modified) {
			j.Deployed = moved.UTC()
		}
		err = g.jobs.change(ctx, []catalog.Job{j}, g.jobs.save) // so that the alert names the deployment
	}
	if err != nil {
		g.jobs.app.Logger.LogAttrs(ctx, slog.LevelWarn, "deployment time not updated", slog.String("job", j.Label), slog.String("error", err.Error()))
	}
	return j
}

// isRejected reports whether Lambda has certainly not accepted an invocation.
func isRejected(err error) bool {
	api, responded := errors.AsType[smithy.APIError](err)
	clientError := responded && api.ErrorFault() != smithy.FaultServer
	return errors.Is(err, errRejected) || clientError
}

// isQualified reports whether the job's target is an alias or a version.
func isQualified(j catalog.Job) bool { return strings.Contains(j.Function, ":") }

// withAliasMove corrects the time of the last deployment of a job on an alias, given its stored
// form. An alias can be moved to a version of any age, so a move counts as of its discovery.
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
