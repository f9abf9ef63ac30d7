package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// StopTick stops all runs of the job's unfinished tick, and keeps the observer function from
// invoking the job again for that tick.
func (c *Client) StopTick(ctx context.Context, j manifest.Job, seen control.State, by string) (Changed, error) {
	if err := c.controls.StopTick(ctx, seen.Job, by); err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	text := fmt.Sprintf("Tick %s of %s is stopped. Runs in progress end at their next heartbeat. The work continues at the next tick, or when you run `resume`.", show.Moment(seen.Chain.Tick, Zone(j)), seen.Job)
	return c.publish(ctx, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Tick: seen.Chain.Tick}, Control: events.ControlStop, By: by,
	}), nil
}

// renew gives an unfinished tick a new FinishWithin deadline, so that the observer function invokes
// the job again. The tick may be stopped, overdue or waiting for a retry.
func (c *Client) renew(ctx context.Context, j manifest.Job, seen control.State, by string) (Changed, error) {
	err := c.controls.Renew(ctx, seen.Job)
	if errors.Is(err, control.ErrNoChain) {
		return Changed{Job: seen.Job, Control: events.ControlResume, Text: seen.Job + " has just completed its tick."}, nil
	}
	if err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	text := fmt.Sprintf("%s will continue tick %s with a new FinishWithin deadline.", seen.Job, show.Moment(seen.Chain.Tick, Zone(j)))
	if c.bus == nil {
		text += " The observer function will invoke the job during the next periodic check."
	}
	return c.publish(ctx, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Tick: seen.Chain.Tick}, Control: events.ControlResume, By: by,
	}), nil
}

// PartitionOf returns the partition with the given index in the job's unfinished tick.
func PartitionOf(s control.State, index int) (control.Partition, error) {
	switch n := len(s.Partitions); {
	case n == 0:
		return control.Partition{}, fmt.Errorf("invalid --partition %d: %s has no unfinished tick with partitions", index, s.Job)
	case index < 0 || index >= n:
		return control.Partition{}, fmt.Errorf("invalid --partition %d: must be between 0 and %d", index, n-1)
	}
	return s.Partitions[index], nil
}

// continues reports whether the outcome means that another invocation handles the requested tick,
// for example because the tick was queued or needs more time.
func (r Ran) continues() bool {
	outcomes := []singleton.Outcome{singleton.Continued, singleton.Queued, singleton.Duplicate, singleton.Superseded}
	return slices.Contains(outcomes, singleton.Outcome(r.Outcome))
}

// Follow waits while further invocations finish the tick of a manual run, and returns the tick's
// outcome. It returns early if a run fails, or if the tick is paused, stopped or overdue. The
// before argument is the job's state before the manual run. Follow calls the report function
// whenever the tick makes progress.
func (c *Client) Follow(ctx context.Context, j manifest.Job, before control.State, ran Ran, formatCommand func(args ...string) string, report func(string)) (Ran, error) {
	if !ran.Tick.After(before.Tick) || !ran.continues() {
		return ran, nil
	}
	known, reported := failedRuns(before), ""
	isNew := func(owner string) bool { return !slices.Contains(known, owner) }
	// Each poll reads every partition's lock, so increase the delay to limit the cost of a long
	// wait.
	for delay := 100 * time.Millisecond; ; delay = min(delay*5/4, 5*time.Second) {
		s, err := c.Look(ctx, j.Spec.Name)
		if err != nil {
			return ran, err
		}
		if !s.Tick.Before(ran.Tick) || !show.Continues(s, c.Now()) && !isRunning(s, c.Now()) || slices.ContainsFunc(failedRuns(s), isNew) {
			f := c.facts(j, formatCommand)
			f.State, f.Now, f.Tick = s, c.Now(), ran.Tick
			if s.Tick.Before(ran.Tick) && s.Chain != nil {
				// Explain the unfinished tick, which may be an earlier tick that blocks the
				// requested one.
				f.Tick = s.Chain.Tick
			}
			diagnosis := c.explainTick(ctx, f, nil)
			ran.Outcome, ran.Why, ran.followed = string(diagnosis.Reason), &diagnosis, true
			if diagnosis.Reason.Ran() && !s.Tick.Before(ran.Tick) {
				ran.Outcome, ran.Why = string(singleton.Completed), nil
			}
			return ran, nil
		}
		crashed := ""
		if s.Held() && show.HealthOf(s, c.Now()).SeemsDead() {
			crashed = "; the run seems to have died, and the observer will retry it"
		}
		if progress := show.Progress(s) + crashed; s.Chain != nil && progress != reported {
			reported = progress
			report(fmt.Sprintf("Tick %s: %s", show.Moment(s.Chain.Tick, Zone(j)), show.Chain(s, c.Now())+crashed))
		}
		if !wait.For(ctx, delay) {
			return ran, ctx.Err()
		}
	}
}

