package observer_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func nightly(within time.Duration, partitions int) job.Spec {
	return job.Spec{Schedule: "cron(0 2 * * ? *)", FinishWithin: within, Partitions: partitions}
}

func hourly(within time.Duration, partitions int) job.Spec {
	return job.Spec{Schedule: "cron(0 * * * ? *)", FinishWithin: within, Partitions: partitions}
}

// Each tick has an hour of work. The first tick is interrupted for longer than FinishWithin.
func TestNightlyJobCatchesUpNextNight(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	const pages = 60
	for name, c := range map[string]struct {
		partitions int
		from, to   time.Duration // the outage
		stop       bool
	}{
		"outage after a checkpoint": {from: 30 * time.Second, to: 7 * time.Hour},
		"outage with partitions":    {partitions: 2, to: 7 * time.Hour},
		"stop":                      {stop: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inStack(t, function{spec: nightly(6*time.Hour, c.partitions), work: paged(pages, time.Minute, outage(c.from, c.to))}, func(s *stack) {
				if until(90 * time.Second); c.stop {
					s.Must(s.stopTick())
				}
				if until(day); s.completed(0) || len(s.problemsSince(0)) == 0 {
					s.Fatalf("before the second night: completed %t, alerts %v; want an unfinished tick and an alert", s.completed(0), s.alertsSince(0))
				}
				if !s.completes(day, day+130*time.Minute) {
					s.Fatal("the second night did not complete both ticks")
				}
				s.Logf("both ticks were completed %s after the second tick", elapsed()-day)
				s.wantPages(0, pages, 1)
				s.wantPages(day, pages, 1)
			})
		})
	}
}

func TestTransientErrorsBarelyDelayJob(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const pages = 1000 // 17 minutes
	var calls atomic.Int64
	everyTwentieth := func(ctx context.Context, _ int) error {
		if calls.Add(1)%20 == 0 {
			return errors.Join(sleep(ctx, time.Second), errDown)
		}
		return nil
	}
	inStack(t, function{spec: nightly(6*time.Hour, 0), work: paged(pages, time.Second, everyTwentieth)}, func(s *stack) {
		if !s.completes(0, 25*time.Minute) {
			s.Fatalf("after 25 minutes, the job is at page %s of %d", s.look().Cursor, pages)
		}
		s.Logf("completed after %s and %d invocations", elapsed(), len(s.invokedSince(0)))
		s.wantPages(0, pages, 1)
		if alerts := s.alertsSince(0); len(alerts) > 0 {
			s.Errorf("a job that made steady progress caused alerts: %v", alerts)
		}
	})
}

func TestKilledRunResumesWithinTwoMinutesAndLease(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const limit = 2*time.Minute + job.DefaultLease
	var slowest time.Duration
	for _, partitions := range []int{0, 2} {
		for killed := 10 * time.Second; killed < 80*time.Second; killed += 7 * time.Second { // relative to checks and heartbeats
			var resumed atomic.Bool
			work := func(ctx context.Context, run *singleton.Run) error {
				if run.Partition == 0 && elapsed() < killed {
					time.AfterFunc(killed-elapsed(), simulation.ProcessOf(ctx).Kill)
				} else if run.Partition == 0 {
					resumed.Store(true)
				}
				return paged(6, 25*time.Second)(ctx, run)
			}
			inStack(t, function{spec: nightly(6*time.Hour, partitions), work: work}, func(s *stack) {
				if !eventually(killed+limit, resumed.Load) {
					s.Fatalf("%d partitions: the run that was killed at %s did not resume within %s", partitions, killed, limit)
				}
				slowest = max(slowest, elapsed()-killed)
			})
		}
	}
	t.Logf("the slowest run resumed after %s", slowest)
}

func TestTickClosesIfPartitionsFinishAfterDeadline(t *testing.T) {
	t.Parallel()
	inStack(t, function{spec: nightly(2*time.Minute, 2), work: paged(3, 50*time.Second), final: nothing}, func(s *stack) {
		if !s.completes(0, 5*time.Minute) {
			s.Errorf("the tick is still open: %s", s.look().PartitionSummary())
		}
	})
}

