package reconcile_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func checkTick(w *singletontest.World, tick time.Time, pages, partitions int) error {
	if n := counter(w, tick, fmt.Sprint("final of ", partitions)); n != 1 {
		return fmt.Errorf("the final step of tick %s with %d partitions committed %d times", tick, partitions, n)
	}
	return checkPages(w, tick, pages)
}

func TestCostPerPartitionIsConstant(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	requests := map[int]int{}
	for _, count := range []int{10, 100} {
		inStack(t, function{daily(time.Hour, count), step(2 * count), combine}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			time.Sleep(time.Minute)
			s.ok(checkTick(s.World, night, 2*count, count))
			requests[count] = len(s.Requests())
			if got := s.seen().invocations; got != 2*count+2 {
				t.Errorf("%d partitions: %d invocations, want 2 each and 2 for the job", count, got)
			}
			if done := s.events(singleton.Completed); len(done) != 1 || !done[0].Final || done[0].Partitions != count {
				t.Errorf("completed events: %+v", done)
			}
		})
	}
	t.Logf("requests by partition count: %v", requests)
	if requests[100] > 2*10*requests[10] {
		t.Error("requests per partition more than doubled")
	}
}

func TestOpenTickKeepsItsCount(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 0), work: step(10)}, func(_ *testing.T, s *stack) {
		count := 1 // the first tick starts before Partitions is set, so it has one partition
		for i, next := range []int{3, 5, 1, 2} {
			tick := scheduled(time.Duration(i) * time.Minute)
			s.want(tick, singleton.Continued)
			s.update(func() { s.fn.spec.Partitions, s.fn.final = next, combine })
			s.wantCompleted(tick.Time, 40*time.Second)
			s.ok(checkTick(s.World, tick.Time, 10, count))
			count = next
		}
	})
}

func TestDeadPartitionsRecoverWithinOnePeriod(t *testing.T) {
	// The observer first checks the job at 300s. The later stall times test partitions whose
	// last heartbeat is still recent at that check.
	for _, after := range []time.Duration{3 * time.Second, 270 * time.Second, 290 * time.Second} {
		work := func(ctx context.Context, run *singleton.Run) error {
			if left := time.Until(night.Add(after)); left > 0 && run.Partition < 2 {
				p := ctx.Value(processKey{}).(*singletontest.Process)
				time.AfterFunc(left, p.Freeze)
				time.AfterFunc(time.Hour, p.Thaw)
				<-ctx.Done()
				return ctx.Err()
			}
			return step(8)(ctx, run)
		}
		inStack(t, function{daily(time.Hour, 4), work, combine}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			time.Sleep(2 * time.Hour)
			s.ok(checkTick(s.World, night, 8, 4))
			inTime := 0
			for _, e := range s.seen().ended {
				if e.Takeover != nil && e.Began.Sub(night) <= after+overdue.Every+job.DefaultLease {
					inTime++
				}
			}
			if inTime != 2 {
				t.Errorf("killed after %s: %d takeovers started in time, want 2", after, inTime)
			}
		})
	}
}

// uneven completes partitions 0 and 1, fails in partition 2, and is slow in partition 3.
func uneven(ctx context.Context, run *singleton.Run) error {
	return []singleton.Work{step(4), step(4), fails, pages(4, 3*time.Minute)}[run.Partition](ctx, run)
}

func TestStopReachesRunningPartitions(t *testing.T) {
	inStack(t, function{daily(time.Hour, 4), uneven, combine}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		time.Sleep(time.Minute)
		state := s.look()
		if got := state.PartitionSummary(); got != "2 of 4 done, 1 running, 1 failed" || state.Chain.Invocations != 5 {
			t.Errorf("%s, %+v", got, state.Chain)
		}
		if _, err := s.ctl.Skip(t.Context(), state, night); !errors.Is(err, control.ErrChanged) || s.look().Gap != nil {
			t.Errorf("skip with a running partition: %v", err)
		}
		s.ok(s.ctl.StopTick(t.Context(), name, "operator"))
		s.wantInvocations(0, time.Hour)
		if stopped := s.events(singleton.Stopped); len(stopped) != 1 || *stopped[0].Partition != 3 {
			t.Errorf("stopped: %+v", stopped)
		}
		s.update(func() { s.fn.work = step(4) })
		s.ok(s.ctl.Renew(t.Context(), name))
		s.wantInvocations(3, overdue.Every)
		s.ok(checkTick(s.World, night, 4, 4))
	})
}

