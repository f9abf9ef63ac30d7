package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

func newPause(t *target) *cobra.Command {
	var all, yes, replace bool
	var until string
	var length time.Duration
	var p control.Pause
	cmd := &cobra.Command{
		Use:   "pause JOB --reason TEXT | --all --reason TEXT",
		Short: "pause a job without a deployment",
		Long: `Pauses a job until it is resumed. A run in progress continues. The first tick
after the pause covers the missed work, up to the job's CatchUp limit. A
function that keeps its own trigger does not catch up.

With --table, you can pause a job before its first run.`,
		Example: "  solotick pause nightly-report --reason 'moving the table' --for 2h",
		Args:    jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if p.Why == "" {
				return errors.New("missing --reason: explain why the job is paused")
			}
			if cmd.Flags().Changed("for") && length <= 0 {
				return fmt.Errorf("invalid --for %s: must be positive, such as 2h", length)
			}
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			zone := time.Local
			if len(jobs) == 1 {
				zone = operator.Zone(jobs[0])
			}
			switch {
			case length > 0:
				p.Until = client.Now().Add(length)
			case until != "":
				if p.Until, err = operator.Until(until, zone, time.Now()); err != nil {
					return fmt.Errorf("--until: %w", err)
				}
			}
			p.By = t.who()
			if err := t.confirm(cmd.Context(), "This pauses "+strings.Join(client.Names(), ", "), yes || !all); err != nil {
				return err
			}
			return t.change(jobs, func(j manifest.Job) (operator.Changed, error) { return client.Pause(cmd.Context(), j, p, replace) })
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&p.Why, "reason", "", fmt.Sprintf("`text` shown to other operators, up to %d bytes; required", control.MaxNote))
	durationFlag(flags, &length, "for", 0, "resume after this `duration`")
	timeFlag(flags, &until, "until", "resume at this `time`")
	flags.BoolVar(&replace, "replace", false, "replace an existing pause")
	flags.BoolVar(&all, "all", false, "pause all jobs")
	flags.BoolVar(&yes, "yes", false, "skip confirmation")
	cmd.MarkFlagsMutuallyExclusive("for", "until")
	return cmd
}

func newResume(t *target) *cobra.Command {
	var all, yes bool
	var reason string
	cmd := &cobra.Command{
		Use:   "resume JOB | --all",
		Short: "resume a paused job",
		Long: `Resumes a job, regardless of who paused it, and shows what its next tick covers.
To undo "pause --all" but keep earlier pauses, pass the same --reason.

For a job with FinishWithin, resume also continues an unfinished tick from its
cursor. The job does not have to be paused.`,
		Args: jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			ends := "This resumes " + strings.Join(client.Names(), ", ") + ", regardless of who paused them"
			if reason != "" {
				ends += ", if the reason was " + show.Quote(reason)
			}
			if err := t.confirm(cmd.Context(), ends, yes || !all); err != nil {
				return err
			}
			resumed := 0
			err = t.change(jobs, func(j manifest.Job) (operator.Changed, error) {
				done, err := client.Resume(cmd.Context(), j, t.who(), reason)
				if done.Changed {
					resumed++
				}
				return done, err
			})
			if err == nil && reason != "" && resumed == 0 {
				return &exitError{exitFailed, errors.New("no job was paused for that reason, so none was resumed")}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "resume only jobs paused with this `text`")
	cmd.Flags().BoolVar(&all, "all", false, "resume all jobs")
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}

// jobOrAll requires either one job name or --all.
func jobOrAll(all *bool) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case !*all:
			return oneJob(cmd, args)
		case len(args) > 0:
			return fmt.Errorf("--all cannot be used with a job name (%s)", show.Quote(args[0]))
		}
		return nil
	}
}

func newStop(t *target) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "stop JOB",
		Short: "stop the run in progress",
		Long: `Asks the current run to stop at its next heartbeat. The next tick covers any
unfinished work, except for a function that keeps its own trigger. To prevent
further runs, pause the job first.

For a job with FinishWithin, stop also ends the tick's continuations and stops
all of its partitions, until the next tick or "solotick resume".`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			stoppable := func(s control.State) (control.State, bool, error) { return s, s.Held() || s.Chain != nil, nil }
			return t.changeHolder(cmd, args, stoppable, func(client *operator.Client, j manifest.Job, seen control.State, holder string) (operator.Changed, error) {
				if c := seen.Chain; c != nil {
					what := fmt.Sprintf("This stops tick %s of %s after %s", show.Moment(c.Tick, operator.Zone(j)), seen.Job, show.Progress(seen))
					if err := t.confirm(cmd.Context(), what, yes); err != nil {
						return operator.Changed{}, err
					}
					return client.StopTick(cmd.Context(), j, seen, t.who())
				}
				if err := t.confirm(cmd.Context(), "This stops the run of "+seen.Job+": "+holder, yes); err != nil {
					return operator.Changed{}, err
				}
				return client.Stop(cmd.Context(), seen, t.who())
			})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}

