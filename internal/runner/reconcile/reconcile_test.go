package reconcile_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestSixHoursOfWorkFinishWithoutFailures(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	inStack(t, function{spec: daily(8*time.Hour, 0), work: pages(360, time.Minute)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		time.Sleep(time.Hour)
		c := s.look().Chain
		if !c.Tick.Equal(night) || !c.Deadline.Equal(night.Add(8*time.Hour)) || c.Invocations != s.seen().invocations || time.Since(c.Checkpointed) > time.Minute {
			t.Errorf("after %d invocations: %+v", s.seen().invocations, c)
		}
		s.wantCompleted(night, 6*time.Hour*105/100-time.Since(night))
		t.Logf("finished after %s and %d invocations", time.Since(night), s.seen().invocations)
		s.wantInvocations(0, 4*time.Hour)
		s.ok(checkPages(s.World, night, 360))
		if r := s.seen(); r.failures > 0 || len(r.alarms) > 0 || s.look().Chain != nil {
			t.Errorf("%d failures, alarms %v, chain %+v", r.failures, r.alarms, s.look().Chain)
		}
	})
}

func TestTickCompletesAfterOutage(t *testing.T) {
	for cause, work := range map[string]singleton.Work{"database": fails, "init": nil} {
		inStack(t, function{spec: daily(6*time.Hour, 0), work: work}, func(t *testing.T, s *stack) {
			t.Helper()
			_, _ = s.run(scheduled(0))
			time.Sleep(90 * time.Minute)
			s.update(func() { s.fn.work = step(3) })
			s.wantCompleted(night, time.Hour)
			s.ok(checkPages(s.World, night, 3))
			if alarms := s.seen().alarms; len(alarms) > 0 {
				t.Errorf("%s: alarms %v", cause, alarms)
			}
		})
	}
}

func TestAttemptsWithoutProgressAreBounded(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	for cause, work := range map[string]singleton.Work{
		"error": fails, "crash during init": nil,
		"yield": func(_ context.Context, run *singleton.Run) error { return run.Yield() },
		"same cursor": func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Checkpoint(ctx, "1"), run.Yield())
		},
	} {
		t.Run(cause, func(t *testing.T) {
			const within = 23 * time.Hour
			inStack(t, function{spec: daily(within, 0), work: work}, func(t *testing.T, s *stack) {
				t.Helper()
				_, _ = s.run(scheduled(0))
				for time.Since(night) < day {
					if cause == "yield" { // forged events must not add invocations
						s.ok(s.Publish(t.Context(), events.RunEnded{Outcome: "continued"}, events.ControlChanged{}))
					}
					time.Sleep(max(time.Second, min(time.Since(night)/10, day-time.Since(night))))
				}
				r := s.seen()
				if r.invocations < 8 || r.invocations > 15 {
					t.Errorf("%d invocations in a day, want 8 to 15", r.invocations)
				}
				if len(r.alarms) == 0 || r.alarms[0].Sub(night).Truncate(overdue.Every) != within {
					t.Errorf("alarms at %v, want the first after %s", r.alarms, within)
				}
			})
		})
	}
}

func TestNewTicksNeitherResetTheDelayNorHideFailures(t *testing.T) {
	spec := daily(2*time.Hour, 0)
	spec.Schedule = "cron(0 * * * ? *)"
	inStack(t, function{spec: spec, work: fails}, func(t *testing.T, s *stack) {
		t.Helper()
		for i := range 12 {
			s.want(scheduled(time.Duration(i)*time.Hour), singleton.Failed)
		}
		if r := s.seen(); r.invocations > 12*4 || len(r.alarms) != 9*6 {
			t.Errorf("%d invocations and %d alarms", r.invocations, len(r.alarms))
		}
	})
}

func TestConcurrentEventsCauseOneInvocation(t *testing.T) {
	spec := daily(time.Hour, 0)
	inStack(t, function{spec: spec, work: step(2)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)

		// Virtual time advances only after every observer has read the item and sent its write.
		const observers = 3
		s.DB.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelay, Wait: time.Millisecond, Count: observers})
		var wg sync.WaitGroup
		for range observers {
			wg.Go(func() { s.observe(t.Context(), events.RunEnded{Outcome: "continued"}, time.Time{}) })
		}
		wg.Wait()

		s.wantInvocations(1, time.Hour)
	})
}

