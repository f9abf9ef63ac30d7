package acceptance

import (
	"bytes"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestLostJobPages(t *testing.T) {
	slow.SkipIfShort(t)
	deleted := func(p *pager) {
		p.DeleteTrigger("export")
		p.expect(15)
		p.expect(25, "trigger disabled")
		p.wantHealth("disabled")
		p.expect(65)
		p.Deploy(p.f)
		if p.f.Runtime == simulation.GoStart { // its next run catches up
			p.expect(75, "resolve recovered")
		} else {
			p.expect(75, "resolve recovered", "notice missed_ticks")
			p.wantHealth("missed")
			p.Want(exitOK, "run export --tick 03:00 --force --yes")
		}
		p.expect(135)
		p.Want(exitOK, "status --check")
	}
	rolledBack := func(p *pager) {
		p.RollBackAlias(p.f)
		p.expect(15)
		p.expect(25, "trigger bypassed")
		p.wantHealth("disabled")
		p.expect(65)
		p.Deploy(p.f)
		p.expect(75, "resolve recovered")
		p.expect(135)
		p.Want(exitOK, "status --check")
	}
	runPagerCases(t, []pagerCase{
		{name: "rule", run: deleted},
		{name: "input with a tick", function: simulation.Function{Scheduler: true, Input: inputWithTick}, run: deleted},
		{name: "Go job", function: simulation.Function{Runtime: simulation.GoStart}, run: deleted},
		{name: "alias", function: simulation.Function{Alias: "live"}, run: rolledBack},
		{name: "alias with a schedule", function: simulation.Function{Alias: "live", Scheduler: true}, run: rolledBack},
		{name: "long job is not invoked", function: simulation.Function{Spec: longJobSpec}, run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(75, "trigger disabled")
			if calls := p.Calls()["export"]; calls != 1 {
				p.Errorf("%d calls, want 1", calls)
			}
		}},
		{name: "one of two rules", run: func(p *pager) {
			p.addRule("weekend", simulation.Nightly, "export", "ENABLED")
			p.expect(75)
			p.DeleteTrigger("export")
			p.expect(95, "trigger disabled")
			p.closeIncident()
			p.expect(105, "resolve closed")
		}},
		{name: "replacement is disabled", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.addRule("new", simulation.Hourly, "export", "DISABLED")
			p.expect(25, "trigger disabled")
			p.Enable("new")
			p.expect(35, "resolve disappeared")
		}},
		{name: "closed next to a disabled replacement", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.addRule("new", simulation.Hourly, "export", "DISABLED")
			p.expect(25, "trigger disabled")
			p.closeIncident()
			p.expect(45, "resolve closed")
		}},
		{name: "pause with an end", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason repair --for 2h")
			p.DeleteTrigger("export")
			p.expect(25, "trigger disabled")
		}},
		{name: "removed wrapper variable does not wait", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason repair")
			p.f.Bypass = true
			p.Deploy(p.f)
			p.expect(10, "trigger bypassed")
		}},
		{name: "failed discovery keeps the incident", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(25, "trigger disabled")
			p.Account.Deny = "ListFunctions"
			p.expect(75)
			p.Account.Deny = ""
			p.expect(95)
			p.wantHealth("disabled")
			p.TakeObserverErrors()
		}},
		{name: "commands need no Query", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(25, "trigger disabled")
			allow := p.DB.Inject(dynamotest.Fault{
				Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1,
				Match: func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte("KeyConditionExpression")) },
			})
			p.Want(exitFailed, "status --check", "rule/export was deleted")
			out := p.Shell("why export")
			if !bytes.Contains([]byte(out.Stdout), []byte("rule/export was deleted")) || bytes.Contains([]byte(out.Stdout), []byte("Nothing to do")) {
				p.Errorf("why:\n%s", out)
			}
			p.closeIncident()
			allow()
			p.expect(35, "resolve closed")
		}},
	})
}

func TestBypassPagesEvenIfJobLooksRetired(t *testing.T) {
	slow.SkipIfShort(t)
	alias := simulation.Function{Alias: "live"}
	goAlias := simulation.Function{Alias: "live", Runtime: simulation.GoStart}
	pauseAndRollBack := func(p *pager) {
		p.Want(exitOK, "pause export --reason repair")
		p.RollBackAlias(p.f)
		p.expect(15)
		p.expect(25, "trigger bypassed")
	}
	restored := func(p *pager) {
		pauseAndRollBack(p)
		p.expect(65)
		if calls := p.Calls()["export"]; calls != 2 {
			p.Errorf("%d calls, want a second call that ignores the pause", calls)
		}
		p.Deploy(p.f)
		p.Want(exitOK, "resume export")
		p.expect(75, "resolve recovered")
	}
	closed := func(p *pager) {
		pauseAndRollBack(p)
		p.closeIncident()
		p.expect(75, "resolve closed")
	}
	runPagerCases(t, []pagerCase{
		{name: "pause, rollback and new deployment", function: alias, run: restored},
		{name: "pause, rollback and closure", function: alias, run: closed},
		{name: "pause, rollback and closure of a Go job", function: goAlias, run: closed},
		{name: "pause, rollback and deletion of the trigger", function: alias, run: func(p *pager) {
			pauseAndRollBack(p)
			p.DeleteTrigger("export")
			p.expect(45, "resolve disappeared")
		}},
		{name: "pause and input without a tick", function: simulation.Function{Scheduler: true, Input: inputWithTick}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason repair")
			p.Account.Edit(func() { p.Account.Schedule("export", simulation.Hourly, "export", `{"full":true}`) })
			p.expect(25, "trigger bypassed")
		}},
		{name: "rollback next to a new trigger", function: alias, run: func(p *pager) {
			p.addRule("new", simulation.Nightly, "export", "ENABLED")
			p.expect(15)
			p.RollBackAlias(p.f)
			p.expect(35, "trigger bypassed")
		}},
		{name: "rollback enables a trigger that was always off", function: alias, run: func(p *pager) {
			p.addRule("spare", simulation.Nightly, "export:live", "DISABLED")
			p.expect(15)
			p.RollBackAlias(p.f)
			p.Enable("spare")
			p.expect(35, "trigger bypassed", "trigger bypassed")
		}},
	})
}