func TestStopReachesRunThatIsAboutToAcquire(t *testing.T) {
	for partitions := range 2 {
		inStack(t, function{spec: daily(time.Hour, partitions), work: step(4)}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			s.beforeNextAcquire(func() error { return s.ctl.StopTick(t.Context(), name, "operator") })
			if len(s.events(singleton.Stopped)) != 1 || len(s.seen().ended) != 2 {
				t.Errorf("%d partitions: %+v", partitions, s.seen().ended)
			}
		})
	}
}

func TestSkipClosesOpenTickWithoutHandlers(t *testing.T) {
	for applied := 1; applied <= 3; applied++ { // Skip makes three writes; let only this many succeed
		inStack(t, function{daily(time.Hour, 3), uneven, combine}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			time.Sleep(time.Minute)
			heal := s.DB.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultFailBefore, Skip: applied, Count: -1})
			if _, err := s.ctl.Skip(t.Context(), s.look(), night); (err == nil) != (applied == 3) {
				t.Errorf("skip with %d writes: %v", applied, err)
			}
			heal()
			s.wantCompleted(night, overdue.Every)
			if gap := s.look().Gap; gap == nil || !gap.To.Equal(night) || counter(s.World, night, "final of 3") != 0 || s.seen().failures != 1 {
				t.Errorf("skip with %d writes: gap %v, %+v", applied, gap, s.seen().ended)
			}
		})
	}
}

func TestOpenTickRejectsRunsWithoutPartitions(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 3), work: step(3)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		time.Sleep(time.Minute)
		s.want(scheduled(time.Minute), singleton.Continued)
		for _, c := range []struct {
			spec job.Spec
			tick events.Tick
		}{
			{daily(0, 0), scheduled(time.Minute)},
			{daily(time.Hour, 0), scheduled(time.Minute)},
			{daily(time.Hour, 3), events.Tick{}},
			{daily(time.Hour, 3), events.Tick{Time: night, Force: true}},
		} {
			s.update(func() { s.fn.spec = c.spec })
			if _, err := s.run(c.tick); !errors.Is(err, singleton.ErrTickOpen) {
				t.Errorf("%+v: %v", c, err)
			}
		}
		state := s.look()
		_, skipErr := s.ctl.Skip(t.Context(), state.Partitions[0].State, state.CursorTick)
		for i, err := range []error{
			skipErr, s.ctl.ClearCursor(t.Context(), state), s.ctl.SetCursor(t.Context(), state, state.CursorTick, "1"),
			s.ctl.StartFrom(t.Context(), control.State{Job: "renamed", Table: state.Table}, state),
		} {
			if !errors.Is(err, control.ErrInvalidEdit) {
				t.Errorf("edit %d: %v", i, err)
			}
		}
		s.wantCompleted(state.CursorTick, time.Minute)
		s.ok(checkPages(s.World, state.CursorTick, 3))
	})
}

func TestRerunHasOnePartitionAndAFinalStep(t *testing.T) {
	inStack(t, function{daily(time.Hour, 2), step(1), combine}, func(_ *testing.T, s *stack) {
		s.want(scheduled(0), singleton.Continued)
		time.Sleep(time.Minute)
		for _, tick := range []events.Tick{{}, {Time: night.Add(-time.Hour), Force: true}} {
			s.want(tick, singleton.Completed)
			s.ok(checkTick(s.World, tick.Time, 1, 1))
		}
	})
}

func TestKitFollowsChains(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	program := func(work singleton.Work) singletontest.Program {
		return func(*singletontest.Process) singleton.Work { return work }
	}
	opts := []singletontest.Option{
		singletontest.Setup(func(w *singletontest.World) { w.CreateTable("data", "pk", "") }),
		singletontest.Final(program(combine)),
	}
	got := singletontest.Run(t, daily(time.Hour, 4), program(step(20)), scheduled(0), opts...)
	if err := checkTick(got.World, night, 20, 4); err != nil || got.Result.Outcome != singleton.Completed {
		t.Errorf("%s: %v", got, err)
	}
	if got := singletontest.Run(t, daily(time.Hour, 0), program(fails), scheduled(0)); !errors.Is(got.Err, errDown) {
		t.Errorf("a failing job: %s", got)
	}
	singletontest.CrashEverywhere(t, daily(time.Hour, 1), program(step(2)), func(w *singletontest.World) error {
		return checkTick(w, w.Completed(name), 2, 1)
	}, opts...)
}