func TestNewestTickRunsAfterTheChain(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	for _, policy := range []job.Policy{job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue} {
		spec := daily(time.Hour, 0)
		spec.Policy, spec.MaxAge = policy, time.Minute
		inStack(t, function{spec: spec, work: pages(13, time.Minute)}, func(t *testing.T, s *stack) {
			t.Helper()
			for i := range 3 {
				s.invoke(scheduled(time.Duration(i) * 25 * time.Second))
			}
			newest := night.Add(50 * time.Second)
			s.wantCompleted(newest, 28*time.Minute)
			s.ok(errors.Join(checkPages(s.World, night, 13), checkPages(s.World, newest, 13)))
			time.Sleep(time.Second)
			if done := s.events(singleton.Completed); len(done) != 2 || !done[1].Since.Equal(night) || s.seen().failures > 0 {
				t.Errorf("%s: %d failures, completed %+v", policy, s.seen().failures, done)
			}
		})
	}
}

func TestContinuationNeverStartsWorkOrWaits(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 0), work: pages(1, time.Minute)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(continuation(), singleton.Skipped)
		s.invoke(scheduled(0))
		time.Sleep(5 * time.Second)
		s.want(continuation(), singleton.Skipped)
		if waited := time.Since(night) - 5*time.Second; waited > 0 {
			t.Errorf("waited %s for a live holder", waited)
		}
		s.wantCompleted(night, time.Minute)
		s.want(continuation(), singleton.Duplicate)
	})
}

func TestEachRequestGrantsOnePeriod(t *testing.T) {
	slow.SkipIfShort(t)
	for partitions, outcome := range map[int]singleton.Outcome{0: singleton.Continued, 2: singleton.Queued} {
		inStack(t, function{spec: daily(20*time.Second, partitions), work: step(1000)}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			time.Sleep(time.Minute)
			s.wantInvocations(0, time.Hour)
			s.want(scheduled(2*time.Hour), outcome)
			if state := s.look(); state.Chain.Expired(time.Now()) || !state.OverdueAt().Equal(night.Add(20*time.Second)) {
				t.Errorf("chain %+v is overdue at %s", state.Chain, state.OverdueAt())
			}
			s.wantInvocations(10*max(partitions, 1), time.Hour)
			s.want(events.Tick{Time: night}, outcome)
			s.wantInvocations(10*max(partitions, 1), time.Hour)
		})
	}
}

func TestPauseSuspendsTheChain(t *testing.T) {
	for _, until := range []time.Time{{}, night.Add(2 * time.Hour)} {
		for _, partitions := range []int{0, 2} {
			inStack(t, function{spec: daily(time.Hour, partitions), work: step(6)}, func(t *testing.T, s *stack) {
				t.Helper()
				s.want(scheduled(0), singleton.Continued)
				p, err := s.ctl.Pause(t.Context(), name, control.Pause{By: "operator", Why: "test", Until: until})
				s.ok(err)
				late := continuation()
				late.Partitioned = partitions > 0
				s.want(late, singleton.Paused)
				s.wantInvocations(0, 2*time.Hour)
				if until.IsZero() {
					s.ok(s.ctl.Resume(t.Context(), name, p.ID))
				}
				s.wantCompleted(night, overdue.Every)
				s.ok(checkPages(s.World, night, 6))
			})
		}
	}
}

func TestStopLastsUntilNewerOrManualTick(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	for _, restart := range []events.Tick{scheduled(2 * time.Hour), {Time: night}, {Time: night, Force: true}} {
		for _, running := range []bool{false, true} {
			inStack(t, function{spec: daily(6*time.Hour, 0), work: pages(9, time.Minute)}, func(t *testing.T, s *stack) {
				t.Helper()
				s.want(scheduled(0), singleton.Continued)
				if running {
					time.Sleep(5 * time.Second)
					s.ok(s.ctl.Stop(t.Context(), name, s.look().Token, "operator"))
				} else {
					s.ok(s.ctl.StopTick(t.Context(), name, "operator"))
				}
				s.wantInvocations(0, time.Hour)
				s.want(events.Tick{}, singleton.OutOfTime) // a run without a tick must not restart the stopped tick
				s.want(continuation(), singleton.Stopped)
				s.want(scheduled(0), singleton.Stopped)
				s.want(restart, singleton.Continued)
				s.wantCompleted(restart.Time, 15*time.Minute)
				s.ok(checkPages(s.World, night, 9))
				if err := s.ctl.StopTick(t.Context(), name, "operator"); !errors.Is(err, control.ErrNoChain) {
					t.Errorf("stop of a finished job: %v", err)
				}
			})
		}
	}
}

