package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// listedJob is the part of the output of status that these tests check.
type listedJob struct {
	Health string
	Missed []struct {
		Count    int
		Cause    string
		Expected bool
	}
}

// afterFirstTick deploys a function as "export", and lets its first tick complete.
func afterFirstTick(t *testing.T, f *simulation.Function, test func(*simulation.Installation, *simulation.Function)) {
	t.Helper()
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f.Name = "export"
		s.Deploy(f)
		s.PassTicks(f, 1)
		test(s, f)
	})
}

func listed(s *simulation.Installation) listedJob {
	s.Helper()
	var out struct{ Jobs []listedJob }
	s.JSON(&out, "status", "export")
	return out.Jobs[0]
}

// lostTicks returns the number of ticks that lack their effect, although the trigger was on.
func lostTicks(s *simulation.Installation, f *simulation.Function) (n int) {
	missing, _ := s.Audit(f, time.Now().Add(-5*time.Minute))
	for _, due := range missing {
		if !due.Off {
			n++
		}
	}
	return n
}

// wantLostTicksListed requires status to report exactly the lost ticks, and to fail its check.
func wantLostTicksListed(s *simulation.Installation, f *simulation.Function) {
	s.Helper()
	job, unexpected := listed(s), 0
	for _, m := range job.Missed {
		if !m.Expected && m.Cause != "disabled" { // lostTicks omits those ticks
			unexpected += m.Count
		}
	}
	if lost := lostTicks(s, f); lost == 0 || unexpected != lost || job.Health != "missed" {
		s.Fatalf("%d ticks are lost, but status reports %+v", lost, job)
	}
	s.Want(exitFailed, "status export --check")
}

// runListedCommands runs the first run command that status prints, until it prints none. It then
// requires that each effect exists once.
func runListedCommands(s *simulation.Installation, f *simulation.Function) {
	s.Helper()
	for range 10 {
		_, command, found := strings.Cut(s.Shell("status export").Stdout, "`solotick ")
		if !found {
			break
		}
		command, _, _ = strings.Cut(command, "`")
		s.Want(exitOK, command)
		s.Pass(time.Minute)
	}
	s.Want(exitOK, "status export --check")
	if _, repeated := s.Audit(f, time.Now()); lostTicks(s, f) > 0 || len(repeated) > 0 {
		s.Errorf("%d ticks are lost, and %v are repeated", lostTicks(s, f), repeated)
	}
}

func TestLostTickOutlivesItsSchedule(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	type change = func(*simulation.Installation, *simulation.Function)
	offAndOn := func(s *simulation.Installation, f *simulation.Function) {
		s.Disable(f.Name)
		s.Pass(time.Hour)
		s.Enable(f.Name)
	}
	reschedule := func(expression string) change {
		return func(s *simulation.Installation, f *simulation.Function) { s.Reschedule(f, expression) }
	}
	for name, c := range map[string]struct {
		schedule string
		ticks    int
		dropped  bool // the ticks leave no record
		then     change
	}{
		"disabled rule":             {schedule: simulation.Nightly, ticks: 1, then: offAndOn},
		"disabled rule, dropped":    {schedule: simulation.Nightly, ticks: 1, dropped: true, then: offAndOn},
		"monthly":                   {schedule: simulation.Monthly, ticks: 1},
		"monthly, two dropped":      {schedule: simulation.Monthly, ticks: 2, dropped: true},
		"moved to an earlier time":  {schedule: simulation.Nightly, ticks: 2, then: reschedule("cron(0 1 * * ? *)")},
		"moved to later that day":   {schedule: simulation.Nightly, ticks: 1, then: reschedule("cron(0 5 * * ? *)")},
		"moved, dropped":            {schedule: simulation.Nightly, ticks: 1, dropped: true, then: reschedule("cron(0 5 * * ? *)")},
		"rate becomes another rate": {schedule: "rate(1 day)", ticks: 3, then: reschedule("rate(7 hours)")},
		"listed, and then respelled": {schedule: simulation.Nightly, ticks: 1, then: func(s *simulation.Installation, f *simulation.Function) {
			s.PassTicks(f, 1)
			s.Reschedule(f, "cron(0 2 ? * * *)")
		}},
		"short disappearance": {schedule: simulation.Nightly, ticks: 1, then: func(s *simulation.Installation, f *simulation.Function) {
			f.Bypass = true
			s.Deploy(f)
			s.Pass(30 * time.Minute)
			f.Bypass = false
			s.Deploy(f)
		}},
		"later pause": {schedule: simulation.Nightly, ticks: 1, dropped: true, then: func(s *simulation.Installation, _ *simulation.Function) {
			s.Copies = simulation.LoseEvents
			s.Want(exitOK, "pause export --reason repair")
			s.Pass(20 * time.Minute)
			s.Want(exitOK, "resume export")
			s.Pass(20 * time.Minute)
			s.Want(exitFailed, "status export --check")
			s.Copies = nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: c.schedule}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails, s.DropTicks = !c.dropped, c.dropped
				s.PassTicks(f, c.ticks)
				s.Pass(15 * time.Minute)
				f.Fails, s.DropTicks = false, false
				if c.then != nil {
					c.then(s, f)
				}
				s.PassTicks(f, 1)
				wantLostTicksListed(s, f)
				if messages := s.Messages(); !strings.Contains(messages[len(messages)-1].Text, "missed") {
					s.Errorf("the last message does not name the ticks: %v", messages[len(messages)-1])
				}
				runListedCommands(s, f)
			})
		})
	}
}

