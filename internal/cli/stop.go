package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/plainlock"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newStop(t *target) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "stop JOB",
		Short: "stop the run in progress",
		Long: `Signals the current run to stop at its next heartbeat. The next run's interval
includes the unfinished tick, unless the job is a plain adopted function. To
prevent further runs, pause the job first.

If the job sets FinishWithin, all of its partitions stop too. The job is not
invoked again until the next tick or until you run "solotick resume".`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			stoppable := func(s control.State) (control.State, bool, error) {
				return s, s.Held() || health.LongTickUnfinished(s), nil
			}
			return t.changeHolder(cmd, args, stoppable, func(client *operator.Client, j catalog.Job, state control.State, holder string) (change.Changed, error) {
				if health.PlainLock(j, state) {
					remedy := fmt.Sprintf("to stop %s, terminate its process", holder)
					if health.Holder(state, client.Now()) == phase.Dead {
						release := t.commandLine("release", state.Job, "--reason", "crashed")
						remedy = fmt.Sprintf("%s appears to have crashed; to free the lock, run `%s`", holder, release)
					}
					return change.Changed{}, fmt.Errorf("%w: %s", plainlock.NotAJob(state.Job), remedy)
				}

				if c := state.Chain; c != nil {
					prompt := fmt.Sprintf("This stops tick %s of %s after %s", show.Moment(c.Tick, operator.Zone(j)), state.Job, show.Progress(state, client.Now()))
					if err := t.confirm(cmd.Context(), prompt, yes); err != nil {
						return change.Changed{}, err
					}
					return change.StopTick(cmd.Context(), client, j, state, t.operatorName())
				}
				if err := t.confirm(cmd.Context(), "This stops the run of "+state.Job+": "+holder, yes); err != nil {
					return change.Changed{}, err
				}
				return change.Stop(cmd.Context(), client, state, t.operatorName())
			})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}
