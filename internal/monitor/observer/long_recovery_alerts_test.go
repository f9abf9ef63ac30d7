package observer_test

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The troubles that a handler simulates.
const (
	databaseDown  trouble = "database down"
	runsCrash     trouble = "runs crash"
	runsHang      trouble = "runs hang"
	cursorEndless trouble = "endless cursor"
)

// names reports whether the alert has words that lead an operator to the trouble.
func (a sentAlert) names(what trouble) bool {
	words, ok := map[trouble]string{
		databaseDown:     errDown.Error(),
		runsCrash:        `crashed`,
		runsHang:         `timed out|out.of.time`,
		cursorEndless:    `pauses|period has ended|period allows no further attempt|out.of.time`,
		initCrashes:      `\binit|cannot start`,
		scheduleDisabled: `disabled`,
		scheduleDeleted:  `removed|deleted|not exist`,
		deliveriesLost:   `deliver`,
	}[what]
	return ok && regexp.MustCompile(words).MatchString(a.text)
}

func (a sentAlert) overdue() bool { return strings.HasSuffix(a.subject, "overdue") }

func (a sentAlert) relapse() bool { return strings.Contains(a.text, "a new problem after") }

func (a sentAlert) reminder() bool { return strings.Contains(a.text, "reminder of a problem") }

func (a sentAlert) disabled() bool { return strings.HasSuffix(a.subject, "disabled") }

func TestFailingAlertDoesNotHideOverdue(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const within = 40 * time.Minute
	inStack(t, function{spec: nightly(within, 0), work: paged(200, time.Minute, outage(2*time.Minute, 15*time.Minute))}, func(s *stack) {
		until(within + 15*time.Minute)
		alerts := s.alertsSince(0)
		if len(alerts) != 2 || !alerts[0].names(databaseDown) || alerts[0].overdue() || !alerts[1].overdue() || alerts[1].at < within {
			s.Errorf("got %v, want failing and then overdue", alerts)
		}
	})
}

func TestNewerTicksDoNotPostponeOverdue(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const within = 30 * time.Minute
	inStack(t, function{spec: job.Spec{Schedule: "rate(5 minutes)", FinishWithin: within}, work: endless(time.Minute)}, func(s *stack) {
		until(time.Hour)
		alerts := s.alertsSince(0)
		if len(alerts) != 1 || !alerts[0].overdue() || alerts[0].at < within || alerts[0].at > within+2*time.Minute || !strings.Contains(alerts[0].text, "pause") {
			s.Errorf("got %v, want one overdue alert after %s that recommends a pause", alerts, within)
		}
	})
}

func TestAttemptsWithoutProgressRaiseAlert(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	hangs := func(ctx context.Context, _ *singleton.Run) error { <-ctx.Done(); return ctx.Err() }
	onePartition := func(ctx context.Context, run *singleton.Run) error {
		if run.Partition == 1 {
			return errDown
		}
		return paged(60, time.Minute)(ctx, run)
	}
	for what, fn := range map[trouble]function{
		initCrashes:  {spec: nightly(20*time.Hour, 0), work: nothing},
		runsHang:     {spec: job.Spec{Schedule: "rate(5 minutes)", FinishWithin: 6 * time.Hour, Partitions: 2}, work: hangs},
		databaseDown: {spec: nightly(6*time.Hour, 2), work: onePartition},
	} {
		t.Run(string(what), func(t *testing.T) {
			inStack(t, fn, func(s *stack) {
				s.suffer(what, 0, day)
				until(30 * time.Minute)
				alerts := s.alertsSince(0)
				if len(alerts) != 1 || !alerts[0].names(what) {
					s.Fatalf("after %d invocations: got %v, want one alert that names the cause", len(s.invokedSince(0)), alerts)
				}
				s.Logf("alert: %s", alerts[0])
			})
		})
	}
}

