package change

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// Stop asks the run that holds the lock to stop. The seen argument identifies that run.
func Stop(ctx context.Context, c *operator.Client, seen control.State, by string) (Changed, error) {
	if err := c.Controls.Stop(ctx, seen.Job, seen.Token, by); err != nil {
		return Changed{}, c.ExplainUpdate(err)
	}
	text := fmt.Sprintf("The run of %s with token %d was asked to stop and will notice within %s. An unfinished tick stays incomplete.", seen.Job, seen.Token, (seen.Lease / 3).Round(time.Second))
	if health.Holder(seen, c.Now()) == phase.Dead {
		text = fmt.Sprintf("The run of %s with token %d was asked to stop, but seems dead: its last heartbeat was %s. Use `release` to free the lock.", seen.Job, seen.Token, show.Ago(c.Now(), seen.Renewed))
	}
	return publish(ctx, c, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Token: seen.Token, Holder: seen.Holder}, Control: events.ControlStop, By: by,
	}), nil
}

// StopTick stops all runs of the job's unfinished tick, and keeps the observer function from
// invoking the job again for that tick.
func StopTick(ctx context.Context, c *operator.Client, j catalog.Job, seen control.State, by string) (Changed, error) {
	if err := c.Controls.StopTick(ctx, seen.Job, by); err != nil {
		return Changed{}, c.ExplainUpdate(err)
	}
	text := fmt.Sprintf("Tick %s of %s is stopped. Runs in progress end at their next heartbeat. The work continues at the next tick, or when you run `resume`.", show.Moment(seen.Chain.Tick, operator.Zone(j)), seen.Job)
	if !seen.PauseInEffect {
		text += " To keep the job stopped, use `pause`."
	}
	return publish(ctx, c, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Tick: seen.Chain.Tick}, Control: events.ControlStop, By: by,
	}), nil
}

// Release frees the lock of a job or partition. It fails if the holder has renewed its lease since
// the caller read the lock.
func Release(ctx context.Context, c *operator.Client, j catalog.Job, seen control.State, by, reason string) (Changed, error) {
	err := c.Controls.Release(ctx, seen, by, reason)
	if changed, is := errors.AsType[*control.ChangedError](err); is && changed.Now.Owner == seen.Owner {
		return Changed{}, fmt.Errorf("the holder of %s is alive: it just renewed its lease. The lock was not released", seen.Job)
	}
	if err != nil {
		return Changed{}, c.ExplainUpdate(err)
	}

	done := Changed{Text: fmt.Sprintf("The lock of %s is free. ", seen.Job)}
	switch {
	case health.PlainLock(j, seen):
		done.Text += "Another process can now acquire it."
	case j.Spec.FinishWithin > 0:
		done.Text += "Unless the job is paused or stopped, the observer continues any unfinished tick."
	case !j.CatchesUp():
		done.Text += "The next tick does not repeat the unfinished run; to repeat it, use `run`."
	default:
		done.Text += "The next run will cover the unfinished interval."
		done.covers = true
		if j.Origin == catalog.Stack {
			done.Text += " To start it immediately, use `run --tick now`."
		}
	}
	return publish(ctx, c, done, events.ControlChanged{
		Header: events.Header{Job: j.Spec.Name, Token: seen.Token, Holder: seen.Holder}, Control: events.ControlRelease, By: by, Why: reason,
	}), nil
}

// maxHeartbeatWait limits how long LivenessReason waits for a heartbeat.
const maxHeartbeatWait = 30 * time.Second

// LivenessReason returns a short reason why the holder may be alive, or "" if it has missed a
// heartbeat. If the lock has no timestamp, LivenessReason waits half a lease for a renewal, unless that
// would exceed maxHeartbeatWait.
func LivenessReason(ctx context.Context, c *operator.Client, seen control.State) (string, error) {
	const alive = "is still sending heartbeats"
	holder := health.Holder(seen, c.Now())
	switch {
	case holder == phase.Live:
		return alive, nil
	case holder == phase.Dead:
		return "", nil
	case seen.Lease/2 > maxHeartbeatWait:
		return "may be alive: it records no heartbeat time and has a lease of " + show.Span(seen.Lease), nil
	}
	if !wait.For(ctx, seen.Lease/2) {
		return "", ctx.Err()
	}
	current, err := c.Look(ctx, seen.Job)
	if err == nil && current.Version != seen.Version {
		return alive, nil
	}
	return "", err
}

// PartitionOf returns the partition with the given index in the job's unfinished tick.
func PartitionOf(s control.State, index int) (control.Partition, error) {
	n := len(s.Partitions)
	switch {
	case n == 0:
		return control.Partition{}, fmt.Errorf("invalid --partition %d: %s has no unfinished tick with partitions", index, s.Job)
	case index < 0 || index >= n:
		return control.Partition{}, fmt.Errorf("invalid --partition %d: must be between 0 and %d", index, n-1)
	}
	return s.Partitions[index], nil
}
