package acceptance

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

func (p *pager) pauseAndUninstall() {
	p.Want(exitOK, "pause export --reason 'wrong prices'")
	p.uninstall(p.f.Name)
	p.uninstall(p.f.Target())
}

// rollBack deploys the function without solotick.
func (p *pager) rollBack() {
	p.Account.Edit(func() { p.Account.Function("export")["LastModified"] = simulation.LastModified(time.Now()) })
}

// pauseLock is the first step of ending a bypass. It needs the lock's name, because commands no longer find the job.
func (p *pager) pauseLock(lock string) {
	p.Want(exitOK, "--table solotick pause '"+lock+"' --reason move --replace")
}

func TestPausedJobPagesAfterLosingSolotick(t *testing.T) {
	pagesUntil := func(end func(*pager), event string) func(*pager) {
		return func(p *pager) {
			p.pauseAndUninstall()
			p.expect(65, "trigger bypassed")
			p.wantHealth("bypassed")
			why := p.Want(exitFailed, "why export", "lacks solotick", "disable the trigger", "progress export --close")
			wantAbsent(p.Installation, why.Stdout, "cannot run")

			end(p)
			p.expect(85, event)
		}
	}
	disable := func(p *pager) { p.Disable("export") }
	restore := func(p *pager) { p.Deploy(p.f) }

	runPagerCases(t, []pagerCase{
		{name: "rule is disabled", run: pagesUntil(disable, "resolve disappeared")},
		{name: "schedule is disabled", function: simulation.Function{Scheduler: true}, run: pagesUntil(disable, "resolve disappeared")},
		{name: "alias is restored", function: simulation.Function{Alias: "live"}, run: pagesUntil(restore, "resolve recovered")},
		{name: "Go job is closed", function: simulation.Function{Runtime: simulation.GoStart}, run: pagesUntil((*pager).closeIncident, "resolve closed")},
		{name: "pause is replaced", run: func(p *pager) {
			lock := p.Job("export").Spec.Name
			p.Want(exitOK, "pause export --reason 'wrong prices'")
			p.expect(6)
			p.rollBack()
			p.expect(35, "trigger bypassed")
			p.pauseLock(lock)
			p.expect(65)
		}},
		{name: "alias moves to an old version", function: simulation.Function{Alias: "live"}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason 'wrong prices'")
			p.uninstall("export")
			p.RollBackAlias(p.f)
			p.expect(35, "trigger bypassed")
		}},
		{name: "Go function loses only its variable", function: simulation.Function{Runtime: simulation.GoWrap}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason maintenance")
			p.expect(6)
			p.Account.Edit(func() {
				config := p.Account.Functions["export"]
				delete(simulation.Variables(config), "SOLOTICK_SPEC")
				config["LastModified"] = simulation.LastModified(time.Now())
			})
			p.expect(35, "trigger bypassed")
			wantPresent(p.Installation, p.WantMessages("export bypasses the lock"), "or its variables", "can ignore")

			restore(p)
			p.expect(65, "resolve recovered")
		}},
	})
}

