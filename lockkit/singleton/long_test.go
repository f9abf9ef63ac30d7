package singleton_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestOldFormatCursorIsContinued(t *testing.T) {
	for name, r := range records(t) {
		for partitions := range 2 {
			inRecord(t, r.Died, func(w *world) {
				long := job.Spec{Name: spec.Name, Timeout: spec.Timeout, FinishWithin: time.Hour, Partitions: partitions}
				was, queue := left(w.item()), []events.Tick{at(died)}
				observer := reconcile.New(w.process("observer").locks, reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
					queue = append(queue, tick)
					return nil
				}), 0)
				var cursors []string
				for ; len(queue) > 0; queue = queue[1:] {
					_, err := w.invoke(w.process("new"), long, queue[0], func(ctx context.Context, run *singleton.Run) error {
						if run.Tick.Equal(died) && runtest.Since(run).Equal(midnight) {
							cursors = append(cursors, run.Cursor)
						}
						return pages(2, 1, yields)(ctx, run)
					})
					if err == nil {
						err = observer.Check(w.Context(), reconcile.JobOf(long), time.Time{})
					}
					if err != nil {
						w.Fatal(err)
					}
				}
				if !slices.Equal(cursors, []string{was.cursor, "1"}) || !w.doneTick().Equal(was.newest) {
					w.Errorf("%s, %d partitions: cursors %q, completed %s", name, partitions, cursors, w.doneTick())
				}
			})
		}
	}
}

func TestEarlyTickIsNotRecorded(t *testing.T) {
	inWorld(t, func(w *world) {
		long := job.Spec{Name: spec.Name, Timeout: spec.Timeout, FinishWithin: time.Hour}
		res, err := w.invoke(w.behind(-time.Hour), long, w.scheduled(0), mustNotRun(t))
		if err == nil || res.Outcome != "" || w.item() != nil {
			t.Errorf("%+v, %v, item %v", res, err, w.item())
		}
	})
}

// The expected hashes are the first four bytes of the SHA-256 test vectors for "" and "abc".
func TestOwnsUsesTheDocumentedHash(t *testing.T) {
	for key, hash := range map[string]int64{"": 0xe3b0c442, "abc": 0xba7816bf} {
		for count := 1; count <= job.MaxPartitions; count++ {
			for p := range count {
				run := singleton.Run{Partition: p, Partitions: count}
				if got := run.Owns(key); got != (hash%int64(count) == int64(p)) {
					t.Fatalf("partition %d of %d owns %q: %t", p, count, key, got)
				}
			}
		}
	}
}

// The outage outlasts the retries of a single read, but not the time for which a run contends.
func TestAdmissionRetriesThroughOutage(t *testing.T) {
	for kind, outage := range map[locktest.FaultKind]time.Duration{
		locktest.FaultFailBefore: 5 * time.Second,
		locktest.FaultBlackHole:  14 * time.Second,
	} {
		inWorld(t, func(w *world) {
			end := time.Now().Add(outage)
			during := func(locktest.FaultRequest) bool { return time.Now().Before(end) }
			w.db.Inject(locktest.Fault{Operation: "GetItem", Count: -1, Kind: kind, Match: during})
			long := job.Spec{Name: spec.Name, Timeout: spec.Timeout, FinishWithin: time.Hour}
			res, err := w.invoke(w.process("a"), long, w.scheduled(0), returnsNil)
			w.want(res, err, singleton.Completed)
		})
	}
}
