package main

import (
	"errors"
	"fmt"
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
		Short: "keep a job from running, without a deploy",
		Long: `Keeps a job from running until it is resumed, or until a time. A run that works
already goes on. The first tick after it covers what was due meanwhile, unless
the job has a CatchUp that is shorter.

With --table a job can be paused before its first run. The answer says so, and
names the locks with a similar name; "solotick status --help" tells what that
costs.`,
		Example: "  solotick pause nightly-report --reason 'moving the table' --for 2h",
		Args:    jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if p.Why == "" {
				return errors.New("why? Add --reason TEXT, for whoever finds the job paused tonight")
			}
			if cmd.Flags().Changed("for") && length <= 0 {
				return fmt.Errorf("--for is %s: expected a duration above 0, such as 2h", length)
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
	flags.StringVar(&p.Why, "reason", "", fmt.Sprintf("`text` for others to read, up to %d bytes; required", control.MaxNote))
	lengthFlag(flags, &length, "for", 0, "`duration` after which it ends by itself, such as 2h")
	timeFlag(flags, &until, "until", "`time` at which it ends by itself, such as 06:00 or tomorrow")
	flags.BoolVar(&replace, "replace", false, "change the pause that is there")
	flags.BoolVar(&all, "all", false, "all jobs of the stack")
	flags.BoolVar(&yes, "yes", false, "do not ask")
	cmd.MarkFlagsMutuallyExclusive("for", "until")
	return cmd
}

func newResume(t *target) *cobra.Command {
	var all, yes bool
	var reason string
	cmd := &cobra.Command{
		Use:   "resume JOB | --all",
		Short: "let a paused job run again",
		Long: `Ends the pause of a job, whoever made it, and says what its next tick covers.
A job that is not paused stays as it is.

After "pause --all --reason TEXT" the same --reason leaves those jobs alone
that somebody had paused before for a reason of their own.`,
		Args: jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			ends := "This ends the pauses of " + strings.Join(client.Names(), ", ") + ", whoever made them"
			if reason != "" {
				ends += ", where their reason is " + show.Quote(reason)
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
				return &exitError{exitFailed, errors.New("no job was paused for that reason, so none is resumed")}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "end only pauses that were made with this `text`")
	cmd.Flags().BoolVar(&all, "all", false, "all jobs of the stack")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}

// jobOrAll wants the name of a job, or none with --all.
func jobOrAll(all *bool) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case !*all:
			return oneJob(cmd, args)
		case len(args) > 0:
			return fmt.Errorf("--all and the job %s exclude each other: leave one away", show.Quote(args[0]))
		}
		return nil
	}
}

func newStop(t *target) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "stop JOB",
		Short: "ask the run that works to stop",
		Long: `Asks the run that holds the job's lock to stop. It is told with its next
renewal, and a tick that is not done by then stays undone, for the next one to
cover. To keep the job from running again, pause it first.`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.changeHolder(cmd, args, func(client *operator.Client, seen control.State, holder string) (operator.Changed, error) {
				if err := t.confirm(cmd.Context(), "This stops the run of "+args[0]+": "+holder, yes); err != nil {
					return operator.Changed{}, err
				}
				return client.Stop(cmd.Context(), seen, t.who())
			})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}

func newRelease(t *target) *cobra.Command {
	var yes, force bool
	var reason string
	cmd := &cobra.Command{
		Use:   "release JOB --reason TEXT",
		Short: "free the lock of a holder that is certainly dead",
		Long: `Frees the lock of a holder that is dead, so that the next run need not watch it
for its whole lease. It is for long leases, which a run may not have the time
to watch.

A holder that gave a sign of life within half of its lease is left alone. If
you have ended it yourself, --force frees its lock at once. One that lives
after all works beside its successor until its next renewal, and only resources
that check the fencing token are safe from it.`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason == "" {
				return errors.New("why? Add --reason, which goes on record")
			}
			return t.changeHolder(cmd, args, func(client *operator.Client, seen control.State, holder string) (none operator.Changed, err error) {
				if !force {
					sign, err := client.Lives(cmd.Context(), seen)
					if err != nil {
						return none, err
					}
					if sign != "" {
						text := fmt.Sprintf("%s %s: stop it with `%s`, or add --force if you have ended it yourself", holder, sign, t.typed("stop", args[0]))
						return none, t.unchanged(cmd, operator.Changed{Job: args[0], Text: text})
					}
				}
				if err := t.confirm(cmd.Context(), fmt.Sprintf("This takes the lock of %s from %s, which must be dead", args[0], holder), yes); err != nil {
					return none, err
				}
				return client.Release(cmd.Context(), seen, t.who(), reason)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", fmt.Sprintf("`text` for the record, up to %d bytes; required", control.MaxReason))
	cmd.Flags().BoolVar(&force, "force", false, "you know that the holder is dead, although it was heard of a moment ago")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}

// changeHolder changes the run that holds the lock of a job. holder names it, and says since
// when it is there. If nobody holds the lock, the error says so.
func (t *target) changeHolder(cmd *cobra.Command, args []string, apply func(client *operator.Client, seen control.State, holder string) (operator.Changed, error)) error {
	client, jobs, err := t.jobs(cmd, args)
	if err != nil {
		return err
	}
	seen, err := client.Look(cmd.Context(), args[0])
	if err != nil {
		return err
	}
	if !seen.Held() {
		similar := client.Similar(cmd.Context(), seen)
		text := fmt.Sprintf("nobody holds the lock of %s: there is nothing to %s", args[0], cmd.Name())
		if no := client.NoLock(similar); no != "" {
			text += ". " + no
		}
		return t.unchanged(cmd, operator.Changed{Job: args[0], Text: text, Near: similar})
	}
	return t.change(jobs, func(j manifest.Job) (operator.Changed, error) {
		return apply(client, seen, show.In(operator.Zone(j)).Holder(seen))
	})
}

// unchanged answers that a command changed nothing: to programs in the form of a change, to
// people as an error.
func (t *target) unchanged(cmd *cobra.Command, c operator.Changed) error {
	if !t.json {
		return &exitError{exitFailed, errors.New(c.Text)}
	}
	c.Control = events.Control(cmd.Name())
	return errors.Join(&exitError{code: exitFailed}, show.JSON(t.Out, map[string]any{"jobs": []operator.Changed{c}}))
}
