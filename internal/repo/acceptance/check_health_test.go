package acceptance

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// checkUnderPolicy runs check. It denies the requests whose key contains a text, unless check's policy has that text.
func checkUnderPolicy(s *simulation.Installation, key string) string {
	s.Helper()
	if policy := s.Want(exitOK, "check --policy").Stdout; !strings.Contains(policy, key) {
		hasKey := func(r dynamotest.FaultRequest) bool { return strings.Contains(string(r.Body), key) }
		s.DB.Inject(dynamotest.Fault{Match: hasKey, Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})
	}
	return s.Shell("check").Stdout
}

func TestCheckUnderItsPolicyPassesJobWithNewSchedule(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly})
		s.Until(nightMinute(240))
		s.Reschedule(f, "cron(0 3 * * ? *)")
		s.Until(nightMinute(300))

		wantTexts(s, checkUnderPolicy(s, "RUN#"), `the job's health is "healthy"`)
	})
}

func TestCheckUnderItsPolicyFailsJobWithFailingPartitions(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly, Spec: `{"finishWithin":"1h","partitions":2}`, Items: 2, Fails: true})
		s.Until(nightMinute(70))

		wantTexts(s, checkUnderPolicy(s, "#p"), "a job that is overdue")
	})
}
