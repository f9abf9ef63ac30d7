package main

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestSkipUpToTimeBetweenTicksListsOnlyDueTicks(t *testing.T) {
	for name, schedule := range map[string]string{"cron": simulation.Hourly, "rate": "rate(1 hour)"} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: schedule}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, 2)
				f.Fails = false
				s.Want(exitOK, "progress export --skip --tick now --reason manual --yes")
				s.PassTicks(f, 1)
				runListedCommands(s, f)
				s.Want(exitOK, "why export", "Nothing to do.")
			})
		})
	}
}

func TestLateRunDoesNotMakePausedJobOverdue(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 2)
		f.Fails = false
		s.Want(exitOK, "run export --tick 03:00")
		s.Want(exitOK, "pause export --reason repair")
		s.Pass(time.Hour)
		if out := s.Want(exitOK, "status export", "paused by").Stdout; strings.Contains(out, "overdue") {
			s.Errorf("the paused job is overdue:\n%s", out)
		}
	})
}
