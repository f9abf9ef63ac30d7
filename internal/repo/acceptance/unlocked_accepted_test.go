package acceptance

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestAcceptedTriggerFailsNoReport(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		function           simulation.Function
		warmUp, oldVersion bool
		fix                string
	}{
		"warm-up rule":           {warmUp: true, fix: "SOLOTICK_INPUTS"},
		"varying field":          {function: simulation.Function{Input: varyingField, Scheduler: true}, fix: `remove the field "id"`},
		"alias without solotick": {function: simulation.Function{Alias: "live", Scheduler: true}, oldVersion: true, fix: "publish a new version"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := &c.function
				f.Name = "digest"
				f.Schedule = simulation.Hourly
				s.Deploy(f)
				if c.warmUp {
					addUnlockedRule(s, "warm", "digest")
				}
				if c.oldVersion {
					s.RollBackAlias(f)
				}
				s.Until(nightMinute(25))
				s.Want(exitFailed, "scan digest", c.fix)
				s.Want(exitFailed, "check digest", c.fix)

				s.Want(exitOK, closingCommand.FindString(s.WantMessages("digest bypasses the lock")))
				for _, command := range []string{"scan digest", "check digest", "status --check", "why digest", "why 'digest#unlocked'"} {
					out := s.Want(exitOK, command, "ccepted without a lock")
					wantAbsent(s, out.String(), c.fix, "deleted", "no trigger found")
				}
				wantAbsent(s, s.Shell("history digest").String(), c.fix)

				wantPresent(s, s.Shell("pause digest --reason test").String(), "ignore the pause")

				addUnlockedRule(s, "invoices", "digest")
				s.Want(exitFailed, "scan digest", "input of rule/invoices")
			})
		})
	}
}