// Followed reports whether [Client.Follow] waited for further invocations. If those invocations did
// not complete the tick, r.Why explains the cause.
func (r Ran) Followed() bool { return r.followed }

// locksOf returns the lock states of a job and of its unfinished partitions.
func locksOf(s control.State) []control.State {
	locks := []control.State{s}
	for _, p := range s.Partitions {
		if p.Status != control.PartitionDone {
			locks = append(locks, p.State)
		}
	}
	return locks
}

func isRunning(s control.State, now time.Time) bool {
	return slices.ContainsFunc(locksOf(s), func(l control.State) bool { return l.Held() && !show.HealthOf(l, now).SeemsDead() })
}

// failedRuns returns the owner IDs of the failed runs that await a retry.
func failedRuns(s control.State) (owners []string) {
	for _, l := range locksOf(s) {
		if r := l.Prev; !l.Held() && r != nil && r.Tick.After(s.Tick) && singleton.Outcome(r.Outcome).Err() {
			owners = append(owners, r.Owner)
		}
	}
	return owners
}

// chainState returns the status of a job that has an unfinished tick and a free lock.
func chainState(s control.State, now time.Time) string {
	switch {
	case s.Chain.StoppedBy != "":
		return "stopped"
	case s.Chain.Expired(now):
		return "overdue"
	}
	return "continuing"
}

// addChain adds the rows for an unfinished tick to a job's detailed status.
func (j Status) addChain(add func(name string, c show.Cell)) {
	c := j.Chain
	if c == nil {
		return
	}
	add("unfinished tick", show.Cell{Text: show.Moment(c.Tick, j.zone)})
	add("invocations", show.Cell{Text: fmt.Sprint(c.Invocations)})
	if !c.Checkpointed.IsZero() {
		add("last checkpoint", show.Cell{Text: show.Ago(j.now, c.Checkpointed)})
	}
	switch next := show.NextAttempt(j.lock, j.now); {
	case next.After(j.now):
		add("next attempt", show.Cell{Text: "at the observer's first check after " + show.Moment(next, j.zone)})
	case !next.IsZero():
		add("next attempt", show.Cell{Text: "at the observer's next check"})
	}
	switch {
	case c.Expired(j.now):
		add("time left", show.Cell{Text: "none: the FinishWithin deadline passed " + show.Ago(j.now, c.Deadline), Highlight: true})
	case !c.Deadline.IsZero():
		add("time left", show.Cell{Text: show.Between(j.now, c.Deadline, time.Second)})
	}
	add("stopped by", show.Cell{Text: c.StoppedBy, Highlight: true})
	if len(j.Partitions) > 0 {
		add("partitions", show.Cell{Text: j.lock.PartitionSummary()})
	}
	for _, p := range j.Partitions {
		if p.Status == control.PartitionFailed {
			add(fmt.Sprint("partition ", p.Index), show.Cell{Text: show.Partition(p, j.now), Highlight: true})
		}
	}
}

// chainChanges describes how a job's unfinished tick differs between two snapshots.
func chainChanges(before, now snapshot, words show.Wording) (texts []string) {
	c := now.Chain
	if c == nil {
		return nil
	}
	tick := "tick " + words.Tick(c.Tick)
	for i, p := range now.Partitions {
		known := i < len(before.Partitions) && before.Partitions[i].Status == p.Status && before.Partitions[i].State.Token == p.State.Token
		if p.Status == control.PartitionFailed && !known {
			texts = append(texts, fmt.Sprintf("partition %d %s", p.Index, show.Partition(p, now.at)))
		}
	}
	if show.Progress(now.State) != show.Progress(before.State) {
		texts = append(texts, tick+": "+show.Chain(now.State, now.at))
	}
	if state := chainState(now.State, now.at); before.Chain != nil && state != chainState(before.State, before.at) {
		texts = append(texts, tick+" is "+state)
	}
	return texts
}