func TestPauseReachesRunThatIsAboutToAcquire(t *testing.T) {
	for partitions := range 2 {
		inStack(t, function{spec: daily(time.Hour, partitions), work: step(4)}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			var pause control.Pause
			s.beforeNextAcquire(func() (err error) {
				pause, err = s.ctl.Pause(t.Context(), name, control.Pause{By: "operator", Why: "test"})
				return err
			})
			nextPage := 1 - partitions // with partitions, the first run only splits the tick and writes no page
			if writes, paused := counter(s.World, night, nextPage), len(s.events(singleton.Paused)); writes != 0 || paused != 1 {
				t.Errorf("%d partitions: got %d writes and %d paused runs, want 0 and 1", partitions, writes, paused)
			}
			for _, p := range s.look().Partitions {
				if p.Status != control.PartitionWaiting {
					t.Errorf("partition status = %s, want waiting", p.Status)
				}
			}
			s.ok(s.ctl.Resume(t.Context(), name, pause.ID))
			s.wantCompleted(night, overdue.Every)
			s.ok(checkPages(s.World, night, 4))
		})
	}
}

// beforeNextAcquire calls the given function after the next continuation has read the job's item
// and before it acquires its lock. It then waits for the continuation to end.
func (s *stack) beforeNextAcquire(apply func() error) {
	time.Sleep(1500 * time.Millisecond)

	// Delay the acquire, so that only its condition can notice the change. After an error, the run
	// would read the item again.
	s.DB.Inject(locktest.Fault{Kind: locktest.FaultDelay, Wait: time.Second, Match: func(r locktest.FaultRequest) bool {
		return bytes.Contains(r.Body, []byte(lockitem.AttrLease))
	}})
	time.Sleep(time.Second)

	s.ok(apply())
	time.Sleep(time.Minute)
}

func TestRerunWithLostCommitResponseStillRunsFinalHandler(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 2), final: combine}, func(t *testing.T, s *stack) {
		t.Helper()
		_, err := s.ctl.Skip(t.Context(), s.look(), night)
		s.ok(err)
		var healReads func()
		work := func(ctx context.Context, run *singleton.Run) error {
			// The lease expires during the Commit, and only the release finds that it was applied.
			healReads = s.DB.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultBlackHole, Count: -1})
			defer s.DB.Inject(locktest.Fault{Kind: locktest.FaultDropAnswer, Count: -1, Wait: time.Hour})()
			return step(1)(ctx, run)
		}
		s.update(func() { s.fn.work = work })
		rerun := events.Tick{Time: night, Force: true}
		s.want(rerun, singleton.Lost)
		healReads()
		s.want(rerun, singleton.Completed)
		s.ok(checkTick(s.World, night, 1, 1))
	})
}

func TestRerunResumesItsFinalHandler(t *testing.T) {
	twoSteps := func(ctx context.Context, run *singleton.Run) error {
		if run.Cursor == "" {
			return errors.Join(run.Checkpoint(ctx, "half", increment(run.Tick, "half")), run.Yield())
		}
		return combine(ctx, run)
	}
	for ending, work := range map[string]singleton.Work{"commit": step(1), "return nil": pages(1, time.Second)} {
		inStack(t, function{daily(time.Hour, 2), work, fails}, func(t *testing.T, s *stack) {
			t.Helper()
			_, err := s.ctl.Skip(t.Context(), s.look(), night)
			s.ok(err)
			rerun := events.Tick{Time: night, Force: true}
			s.want(rerun, singleton.Failed)
			if s.look().Gap == nil {
				t.Errorf("%s: the gap was removed before the final handler succeeded", ending)
			}
			s.update(func() { s.fn.final = twoSteps })
			s.want(rerun, singleton.OutOfTime)
			s.ok(checkPages(s.World, night, 1))
			s.want(rerun, singleton.Completed)
			s.ok(checkTick(s.World, night, 1, 1))
			if n, item := counter(s.World, night, "half"), s.Lock(name); n != 1 || item[lockitem.AttrCursor] != nil || item[lockitem.AttrGap] != nil {
				t.Errorf("%s: got %d writes and item %v, want 1 write, no cursor and no gap", ending, n, item)
			}

			// Clearing the cursor restarts a rerun from its first page.
			s.update(func() { s.fn.final = fails })
			s.want(rerun, singleton.Failed)
			s.ok(s.ctl.ClearCursor(t.Context(), s.look()))
			s.want(rerun, singleton.Failed)
			if n := counter(s.World, night, 0); n != 3 {
				t.Errorf("%s: got %d writes after three reruns, want 3", ending, n)
			}
		})
	}
}
