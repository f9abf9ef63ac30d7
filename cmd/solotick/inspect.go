package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

func newWhy(t *target) *cobra.Command {
	var at string
	cmd := &cobra.Command{
		Use:   "why JOB",
		Short: "explain why a job did not run",
		Long: `Explains why a job did not run when it was due, and suggests a command. Without
a known schedule, it explains the last run. It reads the lock, history and
dead-letter queues without changing them.

Exit code 1 means that the tick is neither completed nor running.`,
		Example: "  solotick --stack solotick-prod why nightly-report --at 02:00",
		Args:    oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			return t.each(jobs, func(j manifest.Job) error {
				answer, err := client.Why(cmd.Context(), j.Spec.Name, at, t.typed)
				if err != nil {
					return err
				}
				if t.json {
					if err := show.JSON(t.Out, answer); err != nil {
						return err
					}
				} else {
					answer.Print(t.screen())
				}
				if !answer.Reason.Ran() {
					return &exitError{code: exitFailed}
				}
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "due `time` (default: the latest)")
	return cmd
}

func newStatus(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "status [JOB...]",
		Short: "show job states and lock holders",
		Long: `Shows each job's holder, last completed tick, next tick, pause and dead letters.
Name one job for full details.

A "silent" holder has missed a heartbeat. A "dead" holder has an expired lease
or is known to have crashed. The next run waits one lease and takes over.

With --table, an unknown name causes a scan for similar names (at most 128 read
units).`,
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			all, missing, err := client.Status(cmd.Context(), jobs)
			if err != nil {
				return err
			}
			for _, m := range missing {
				t.warn(m)
			}
			if t.json {
				return show.JSON(t.Out, map[string]any{"jobs": all})
			}
			operator.PrintStatus(t.screen(), all)
			return nil
		},
	}
}

func newWatch(t *target) *cobra.Command {
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "watch [JOB...]",
		Short: "print job changes as they happen",
		Long: `Shows the status, then prints a line for each change until Ctrl-C. Each poll
costs one read unit per job and open partition.`,
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if every < 100*time.Millisecond {
				return fmt.Errorf("invalid --every %s: must be at least 100ms", every)
			}
			ctx := cmd.Context()
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			if !t.json {
				all, _, err := client.Status(ctx, jobs)
				if err != nil {
					return err
				}
				operator.PrintStatus(t.screen(), all)
			}
			client.Watch(ctx, jobs, every, func(c operator.Change) {
				if t.json {
					_ = show.JSONLine(t.Out, c) // The run function reports write errors.
					return
				}
				t.screen().Println(fmt.Sprintf("%s  %s  %s", c.At.Format(time.TimeOnly+" MST"), c.Job, c.Text))
			})
			return nil // Ctrl-C is the normal way to exit.
		},
	}
	durationFlag(cmd.Flags(), &every, "every", 2*time.Second, "`duration` between polls")
	return cmd
}

func newHistory(t *target) *cobra.Command {
	var from, to string
	var limit int
	var invocations bool
	cmd := &cobra.Command{
		Use:   "history JOB",
		Short: "list a job's runs and operator actions",
		Long: fmt.Sprintf(`Lists a job's runs and operator actions, newest first. TIME is when the event
happened: for a finished run, when it ended.

--from, --to and --limit select runs by their tick, and --json keeps that order.
A rerun of a tick that is more than %d entries old is listed below its time.

The stack's observer writes the history from the runs' events. A run whose event
was lost is missing here. "solotick status" always shows the last run.`, operator.SortWindow),
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if limit < 0 {
				return fmt.Errorf("invalid --limit %d: expected a positive number, or 0 for all", limit)
			}
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			return t.each(jobs, func(j manifest.Job) (err error) {
				q, zone := history.Query{Limit: limit}, operator.Zone(j)
				if q.From, q.To, err = when.Range(from, to, zone, time.Now()); err != nil {
					return err
				}
				if len(jobs) > 1 && !t.json {
					t.screen().Println(j.Spec.Name + ":")
				}
				return t.printHistory(cmd, client, j.Spec.Name, q, zone, j.Spec.FinishWithin > 0 && !invocations)
			})
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 20, "maximum `number` of entries; 0 lists all")
	cmd.Flags().BoolVar(&invocations, "invocations", false, "list each continuation separately, as --json does")
	timeFlag(cmd.Flags(), &from, "from", "start `time`")
	timeFlag(cmd.Flags(), &to, "to", "end `time`; a date includes the whole day")
	return cmd
}

func (t *target) printHistory(cmd *cobra.Command, client *operator.Client, name string, q history.Query, zone *time.Location, merge bool) error {
	entries := client.History(cmd.Context(), name, q)
	if t.json {
		return show.JSONList(t.Out, "entries", entries, func(n int) map[string]any {
			answer := map[string]any{"job": name}
			if n == 0 {
				if similar := client.SimilarTo(cmd.Context(), name); similar != nil {
					answer["near"] = similar
				}
			}
			return answer
		})
	}
	if merge {
		entries = operator.MergeContinuations(client.History(cmd.Context(), name, history.Query{From: q.From, To: q.To}), q.Limit)
		if s, err := client.Look(cmd.Context(), name); err == nil && s.Chain != nil { // The lock only adds detail.
			t.screen().Println(fmt.Sprintf("Tick %s is unfinished: %s.", show.Moment(s.Chain.Tick, zone), show.Chain(s, client.Now())))
		}
	}
	if n, err := operator.PrintHistory(t.screen(), entries, zone); n > 0 || err != nil {
		return err
	}
	text := "No history for " + name
	if !q.From.IsZero() {
		text += " from " + show.Moment(q.From, zone)
	}
	if !q.To.IsZero() {
		text += " to " + show.Moment(q.To, zone)
	}
	t.screen().Println(strings.TrimSpace(text + ". " + client.NoLock(client.SimilarTo(cmd.Context(), name))))
	return nil
}
