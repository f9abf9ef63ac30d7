package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newWatch(t *target) *cobra.Command {
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "watch [JOB...]",
		Short: "print job changes as they happen",
		Long: `Shows the status, then prints a line for each change until you press Ctrl-C.
Each poll costs one read unit per job, plus one per partition of an unfinished
tick.`,
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if every < 100*time.Millisecond {
				return fmt.Errorf("invalid --every %s: must be at least 100ms", every)
			}

			ctx := cmd.Context()
			client, jobs, err := t.jobsWithLost(cmd, args)
			if err != nil {
				return err
			}

			if !t.json {
				all, _, err := status.Read(ctx, client, jobs)
				if err != nil {
					return err
				}
				status.Print(t.screen(), status.WithCommands(all, t.commandLine))
			}

			status.Watch(ctx, client, jobs, every, func(c status.Change) {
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
