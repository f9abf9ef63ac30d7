package acceptance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
)

const noCompletion = "No completion is recorded"

// blackout drops all ticks until the given time. The observer receives neither checks nor events for six more minutes.
func blackout(s *simulation.Installation, until time.Time) {
	s.DropTicks = true
	s.OtherObserver = func(context.Context, []byte) error { return nil }
	s.Until(until)
	s.DropTicks = false
	s.Pass(6 * time.Minute)
	s.OtherObserver = nil
}

// loseTicks deploys an hourly function that misses 04:25 and 05:25, and loses the event of its next completion.
func loseTicks(s *simulation.Installation) *simulation.Function {
	f := s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(25 * * * ? *)"})
	s.Until(nightMinute(110))
	blackout(s, nightMinute(260))
	s.PassTicks(f, 1)
	s.ResetCalls()
	return f
}

func wantNoLostTicks(s *simulation.Installation) {
	s.Helper()
	if out := s.Want(exitOK, "why export"); strings.Contains(out.String(), noCompletion) {
		s.Errorf("why names a lost tick:\n%s", out)
	}
}

func TestWhyNamesTicksThatLostEventHides(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := loseTicks(s)
		s.Want(exitOK, "status --check")
		s.Want(exitOK, "why export", noCompletion+" for 2 ticks", "check the log first", "If only some of the ticks ran")

		s.Want(exitOK, printedRun(s, "export"), strings.TrimSuffix(health.CheckLogFirst, "."))
		s.Pass(time.Minute)
		wantDoneOnce(s, f)
		s.Want(exitOK, "why export", "Nothing to do")
	})
}

func TestTicksThatLostEventHidesCanBeClosed(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		loseTicks(s)
		s.Want(exitOK, "progress export --close --tick 2000-01-03T04:25:00Z..2000-01-03T05:25:00Z --reason done")
		wantNoLostTicks(s)
	})
}

func TestLaterPauseDoesNotHideLostTicks(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := loseTicks(s)
		s.Want(exitOK, "pause export --reason maintenance")
		s.PassTicks(f, 1)
		s.Want(exitOK, "resume export")
		s.PassTicks(f, 1)

		s.Want(exitOK, "why export", noCompletion+" for 2 ticks")
	})
}

// The last recorded completion precedes the observer's first check of the schedule.
func TestWhyNamesLostTicksOfNewSchedule(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 2)
		s.Reschedule(f, "cron(50 * * * ? *)")
		s.Until(nightMinute(100))

		blackout(s, nightMinute(225))
		s.PassTicks(f, 1)
		s.Want(exitOK, "why export", noCompletion+" for 2 ticks")
	})
}

// The next run's interval starts at the tick whose events are lost, which proves its completion.
func TestOneLostEventHidesNoTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 2)
		s.Copies = simulation.LoseEvents
		s.PassTicks(f, 1)
		s.Copies = nil
		s.PassTicks(f, 1)

		wantNoLostTicks(s)
	})
}

func TestManualRunHidesNoTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 2)
		dropTick(s, f)
		s.Want(exitOK, "run export")
		s.PassTicks(f, 1)

		wantNoLostTicks(s)
	})
}

func TestLateEventsHideNoTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 2)
		s.HoldEvents = true
		s.PassTicks(f, 3)

		wantNoLostTicks(s)
	})
}

func TestRerunOfLostTicksIgnoresLaterRestartOfRate(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: "rate(1 hour)"})
		s.Until(nightMinute(130))
		blackout(s, nightMinute(295))
		s.PassTicks(f, 1)

		s.DropTicks = true
		for _, minute := range []int{400, 460} {
			s.Until(nightMinute(minute))
			s.Fire("export", nightMinute(minute))
		}
		s.Pass(time.Minute)

		s.Want(exitOK, printedRun(s, "export"), "2 ticks from 2000-01-03 05:00:07 UTC to 2000-01-03 06:00:07 UTC")
	})
}