func TestRejectedManualRunRaisesNoAlert(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inStack(t, function{spec: nightly(6*time.Hour, 2), work: paged(20, time.Minute)}, func(s *stack) {
		until(2 * time.Minute)
		for range 3 {
			if _, err := s.run(events.Tick{}); !errors.Is(err, singleton.ErrTickOpen) {
				s.Fatalf("got %v, want ErrTickOpen", err)
			}
		}
		if !s.completes(0, 25*time.Minute) || len(s.alertsSince(0)) > 0 {
			s.Errorf("completed: %t; alerts: %v", s.completed(0), s.alertsSince(0))
		}
	})
}

// The job fails at the end of every 30 minutes. Without FinishWithin, that takes two ticks, because the
// next tick would cover a single failure before its alert.
func TestFlappingJobDoesNotFloodTopic(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	const end = 4 * time.Hour
	for name, within := range map[string]time.Duration{"without FinishWithin": 0, "with FinishWithin": 20 * time.Minute} {
		failsFrom := 15 * time.Minute
		if within == 0 {
			failsFrom = 10 * time.Minute
		}
		flaps := func(context.Context, int) error {
			if now := elapsed(); now < end && now%(30*time.Minute) >= failsFrom {
				return errDown
			}
			return nil
		}
		t.Run(name, func(t *testing.T) {
			inStack(t, function{spec: job.Spec{Schedule: "rate(10 minutes)", FinishWithin: within}, work: paged(1, time.Second, flaps)}, func(s *stack) {
				until(end + 80*time.Minute)
				alerts := s.alertsSince(0)
				var recoveries []bool
				for _, a := range alerts {
					recoveries = append(recoveries, a.recovery())
				}
				if !slices.Equal(recoveries, []bool{false, true, false, false, true}) || alerts[4].at < end+50*time.Minute {
					s.Errorf("got %v, want failing, recovered, failing, one relapse, and recovered an hour after the last failure", alerts)
				}
			})
		})
	}
}

func TestRerunOfOlderTickIsNotRecovery(t *testing.T) {
	t.Parallel()
	work := paged(1, time.Second, outage(time.Hour, 61*time.Minute))
	inStack(t, function{spec: hourly(0, 0), work: work}, func(s *stack) {
		until(62 * time.Minute)
		rerun := func() {
			if res, err := s.run(events.Tick{Time: night, Force: true}); res.Outcome != singleton.Completed {
				s.Fatal(res.Outcome, err)
			}
		}
		rerun()
		s.suffer(scheduleDisabled, 75*time.Minute, 85*time.Minute) // afterward, the failed tick is no longer overdue
		until(95 * time.Minute)
		rerun()
		if until(119 * time.Minute); slices.ContainsFunc(s.alertsSince(0), sentAlert.recovery) {
			s.Errorf("the second tick is not completed, but the alerts are %v", s.alertsSince(0))
		}
	})
}

// Every check finds the next tick's run in progress.
func TestOverdueAlertNamesFailureDuringNextRun(t *testing.T) {
	t.Parallel()
	work := func(ctx context.Context, _ *singleton.Run) error {
		return errors.Join(sleep(ctx, time.Minute), errDown)
	}
	inStack(t, function{spec: job.Spec{Schedule: "cron(0/10 * * * ? *)"}, work: work}, func(s *stack) {
		until(time.Hour)
		if alerts := s.alertsSince(0); len(alerts) == 0 || !alerts[0].names(databaseDown) {
			s.Errorf("got %v, want an alert with the handler's error", alerts)
		}
	})
}

// The first tick's run dies after its Commit, and leaves the lock held.
func TestOverdueAlertIgnoresCrashBeforeTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	work := func(ctx context.Context, run *singleton.Run) error {
		defer simulation.ProcessOf(ctx).Kill()
		return run.Commit(ctx)
	}
	for _, within := range []time.Duration{0, 5 * time.Minute, 30 * time.Minute} {
		inStack(t, function{spec: hourly(within, 0), work: work}, func(s *stack) {
			s.suffer(initCrashes, time.Minute, day)
			until(115 * time.Minute)
			if alerts := s.alertsSince(time.Hour); len(alerts) == 0 || !alerts[len(alerts)-1].names(initCrashes) {
				s.Errorf("FinishWithin %s: got %v, want an alert about init", within, alerts)
			}
		})
	}
}
