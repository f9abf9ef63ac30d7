package observer_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
)

func TestUndeliveredTickNeedsEnabledSchedule(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*longStack)
		starts bool
		alerts bool // before any tick is due
	}{
		"enabled":      {func(*longStack) {}, true, false},
		"disabled":     {func(s *longStack) { s.Disable(longJob.Name) }, false, true},
		"removed":      {func(s *longStack) { s.Account.Fail("GetSchedule", "ResourceNotFoundException") }, false, true},
		"ended":        {func(s *longStack) { s.Account.Schedules[longJob.Name]["EndDate"] = time.Now().Unix() }, false, false},
		"rescheduled":  {func(s *longStack) { s.Account.Schedules[longJob.Name]["ScheduleExpression"] = "rate(365 days)" }, false, false},
		"access error": {func(s *longStack) { s.Account.Deny = "GetSchedule" }, false, false},
	} {
		inLongStack(t, func(s *longStack) {
			test.change(s)
			if messages := s.check(); len(messages) > 0 != test.alerts {
				t.Errorf("%s: got the messages %v", name, messages)
			}
			time.Sleep(3 * time.Hour)
			if s.check(); len(s.queue) == 1 != test.starts {
				t.Errorf("%s: %d invocations", name, len(s.queue))
			}
		})
	}
}

func TestDisabledScheduleSendsOneAlert(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.poll(0)
		s.Disable(weekly.Name)
		s.poll(overdue.Every, "weekly is disabled")
		s.Account.Fail("GetSchedule", "throttled")
		s.poll(overdue.Every)
		s.poll(30 * 24 * time.Hour)
		s.Account.Fail("GetSchedule", "")
		s.Enable(weekly.Name)
		s.poll(overdue.Every, "weekly recovered")
		s.complete(weekly)
		s.poll(overdue.Every)
	}, weekly)
}

func TestDeploymentThatDisablesScheduleSendsNoAlert(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.Disable(weekly.Name)
		s.Account.Schedules[weekly.Name]["LastModificationDate"] = time.Now().Unix()
		s.poll(time.Minute)
		s.DeployJob(manifest.Job{Spec: weekly, Disabled: true})
		s.poll(overdue.Every)
	}, weekly)
}

func TestUnreachableSchedulerDoesNotHideMissedTick(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.Account.Hang = "GetSchedule"
		s.poll(0)
		s.poll(3*time.Hour, "weekly is overdue")
	}, weekly)
}

func TestDisabledRuleSendsOneAlert(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		spec := s.adoptHourlyReport()
		s.Account.Adopted("retired")
		s.Account.Rule("retired", "rate(1 hour)", "retired", "")["State"] = "DISABLED"
		s.poll(0)
		s.Disable("hourly")
		if text := s.poll(overdue.Every, "report is disabled"); !strings.Contains(text, "rule/hourly was disabled") {
			t.Error(text)
		}
		s.poll(24 * time.Hour)
		s.Enable("hourly")
		s.poll(overdue.Every, "report recovered")
		s.complete(spec)
		s.poll(overdue.Every)
	})
}
