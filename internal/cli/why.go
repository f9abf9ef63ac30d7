package cli

import (
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/ops/diagnose"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newWhy(t *target) *cobra.Command {
	var at string
	cmd := &cobra.Command{
		Use:   "why JOB",
		Short: "explain why a job did not run",
		Long: `Explains why a job did not run when it was due, and suggests what to do next. If
the job's schedule is unknown, it explains the last run instead. It reads the
lock, history and dead-letter queues without changing them.

Exit code 1 means that the tick is neither completed nor running. A closed tick
gives 0 if the job needs no action. For a plain lock, which no job has used, 1
means that the lock is free or its holder seems dead.`,
		Example: "  solotick --stack solotick-prod why nightly-report --at 02:00",
		Args:    oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := strings.TrimSuffix(args[0], discovery.UnlockedSuffix) // as in the alert's command
			client, jobs, err := t.selectJobs(cmd, []string{name}, true)
			if err != nil {
				return err
			}

			for _, text := range client.TopicWarnings(cmd.Context()) {
				t.warn(text)
			}

			var warnings sync.Once
			return t.each(jobs, func(j catalog.Job) error {
				result, err := diagnose.Why(cmd.Context(), client, j.Spec.Name, at, t.commandLine)
				warnings.Do(func() { t.warnOfProblems(client, result.Text) })
				if err != nil {
					return err
				}

				if t.json {
					if err := show.JSON(t.Out, result); err != nil {
						return err
					}
				} else {
					result.Print(t.screen())
				}
				if !result.Settled() {
					return &exitError{code: exitFailed}
				}
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "explain the tick at this `time` (default: the most recent tick)")
	return cmd
}