func TestFailedTicksOutliveDisabledRuleIfTickCompletesBeforeCheck(t *testing.T) {
	slow.SkipIfShort(t)
	afterFirstTick(t, &simulation.Function{Schedule: "cron(2/5 * * * ? *)"}, func(s *simulation.Installation, f *simulation.Function) {
		s.Checks = simulation.FullChecks
		f.Fails = true
		s.Pass(time.Hour)
		s.Disable(f.Name)
		s.Until(time.Now().Truncate(10 * time.Minute).Add(21 * time.Minute))
		f.Fails = false
		s.Enable(f.Name)
		s.Pass(30 * time.Minute)
		wantLostTicksListed(s, f)
		runListedCommands(s, f)
	})
}

// Each failed tick has three entries in the history.
func TestFailedTicksBeyondOneQueryOutliveDisabledRuleAndPause(t *testing.T) {
	slow.SkipIfShort(t)
	afterFirstTick(t, &simulation.Function{Schedule: "cron(* * * * ? *)"}, func(s *simulation.Installation, f *simulation.Function) {
		s.Checks = simulation.FullChecks
		f.Fails = true
		s.Pass(6 * time.Hour)
		s.Disable(f.Name)
		s.Pass(5 * time.Minute)
		s.Want(exitOK, "pause export --reason repair")
		s.Pass(20 * time.Minute)
		s.Want(exitOK, "resume export")
		f.Fails = false
		s.Enable(f.Name)
		s.Pass(20 * time.Minute)
		wantLostTicksListed(s, f)
		for _, m := range listed(s).Missed {
			if m.Cause != "failed" {
				s.Errorf("got the range %+v", m)
			}
		}
	})
}

func TestPausedTicksOutliveShortDisappearance(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		s.Want(exitOK, "pause export --reason repair")
		s.DropTicks = true
		s.PassTicks(f, 2)
		s.DropTicks = false
		s.Want(exitOK, "resume export")
		for _, f.Bypass = range []bool{true, false} {
			s.Deploy(f)
			s.Pass(12 * time.Minute)
		}
		s.PassTicks(f, 1)
		if missed := listed(s).Missed; len(missed) != 1 || missed[0].Count != 2 || !missed[0].Expected {
			s.Errorf("got the missed ticks %+v, want two of the pause", missed)
		}
	})
}

func TestDeletedLockMakesNoCompletedTickMissedOrOverdue(t *testing.T) {
	slow.SkipIfShort(t)
	for name, schedule := range map[string]string{"frequent": "cron(0/5 * * * ? *)", "nightly": simulation.Nightly} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: schedule}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true // only for the first attempt
				s.Until(s.NextDue(f, time.Now()))
				f.Fails = false
				s.Copies = func(d events.Detail) int { return d.About().Tick.Minute() % 2 } // loses every other tick's events
				s.PassTicks(f, 4)
				s.Copies = nil
				s.PassTicks(f, 1)
				s.TakeMessages()
				s.DeleteLock(f)
				s.Want(exitOK, "status export --check")
				s.PassTicks(f, 2)
				s.Want(exitOK, "status export --check")
				s.WantMessages()
			})
		})
	}
}

func TestTickThatMayHaveRunWithoutLockAsksToCheckLog(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoWrap}, func(s *simulation.Installation, f *simulation.Function) {
		f.Bypass = true
		s.Deploy(f)
		s.PassTicks(f, 3)
		f.Bypass = false
		s.Deploy(f)
		s.PassTicks(f, 1)
		_, command, _ := strings.Cut(s.Want(exitFailed, "status export --check", "check the log first").Stdout, "close the entry instead: `")
		command, _, _ = strings.Cut(command, "`")
		s.Want(exitOK, command+" --yes")
		s.Want(exitOK, "status export --check")
	})
}

