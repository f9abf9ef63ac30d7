package observer_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Partition 1 commits, sends a fenced write and stalls. No later run takes its lock.
func TestStalePartitionCannotWriteAfterTickEnds(t *testing.T) {
	t.Parallel()
	const stall = 20 * time.Minute
	for name, skip := range map[string]bool{"closed": false, "skipped": true} {
		t.Run(name, func(t *testing.T) {
			work := func(ctx context.Context, run *singleton.Run) error {
				if run.Partition == 0 && skip {
					return errDown
				}
				if err := run.Commit(ctx); err != nil || run.Partition == 0 {
					return err
				}
				simulation.ProcessOf(ctx).Stall(stall)
				return run.Write(ctx, increment("stale"))
			}
			inStack(t, function{spec: nightly(time.Hour, 2), work: work}, func(s *stack) {
				if until(10 * time.Minute); skip {
					_, err := s.controls.Skip(s.Context(), s.look(), night)
					s.Must(s.operated(events.ControlSkip, err))
				}
				if !s.completed(0) {
					s.Fatal("the tick still waits for the stalled partition")
				}
				if until(stall + time.Minute); s.counter("stale") > 0 {
					s.Error("the partition's write was applied after its tick was completed")
				}
			})
		})
	}
}

func TestFinalHandlerWaitsForPartitionsThatWriteAfterCommit(t *testing.T) {
	t.Parallel()
	var working atomic.Int32
	work := func(ctx context.Context, run *singleton.Run) error {
		working.Add(1)
		defer working.Add(-1)
		return errors.Join(run.Commit(ctx), sleep(ctx, time.Duration(run.Partition)*4*time.Minute), run.Write(ctx, increment("summaries")))
	}
	final := func(context.Context, *singleton.Run) error {
		if n := working.Load(); n > 0 {
			t.Errorf("the final handler started while %d partitions were running", n)
		}
		return nil
	}
	inStack(t, function{spec: nightly(time.Hour, 2), work: work, final: final}, func(s *stack) {
		s.Go(func() { // a repeated delivery must wait too
			until(2 * time.Minute)
			s.run(singletontest.At(night))
		})
		if !s.completes(0, 5*time.Minute) || s.counter("summaries") != 2 {
			s.Errorf("completed: %t, with %d of 2 summaries", s.completed(0), s.counter("summaries"))
		}
	})
}

// A repeated delivery reads the job's item before the tick opens, and acquires the lock afterward.
func TestRepeatedDeliveryDoesNotCloseOpenTick(t *testing.T) {
	t.Parallel()
	inStack(t, function{spec: nightly(time.Hour, 2), work: paged(3, time.Minute)}, func(s *stack) {
		until(0)
		s.DB.Inject(dynamotest.Fault{Operation: "UpdateItem", Kind: dynamotest.FaultDelay, Wait: 2 * time.Second, Match: func(r dynamotest.FaultRequest) bool {
			return strings.Contains(string(r.Body), lockitem.AttrLease)
		}})
		if res, _ := s.run(singletontest.At(night)); s.completed(0) {
			s.Fatalf("outcome %s: the tick is completed, but no partition has written a page", res.Outcome)
		}
		s.completes(0, 5*time.Minute)
		s.wantPages(0, 3, 1)
	})
}

// A resource has seen a higher token than the lock has, as after a restore.
func TestRaisedTokenReachesPartitionsOfOpenTick(t *testing.T) {
	t.Parallel()
	const token = 1_000_000_000_000_000
	work := func(_ context.Context, run *singleton.Run) error {
		if run.Token() < token {
			return errors.New("stale token")
		}
		return nil
	}
	inStack(t, function{spec: nightly(time.Hour, 2), work: work}, func(s *stack) {
		until(5 * time.Minute)
		_, err := s.DB.Client().UpdateItem(s.Context(), &dynamodb.UpdateItemInput{
			TableName: new(installation.Name), Key: simulation.LockKey(jobName),
			UpdateExpression: new("SET fence = :token"), ExpressionAttributeValues: lockkit.Item{":token": attribute.Number(token)},
		})
		s.Must(err)
		if !s.completes(0, 20*time.Minute) {
			s.Errorf("partitions: %s", s.look().PartitionSummary())
		}
	})
}