func TestRetryDelayOfEarlierTickStillAllowsRetries(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	work := paged(1, time.Second, outage(0, 40*time.Minute), outage(time.Hour, time.Hour+2*time.Minute))
	inStack(t, function{spec: hourly(30*time.Minute, 0), work: work}, func(s *stack) {
		if !s.completes(time.Hour, time.Hour+8*time.Minute) { // the outage, a sixth of FinishWithin and one check
			s.Errorf("the second tick is unfinished after %d invocations", len(s.invokedSince(time.Hour)))
		}
	})
}

func TestShortFinishWithinAllowsOneRetry(t *testing.T) {
	t.Parallel()
	for _, within := range []time.Duration{time.Second, 45 * time.Second, 3 * time.Minute} {
		t.Run(within.String(), func(t *testing.T) {
			inStack(t, function{spec: nightly(within, 0), work: paged(1, time.Second, outage(0, 10*time.Second))}, func(s *stack) {
				if !s.completes(0, 5*time.Minute) {
					s.Errorf("the tick is unfinished after %d invocations", len(s.invokedSince(0)))
				}
			})
		})
	}
}

func TestShortRunsWaitForCheckAfterHundredInvocations(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	fails := func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, time.Now().String()), errDown)
	}
	for name, c := range map[string]struct {
		fn          function
		least, most int // invocations of each lock in 30 minutes
	}{
		"short runs":             {function{spec: nightly(6*time.Hour, 0), work: endless(0)}, 120, 131},
		"short runs that fail":   {function{spec: nightly(6*time.Hour, 0), work: fails}, 120, 131},
		"each partition":         {function{spec: nightly(6*time.Hour, 2), work: endless(0)}, 120, 131},
		"runs of eleven seconds": {function{spec: nightly(6*time.Hour, 0), work: endless(11 * time.Second)}, 138, 139},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inStack(t, c.fn, func(s *stack) {
				until(30 * time.Minute)
				counts := make([]int, max(c.fn.spec.Partitions, 1))
				for _, inv := range s.invokedSince(0) {
					if inv.Tick.Partitioned == (c.fn.spec.Partitions > 0) {
						counts[inv.Tick.Partition]++
					}
				}
				s.Logf("invocations in 30 minutes: %v", counts)
				for _, n := range counts {
					if n < c.least || n > c.most {
						s.Errorf("got %d invocations, want %d to %d", n, c.least, c.most)
					}
				}
			})
		})
	}
}

func TestObserverStartsLostDelivery(t *testing.T) {
	t.Parallel()
	inStack(t, function{spec: hourly(30*time.Minute, 0), work: paged(1, time.Second)}, func(s *stack) {
		s.suffer(deliveriesLost, time.Minute, day)
		if !s.completes(time.Hour, time.Hour+12*time.Minute) {
			s.Error("the second tick did not run")
		}
	})
}

func TestDisabledOrDeletedScheduleStopsJob(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, what := range []trouble{scheduleDisabled, scheduleDeleted} {
		for _, within := range []time.Duration{0, 30 * time.Minute} {
			t.Run(fmt.Sprint(what, " with FinishWithin ", within), func(t *testing.T) {
				const from, to = 12 * time.Minute, 2 * time.Hour
				inStack(t, function{spec: job.Spec{Schedule: "rate(5 minutes)", FinishWithin: within}, work: paged(1, time.Second)}, func(s *stack) {
					s.suffer(what, from, to)
					until(to - time.Second)
					if n := len(s.invokedSince(from)); n > 0 {
						s.Errorf("the job was invoked %d more times", n)
					}
					if alerts := s.alertsSince(0); len(alerts) != 1 || !alerts[0].names(what) {
						s.Errorf("got alerts %v, want one that names the schedule", alerts)
					}
					if !s.completes(to, to+time.Minute) {
						s.Error("the job did not resume with its schedule")
					}
				})
			})
		}
	}
}

