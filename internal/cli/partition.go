package cli

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/runner/control"
)

func partitionFlag(cmd *cobra.Command) {
	cmd.Flags().Int("partition", 0, "select the partition with this `number`, starting at 0")
}

// selectLock returns the partition lock that --partition selects, or else the job's lock.
func selectLock(cmd *cobra.Command, job control.State) (control.State, error) {
	if !cmd.Flags().Changed("partition") {
		return job, nil
	}
	index, err := cmd.Flags().GetInt("partition")
	if err != nil {
		return job, err
	}
	p, err := change.PartitionOf(job, index)
	if err == nil && p.Status == control.PartitionDone {
		err = fmt.Errorf("invalid --partition %d: the partition is already done", index)
	}
	return p.State, err
}

// lockToEdit returns the lock that the progress command changes.
func (t *target) lockToEdit(cmd *cobra.Command, job control.State, f progressFlags) (control.State, error) {
	lock, err := selectLock(cmd, job)
	unfinished := slices.ContainsFunc(lock.Partitions, func(p control.Partition) bool { return p.Status != control.PartitionDone })
	switch {
	case err != nil:
	case f.clearCursor && len(job.Partitions) == 1 && job.Partitions[0].State.Cursor == "" && !lock.Held():
		return job, nil // A cursor saved before the job was partitioned is stored on the job's own lock.
	case unfinished && (f.clearCursor || f.skipItem || f.cursor != ""):
		err = fmt.Errorf("missing --partition: the partitions of %s have separate cursors; see `%s`", job.Job, t.commandLine("status", job.Job))
	}
	return lock, err
}

// heldLock returns the selected lock if it is held, or else the first held lock of an unfinished
// partition. If no lock is held, it returns the selected lock. For a partition, it also returns the
// --partition flag to use in a suggested command.
func heldLock(cmd *cobra.Command, selected control.State) (lock control.State, flags []string) {
	if cmd.Flags().Changed("partition") {
		return selected, []string{"--partition", cmd.Flag("partition").Value.String()}
	}
	for _, p := range selected.Partitions {
		if !selected.Held() && p.State.Held() && p.Status != control.PartitionDone {
			return p.State, []string{"--partition", strconv.Itoa(p.Index)}
		}
	}
	return selected, nil
}
