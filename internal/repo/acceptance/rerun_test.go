package acceptance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

const longSpec = `{"finishWithin":"1h"}`

// wantDoneOnce fails the test unless the work of each due time has been done exactly once.
func wantDoneOnce(s *simulation.Installation, f *simulation.Function) {
	s.Helper()
	if missing, repeated := s.Audit(f, time.Now()); len(missing)+len(repeated) > 0 {
		s.Errorf("%s: missing %v, repeated %v", f.Name, missing, repeated)
	}
}

// printedRun returns the first run command that why prints.
func printedRun(s *simulation.Installation, job string) string {
	s.Helper()
	for line := range strings.Lines(s.Solotick("why", job).Stdout) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "solotick ") && strings.Contains(line, " run "+job) {
			return line
		}
	}
	s.Fatalf("why %s prints no run command", job)
	return ""
}

// deployAfter deploys a job that runs after an hourly long job.
func deployAfter(s *simulation.Installation, f *simulation.Function) {
	s.Deploy(&simulation.Function{Name: "import", Spec: longSpec, Schedule: simulation.Hourly})
	f.Spec = `{"finishWithin":"1h","after":"import"}`
	s.Deploy(f)
}

// A rule fires at second 7, which is part of its tick.
func TestForcedRerunOfRuleTickCoversItsInterval(t *testing.T) {
	slow.SkipIfShort(t)
	for name, f := range map[string]*simulation.Function{
		"long":     {Spec: longSpec, Schedule: simulation.Hourly},
		"rate":     {Spec: longSpec, Schedule: "rate(1 hour)"},
		"schedule": {Spec: longSpec, Schedule: simulation.Hourly, Scheduler: true},
		"Go":       {Runtime: simulation.GoStart, Schedule: simulation.Hourly},
		"after":    {},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f.Name, f.Items = "report", 3
				if name == "after" {
					deployAfter(s, f)
				}
				s.Deploy(f)
				s.PassTicks(f, 1)
				f.IgnoresError, f.FailAt = true, 1
				s.PassTicks(f, 1)
				f.IgnoresError = false
				s.Want(exitOK, printedRun(s, "report"))
				wantDoneOnce(s, f)
			})
		})
	}
}

func TestForcedRerunAfterIgnoredErrorCoversTicksThatItCaughtUp(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Scheduler: true, Items: 3})
		s.PassTicks(f, 1)
		s.DropTicks = true
		s.PassTicks(f, 2)
		s.DropTicks = false
		f.IgnoresError, f.FailAt = true, 1
		s.PassTicks(f, 1)
		f.IgnoresError = false
		s.Want(exitOK, printedRun(s, "report"))
		wantDoneOnce(s, f)
	})
}

// The lock item keeps only the newest gap.
func TestForcedRerunCoversReplacedGap(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Spec: `{"catchUp":"1h"}`, Schedule: simulation.Hourly, Items: 1})
		for range 2 {
			s.PassTicks(f, 1)
			s.DropTicks = true
			s.PassTicks(f, 3)
			s.DropTicks = false
		}
		s.PassTicks(f, 1)
		s.Want(exitOK, "run report --tick 2000-01-03T05:00:07Z --force", "no run covered the time from 2000-01-03T02:00:07Z")
		s.Want(exitOK, "run report --tick 2000-01-03T09:00:07Z --force")
		wantDoneOnce(s, f)
	})
}

func TestForcedRangeRunsMissedTicksOfEarlierSchedule(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 3)
		f.Fails = false
		s.Reschedule(f, "cron(45 0/2 * * ? *)")
		s.PassTicks(f, 1)
		s.Want(exitOK, "run export --from 2000-01-03T03:00:00Z --to 2000-01-03T05:00:00Z --force", "3 ticks")
		wantDoneOnce(s, f)
	})
}

func TestForcedRangeRunsOldTicksOfEarlierSchedule(t *testing.T) {
	slow.SkipIfShort(t)
	weekly := &simulation.Function{Schedule: "cron(0 2 ? * MON *)"}
	afterFirstTick(t, weekly, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 2)
		f.Fails = false
		s.Reschedule(f, "cron(0 1 ? * MON *)")
		s.PassTicks(f, 6)
		s.Want(exitOK, "why export", "2 ticks were missed")
		s.Want(exitOK, "run export --from 2000-01-10T02:00:00Z --to 2000-01-17T02:00:00Z --force", "2 ticks")
		wantDoneOnce(s, f)
	})
}

func TestForcePromptSaysToCheckLogOfTickWithoutRun(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		dropTick(s, f)
		s.PassTicks(f, 1)
		s.Answers = "n\n"
		s.Want(exitFailed, "run export --tick 03:00 --force", "check the log first")
		s.Want(exitOK, "run export --tick 03:00 --force --yes", "warning", "check the log first")
		wantDoneOnce(s, f)
	})
}

