package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

// The lock of these jobs does not name the trigger, so they remain jobs without one.
func TestIncidentEndsIfJobRemainsWithoutTrigger(t *testing.T) {
	slow.SkipIfShort(t)
	goJob := simulation.Function{Runtime: simulation.GoStart}
	runPagerCases(t, []pagerCase{
		{name: "failing, paused, then deleted", function: goJob, run: func(p *pager) {
			p.f.Fails = true
			p.expect(75, "trigger overdue")
			p.Want(exitOK, "pause export --reason retired")
			p.DeleteTrigger("export")
			p.expect(95, "resolve closed")
			p.Want(exitOK, "resume export")
			p.expect(135)
			p.wantNoRecovery()
		}},
		{name: "lost rule returns on another function", function: goJob, run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(25, "trigger disabled")
			p.Deploy(&simulation.Function{Name: "export2"})
			p.addRule("export", simulation.Hourly, "export2", "ENABLED")
			p.expect(75, "resolve closed")
		}},
		{name: "healthy, paused, then deleted", function: goJob, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason retired")
			p.DeleteTrigger("export")
			p.expect(75, "notice disappeared")
			p.WantMessages("export disappeared")
		}},
	})
}

func TestTriggerChangesPageOnlyIfNeeded(t *testing.T) {
	slow.SkipIfShort(t)
	runPagerCases(t, []pagerCase{
		{name: "first trigger next to one without a lock", run: func(p *pager) {
			p.Deploy(&simulation.Function{Name: "api"})
			p.Account.Edit(func() { p.Account.Rule("warm", simulation.Nightly, "api", `{"warm":true}`) })
			p.expect(25, "trigger bypassed") // for the rule warm
			p.addRule("first", simulation.Nightly, "api", "ENABLED")
			p.expect(45)
		}},
		{name: "deleted while the settings are invalid", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			p.deploySpec(invalidSpec)
			p.expect(15, "trigger failing")
			p.DeleteTrigger("export")
			p.expect(25)
			p.f.Schedule = ""
			p.deploySpec("{}")
			p.expect(45, "trigger disabled")
		}},
		{name: "failed discovery of a Go job", function: simulation.Function{Runtime: simulation.GoStart, Scheduler: true}, run: func(p *pager) {
			for _, operation := range []string{"ListSchedules", "GetSchedule", "ListRules"} {
				p.setDate("StartDate", 0)
				p.Account.Deny = operation
				p.Pass(20 * time.Minute)
			}
			p.Account.Deny = ""
			p.expect(85)
			p.TakeObserverErrors()
		}},
		{name: "invalid inputs are corrected", function: simulation.Function{Schedule: simulation.Nightly, Input: `{"a":1}`, Variables: []string{`SOLOTICK_INPUTS=[{"a":1}]`}}, run: func(p *pager) {
			valid := p.f.Variables
			p.f.Variables = []string{`SOLOTICK_INPUTS=[{"a":1}`}
			p.Deploy(p.f)
			p.Until(nightMinute(35))
			p.f.Variables = valid
			p.Deploy(p.f)
			p.Until(nightMinute(55))
			if open := p.OpenIncidents(); len(open) > 0 {
				p.Errorf("open incidents: %v", open)
			}
		}},
	})
}

func TestIncidentOfHiddenFailureEnds(t *testing.T) {
	slow.SkipIfShort(t)
	const tick = " --tick 2000-01-03T02:49:00Z"
	irregular := simulation.Function{Schedule: "cron(0,49,59 * * * ? *)", Timeout: 15 * time.Minute}
	hide := func(p *pager) {
		p.f.Work = func(_ context.Context, run *singleton.Run) error {
			if run.Tick.Truncate(time.Minute).Equal(nightMinute(49)) {
				return simulation.ErrDown
			}
			return nil
		}
		p.expect(75, "trigger failing")
		p.f.Work = nil
	}
	runPagerCases(t, []pagerCase{
		{name: "tick is closed", function: irregular, run: func(p *pager) {
			hide(p)
			p.Want(exitOK, "progress export --close --reason obsolete"+tick)
			p.expect(95, "resolve closed")
		}},
		{name: "tick is rerun", function: irregular, run: func(p *pager) {
			hide(p)
			p.Want(exitOK, "run export --force"+tick)
			p.expect(95, "resolve recovered")
		}},
	})
}
