package reconcile

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// continuePartitions invokes each unfinished partition that is due for another attempt. If the
// parameter named only is not nil, all other partitions are ignored. It records completed
// partitions on the job's item and returns the updated progress.
func (r *Reconciler) continuePartitions(ctx context.Context, j Job, p wire.Progress, why prompt, only *int) (wire.Progress, error) {
	var noted atomic.Bool
	err := wire.EachPartition(p.Cursor.Open.Count, func(partition int) error {
		ignored := only != nil && *only != partition
		if p.Cursor.Open.Done[partition] || ignored {
			return nil
		}

		name := job.PartitionLock(j.Name, partition)
		item, err := r.store.Get(ctx, name)
		if err != nil {
			return err
		}
		t := target{name: name, item: item, tick: events.Tick{Partitioned: true, Partition: partition}}
		t.lock, err = wire.ReadLock(r.store.Locks, name, item)
		if err != nil {
			return err
		}

		if t.phase(p, time.Now()) == phase.Done { // the closing run takes over from a dead holder
			noted.Store(true)
			return r.store.NoteDone(ctx, j.Name, p.Cursor.Tick, partition)
		}
		return r.attempt(ctx, j, p, t, why)
	})
	if err != nil || !noted.Load() {
		return p, err
	}

	// Read again, because other partitions may have finished at the same time.
	return r.load(ctx, j, nil)
}

// awaitsPartitions reports whether the job's tick has partitions that are not yet recorded as
// done.
func awaitsPartitions(p wire.Progress) bool {
	return slices.Contains(p.Cursor.Open.Done[:p.Cursor.Open.Count], false)
}