// The rerun starts while the second tick is stopped. The third tick arrives during the rerun.
func TestRerunAndScheduledTicksKeepSeparateCursors(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const pages = 12
	for name, id := range map[string]string{"with an ID": "backfill", "without an ID": ""} {
		t.Run(name, func(t *testing.T) {
			inStack(t, function{spec: hourly(time.Hour, 0), work: paged(pages, time.Minute)}, func(s *stack) {
				until(63 * time.Minute)
				s.Must(s.stopTick())
				until(115 * time.Minute)
				rerun := events.Tick{Time: night, Since: night.Add(-time.Hour), Force: true, Rerun: id}
				for res, _ := s.run(rerun); res.Outcome != singleton.Completed; res, _ = s.run(rerun) {
					if time.Sleep(time.Minute); elapsed() > 170*time.Minute {
						s.Fatalf("the rerun did not finish: its last outcome is %s", res.Outcome)
					}
				}
				s.completes(2*time.Hour, 175*time.Minute)
				s.wantPages(0, pages, 2)
				s.wantPages(time.Hour, pages, 1)
				s.wantPages(2*time.Hour, pages, 1)
			})
		})
	}
}

// Transactions hold the lock items half of the time.
func TestStopSucceedsWhileJobWritesCheckpoints(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	const hold = 50 * time.Millisecond
	for _, partitions := range []int{0, 3} {
		random := rand.New(rand.NewPCG(1, 0))
		inStack(t, function{spec: nightly(time.Hour, partitions), work: paged(1_000_000, hold)}, func(s *stack) {
			held := conflicts.Block(s.DB, hold)
			until(3 * time.Second)
			for range 10 {
				time.Sleep(time.Duration(random.Int64N(int64(4 * hold))))
				s.Must(s.stopTick())
				time.Sleep(time.Second)
				for _, inv := range s.invokedSince(0) {
					if !inv.Ended() {
						s.Fatalf("%d partitions: an invocation is still running after the stop", partitions)
					}
				}
				s.Must(s.operated(events.ControlResume, s.controls.Renew(s.Context(), jobName)))
				time.Sleep(2 * time.Second)
			}
			if held.Rejected() == 0 {
				s.Error("no write met a conflict")
			}
		})
	}
}

// An older tick starts to wait just before the lock is released, between two attempts of a newer tick.
func TestTickOrderHonorsWaiterThatJustArrived(t *testing.T) {
	t.Parallel()
	for release := 20 * time.Second; release < 30*time.Second; release += time.Second {
		var mu sync.Mutex
		var order []time.Duration
		work := func(ctx context.Context, run *singleton.Run) error {
			mu.Lock()
			order = append(order, run.Tick.Sub(night))
			mu.Unlock()
			return sleep(ctx, release-elapsed())
		}
		inStack(t, function{spec: job.Spec{Schedule: "rate(1 day)", Policy: job.Wait}, work: work, ordered: true}, func(s *stack) {
			until(2 * time.Second)
			s.send(singletontest.At(night.Add(2 * time.Second)))
			until(release - 100*time.Millisecond)
			res, err := s.run(singletontest.At(night.Add(time.Second)))
			if res.Outcome != singleton.Completed || !s.completes(2*time.Second, time.Minute) {
				s.Errorf("released at %s: the older tick ended as %s (%v); ticks ran in the order %v", release, res.Outcome, err, order)
			}
		})
	}
}

// Two deliveries of a tick and a newer tick are waiting. The first delivery to run fails.
func TestTickOrderKeepsRepeatedDeliveryOfFailedTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for takes := 20 * time.Second; takes < 30*time.Second; takes += time.Second {
		var calls atomic.Int32
		var ran atomic.Bool
		work := func(ctx context.Context, run *singleton.Run) error {
			if run.Tick.Equal(night.Add(time.Second)) {
				if calls.Add(1) == 1 {
					return errors.Join(sleep(ctx, takes), errDown)
				}
				ran.Store(true)
			}
			return sleep(ctx, 20*time.Second)
		}
		inStack(t, function{spec: job.Spec{Schedule: "rate(1 day)", Policy: job.Wait}, work: work, ordered: true}, func(s *stack) {
			for i, tick := range []time.Duration{time.Second, time.Second, 2 * time.Second} {
				until(time.Duration(2+2*i) * time.Second)
				s.send(singletontest.At(night.Add(tick)))
			}
			if !s.completes(2*time.Second, 3*time.Minute) || !ran.Load() {
				s.Errorf("after a failure at %s, the newer tick overtook the second delivery", takes)
			}
		})
	}
}
