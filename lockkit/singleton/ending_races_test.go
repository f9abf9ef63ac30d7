package singleton_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestManualRunOfQueueJobReleasesLock(t *testing.T) {
	for name, pending := range map[string]av{
		"empty queue":            nil,
		"superseded tick queued": n(raceTick(0).Add(-time.Hour).UnixMilli()),
	} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				res, err := q.invoke(q.process("a"), q.job, events.Tick{}, func(context.Context, *singleton.Run) error {
					q.put(lockkit.Item{"pending": pending})
					return nil
				})

				q.want(res, err, singleton.Completed)
				q.wantEmptyQueue()
			})
		})
	}
}

func TestHandoverIgnoresControlsThatNoLongerApply(t *testing.T) {
	for name, change := range map[string]func(token int64) lockkit.Item{
		"pause expired": func(int64) lockkit.Item {
			return lockkit.Item{"paused": wire.Pause{ID: "p", Until: time.Now().Add(-time.Second)}.Value()}
		},
		"pause expires now": func(int64) lockkit.Item {
			return lockkit.Item{"paused": wire.Pause{ID: "p", Until: time.Now()}.Value()}
		},
		"earlier holder stopped": func(token int64) lockkit.Item {
			return lockkit.Item{"stop": wire.Stop{Token: token - 1, By: "jane"}.Value()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				res, err := q.invoke(q.process("a"), q.job, q.scheduled(0), func(ctx context.Context, run *singleton.Run) error {
					q.put(lockkit.Item{"pending": n(q.due.Add(time.Second).UnixMilli())})
					q.put(change(run.Token()))
					return q.work(0)(ctx, run)
				})

				q.want(res, err, singleton.Completed)
				q.covered(interval{-time.Minute, 0}, interval{0, time.Second})
				q.requests("WwWW") // acquire, rejected release, handover, release
			})
		})
	}
}

func TestCommitNoticesChangeOfCompletedTick(t *testing.T) {
	completed := func(second int) av { return n(raceTick(second).UnixMilli()) }
	for name, c := range map[string]struct {
		seen, now av
		applied   bool
	}{
		"older tick completed":  {now: completed(4), applied: true},
		"same tick completed":   {now: completed(5)},
		"invalid tick repaired": {seen: s("yesterday"), now: completed(6)},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.put(lockkit.Item{"_type": s("LOCK"), "fence": n(7), "tick": c.seen})

				var committed error
				tick := events.Tick{Time: raceTick(5), Force: true} // only a forced run accepts an invalid tick
				_, _ = w.invoke(w.process("a"), spec, tick, func(ctx context.Context, run *singleton.Run) error {
					w.put(lockkit.Item{"tick": c.now})
					committed = run.Commit(ctx)
					return committed
				})

				if (committed == nil) != c.applied {
					w.Errorf("Commit returned %v, want success = %t", committed, c.applied)
				}
				if applied := w.item()["step"] != nil; applied != c.applied {
					w.Errorf("transaction applied = %t, want %t", applied, c.applied)
				}
			})
		})
	}
}
