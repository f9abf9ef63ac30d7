package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// afterUnseenEdit calls test at 10:03, just after a plain function's schedule has changed. The observer's checks
// have stopped, so none sees the edit.
func afterUnseenEdit(t *testing.T, before, after string, test func(*simulation.Installation, *simulation.Function)) {
	t.Helper()
	afterFirstTick(t, &simulation.Function{Schedule: before}, func(s *simulation.Installation, f *simulation.Function) {
		s.Edit(func() { s.CheckEvery = 1000 * simulation.Day })
		s.Until(simulation.Night.Add(8*time.Hour + 3*time.Minute))
		s.Reschedule(f, after)
		test(s, f)
	})
}

func TestWhyAdvisesNoRunJustAfterEdit(t *testing.T) {
	for name, c := range map[string]struct{ before, after string }{
		"moved later":   {simulation.Nightly, "cron(0 4 * * ? *)"},
		"moved earlier": {"cron(0 4 * * ? *)", "cron(0 3 * * ? *)"},
		"to hourly":     {simulation.Nightly, "cron(45 * * * ? *)"},
		"shorter rate":  {"rate(6 hours)", "rate(90 minutes)"},
		"rate to cron":  {"rate(6 hours)", "cron(30 9 * * ? *)"},
	} {
		t.Run(name, func(t *testing.T) {
			afterUnseenEdit(t, c.before, c.after, func(s *simulation.Installation, _ *simulation.Function) {
				if out := s.Shell("why export").Stdout; strings.Contains(out, " run export") {
					s.Error(out)
				}
			})
		})
	}
}

func TestWhyReportsMissAfterEditWhileObserverIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		schedule  string // replaces 02:00
		delivered int    // the number of its ticks before the lost tick
	}{
		"new schedule has run":       {simulation.Hourly, 2},
		"old schedule was due again": {"cron(0 4 * * ? *)", 0},
		"second run added":           {"cron(0 2,14 * * ? *)", 2},
		"only the spelling differs":  {"cron(0 2 ? * * *)", 0},
	} {
		t.Run(name, func(t *testing.T) {
			afterUnseenEdit(t, simulation.Nightly, c.schedule, func(s *simulation.Installation, f *simulation.Function) {
				s.PassTicks(f, c.delivered)
				s.DropTicks = true
				s.PassTicks(f, 1)

				s.Want(exitOK, printedRun(s, f.Name))
				wantDoneOnce(s, f)
			})
		})
	}
}