func TestRerunsDoNotStartAChain(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 0), work: step(2)}, func(_ *testing.T, s *stack) {
		s.want(scheduled(0), singleton.Continued)
		s.wantCompleted(night, time.Minute)
		s.want(events.Tick{Time: night, Force: true}, singleton.OutOfTime)
		s.want(events.Tick{}, singleton.OutOfTime)
		s.wantInvocations(0, time.Hour)
	})
}

func TestExpiredTickIsNotRecovered(t *testing.T) {
	spec := daily(time.Hour, 0)
	spec.MaxAge = time.Minute
	inStack(t, function{spec: spec, work: step(1)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.wantInvocations(0, 2*time.Hour)
		if len(s.seen().alarms) == 0 {
			t.Error("no alarm")
		}
	})
}

func TestLostTickIsStartedAfterShortFinishWithin(t *testing.T) {
	spec := daily(3*time.Minute, 0)
	spec.Timeout = time.Minute
	inStack(t, function{spec: spec, work: step(1)}, func(t *testing.T, s *stack) {
		t.Helper()
		s.wantCompleted(night, 6*time.Minute) // the first check is five minutes after the tick
	})
}

func TestRequestsOfJobWithoutAfter(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		time.Sleep(time.Until(night))
		ctx, spec, locks := w.T.Context(), daily(time.Hour, 0), w.Process().Locks()
		j, seen := reconcile.JobOf(spec), 0
		r := reconcile.New(locks, reconcile.InvokerFunc(func(context.Context, string, events.Tick) error { return nil }), time.Minute)
		want := func(what string, err error, operations string) {
			w.T.Helper()
			var got []string
			for _, request := range w.Requests()[seen:] {
				got = append(got, request.Operation)
			}
			if seen += len(got); err != nil || strings.Join(got, " ") != operations {
				w.T.Errorf("%s: requests %v (%v), want %s", what, got, err, operations)
			}
		}
		run := func(tick events.Tick) error {
			_, err := singleton.Do(ctx, locks, spec, tick, pages(0, 0))
			return err
		}
		want("idle check", r.Check(ctx, j, time.Time{}), "GetItem")
		want("missed tick", r.Check(ctx, j, night), "GetItem UpdateItem UpdateItem")
		want("continuation", run(continuation()), "GetItem UpdateItem UpdateItem")
		want("completed event", r.OnEvent(ctx, j, events.RunEnded{Header: events.Header{Job: name}, Outcome: string(singleton.Completed)}), "GetItem")
		want("operator's event", r.OnEvent(ctx, j, events.ControlChanged{Header: events.Header{Job: name}}), "GetItem")
		time.Sleep(day)
		want("scheduled tick", run(scheduled(day)), "GetItem UpdateItem UpdateItem UpdateItem")
	})
}

func TestRemovingFinishWithinRestoresTwoRequests(t *testing.T) {
	inStack(t, function{spec: daily(time.Hour, 0), work: pages(0, 0)}, func(t *testing.T, s *stack) {
		t.Helper()
		for i, want := range []int{4, 2} {
			if res, err := s.run(scheduled(time.Duration(i) * time.Minute)); err != nil || res.Requests != want {
				t.Errorf("%d requests (%v), want %d", res.Requests, err, want)
			}
			s.update(func() { s.fn.spec.FinishWithin = 0 })
		}
		time.Sleep(time.Minute)
		if len(s.Requests()) != 6 || s.Lock(name)[lockitem.AttrChain] != nil {
			t.Errorf("requests %v, item %v", s.Requests(), s.Lock(name))
		}
	})
}

func TestOutcomeAfterCheckpoint(t *testing.T) {
	for outcome, end := range map[singleton.Outcome]singleton.Work{
		singleton.Failed:    fails,
		singleton.Continued: func(ctx context.Context, _ *singleton.Run) error { <-ctx.Done(); return ctx.Err() },
	} {
		work := func(ctx context.Context, run *singleton.Run) error {
			if run.Cursor != "" {
				return nil
			}
			return errors.Join(run.Checkpoint(ctx, "1"), end(ctx, run))
		}
		inStack(t, function{spec: daily(time.Hour, 0), work: work}, func(_ *testing.T, s *stack) {
			s.want(scheduled(0), outcome)
			s.wantCompleted(night, 3*time.Second)
		})
	}
}
