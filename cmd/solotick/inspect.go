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
)

func newWhy(t *target) *cobra.Command {
	var at string
	cmd := &cobra.Command{
		Use:   "why JOB",
		Short: "tell why a job did not run, and what to do",
		Long: `Tells in one sentence why a job did not run the last time it was due, or at
another time, and what to type next. Of a job without a known schedule it tells
how the last run ended. It looks at the lock's item, the history and the
dead-letter queues, which stay as they are.

Exit code 1 means that the tick was not run and nobody is at it.`,
		Example: "  solotick --stack solotick-prod why nightly-report --at 02:00",
		Args:    oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, err := t.connect(cmd.Context())
			if err != nil {
				return err
			}
			answer, err := client.Why(cmd.Context(), args[0], at, t.typed)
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
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "when it was due: a `time` such as 02:00, yesterday or '2h ago'")
	return cmd
}

func newStatus(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "status [JOB...]",
		Short: "show what the jobs do, who holds their locks and since when",
		Long: `Shows what the jobs do now: who holds the lock and since when, which tick was
completed last, when the next is due, who paused it, and how many ticks lie in
the dead-letter queues. With one job it shows all that is known of it.

"silent" is a holder that should have renewed its lease by now, and "dead" one
that was silent for its whole lease, or that was killed while somebody waited
for it. A run takes over once it has seen that silence itself.

With --table, a name that no lock has is sought among the others, which reads up
to 1 MB of the table, 128 read units.`,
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
		Short: "show what happens to the jobs, as it happens",
		Long: `Shows what the jobs do, and then a line for each change: who takes the lock,
how a run ends, which tick is completed, who pauses the job. It reads each
lock's item again and again, one read unit a time, until Ctrl-C. With --json
each change is a line.`,
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if every < 100*time.Millisecond {
				return fmt.Errorf("--every is %s: expected 100ms or more", every)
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
					_ = show.JSONLine(t.Out, c) // run reports it
					return
				}
				t.screen().Say(fmt.Sprintf("%s  %s  %s", c.At.Format(time.TimeOnly+" MST"), c.Job, c.Text))
			})
			return nil // Ctrl-C is how it ends
		},
	}
	lengthFlag(cmd.Flags(), &every, "every", 2*time.Second, "`duration` between polls")
	return cmd
}

func newHistory(t *target) *cobra.Command {
	var from, to string
	var limit int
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
				return fmt.Errorf("--limit is %d: expected how many entries, or 0 for all", limit)
			}
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			q, zone := history.Query{Limit: limit}, operator.Zone(jobs[0])
			if q.From, q.To, err = when.Range(from, to, zone, time.Now()); err != nil {
				return err
			}
			entries := client.History(cmd.Context(), args[0], q)
			if t.json {
				return show.JSONList(t.Out, "entries", entries, func(n int) map[string]any {
					answer := map[string]any{"job": args[0]}
					if n == 0 {
						if similar := client.SimilarTo(cmd.Context(), args[0]); similar != nil {
							answer["near"] = similar
						}
					}
					return answer
				})
			}
			if n, err := operator.PrintHistory(t.screen(), entries, zone); n > 0 || err != nil {
				return err
			}
			text := "Nothing is on record of " + args[0]
			if !q.From.IsZero() {
				text += " from " + show.Moment(q.From, zone)
			}
			if !q.To.IsZero() {
				text += " to " + show.Moment(q.To, zone)
			}
			t.screen().Say(strings.TrimSpace(text + ". " + client.NoLock(client.SimilarTo(cmd.Context(), args[0]))))
			return nil
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 20, "maximum `number` of entries; 0 lists all")
	timeFlag(cmd.Flags(), &from, "from", "oldest `time`, such as yesterday or 2h")
	timeFlag(cmd.Flags(), &to, "to", "newest `time`; a day counts as a whole")
	return cmd
}