func TestRemovedJobDoesNotPage(t *testing.T) {
	slow.SkipIfShort(t)
	const notice = "notice disappeared"
	runPagerCases(t, []pagerCase{
		{name: "stack deletion caught halfway", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(11)
			p.Must(p.Check()) // Lambda repeats the check
			p.DeleteFunction(p.f)
			p.expect(35, notice)
		}},
		{name: "delete, then create", run: func(p *pager) {
			p.DeleteTrigger("export")
			p.expect(11)
			p.Deploy(p.f)
			p.expect(75)
		}},
		{name: "create, then delete after a check", function: simulation.Function{Schedule: everyFiveMinutes}, run: func(p *pager) {
			p.addRule("new", everyFiveMinutes, "export", "ENABLED")
			p.expect(12)
			p.DeleteTrigger("export")
			p.expect(35, notice)
		}},
		{name: "rule becomes a schedule", run: func(p *pager) {
			p.Account.Edit(func() { p.Account.Schedule("new", simulation.Hourly, "export", inputWithTick) })
			p.expect(12)
			p.DeleteTrigger("export")
			p.expect(35, notice)
		}},
		{name: "rule moves to an alias", run: func(p *pager) {
			p.f.Alias = "live"
			p.Deploy(p.f)
			p.expect(35, notice)
		}},
		{name: "rule moves to a new function", run: func(p *pager) {
			p.Deploy(&simulation.Function{Name: "export2"})
			p.addRule("export", simulation.Hourly, "export2", "ENABLED")
			p.expect(35, notice)
		}},
		{name: "conversion to after", function: simulation.Function{Spec: longJobSpec}, run: func(p *pager) {
			p.Deploy(&simulation.Function{Name: "import", Spec: longJobSpec, Schedule: simulation.Hourly})
			p.DeleteTrigger("export")
			p.expect(12)
			p.f.Schedule = ""
			p.deploySpec(`{"finishWithin":"1h","after":"import"}`)
			p.expect(35, notice)
		}},
		{name: "uninstall", run: func(p *pager) {
			p.uninstall("export")
			p.expect(35, notice)
		}},
		{name: "pause, then rename", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason rename")
			p.DeleteTrigger("export")
			p.addRule("new", simulation.Hourly, "export", "DISABLED")
			p.expect(35, notice)
		}},
		{name: "pause, then delete the trigger of an alias", function: simulation.Function{Alias: "live"}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason retired")
			p.DeleteTrigger("export")
			p.RollBackAlias(p.f)
			p.expect(35, notice)
		}},
		{name: "pause, then delete next to an unlocked trigger", function: simulation.Function{Scheduler: true, Input: inputWithTick}, run: func(p *pager) {
			p.Account.Edit(func() { p.Account.Schedule("warmer", simulation.Nightly, "export", `{"warm":true}`) })
			p.Want(exitOK, "progress export --close --reason intended")
			p.expect(15)
			p.Want(exitOK, "pause export --reason retired")
			p.DeleteTrigger("export")
			p.expect(45, notice)
		}},
		{name: "rollback after the end date of a paused job", function: simulation.Function{Alias: "live", Scheduler: true}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason retired")
			p.setDate("EndDate", 70)
			p.expect(65)
			p.Until(nightMinute(105))
			p.seen = len(p.Alerts()) // the notices about the pause and the end date
			p.RollBackAlias(p.f)
			p.expect(135, notice)
		}},
		{name: "job was already off", run: func(p *pager) {
			p.addRule("spare", simulation.Hourly, "export", "DISABLED")
			p.expect(15)
			p.DeleteTrigger("spare")
			p.expect(35, notice)
		}},
		{name: "Scheduler deletes a completed schedule", function: simulation.Function{Scheduler: true}, run: func(p *pager) {
			p.setDate("EndDate", 110)
			p.expect(60)
			p.DeleteTrigger("export")
			p.expect(85, notice)
		}},
		{name: "function that never had a trigger", run: func(p *pager) {
			p.f = p.Deploy(&simulation.Function{Name: "api"})
			p.expect(25)
			p.wantHealth("healthy")
			p.uninstall("api")
			p.expect(45, notice)
		}},
		{name: "failed discovery", function: simulation.Function{Scheduler: true}, run: func(p *pager) {
			for _, operation := range []string{"ListSchedules", "GetSchedule", "ListFunctions"} {
				p.setDate("StartDate", 0)
				p.Account.Deny = operation
				p.Pass(20 * time.Minute)
			}
			p.Account.Deny = ""
			p.expect(85)
			p.TakeObserverErrors()
		}},
		{name: "schedule becomes unreadable", function: simulation.Function{Scheduler: true}, run: func(p *pager) {
			p.setDate("StartDate", 0)
			p.Account.Edit(func() { p.Account.Schedules["export"]["KmsKeyArn"] = "key" })
			p.expect(35, notice)
		}},
	})
}
