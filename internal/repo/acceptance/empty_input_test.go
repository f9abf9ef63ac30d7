package acceptance

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// deployWithEmptyInput deploys a job whose schedule sends {}, as SST's Cron does, and counts its runs.
func deployWithEmptyInput(s *simulation.Installation, variables ...string) (*simulation.Function, *atomic.Int64) {
	runs := new(atomic.Int64)
	f := s.Deploy(&simulation.Function{
		Name: "export", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Scheduler: true, Input: "{}", Variables: variables,
		Work: func(context.Context, *singleton.Run) error {
			runs.Add(1)
			return nil
		},
	})
	return f, runs
}

func TestStartJobWithEmptyInputPagesUntilInputHasTick(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f, runs := deployWithEmptyInput(s)
		s.Pass(4 * time.Hour)

		if n := runs.Load(); n != 0 {
			s.Errorf("got %d runs without a tick, want none", n)
		}
		if open := s.OpenIncidents(); len(open) != 1 {
			s.Fatalf("got the incidents %+v, want one", open)
		}
		s.Want(exitFailed, "scan export", "SOLOTICK_INPUTS", "[{}]")

		f.Input = `{"tick": "<aws.scheduler.scheduled-time>"}`
		s.Deploy(f)
		s.Pass(2 * time.Hour)

		if runs.Load() == 0 {
			s.Error("the job did not run after its input got a tick")
		}
		if open := s.OpenIncidents(); len(open) != 0 {
			s.Errorf("got the incidents %+v, want none", open)
		}
	})
}

func TestStartJobRunsListedEmptyInput(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f, runs := deployWithEmptyInput(s, "SOLOTICK_INPUTS=[{}]")
		s.PassTicks(f, 3)
		s.Want(exitOK, "run export")

		if n := runs.Load(); n != 4 {
			s.Errorf("got %d runs, want three scheduled runs and a manual run", n)
		}
		s.WantMessages()
		s.Want(exitOK, "status --check")
	})
}

// Lambda's console sends {} in a test. The time of its arrival is not a due tick.
func TestConsoleTestOfStartJobFailsWithoutPage(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Runtime: simulation.GoStart, Schedule: simulation.Hourly})
		s.PassTicks(f, 1)

		if err := s.Invoke("export", []byte("{}")).Err; err == nil || !strings.Contains(err.Error(), "solotick run") {
			s.Errorf("got %v, want an error that names the command for a manual run", err)
		}

		s.PassTicks(f, 2)
		s.WantMessages()
		s.Want(exitOK, "status --check")
	})
}