func TestForcedRerunStartsAtManualTickOfSameMinute(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		var since time.Time
		f := s.Deploy(&simulation.Function{Name: "report", Spec: longSpec, Schedule: simulation.Hourly, Work: func(_ context.Context, run *singleton.Run) error {
			since = runtest.Since(run)
			return nil
		}})
		s.PassTicks(f, 2)
		s.Want(exitOK, "run report --tick 03:00:30")
		s.Pass(time.Minute)
		s.Want(exitOK, "run report --tick 03:00:30 --force")
		if want := simulation.Night.Add(time.Hour + s.RuleSecond); !since.Equal(want) {
			s.Errorf("the rerun starts at %s, want %s", since, want)
		}
	})
}

// The lock of a job that calls solotick.Start does not have its rule's name, and neither does a local lock.
func TestRangeOfRateRuleNeedsNoRuleInLockName(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Schedule: simulation.FiveMinutes, Items: 1})
		s.Pass(30 * time.Minute)
		s.Want(exitOK, "run report --from 02:01 --to 02:11 --force", "2 of 2", "02:10:07")
		wantDoneOnce(s, f)
	})
}

func TestForcePromptNamesEarlierRerun(t *testing.T) {
	slow.SkipIfShort(t)
	const rerun = "run export --tick 2000-01-03T03:00:00Z --force"
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.PassTicks(f, 1)
		if out := s.Want(exitOK, rerun+" --by bob --reason incident"); strings.Contains(out.String(), "already") {
			s.Errorf("the first rerun has a warning:\n%s", out)
		}
		s.PassTicks(f, 1)

		s.Answers = "n\n"
		s.Want(exitFailed, rerun, "was already rerun at 2000-01-03 04:15:40", "by bob", "incident", "canceled")
		s.Want(exitFailed, "run export --from 02:00 --to 04:00 --force", "03:00:07", "was already rerun", "by bob")
		if out := s.Want(exitFailed, "run export --tick 04:00 --force"); strings.Contains(out.String(), "already") {
			s.Errorf("a scheduled run counts as a rerun:\n%s", out)
		}
		wantDoneOnce(s, f)

		s.Answers = ""
		s.Want(exitOK, rerun+" --yes", "warning: the tick of 2000-01-03 03:00:07", "by bob", "completed")

		s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: -1, Match: func(r dynamotest.FaultRequest) bool { return r.Operation == "Query" }})
		s.Want(exitOK, "run export --tick 2000-01-03T02:00:07Z --force --yes", "cannot tell whether", "completed")
	})
}

// The history gets a run only after its end, and can lose it.
func TestForcePromptNamesRerunThatOnlyLockShows(t *testing.T) {
	const rerun = "run export --tick 2000-01-03T02:00:07Z --force"
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly, Timeout: 5 * time.Minute, Takes: 2 * time.Minute})
		s.PassTicks(f, 2)
		s.Go(func() { s.Solotick("run", "export", "--tick", "02:00", "--force", "--by", "bob") })
		s.Pass(time.Minute)
		s.Answers = "n\n"
		s.Want(exitFailed, rerun, "has not ended", "by bob")
		s.Pass(5 * time.Minute)

		s.Copies = simulation.LoseEvents
		s.Want(exitOK, "run export --tick 03:00 --force --yes")
		s.Want(exitFailed, "run export --tick 03:00 --force", "was already rerun at")
	})
}

// The corrected code of a Go job fails during init, until an operator grants it a permission.
func TestAfterJobContinuesAfterFailedStart(t *testing.T) {
	slow.SkipIfShort(t)
	for name, next := range map[string]func(*simulation.Installation){
		"resume": func(s *simulation.Installation) {
			s.Want(exitOK, "resume report", "will continue")
			s.Pass(2 * time.Minute)
		},
		"next tick": func(s *simulation.Installation) { s.Pass(time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f := &simulation.Function{Name: "report", Runtime: simulation.GoWrap, Items: 3, Fails: true, FailAt: 1}
				deployAfter(s, f)
				s.PassTicks(f, 1)
				f.Fails, f.Crashes = false, true
				s.Deploy(f)
				s.Pass(25 * time.Minute)
				f.Crashes = false
				next(s)
				wantDoneOnce(s, f)
			})
		})
	}
}

func TestAfterJobWithoutLockRunsOnceForEachTick(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := &simulation.Function{Name: "report", Runtime: simulation.GoWrap, Items: 3, Fails: true, FailAt: 1}
		deployAfter(s, f)
		s.PassTicks(f, 1)
		f.Fails, f.Bypass = false, true
		s.Deploy(f)
		s.Pass(30 * time.Minute)
		s.ResetCalls()
		s.PassTicks(f, 3)
		if calls := s.Calls()["report"]; calls != 3 {
			s.Errorf("%d calls in 3 ticks", calls)
		}
	})
}

func TestPauseDoesNotExcuseFailedTickWhoseRetryItRejects(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.Until(s.NextDue(f, time.Now()))
		s.Want(exitOK, "pause export --reason repair")
		s.Pass(12 * time.Minute)
		f.Fails = false
		s.Want(exitOK, "resume export")
		s.PassTicks(f, 1)
		s.Want(exitFailed, "status export --check", "(failed)")
	})
}