func newRelease(t *target) *cobra.Command {
	var yes, force bool
	var reason string
	cmd := &cobra.Command{
		Use:   "release JOB --reason TEXT",
		Short: "free a dead holder's lock",
		Long: `Frees a dead holder's lock, so the next run does not wait for a long lease.

If the last heartbeat is less than half a lease old, --force is required. A
holder that is still alive keeps running until its next heartbeat. Only
resources that check the fencing token reject its writes.`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason == "" {
				return errors.New("missing --reason: the history records it")
			}
			releasable := func(s control.State) (control.State, bool, error) {
				lock, err := selectLock(cmd, s)
				if held, _ := heldLock(cmd, lock); held.Job != lock.Job {
					err = fmt.Errorf("missing --partition: the partitions of %s have separate locks (%s); see `%s`", s.Job, s.PartitionSummary(), t.typed("status", s.Job))
				}
				return lock, lock.Held(), err
			}
			return t.changeHolder(cmd, args, releasable, func(client *operator.Client, j manifest.Job, seen control.State, holder string) (none operator.Changed, err error) {
				if !force {
					sign, err := client.LivenessReason(cmd.Context(), seen)
					if err != nil {
						return none, err
					}
					if sign != "" {
						text := fmt.Sprintf("%s %s: stop it with `%s`, or add --force if you know that it is dead", holder, sign, t.typed("stop", args[0]))
						return none, t.unchanged(cmd, operator.Changed{Job: args[0], Text: text})
					}
				}
				if err := t.confirm(cmd.Context(), fmt.Sprintf("This takes the lock of %s from %s, which must be dead", seen.Job, holder), yes); err != nil {
					return none, err
				}
				return client.Release(cmd.Context(), j, seen, t.who(), reason)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", fmt.Sprintf("`text` for the history, up to %d bytes; required", control.MaxReason))
	partitionFlag(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "release despite a recent heartbeat")
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}

// changeHolder calls apply with each lock that pick selects and a description of its holder. It
// fails if pick selects none.
func (t *target) changeHolder(cmd *cobra.Command, args []string, pick func(control.State) (control.State, bool, error),
	apply func(client *operator.Client, j manifest.Job, seen control.State, holder string) (operator.Changed, error),
) error {
	client, jobs, err := t.jobs(cmd, args)
	if err != nil {
		return err
	}
	var seen control.State
	states := map[string]control.State{}
	for _, j := range jobs {
		if seen, err = client.Look(cmd.Context(), j.Spec.Name); err != nil {
			return err
		}
		lock, picked, err := pick(seen)
		if err != nil {
			return err
		}
		if picked {
			states[j.Spec.Name] = lock
		}
	}
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j manifest.Job) bool { return !states[j.Spec.Name].Exists })
	if len(jobs) == 0 {
		similar := client.Similar(cmd.Context(), seen)
		text := fmt.Sprintf("the lock of %s is not held: there is nothing to %s", args[0], cmd.Name())
		if no := client.NoLock(similar); no != "" {
			text += ". " + no
		}
		return t.unchanged(cmd, operator.Changed{Job: args[0], Text: text, Near: similar})
	}
	return t.change(jobs, func(j manifest.Job) (operator.Changed, error) {
		seen := states[j.Spec.Name]
		return apply(client, j, seen, show.In(operator.Zone(j)).Holder(seen))
	})
}

// unchanged reports that a command changed nothing, as JSON with --json and as an error
// otherwise.
func (t *target) unchanged(cmd *cobra.Command, c operator.Changed) error {
	if !t.json {
		return &exitError{exitFailed, errors.New(c.Text)}
	}
	c.Control = events.Control(cmd.Name())
	return errors.Join(&exitError{code: exitFailed}, show.JSON(t.Out, map[string]any{"jobs": []operator.Changed{c}}))
}
