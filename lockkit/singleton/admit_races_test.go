package singleton_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// racing returns a process that calls race just before its second UpdateItem request. The first
// request records the tick of a job with FinishWithin. For other jobs, it tries to acquire the lock.
func (w *world) racing(race func()) *process {
	var updates atomic.Int64
	w.Cleanup(func() {
		if updates.Load() < 2 {
			w.Error("the run ended before the race")
		}
	})

	p := w.process("")
	p.locks, _ = lockkit.New(beforeUpdate{p, func() {
		if updates.Add(1) == 2 {
			race()
		}
	}}, table)
	return p
}

var onePartition = job.Spec{Name: spec.Name, Timeout: spec.Timeout, FinishWithin: time.Hour, Partitions: 1}

// finishPartition opens the first tick and runs its partition, so that the next run closes the tick.
func (w *world) finishPartition() {
	w.Helper()
	res, err := w.invoke(w.process("a"), onePartition, w.scheduled(0), sleepsFor(0))
	w.want(res, err, singleton.Continued)

	partition := events.Tick{Time: w.due, Source: events.KindContinuation, Partitioned: true}
	if _, err := w.invoke(w.process("a"), onePartition, partition, sleepsFor(0)); err != nil {
		w.Fatal(err)
	}
}

// wantTickLeftOpen delivers a tick, and checks that the run leaves all work to other runs.
func (w *world) wantTickLeftOpen(p *process, tick events.Tick) {
	w.Helper()
	res, err := w.invoke(p, onePartition, tick, sleepsFor(0))
	if done := w.doneTick(); !done.IsZero() {
		w.Errorf("tick %s is completed", done)
	}
	w.want(res, err, singleton.Queued)
}

func TestDuplicateDeliveryDoesNotCloseTickThatJustOpened(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.racing(func() {
			res, err := w.invoke(w.process("b"), onePartition, w.scheduled(0), mustNotRun(t))
			w.want(res, err, singleton.Continued)
		})

		w.wantTickLeftOpen(p, w.scheduled(0))
	})
}

func TestRunClosesOnlyTickWhosePartitionsItVerified(t *testing.T) {
	for name, offset := range map[string]time.Duration{"older tick opens": -time.Second, "newer tick opens": time.Second} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.finishPartition()
				p := w.racing(func() {
					cursor, _ := wire.ReadCursor(w.item())
					cursor.Tick = w.due.Add(offset)

					// Other runs also raise the token. A token below the partition's would reject the acquire by itself.
					w.put(lockkit.Item{"cursor": cursor.Value(), "fence": n(cursor.Open.Floor + 10)})
				})

				w.wantTickLeftOpen(p, w.scheduled(time.Second))
			})
		})
	}
}

func TestClosingRunYieldsToRunThatCollectedSkippedItems(t *testing.T) {
	inWorld(t, func(w *world) {
		w.finishPartition()
		skips := wire.Skips{Tick: w.due, Total: 1}.Value()
		key, _ := w.process("a").locks.Key(job.PartitionLock(spec.Name, 0))
		partition := w.db.Item(table, key)
		partition["skipped"] = skips
		if err := w.db.Put(table, partition); err != nil {
			w.Fatal(err)
		}

		p := w.racing(func() { w.put(lockkit.Item{"skipped": skips}) })
		w.wantTickLeftOpen(p, w.scheduled(time.Second))
	})
}

func TestStopAfterAdmissionPreventsRun(t *testing.T) {
	inWorld(t, func(w *world) {
		long := job.Spec{Name: spec.Name, Timeout: spec.Timeout, FinishWithin: time.Hour}
		p := w.racing(func() {
			if err := control.New(w.process("b").locks).StopTick(w.Context(), spec.Name, "operator"); err != nil {
				w.Error(err)
			}
		})

		res, err := w.invoke(p, long, w.scheduled(0), mustNotRun(t))
		w.want(res, err, singleton.Stopped)
	})
}
