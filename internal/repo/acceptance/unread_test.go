package acceptance

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// These tests deny one kind of read. The output must name the failure, and must not treat it as an empty result.

// denyRead rejects the requests of a DynamoDB operation that contain a text, until allow is called.
func denyRead(s *simulation.Installation, operation, text string) (allow func()) {
	return s.DB.Inject(dynamotest.Fault{
		Operation: operation, Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1,
		Match: func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte(text)) },
	})
}

func wantAbsent(s *simulation.Installation, output string, texts ...string) {
	s.Helper()
	for _, text := range texts {
		if strings.Contains(output, text) {
			s.Errorf("unexpected %q in:\n%s", text, output)
		}
	}
}

func wantPresent(s *simulation.Installation, output string, texts ...string) {
	s.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			s.Errorf("%q not found in:\n%s", text, output)
		}
	}
}

// withStackJob runs a test after the first tick of the job "billing" in a project stack.
func withStackJob(t *testing.T, spec, schedule string, test func(*simulation.Installation, *simulation.Function)) {
	t.Helper()
	t.Parallel()
	simulation.Run(t, simulation.Options{CLI: stackCLI, Stack: true}, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "billing", Runtime: simulation.GoStack, Spec: spec, Schedule: schedule, Items: 3, FailAt: 1})
		s.PassTicks(f, 1)
		test(s, f)
	})
}

func renameStackJob(s *simulation.Installation, old *simulation.Function) {
	s.RemoveJob(old.Name)
	s.DeleteTrigger(old.Name)
	s.DeleteFunction(old)
	s.Deploy(&simulation.Function{Name: "invoices", Runtime: simulation.GoStack, Spec: old.Spec, Schedule: old.Schedule, Items: 3})
}

// The role of an earlier release loses the lock together with the job.
func TestAlertOfRenamedJobReportsUnreadLock(t *testing.T) {
	for name, spec := range map[string]string{"short": "{}", "long": `{"finishWithin":"1h"}`} {
		t.Run(name, func(t *testing.T) {
			withStackJob(t, spec, simulation.Hourly, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, 1)
				s.TakeMessages()

				renameStackJob(s, f)
				allow := denyRead(s, "GetItem", `"LOCK#billing"`)
				s.Pass(25 * time.Minute)
				allow() // the operator can read every lock

				text := s.WantMessages("billing disappeared")
				wantPresent(s, text, "its lock could not be read", "AccessDeniedException", "status billing --table", "why invoices")
				wantAbsent(s, text, "delivered", "run invoices")
				wantPresent(s, s.Shell("why invoices").Stdout, "--start-from billing")
			})
		})
	}
}

func TestAlertOfRenamedJobWaitsForThrottledLock(t *testing.T) {
	withStackJob(t, `{"finishWithin":"1h"}`, simulation.Hourly, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 1)
		s.TakeMessages()

		renameStackJob(s, f)
		allow := s.DB.Inject(dynamotest.Fault{
			Operation: "GetItem", Kind: dynamotest.FaultThrottle, Count: -1,
			Match: func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte(`"LOCK#billing"`)) },
		})
		s.Pass(11 * time.Minute)
		allow()
		s.Pass(15 * time.Minute)
		s.TakeObserverErrors()

		wantPresent(s, s.WantMessages("billing disappeared"), "is unfinished", simulation.ErrDown.Error(), "--start-from")
	})
}

func TestFirstTriggerAlertsIfEarlierLockIsUnread(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Spec: `{"finishWithin":"1h"}`})
		s.Pass(25 * time.Minute)
		lock := s.Job("export").Spec.Name

		f.Schedule = simulation.Nightly
		s.Deploy(f)
		denyRead(s, "GetItem", `"LOCK#`+lock+`"`)
		s.Pass(25 * time.Minute)

		wantPresent(s, s.WantMessages("export disappeared"), "its lock could not be read")
	})
}

func TestOverdueAlertOfDeletedLockReportsUnreadHistory(t *testing.T) {
	withStackJob(t, "{}", simulation.Nightly, func(s *simulation.Installation, f *simulation.Function) {
		s.PassTicks(f, 1)
		s.DeleteLock(f)
		denyRead(s, "Query", `"RUN#billing"`)
		s.Pass(time.Hour)
		s.TakeObserverErrors()

		text := s.WantMessages("billing is overdue")
		wantPresent(s, text, "its history could not be read")
		wantAbsent(s, text, "delivered")
	})
}

func TestOverdueAlertDoesNotCallScheduleOffIfMonitoringStateIsUnread(t *testing.T) {
	withStackJob(t, `{"finishWithin":"10m"}`, simulation.Nightly, func(s *simulation.Installation, f *simulation.Function) {
		denyRead(s, "GetItem", `"watched"`)
		f.Fails = true
		s.PassTicks(f, 1)
		s.Pass(30 * time.Minute)
		s.TakeObserverErrors()

		var text string
		for _, m := range s.TakeMessages() {
			text += m.Text
		}
		wantPresent(s, text, "FinishWithin period has ended")
		wantAbsent(s, text, "schedule is off")
	})
}

