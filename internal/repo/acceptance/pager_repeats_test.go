package acceptance

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// TestRecoveryProperties allows an alert after any pause, even without a new failure.
func TestExpiredPauseDoesNotPageForOldFailure(t *testing.T) {
	runPagerCases(t, []pagerCase{{name: "a check sees the pause", run: func(p *pager) {
		p.f.Fails = true
		p.expect(70, "trigger overdue")
		p.f.Fails = false
		p.Want(exitOK, "pause export --reason repair --for 15m")
		p.expect(115)
	}}})
}

// TestAdviceProperties allows any repeat whose advice has a warning.
func TestRecoveryFromBypassAdvisesNoRunOfCatchUpJob(t *testing.T) {
	f := simulation.Function{Alias: "live", Spec: longJobSpec, Schedule: everyTenMinutes}
	runPagerCases(t, []pagerCase{{name: "long job", function: f, run: func(p *pager) {
		p.Want(exitOK, "pause export --reason move")
		p.RollBackAlias(p.f)
		p.expect(25, "trigger bypassed")
		p.Deploy(p.f)
		p.Until(nightMinute(45))

		if text, commands := p.followMessages("around the time of the bypass"); commands > 0 {
			p.Errorf("the alert has a run command:\n%s", text)
		}
	}}})
}
