package observer

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestUndeliveredTickNeedsEnabledSchedule(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change       func(*longStack)
		starts       bool
		alarmsBefore bool // the overdue alarm fires before any tick is due
	}{
		"enabled":      {func(*longStack) {}, true, false},
		"disabled":     {func(s *longStack) { s.schedule["State"] = "DISABLED" }, false, true},
		"removed":      {func(s *longStack) { s.cloud.Fail("GetSchedule", "ResourceNotFoundException") }, false, true},
		"ended":        {func(s *longStack) { s.schedule["EndDate"] = time.Now().Unix() }, false, false},
		"rescheduled":  {func(s *longStack) { s.schedule["ScheduleExpression"] = "rate(365 days)" }, false, false},
		"access error": {func(s *longStack) { s.cloud.Deny = "GetSchedule" }, false, false},
	} {
		inLongStack(t, func(s *longStack) {
			test.change(s)
			if logged := s.pollJob(longJob, false); strings.Contains(logged, "job overdue") != test.alarmsBefore {
				t.Errorf("%s: logged %q", name, logged)
			}
			time.Sleep(3 * time.Hour)
			if s.pollJob(longJob, false); len(s.invoked) == 1 != test.starts {
				t.Errorf("%s: %d invocations", name, len(s.invoked))
			}
		})
	}
}

func TestReleasedInputStartsNoUndeliveredTick(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		m := s.monitor(accounttest.New(), overdue.NewJob(longJob, 0, false))
		m.poll(0)
		m.poll(3 * time.Hour)
		if m.poll(longJob.FinishWithin, "long is overdue"); len(s.invoked) != 0 {
			t.Errorf("%d invocations", len(s.invoked))
		}
	})
}

// monitorWeekly monitors a stack whose observer can read the job's schedule.
func (w *world) monitorWeekly(disabled bool) *monitored {
	w.Helper()
	j := overdue.NewJob(weekly, 0, disabled)
	m := w.monitor(accounttest.New(), j)
	input, err := json.Marshal(overdue.Input{Jobs: []overdue.JobEntry{j}, Schedules: map[string]string{j.Name: j.Schedule}})
	if err != nil {
		w.Fatal(err)
	}
	m.input = string(input)
	return m
}

func TestDisabledScheduleSendsOneAlert(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		m := w.monitorWeekly(false)
		m.poll(0)
		w.schedule["State"] = "DISABLED"
		m.poll(overdue.Every, "weekly is disabled")
		w.cloud.Fail("GetSchedule", "throttled")
		m.poll(overdue.Every)
		m.poll(30 * 24 * time.Hour)
		w.cloud.Fail("GetSchedule", "")
		w.schedule["State"] = "ENABLED"
		m.poll(overdue.Every, "weekly recovered")
		w.complete(weekly)
		m.poll(overdue.Every)
	})
}

func TestDeploymentThatDisablesScheduleSendsNoAlert(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.schedule["State"], w.schedule["LastModificationDate"] = "DISABLED", time.Now().Unix()
		w.monitorWeekly(false).poll(time.Minute)
		w.monitorWeekly(true).poll(overdue.Every)
	})
}

func TestUnreachableSchedulerDoesNotHideMissedTick(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.cloud.Latency = unreachable
		m := w.monitorWeekly(false)
		m.poll(0)
		m.poll(3*time.Hour, "weekly is overdue")
	})
}

func TestDisabledRuleSendsOneAlert(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a, spec := hourlyReport()
		a.Adopted("retired")
		a.Rule("retired", "rate(1 hour)", "retired", "")["State"] = "DISABLED"
		m := w.monitor(a)
		m.poll(0)
		a.Rules["hourly"]["State"] = "DISABLED"
		if m.poll(overdue.Every, "report is disabled"); !strings.Contains(a.Messages[0].Text, "rule/hourly was disabled") {
			t.Error(a.Messages[0].Text)
		}
		m.poll(24 * time.Hour)
		a.Rules["hourly"]["State"] = "ENABLED"
		m.poll(overdue.Every, "report recovered")
		m.complete(spec)
		m.poll(overdue.Every)
	})
}