func TestDisabledScheduleLetsStartedTickFinishUnlessStopped(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, stop := range []bool{false, true} {
		inStack(t, function{spec: hourly(6*time.Hour, 0), work: paged(10, time.Minute)}, func(s *stack) {
			s.suffer(scheduleDisabled, time.Minute, day)
			if until(2 * time.Minute); stop {
				s.Must(s.stopTick())
			}
			if until(90 * time.Minute); s.completed(0) == stop || s.completed(time.Hour) {
				s.Errorf("stopped: %t; the last completed tick is %s", stop, s.Completed(jobName))
			}
		})
	}
}

// Page 1 always fails, and the operator moves the cursor past it.
func TestEditUnblocksJob(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	poison := func(crash bool) pageFault {
		return func(ctx context.Context, page int) error {
			if page != 1 {
				return nil
			}
			if crash {
				simulation.ProcessOf(ctx).Kill()
			}
			return errDown
		}
	}
	edit := func(s *stack) {
		s.Must(s.operated(events.ControlSetCursor, s.controls.SetCursor(s.Context(), s.look(), night, "2")))
	}
	for name, c := range map[string]struct {
		crash   bool
		unblock func(*stack)
	}{
		"after a stop":       {unblock: func(s *stack) { s.Must(s.stopTick()); edit(s) }},
		"after the deadline": {unblock: func(s *stack) { until(50 * time.Minute); edit(s) }},
		"after a crash": {crash: true, unblock: func(s *stack) {
			pause, err := s.pause(jobName, 0)
			s.Must(err)
			time.Sleep(time.Minute)
			s.Must(s.operated(events.ControlRelease, s.controls.Release(s.Context(), s.look(), "operator", "crashed")))
			time.Sleep(2 * time.Minute)
			edit(s)
			s.Must(s.operated(events.ControlResume, s.controls.Resume(s.Context(), jobName, pause.ID)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inStack(t, function{spec: nightly(30*time.Minute, 0), work: paged(10, time.Minute, poison(c.crash))}, func(s *stack) {
				until(10 * time.Minute)
				c.unblock(s)
				if edited := elapsed(); !s.completes(0, edited+9*time.Minute) {
					s.Errorf("the tick is unfinished after %d more invocations", len(s.invokedSince(edited)))
				}
			})
		})
	}
}

func TestSkipOfStoppedTickLetsQueuedTickRun(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inStack(t, function{spec: hourly(6*time.Hour, 0), work: paged(3, time.Minute, outage(30*time.Second, 65*time.Minute))}, func(s *stack) {
		until(64 * time.Minute)
		s.Must(s.stopTick())
		until(66 * time.Minute)
		_, err := s.controls.Skip(s.Context(), s.look(), night)
		s.Must(s.operated(events.ControlSkip, err))
		if !s.completes(time.Hour, 70*time.Minute) {
			s.Error("the queued tick did not run")
		}
	})
}

func TestEndOfPauseGrantsNewPeriod(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	inStack(t, function{spec: nightly(20*time.Minute, 2), work: paged(15, time.Minute)}, func(s *stack) {
		until(2 * time.Minute)
		s.Must(s.stopTick())
		_, err := s.pause(jobName, 40*time.Minute)
		s.Must(err)
		if !s.completes(0, time.Hour) || len(s.alertsSince(0)) > 0 {
			s.Errorf("completed: %t; alerts: %v", s.completed(0), s.alertsSince(0))
		}
	})
}

func TestObserverLeavesLiveHolderAlone(t *testing.T) {
	t.Parallel()
	for partitions, want := range map[int]int{0: 1, 2: 4} { // a partitioned tick also has an opening and a closing run
		inStack(t, function{spec: nightly(time.Hour, partitions), work: paged(1, 4*time.Minute)}, func(s *stack) {
			if !s.completes(0, 5*time.Minute) || len(s.invokedSince(0)) != want {
				s.Errorf("%d partitions: completed %t after %d invocations, want %d", partitions, s.completed(0), len(s.invokedSince(0)), want)
			}
		})
	}
}
