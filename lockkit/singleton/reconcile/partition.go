package reconcile

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// continuePartitions continues all partitions of an open tick. If the only argument is not nil,
// it selects a single partition. It records completed partitions on the job's item and returns
// the resulting progress.
func (r *Reconciler) continuePartitions(ctx context.Context, j Job, p wire.Progress, only *int) (wire.Progress, error) {
	var noted atomic.Bool
	err := wire.EachPartition(p.Cursor.Open.Count, func(partition int) error {
		if p.Cursor.Open.Done[partition] || only != nil && *only != partition {
			return nil
		}
		name := job.PartitionLock(j.Name, partition)
		item, err := r.store.Get(ctx, name)
		if err != nil {
			return err
		}
		if wire.Completed(item, p.Cursor.Tick) {
			noted.Store(true)
			return r.store.NoteDone(ctx, j.Name, p.Cursor.Tick, partition)
		}
		return r.attempt(ctx, j, p, name, item, events.Tick{Partitioned: true, Partition: partition})
	})
	if err != nil || !noted.Load() {
		return p, err
	}
	// Read again, because other partitions may have finished at the same time.
	return r.load(ctx, j, time.Time{})
}

// awaitsPartitions reports whether a tick is open and not yet known to be ready for closing.
func awaitsPartitions(p wire.Progress) bool {
	return slices.Contains(p.Cursor.Open.Done[:p.Cursor.Open.Count], false)
}
