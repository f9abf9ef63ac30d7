package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
)

func newRelease(t *target) *cobra.Command {
	var yes, force bool
	var reason string
	cmd := &cobra.Command{
		Use:   "release JOB --reason TEXT",
		Short: "release the lock of a crashed run",
		Long: `Releases the lock of a crashed run, so that the next run does not have to wait
for the lease to expire.

If the last heartbeat is less than half a lease duration old, the run may still
be alive, and --force is required. After a forced release, a live run continues
until its next heartbeat. Its writes are rejected only by resources that check
the fencing token.`,
		Args: oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason == "" {
				return errors.New("missing --reason: explain why you are releasing the lock")
			}
			releasable := func(s control.State) (control.State, bool, error) {
				lock, err := selectLock(cmd, s)
				if held, _ := heldLock(cmd, lock); held.Job != lock.Job {
					err = fmt.Errorf("missing --partition: the partitions of %s have separate locks (%s); see `%s`", s.Job, s.PartitionSummary(), t.commandLine("status", s.Job))
				}
				return lock, lock.Held(), err
			}
			return t.changeHolder(cmd, args, releasable, func(client *operator.Client, j catalog.Job, state control.State, holder string) (none change.Changed, err error) {
				if !force {
					evidence, err := change.LivenessReason(cmd.Context(), client, state)
					if err != nil {
						return none, err
					}
					if evidence != "" {
						text := fmt.Sprintf("%s %s: %s, or add --force if you know that it is dead", holder, evidence, t.howToStop(args[0], state))
						return none, t.unchanged(cmd, change.Changed{Job: args[0], Text: text})
					}
				}
				if err := t.confirm(cmd.Context(), fmt.Sprintf("This releases the lock of %s, held by %s. Make sure that the holder is no longer running", state.Job, holder), yes); err != nil {
					return none, err
				}
				return change.Release(cmd.Context(), client, j, state, t.operatorName(), reason)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", fmt.Sprintf("`text` to record in the history, up to %d bytes; required", control.MaxReason))
	partitionFlag(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "release the lock even if the holder may still be running")
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}