func TestUninstallOfPausedJobIsQuietUnlessItRuns(t *testing.T) {
	const notice = "notice disappeared"
	disableFirst := func(p *pager) {
		p.Want(exitOK, "pause export --reason retired")
		p.Disable("export")
		p.expect(35)
		p.uninstall("export")
		p.expect(65, notice)
	}

	runPagerCases(t, []pagerCase{
		{name: "rule is disabled first", run: disableFirst},
		{name: "schedule is disabled first", function: simulation.Function{Scheduler: true}, run: disableFirst},
		{name: "job is resumed first", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason maintenance")
			p.expect(15)
			p.Want(exitOK, "resume export")
			p.uninstall("export")
			p.expect(65, notice)
		}},
		{name: "bypass is ended before the next check", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			lock := p.Job("export").Spec.Name
			p.rollBack()
			p.expect(6)
			p.pauseLock(lock)
			p.expect(45, notice)

			message := p.WantMessages("export disappeared")
			wantPresent(p.Installation, message, "#end-a-bypass")
			wantAbsent(p.Installation, message, "needs nothing")
		}},
		{name: "check during the deployment", run: func(p *pager) {
			p.pauseAndUninstall()
			p.expect(15)
			p.Disable("export")
			p.expect(65, notice)
		}},
		{name: "only a warm-up rule remains", run: func(p *pager) {
			p.pauseAndUninstall()
			p.DeleteTrigger("export")
			p.addRule("warmer", simulation.Hourly, "export", "ENABLED")
			p.expect(65, notice)
		}},
		{name: "schedule has not started", function: simulation.Function{Scheduler: true}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason later")
			p.setDate("StartDate", 500)
			p.expect(25)
			p.uninstall("export")
			p.expect(65, notice)
		}},
		{name: "function uses another table", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason move")
			p.Account.Edit(func() { p.Account.Adopted("export", "SOLOTICK_LOCK_TABLE=locks") })
			p.expect(35, notice)
		}},
		{name: "variables become unreadable", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			p.Want(exitOK, "pause export --reason maintenance")
			p.Account.Edit(func() {
				p.Account.Functions["export"]["Environment"] = accounttest.Object{"Error": accounttest.Object{"ErrorCode": "AccessDeniedException"}}
			})
			p.expect(35, notice)
		}},
	})
}

func TestJobThatWouldRepeatWorkPagesAfterLosingSolotick(t *testing.T) {
	pages := func(p *pager) {
		p.expect(75)
		p.rollBack()
		p.expect(85, "trigger bypassed")
		p.Want(exitFailed, "status --check")
		p.expect(195)
	}
	uninstalls := func(p *pager) {
		pages(p)
		p.closeIncident()
		p.expect(300, "resolve closed")
		p.Want(exitOK, "status --check")
	}
	catchesUp := simulation.Function{Spec: longJobSpec, Items: 2}

	runPagerCases(t, []pagerCase{
		{name: "the alert's pause prevents the repeat", function: catchesUp, run: func(p *pager) {
			pages(p)
			p.Want(exitFailed, "why export", "would repeat", "#end-a-bypass")
			p.Want(exitOK, (&mover{Installation: p.Installation}).commandIn(p.WantMessages("export bypasses the lock"), " pause "))
			p.expect(215)

			p.Deploy(p.f)
			p.ResetCalls()
			p.expect(315, "resolve recovered")
			wantRuns(p.Installation)
		}},
		{name: "uninstall of a long job", function: catchesUp, run: uninstalls},
		{name: "uninstall of an alias", function: simulation.Function{Spec: longJobSpec, Items: 2, Alias: "live"}, run: func(p *pager) {
			p.expect(75)
			p.uninstall(p.f.Name)
			p.uninstall(p.f.Target())
			p.expect(85, "trigger bypassed")
			p.closeIncident()
			p.expect(200, "resolve closed")
		}},
		{name: "uninstall of a job that calls Start", function: simulation.Function{Runtime: simulation.GoStart, Scheduler: true}, run: uninstalls},
	})
}

func TestJobThatRepeatsNoWorkOnlyDisappearsAfterLosingSolotick(t *testing.T) {
	disappearsAfter := func(minute int, change func(*pager)) func(*pager) {
		return func(p *pager) {
			p.expect(minute)
			change(p)
			p.expect(minute+60, "notice disappeared")
			wantAbsent(p.Installation, p.WantMessages("export disappeared"), " pause ")
		}
	}
	catchesUp := simulation.Function{Spec: longJobSpec, Items: 2}

	runPagerCases(t, []pagerCase{
		{name: "plain function", run: disappearsAfter(75, (*pager).rollBack)},
		{name: "trigger is off", function: catchesUp, run: disappearsAfter(75, func(p *pager) {
			p.rollBack()
			p.Disable("export")
		})},
		{name: "job has never run", function: simulation.Function{Spec: longJobSpec, Schedule: "cron(0 12 1 6 ? *)"}, run: disappearsAfter(15, (*pager).rollBack)},
	})
}
