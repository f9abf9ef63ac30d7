package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestReportsSayThatScheduleCreatesNoTrigger(t *testing.T) {
	const text = "creates no trigger"
	simulate(t, func(s *simulation.Installation) {
		// As advised, SOLOTICK_SPEC omits the Schedule of the Go code.
		f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart})
		s.Want(exitOK, "status --check", "no trigger found", text)
		s.Want(exitFailed, "why report", text)

		f.Schedule = simulation.Hourly
		s.Deploy(f)
		s.Deploy(&simulation.Function{Name: "unscheduled", Runtime: simulation.GoWrap})
		if out := s.Want(exitOK, "status"); strings.Contains(out.String(), text) {
			s.Error(out)
		}
	})
}

func TestLostTriggerKeepsColumnsAndLanguage(t *testing.T) {
	for name, f := range map[string]*simulation.Function{
		"Go":       {Runtime: simulation.GoWrap},
		"Go alias": {Runtime: simulation.GoWrap, Alias: "live"},
		"Python":   {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				columns := func() string {
					header, _, _ := strings.Cut(s.Solotick("status").Stdout, "\n")
					return strings.Join(strings.Fields(header), " ")
				}

				f.Name = "report"
				f.Schedule = simulation.Hourly
				s.Deploy(f)
				s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly, Runtime: simulation.GoWrap})
				s.Until(nightMinute(5))
				before := columns()
				language := wantUIAgrees(s).Jobs[1].Language

				if f.Alias == "" {
					s.DeleteTrigger(f.Name)
				} else {
					s.RollBackAlias(f)
				}
				s.Pass(20 * time.Minute)
				s.Want(exitFailed, "status --check", "disabled")

				if after := columns(); after != before {
					s.Errorf("the columns changed from %q to %q", before, after)
				}
				if after := wantUIAgrees(s).Jobs[1].Language; after != language {
					s.Errorf("the language changed from %q to %q", language, after)
				}
			})
		})
	}
}

func TestUIOmitsUnknownLanguage(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.Account.Edit(func() { delete(s.Account.Functions["report"], "Runtime") }) // a container image

		if got := wantUIAgrees(s).Jobs[0].Language; got != "" {
			s.Errorf("the UI shows the language %q", got)
		}
	})
}

func TestTableStatusWarnsThatSchedulesAreUnknown(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		wantWarnings := func(command string, want int) {
			out := s.Want(exitOK, command)
			if got := strings.Count(out.Stderr, "schedules are unknown"); got != want {
				s.Errorf("got %d warnings, want %d:\n%s", got, want, out)
			}
		}

		lease, err := s.Locks.Acquire(s.Context(), "customer", time.Minute)
		s.Must(err)
		s.Must(lease.Release(s.Context()))
		wantWarnings("--table solotick status --check", 0)
		wantWarnings("--table solotick status customer --check", 0)

		s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.Until(nightMinute(5))
		s.DeleteTrigger("report")
		wantWarnings("--table solotick status --check", 1)

		_, jobs := s.Client("export")
		wantWarnings("--table solotick status --check "+jobs[0].Spec.Name, 1)
		wantWarnings("status export", 0)
	})
}