func TestSecondGapDoesNotReplaceFirst(t *testing.T) {
	slow.SkipIfShort(t)
	long := &simulation.Function{Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h","catchUp":"2h"}`, Items: 2}
	afterFirstTick(t, long, func(s *simulation.Installation, f *simulation.Function) {
		for range 2 {
			f.Crashes = true
			s.PassTicks(f, 4)
			f.Crashes = false
			s.PassTicks(f, 2)
		}
		if out := s.Want(exitOK, "status export --check"); strings.Count(out.Stdout, "not covered") != 2 {
			s.Fatalf("want two gaps:\n%s", out)
		}
		runListedCommands(s, f)
	})
}

func TestTickWithTwoEntriesHasOneCommand(t *testing.T) {
	long := &simulation.Function{Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`, Items: 3, FailAt: 1}
	afterFirstTick(t, long, func(s *simulation.Installation, f *simulation.Function) {
		f.BadItem, f.IgnoresError = func(item int) bool { return item == 0 }, true
		s.PassTicks(f, 1)
		f.BadItem, f.IgnoresError = nil, false
		if out := s.Want(exitFailed, "status export --check", "ignored error", "skipped items"); strings.Count(out.Stdout, " run export ") != 1 {
			s.Errorf("want one command:\n%s", out)
		}
		runListedCommands(s, f)
	})
}

func TestNewIgnoredErrorDoesNotReplaceEarlierOnes(t *testing.T) {
	long := &simulation.Function{Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`, Items: 3, FailAt: 1}
	afterFirstTick(t, long, func(s *simulation.Installation, f *simulation.Function) {
		f.IgnoresError = true
		s.PassTicks(f, 3)
		f.IgnoresError = false
		runListedCommands(s, f)
	})
}

// Lambda retries the blocked tick after the operator has bypassed the lock.
func TestBlockedTickAsksToCheckLog(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		end := s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: -1, Match: func(r dynamotest.FaultRequest) bool {
			return strings.Contains(string(r.Body), "LOCK#")
		}})
		s.Until(s.NextDue(f, time.Now()))
		end()
		for _, f.Bypass = range []bool{true, false} {
			s.Deploy(f)
			s.Pass(12 * time.Minute)
		}
		s.PassTicks(f, 1)
		s.Want(exitFailed, "status export --check", "(failed)", "check the log first")
	})
}

func TestSkipOfNewestTickEndsItsFailure(t *testing.T) {
	slow.SkipIfShort(t)
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly}, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.Pass(15 * time.Minute)
		s.Want(exitOK, "progress export --skip --reason manual --yes")
		s.Want(exitOK, "status export --check", "not covered")
		s.PassTicks(f, 1)
		s.Want(exitOK, "status export --check", "not covered")
		runListedCommands(s, f)
	})
}

func TestUnrecordedSkipsStayListedAfterRetry(t *testing.T) {
	slow.SkipIfShort(t)
	long := &simulation.Function{Schedule: simulation.Nightly, Spec: `{"finishWithin":"1h"}`, Items: 120}
	afterFirstTick(t, long, func(s *simulation.Installation, f *simulation.Function) {
		tick := s.NextDue(f, time.Now()).Format(time.RFC3339)
		f.BadItem = func(item int) bool { return item%2 == 0 }
		s.PassTicks(f, 1)
		f.BadItem = nil
		s.Want(exitFailed, "run export --skipped --tick "+tick)
		s.Pass(time.Minute)
		s.Want(exitFailed, "status export --check", "skipped 10 items", "--force", "repeats")
		s.Want(exitOK, "run export --force --tick "+tick)
		s.Want(exitOK, "status export --check")
		if lost := lostTicks(s, f); lost > 0 {
			s.Errorf("%d ticks still lack items", lost)
		}
	})
}

// The rule fires once for every minute, and every run succeeds.
func TestLateRuleWithInputTransformerMissesNoTick(t *testing.T) {
	t.Parallel()
	simulation.Run(t, simulation.Options{Manual: true, CLI: simulatedCLI}, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(* * * * ? *)"})
		s.EditTrigger(f.Name, func(rule accounttest.Object) {
			rule["Targets"] = []accounttest.Object{{"Arn": accounttest.FunctionARN + f.Name, "InputTransformer": accounttest.Object{
				"InputPathsMap": accounttest.Object{"time": "$.time"}, "InputTemplate": `{"tick": <time>, "report": "sales"}`,
			}}}
		})
		s.Until(simulation.Night.Add(-30 * time.Second))
		s.Must(s.Check())
		for _, second := range []int{58, 121, 178, 238} {
			tick := simulation.Night.Add(time.Duration(second) * time.Second)
			s.Until(tick)
			s.Must(s.Invoke(f.Name, []byte(`{"tick": "`+tick.UTC().Format(time.RFC3339)+`", "report": "sales"}`)).Err)
			s.Settle()
		}
		s.Pass(time.Minute)
		s.Must(s.Check())
		s.WantMessages()
		s.Want(exitOK, "status export --check")
	})
}

func TestFailedTickIsListedAsSoonAsItIsPassed(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: "cron(* * * * ? *)"}, func(s *simulation.Installation, f *simulation.Function) {
		s.Until(time.Now().Truncate(time.Minute).Add(80 * time.Second))
		f.Fails = true
		s.Pass(2 * time.Minute) // a tick and its first retry fail
		f.Fails = false
		s.Pass(time.Minute)
		if job := listed(s); job.Health != "missed" || len(job.Missed) != 1 || job.Missed[0].Cause != "failed" {
			s.Errorf("status reports %+v, want a failed tick", job)
		}
	})
}
