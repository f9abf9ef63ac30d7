package observer_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func (f *stepped) adoptHourlyReport() job.Spec {
	f.Account.Adopted("report")
	f.Account.Rule("hourly", hourlyCron, "report", "")
	return job.Spec{Name: accounttest.FunctionARN + "report#rule/hourly"}
}

func TestEachChangeSendsOneAlert(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		spec := s.adoptHourlyReport()
		s.poll(0)
		s.fail(spec)
		messages := s.checkAfter(overdue.Every)
		s.WantMessages("report is failing")
		if got := messages[0]; !strings.Contains(got.Text, "disk full") || !strings.Contains(got.Text, "solotick --region us-east-1 why report\n") || !json.Valid([]byte(got.Chat)) {
			s.Errorf("%+v", got)
		}
		s.run(spec, tickNow(), errors.New("another error"))
		s.poll(2*time.Hour, "report is overdue")
		s.complete(spec)
		s.poll(overdue.Every, "report recovered")
		s.poll(overdue.Every)
		s.poll(time.Hour, "report is overdue")

		if _, err := s.controls.Pause(s.Context(), spec.Name, control.Pause{By: "ana", Why: "repair", Until: time.Now().Add(15 * time.Minute)}); err != nil {
			s.Fatal(err)
		}
		s.poll(overdue.Every)
		s.poll(overdue.Every) // pausing or resuming a job must not send a recovery alert

		s.Account.Function("report")
		text := s.poll(overdue.Every, "report disappeared")
		if !strings.Contains(text, "history '"+spec.Name+"' --table solotick") {
			s.Error(text)
		}
		s.poll(overdue.Every)
		s.Account.Adopted("report")
		s.poll(24*time.Hour, "report missed ticks") // the earlier ticks stay listed, but those in between are not overdue
	})
}

func TestFailedListingKeepsMonitoring(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		s.adoptHourlyReport()
		s.poll(0)
		s.Account.Deny = "ListTargetsByRule"
		s.poll(overdue.Every)
		s.poll(2*time.Hour, "report is overdue")
		s.Account.Deny = ""
		s.poll(overdue.Every)
	})
}

func TestStackAlertSurvivesFailedPublish(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.OmitSchedules = true
		s.poll(0)
		s.Account.Deny = "Publish"
		s.poll(3 * time.Hour)
		s.Account.Deny = ""
		s.poll(overdue.Every, "weekly is overdue")
		s.poll(overdue.Every)
		if len(s.Account.Calls) != 1 {
			s.Errorf("a stack's observer must only publish: %v", s.Account.Calls)
		}
	}, weekly)
}

func TestTicklessJobIsMonitoredByItsRuns(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		s.Account.Adopted("purge", `SOLOTICK_INPUTS=["`+accounttest.Secret+`"]`)
		s.Account.Rule("hourly", "rate(1 hour)", "purge", `"`+accounttest.Secret+`"`)
		functions, err := discovery.Find(s.Context(), s.Account.Config(), discovery.Query{})
		s.Must(err)
		for range 4 {
			s.run(discovery.Jobs(functions)[0].Spec, events.Tick{}, nil)
			s.poll(time.Hour)
		}
		s.poll(2*overdue.Every, "purge is overdue")
	})
}

func TestOutageOfLargeAccountSendsSummary(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	inAccount(t, func(s *stepped) {
		large := accounttest.Large()
		s.Account.Functions = large.Functions
		s.Account.Rules = large.Rules
		s.Account.Schedules = large.Schedules
		s.Account.Latency = large.Latency
		s.Account.Quota = large.Quota
		s.poll(0)
		text := s.poll(2*overdue.Every, "200 jobs changed: 200 overdue")
		if len(text) > 8000 || !strings.Contains(text, "f0010") || s.Account.Throttled == 0 {
			s.Errorf("%d throttled requests, summary: %s", s.Account.Throttled, text)
		}
		s.poll(overdue.Every)
	})
}

func TestIncompleteCheckStillReportsFailure(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.Observer.History, _ = history.New(s.DB.Client(), history.Config{Table: "missing", PartitionKey: "pk", SortKey: "sk"})
		s.fail(weekly)
		if err := s.Check(); err == nil || len(s.Messages()) != 1 {
			s.Errorf("error %v, messages %v", err, s.Messages())
		}
	}, weekly)
}

func TestFirstTriggerIsNotADisappearance(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		s.Account.Adopted("report")
		s.poll(0)
		s.Account.Rule("daily", "rate(1 day)", "report", "")
		s.poll(overdue.Every)
		delete(s.Account.Rules, "daily")
		s.poll(overdue.Every)
		s.poll(overdue.Every, "report is disabled")
	})
}

func TestConcurrentPollsSendOneAlert(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{0, 500 * time.Millisecond, 1500 * time.Millisecond} {
		inSteppedStack(t, func(s *stepped) {
			s.fail(weekly)
			s.Account.Latency = time.Second
			var polls sync.WaitGroup
			for i := range 4 {
				polls.Go(func() {
					time.Sleep(time.Duration(i) * offset)
					if err := s.Check(); err != nil {
						s.Error(err)
					}
				})
			}
			if polls.Wait(); len(s.Messages()) != 1 {
				s.Errorf("polls %s apart sent %d messages", offset, len(s.Messages()))
			}
		}, weekly)
	}
}

func TestStalePollDoesNotRepeatAlert(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.fail(weekly)
		report, err := s.Observer.StartCheck(s.Context(), overdue.NewJob(weekly, 0, false))
		s.Must(err)
		s.poll(0, "weekly is failing")
		s.Must(report())
		s.WantMessages()
	}, weekly)
}

func TestLongestJobNameAlertsOnce(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		spec := weekly
		spec.Name = strings.Repeat("n", 2043)
		s.DeployJob(manifest.Job{Spec: spec, Function: "report"})
		s.fail(spec)
		if err := errors.Join(s.Check(), s.Check()); err != nil || len(s.Messages()) != 1 {
			s.Errorf("%d messages, error %v", len(s.Messages()), err)
		}
	})
}

func TestTriggerThatBypassesLockIsNamed(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		s.Account.Adopted("tenants", `SOLOTICK_INPUTS=["north", "`+accounttest.Secret+`"]`)
		s.Account.Rule("North", "cron(0 2 * * ? *)", "tenants", `"north"`)
		s.Account.Rule("South", "cron(0 2 * * ? *)", "tenants", `"`+accounttest.Secret+`"`)
		s.poll(0)
		s.Account.Adopted("tenants")
		text := s.poll(overdue.Every, "tenants#rule/North bypasses the lock", "tenants#rule/South bypasses the lock")
		if strings.Count(text, " scan tenants\n") != 2 {
			s.Error(text)
		}
		s.poll(overdue.Every)
	})
}

func TestUnreadScheduleIsNotADisappearance(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		s.Account.Adopted("report")
		s.Account.Schedule("nightly", "cron(0 2 * * ? *)", "report", events.ScheduleInput)["CreationDate"] = 1e9 // discovery reads the oldest schedules first
		s.poll(0)
		for i := range 520 {
			s.Account.Schedule(fmt.Sprint("a-reminder-", i), "at(2030-01-01T00:00:00)", "report", "")
		}
		if s.poll(3*time.Hour, "report is overdue"); !strings.Contains(s.ObserverLog(), "not all schedules read") {
			s.Errorf("log %q", s.ObserverLog())
		}
	})
}
