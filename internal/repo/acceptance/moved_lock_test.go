package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestMovedLockIsExplained(t *testing.T) {
	for name, f := range map[string]*simulation.Function{
		"layer": {Name: "billing", Schedule: simulation.Hourly},
		"Wrap":  {Name: "billing", Schedule: simulation.Hourly, Runtime: simulation.GoWrap},
		"Start": {Name: "billing", Schedule: simulation.Hourly, Runtime: simulation.GoStart},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				s.Deploy(f)
				s.PassTicks(f, 1)

				f.Variables = []string{"SOLOTICK_LOCK_TABLE=locks"}
				s.Deploy(f)
				s.Pass(30 * time.Minute)

				s.Want(0, "scan", "managed", "warning", "does not monitor", "SOLOTICK_LOCK_TABLE", "keep the variable", "moves the lock again")
				if text := s.WantMessages("billing disappeared"); !strings.Contains(text, "SOLOTICK_LOCK_TABLE") {
					s.Errorf("the notice does not name the variable:\n%s", text)
				}
			})
		})
	}
}

func TestScanWarnsOfSharedTableWithoutBus(t *testing.T) {
	for name, f := range map[string]*simulation.Function{
		"layer": {Name: "billing", Schedule: simulation.Hourly},
		"Wrap":  {Name: "billing", Schedule: simulation.Hourly, Runtime: simulation.GoWrap},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f.Variables = []string{"SOLOTICK_LOCK_TABLE=solotick"}
				s.Deploy(f)
				s.Want(exitOK, "scan", "warning", "no history", "set SOLOTICK_EVENT_BUS to solotick")

				f.Variables = append(f.Variables, "SOLOTICK_EVENT_BUS=solotick")
				s.Deploy(f)
				if out := s.Want(exitOK, "scan"); strings.Contains(out.Stdout, "SOLOTICK_EVENT_BUS") {
					s.Error(out)
				}
			})
		})
	}
}
