package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newStatus(t *target) *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "status [JOB...]",
		Short: "show the health and state of jobs",
		Long: `Shows each job's lock holder, last completed tick, next tick, pause state and
number of dead letters. Specify a single job to see full details.

In a terminal, the table shows each job's health, with the worst jobs first.
With --check, the exit code is 1 if a job is blocked, overdue, failing,
disabled, waiting, unpaused, missed, incomplete, bypassed or unknown. See
docs/concepts.md#health.

The state "silent" means that the holder has missed a heartbeat. The state
"dead" means that the holder's lease has expired or the holder is known to have
crashed. The next run then waits for one lease duration and takes over.

With --table and no names, the command lists up to 1,000 locks, held ones first.
It scans at most 10 MB of the table, for about 1,280 read units. A partial list
prints a warning, sets "partial" in the JSON output, and fails --check. A "plain
lock" has been acquired, but never by a job. It is failing if its lease expired
over a minute ago and no process has taken over. Pass lock names with --check,
or one abandoned lock fails the check.

If a named lock is not found, solotick scans the table for similar names. That
scan costs at most 128 read units.`,
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if t.table != "" && len(args) == 0 {
				return t.listLocks(cmd.Context(), check)
			}

			client, jobs, err := t.selectJobs(cmd, args, true)
			if err != nil {
				return err
			}
			all, warnings, err := status.Read(cmd.Context(), client, jobs)
			if err != nil {
				return err
			}

			activity := ""
			if len(all) == 1 { // a table of several jobs can shorten this text
				activity = all[0].Activity()
			}
			t.warnOfProblems(client, activity)
			if t.table != "" {
				warnings = append(warnings, status.ScheduleWarnings(all)...)
			}
			for _, text := range append(warnings, client.TopicWarnings(cmd.Context())...) {
				t.warn(text)
			}

			unhealthy := status.Unhealthy(all)
			if t.json {
				err = show.JSON(t.Out, map[string]any{"jobs": all})
			} else {
				t.printStatus(all, unhealthy)
			}
			if err == nil && check && len(unhealthy) > 0 {
				return &exitError{exitFailed, errors.New("found problems in " + status.Total(unhealthy))}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "exit with 1 if a job is unhealthy")
	return cmd
}

func (t *target) printStatus(all, unhealthy []status.Status) {
	status.Print(t.screen(), status.WithCommands(all, t.commandLine))
	switch {
	case len(all) == 1 && all[0].HasProblem(): // the lock stores only the start of an error, so its advice may be missing
		unhealthy = all
	case len(all) == 1 || t.Width == 0 || len(unhealthy) == 0:
		return
	}
	t.screen().Println("For details and next steps, run:")
	t.screen().PrintCommand(t.commandLine("why", unhealthy[0].Job))
}
