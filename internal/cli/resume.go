package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newResume(t *target) *cobra.Command {
	var all, yes bool
	var reason string
	cmd := &cobra.Command{
		Use:   "resume JOB | --all",
		Short: "resume a paused job",
		Long: `Resumes a job, regardless of who paused it, and shows the interval that its next
run will receive. To undo "pause --all" without resuming jobs that were paused
earlier, pass --all and the --reason that you gave to that pause command.

If the job sets FinishWithin, this command also continues an unfinished tick
from its last checkpoint, even if the job is not paused.`,
		Args: jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			prompt := "This resumes " + strings.Join(client.Names(), ", ") + ", regardless of who paused them"
			if reason != "" {
				prompt += ", but only jobs whose pause reason is " + show.Quote(reason)
			}
			if err := t.confirm(cmd.Context(), prompt, yes || !all); err != nil {
				return err
			}
			resumed := 0
			err = t.change(jobs, func(j catalog.Job) (change.Changed, error) {
				done, err := change.Resume(cmd.Context(), client, j, t.operatorName(), reason)
				if done.Changed {
					resumed++
				}
				return done, err
			})
			if err == nil && reason != "" && resumed == 0 {
				return &exitError{exitFailed, errors.New("no job was resumed: no pause matches --reason")}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "resume a job only if its pause reason is this `text`")
	cmd.Flags().BoolVar(&all, "all", false, "resume all jobs")
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}
