package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// editedCron replaces a test's first schedule, with which it shares no due time.
const editedCron = "cron(1/5 * * * ? *)"

// editScheduleAndSettle deploys editedCron, and waits until it has run and the observer has seen it.
func editScheduleAndSettle(s *simulation.Installation, f *simulation.Function) {
	f.Schedule = editedCron
	s.Deploy(f)
	s.Until(nightMinute(72))
}

func wantNoSpan(s *simulation.Installation) {
	s.Helper()
	out := s.Solotick("why", "report")
	if out.Stdout == "" || strings.Contains(out.Stdout, "may be lost") {
		s.Error(out)
	}
}

func TestFirstSpanAppearsOnlyIfSomeTickWasNotClosed(t *testing.T) {
	for ranges, check := range map[string]func(*simulation.Installation){
		"02:00..02:30":       wantNoSpan,
		"02:00 02:15..02:30": wantNoSpan,
		"02:00 02:30":        wantClosableSpan,
	} {
		t.Run(ranges, func(t *testing.T) {
			f := &simulation.Function{Schedule: quarterCron, Crashes: true}
			afterThreeTicks(t, f, func(s *simulation.Installation) {
				repairDeployment(s, f)
				s.Until(nightMinute(47))
				for ticks := range strings.FieldsSeq(ranges) {
					s.Want(exitOK, "progress report --close --reason ran --tick "+ticks)
				}

				editScheduleAndSettle(s, f)
				check(s)
			})
		})
	}
}

func TestFirstSpanNamesSingleTickIfRepairEditsSchedule(t *testing.T) {
	for name, f := range map[string]*simulation.Function{"layer": {}, "Wrap": {Runtime: simulation.GoWrap}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f.Name = "report"
				f.Schedule = "cron(0 * * * ? *)"
				f.Timeout = 15 * time.Minute
				f.Crashes = true
				s.Deploy(f)
				s.Until(nightMinute(23))

				f.Schedule = editedCron
				repairDeployment(s, f)
				s.Until(nightMinute(72))
				wantClosableSpan(s)
			})
		})
	}
}

func TestFirstSpanSurvivesRerunOfOldestTick(t *testing.T) {
	f := &simulation.Function{Schedule: quarterCron, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		repairDeployment(s, f)
		s.Want(exitOK, "run report --tick 02:00")
		s.Until(nightMinute(47))

		editScheduleAndSettle(s, f)
		wantClosableSpan(s)
	})
}

func TestFirstSpanGrowsWithSecondTriggerChange(t *testing.T) {
	f := &simulation.Function{Schedule: quarterRate, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		f.Schedule = "rate(10 minutes)"
		s.Deploy(f)
		s.Until(nightMinute(83))

		repairDeployment(s, f)
		runFirstTickManually(s)
		s.Disable("report")
		s.Until(nightMinute(98))

		s.Deploy(f)
		s.Until(nightMinute(142))
		s.Want(exitOK, "why report", "03:23 UTC may be lost")
	})
}

func TestFirstSpanCanBeClosedBeforeNextTick(t *testing.T) {
	f := &simulation.Function{Schedule: quarterRate, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		repairDeployment(s, f)
		runFirstTickManually(s)
		f.Schedule = "cron(0 9 * * ? *)"
		s.Deploy(f)
		s.Until(nightMinute(52))

		printed := closeCommandPattern.FindString(s.Solotick("why", "report").Stdout)
		s.Want(exitOK, printed+" ran")
		wantNoSpan(s)
	})
}

func TestFirstSpanExpiresWhileTriggerIsDisabled(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	f := &simulation.Function{Schedule: quarterRate, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		repairDeployment(s, f)
		runFirstTickManually(s)
		s.Disable("report")
		s.Pass(health.MissedRetention + time.Hour)

		s.Deploy(f)
		s.Pass(time.Hour)
		wantNoSpan(s)
	})
}

func TestFirstSpanIncludesTicksAfterLateFirstDelivery(t *testing.T) {
	f := &simulation.Function{Schedule: quarterCron, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		s.Disable("report")
		s.Until(nightMinute(53))

		repairDeployment(s, f)
		s.Fire("report", nightMinute(0))
		s.Until(nightMinute(92))
		s.Want(exitOK, "why report", "02:40 UTC may be lost")
	})
}