func TestWhyAdvisesNoRunIfReplacedLockIsUnread(t *testing.T) {
	withStackJob(t, "{}", simulation.Hourly, func(s *simulation.Installation, f *simulation.Function) {
		renameStackJob(s, f)
		s.Pass(25 * time.Minute)
		denyRead(s, "GetItem", `"LOCK#billing"`)

		out := s.Want(exitFailed, "why invoices", "the lock billing", "dynamodb:GetItem")
		wantAbsent(s, out.Stdout, "run invoices")
	})
}

func TestCommandsReportUnreadMonitoringState(t *testing.T) {
	withStackJob(t, "{}", simulation.Nightly, func(s *simulation.Installation, f *simulation.Function) {
		// The new schedule's latest due time precedes the edit, so it was never due.
		s.Until(simulation.Night.Add(6 * time.Hour))
		f.Schedule = "cron(0 5 * * ? *)"
		s.Deploy(f)
		s.Pass(25 * time.Minute)
		s.Want(exitOK, "run --due --yes", "1 not run")
		denyRead(s, "GetItem", `"watched"`)

		s.Want(exitOK, "status", "can look overdue", "dynamodb:GetItem")
		out := s.Want(exitFailed, "why billing", "could not be read", "dynamodb:GetItem")
		wantAbsent(s, out.Stdout, "run billing")

		s.ResetCalls()
		s.Want(exitCannotRun, "run --due --yes", "dynamodb:GetItem")
		wantRuns(s)
	})
}

func TestCommandsReportUnreadUpstreamLock(t *testing.T) {
	withStackJob(t, `{"finishWithin":"10m"}`, simulation.Hourly, func(s *simulation.Installation, f *simulation.Function) {
		s.Deploy(&simulation.Function{Name: "summary", Runtime: simulation.GoStack, Spec: `{"finishWithin":"10m","after":"billing"}`})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		s.Pass(30 * time.Minute)
		denyRead(s, "GetItem", `"LOCK#billing"`)

		for _, line := range []string{"status summary --check", "why summary"} {
			out := s.Want(exitFailed, line, "upstream job", "dynamodb:GetItem")
			wantAbsent(s, out.String(), "delivered", "has not started the tick")
		}
	})
}

func TestCommandsReportUnreadListOfLostJobs(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		f.Bypass = true
		s.Deploy(f)
		s.Pass(30 * time.Minute)
		denyRead(s, "GetItem", "#lost")

		for _, line := range []string{"status", "why export"} {
			wantPresent(s, s.Shell(line).Stderr, "lost their trigger", "dynamodb:GetItem")
		}
	})
}

func TestWhyReportsUnreadRunsOfOldTick(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		s.PassTicks(f, 2)
		denyRead(s, "Query", "")

		out := s.Want(exitFailed, "why export --at 02:00", "its history could not be read", "dynamodb:Query")
		wantAbsent(s, out.Stdout, "has no recorded run")
	})
}

func TestWhyReportsFailureOfOneHistoryQuery(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly, Scheduler: true}, func(s *simulation.Installation, f *simulation.Function) {
		s.DropTicks = true
		s.PassTicks(f, 1)
		s.DropTicks = false
		s.PassTicks(f, 1)
		s.Pass(30 * time.Minute)

		for failing := 1; ; failing++ {
			queries := 0
			remove := s.DB.Inject(dynamotest.Fault{
				Operation: "Query", Kind: dynamotest.FaultError, Code: "AccessDeniedException",
				Match: func(dynamotest.FaultRequest) bool {
					queries++
					return queries == failing
				},
			})
			out := s.Shell("why export --at 03:00")
			remove()
			if queries < failing {
				return
			}
			wantPresent(s, out.Stdout, "dynamodb:Query")
		}
	})
}

func TestWhyWarnsOfRetryIfRetrySettingIsUnread(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly, Crashes: true})
		s.Until(s.NextDue(f, time.Now()).Add(3 * time.Minute))
		s.Want(exitFailed, "why export", "a retry by Lambda can repeat")

		s.Account.Fail("GetFunctionEventInvokeConfig", "AccessDeniedException")
		s.Want(exitFailed, "why export", "a retry by Lambda can repeat", "lambda:GetFunctionEventInvokeConfig")
	})
}

func TestCloseReportsUnreadHistory(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, _ *simulation.Function) {
		denyRead(s, "Query", "")
		s.Want(exitCannotRun, "progress export --close --tick 02:00 --reason done --yes", "dynamodb:Query")
	})
}
