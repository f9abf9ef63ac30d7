package main

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestSkippedTicksOutliveTheirSchedule(t *testing.T) {
	const earlier = "cron(0 1 * * ? *)"
	for name, c := range map[string]struct {
		ticks     int
		editFirst bool // the skipped ticks belong to two schedules
	}{
		"one tick":      {ticks: 1},
		"several ticks": {ticks: 3},
		"two schedules": {ticks: 2, editFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, c.ticks)
				if c.editFirst {
					s.Reschedule(f, earlier)
					s.PassTicks(f, c.ticks)
				}
				f.Fails = false
				s.Want(exitOK, "progress export --skip --reason manual --yes")
				s.PassTicks(f, 1)
				s.Reschedule(f, earlier)
				s.PassTicks(f, 1)
				s.Want(exitOK, "status export --check", "not covered")
				runListedCommands(s, f)
				s.Want(exitOK, "why export", "Nothing to do.")
			})
		})
	}
}

func TestGapOfUnknownScheduleHasNoRunCommand(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly}, func(s *simulation.Installation, f *simulation.Function) {
		s.HoldEvents = true // the observer learns nothing about the ticks
		end := s.TableOutage()
		s.PassTicks(f, 2)
		s.Reschedule(f, "cron(0 1 * * ? *)")
		end()
		s.Want(exitOK, "progress export --skip --tick 02:00 --reason manual --yes")
		s.PassTicks(f, 1)
		out := s.Want(exitOK, "status export --check", "not covered", "schedule has changed").Stdout
		if strings.Contains(out, "run export") {
			s.Errorf("status prints a run command:\n%s", out)
		}
		_, command, _ := strings.Cut(out, "`solotick ")
		command, _, _ = strings.Cut(command, "`")
		s.Want(exitOK, command)
		s.Want(exitOK, "why export", "Nothing to do.")
	})
}
