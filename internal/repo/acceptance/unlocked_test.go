package acceptance

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

const (
	warmUpInput  = `{"warmer":true}`
	constantTick = `{"tick":"2000-01-01T00:00:00Z"}`
	varyingField = `{"tick":"<aws.scheduler.scheduled-time>","id":"<aws.scheduler.execution-id>"}`
)

var scanCommand = regexp.MustCompile(`(?m)solotick [^(\n]*scan [\w-]+$`)

// addUnlockedRule adds an hourly rule with fixed JSON. It fires at minute 30.
func addUnlockedRule(s *simulation.Installation, name, target string) {
	s.Note("rule %s is created for %s", name, target)
	s.Account.Edit(func() { s.Account.Rule(name, "cron(30 * * * ? *)", target, warmUpInput) })
}

// wantBypassedOnEveryScreen checks the reports of a function that has one job.
func wantBypassedOnEveryScreen(s *simulation.Installation, name, fix string) {
	s.Helper()
	s.Want(exitFailed, "status --check --json", `"health": "bypassed"`)
	for _, command := range []string{"status " + name, "why " + name} {
		out := s.Shell(command)
		wantPresent(s, out.Stdout, fix)
		wantAbsent(s, out.Stdout, "Nothing to do")
		if strings.Count(out.String(), fix) != 1 {
			s.Errorf("%s must give the fix once:\n%s", command, out)
		}
	}

	if health := wantUIAgrees(s).Jobs[0].Health; !strings.Contains(health.Why, fix) {
		s.Errorf("the web UI omits the fix: %+v", health)
	}
	if !regexp.MustCompile("job=" + name + " health=bypassed .*" + fix).MatchString(s.ObserverLog()) {
		s.Errorf("the health line is wrong:\n%s", s.ObserverLog())
	}
}

func TestUnlockedTriggerPagesUntilFixed(t *testing.T) {
	t.Parallel()
	const list = "add the input to SOLOTICK_INPUTS"
	for name, c := range map[string]struct {
		function   simulation.Function
		oldVersion bool
		fix        string
	}{
		"fixed JSON":             {function: simulation.Function{Input: "{}"}, fix: list},
		"wrapped Go":             {function: simulation.Function{Input: "null", Scheduler: true, Runtime: simulation.GoWrap}, fix: list},
		"alias":                  {function: simulation.Function{Input: "{}", Alias: "live"}, fix: list},
		"constant tick":          {function: simulation.Function{Input: constantTick}, fix: "replace that time with"},
		"varying field":          {function: simulation.Function{Input: varyingField, Scheduler: true}, fix: "which changes with every event"},
		"long job":               {function: simulation.Function{Input: "{}", Spec: longJobSpec}, fix: "requires a tick"},
		"alias without solotick": {function: simulation.Function{Alias: "live", Scheduler: true}, oldVersion: true, fix: "publish a new version"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := &c.function
				f.Name = "digest"
				f.Schedule = simulation.Hourly
				s.Deploy(f)
				if c.oldVersion {
					s.RollBackAlias(f)
				}

				s.Until(nightMinute(-5))
				s.Must(s.Check()) // Lambda repeats the first check
				s.WantMessages()

				s.Until(nightMinute(25))
				page := s.WantMessages("digest bypasses the lock")
				wantPresent(s, page, c.fix, "--close --reason intended", "warm", "clock")
				s.Want(exitFailed, scanCommand.FindString(page), c.fix)
				wantBypassedOnEveryScreen(s, "digest", c.fix)

				f.Input = ""
				s.Deploy(f)
				s.Until(nightMinute(95))
				s.WantMessages("digest recovered")
				s.Want(exitOK, "status --check")
				wantPages(s, 1)
				wantNoIncident(s)
			})
		})
	}
}

func wantNoIncident(s *simulation.Installation) {
	s.Helper()
	if open := s.OpenIncidents(); len(open) > 0 {
		s.Errorf("open incidents: %v", open)
	}
}

// pageForWarmUpRule adds the rule warm at minute 5, and waits for its page.
func (p *pager) pageForWarmUpRule() {
	p.Helper()
	addUnlockedRule(p.Installation, "warm", "export")
	p.expect(15)
	p.expect(25, "trigger bypassed")
}

func TestIncidentOfUnlockedTriggerEnds(t *testing.T) {
	ends := func(event string, action func(p *pager)) func(*pager) {
		return func(p *pager) {
			p.pageForWarmUpRule()
			wantBypassedOnEveryScreen(p.Installation, "export", "input of rule/warm")

			action(p)
			p.Want(exitOK, "status --check")
			p.expect(35, event)
			p.expect(95)
		}
	}
	runPagerCases(t, []pagerCase{
		{name: "disabled", run: ends("resolve recovered", func(p *pager) { p.Disable("warm") })},
		{name: "deleted", run: ends("resolve recovered", func(p *pager) { p.DeleteTrigger("warm") })},
		{name: "closed as the alert advises", run: ends("resolve closed", (*pager).closeIncident)},
		{name: "closed as why advises", run: ends("resolve closed", func(p *pager) {
			p.Want(exitOK, regexp.MustCompile(`solotick .*--close.*`).FindString(p.Shell("why export").Stdout), "rule/warm")
		})},
		{name: "closed by the function's name", run: ends("resolve closed", func(p *pager) {
			p.Want(exitOK, "progress export --close --reason intended", "rule/warm")
		})},
		{name: "input that Start rejects", function: simulation.Function{Runtime: simulation.GoStart}, run: ends("resolve closed", (*pager).closeIncident)},
		{name: "listed", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.f.Variables = []string{"SOLOTICK_INPUTS=[" + warmUpInput + "]"}
			p.Deploy(p.f)
			p.expect(35, "resolve recovered")
			p.expect(95)
			p.Want(exitOK, "status --check")
		}},
		{name: "uninstalled", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.uninstall("export")
			p.Until(nightMinute(65))
			wantPages(p.Installation, 1)
			wantNoIncident(p.Installation)
			p.wantNoRecovery()
		}},
	})
}

func TestIncidentOfUnlockedTriggerStaysOpen(t *testing.T) {
	runPagerCases(t, []pagerCase{
		{name: "pause", run: func(p *pager) {
			p.Want(exitOK, "pause export --reason repair")
			p.pageForWarmUpRule()
			p.wantHealth("bypassed")
		}},
		{name: "failed discovery", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.Account.Deny = "ListFunctions"
			p.expect(45)
			p.Account.Deny = ""
			p.expect(65)
			p.TakeObserverErrors()
		}},
		{name: "one of two triggers is deleted", run: func(p *pager) {
			p.pageForWarmUpRule()
			addUnlockedRule(p.Installation, "invoices", "export")
			p.expect(45)
			p.DeleteTrigger("warm")
			p.expect(65)
			p.wantHealth("bypassed")
		}},
		{name: "the job fails and recovers", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.f.Fails = true
			p.expect(75, "trigger overdue")
			p.f.Fails = false
			p.Want(exitOK, "run export --tick 2000-01-03T03:00:00Z")
			p.expect(85, "resolve recovered")
			p.wantHealth("bypassed")
			if open := p.OpenIncidents(); len(open) != 1 {
				p.Errorf("got the incidents %v, want only the bypass", open)
			}
		}},
		{name: "the incident of a disabled trigger is closed", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.Disable("export")
			p.expect(35, "trigger disabled")
			p.closeIncident()
			p.expect(55, "resolve closed")
			p.wantHealth("bypassed")
		}},
	})
}

func TestWarmUpRuleIsReportedIfAnotherServiceSendsTicks(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly, Input: warmUpInput, Spec: longJobSpec})
		s.Until(nightMinute(1))
		s.Must(s.Invoke("export", []byte(`{"tick":"2000-01-03T02:00:00Z"}`)).Err)
		s.Until(nightMinute(25))
		wantBypassedOnEveryScreen(s, "export", "input of rule/export")

		s.Want(exitOK, closingCommand.FindString(s.WantMessages("export bypasses the lock")))
		s.Until(nightMinute(45))
		wantNoIncident(s)
		s.Want(exitOK, "status --check")
	})
}

func TestClosureAcceptsOnlyCurrentTriggers(t *testing.T) {
	runPagerCases(t, []pagerCase{
		{name: "another trigger pages", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.closeIncident()
			p.expect(45, "resolve closed")

			addUnlockedRule(p.Installation, "invoices", "export")
			p.expect(65, "trigger bypassed")
			wantPresent(p.Installation, p.OpenIncidents()[0].Cause, "rule/invoices")
			wantAbsent(p.Installation, p.OpenIncidents()[0].Cause, "rule/warm")
		}},
		{name: "another trigger precedes the next check", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.closeIncident()
			addUnlockedRule(p.Installation, "invoices", "export")
			p.expect(55, "resolve closed", "trigger bypassed")
		}},
		{name: "a disabled trigger stays accepted", run: func(p *pager) {
			p.pageForWarmUpRule()
			p.closeIncident()
			p.Disable("warm")
			p.expect(35, "resolve closed")

			addUnlockedRule(p.Installation, "ping", "export")
			p.Want(exitOK, "progress export --close --reason intended") // before its page
			p.Enable("warm")
			p.expect(75)
			p.DeleteTrigger("warm")
			p.expect(105)
			p.Want(exitOK, "status --check")
		}},
		{name: "a disabled trigger stays an incident", run: func(p *pager) {
			p.Disable("export")
			addUnlockedRule(p.Installation, "warm", "export")
			p.expect(25, "trigger disabled", "trigger bypassed")
			p.closeIncident()
			p.expect(45, "resolve closed")
			p.wantHealth("disabled")
		}},
		{name: "nothing to accept", run: func(p *pager) {
			p.Want(exitCannotRun, "progress 'export#unlocked' --close --reason intended", "no enabled trigger")
		}},
	})
}

func TestFunctionPagesOnceForItsSetup(t *testing.T) {
	listed := simulation.Function{Input: "{}", Variables: []string{"SOLOTICK_INPUTS=[{}]"}}
	runPagerCases(t, []pagerCase{
		{name: "several jobs", run: func(p *pager) {
			p.addRule("second", simulation.Hourly, "export", "ENABLED")
			addUnlockedRule(p.Installation, "ping", "export")
			p.pageForWarmUpRule()
			p.Want(exitFailed, "status --check", "2 bypassed")

			p.closeIncident()
			p.expect(95, "resolve closed")
			p.Want(exitOK, "status --check")
		}},
		{name: "invalid settings", run: func(p *pager) {
			addUnlockedRule(p.Installation, "warm", "export")
			p.deploySpec(invalidSpec)
			p.expect(35, "trigger failing")
			p.deploySpec("{}")
			p.expect(55, "resolve recovered", "trigger bypassed")
		}},
		{name: "Start rejects the only input", run: func(p *pager) {
			p.Deploy(&simulation.Function{Name: "named", Runtime: simulation.GoStart, Schedule: simulation.Nightly, Input: "{}"})
			p.expect(45, "trigger failing")
		}},
		{name: "input is no longer listed", function: listed, run: func(p *pager) {
			p.f.Variables = nil
			p.Deploy(p.f)
			p.expect(45, "trigger bypassed")
			p.closeIncident()
			p.Until(nightMinute(125))
			wantPages(p.Installation, 1)
			wantNoIncident(p.Installation)
			p.Want(exitOK, "status --check")
		}},
	})
}

func TestIdleUnlockedTriggerDoesNotPage(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		old := s.Deploy(&simulation.Function{Name: "aliased", Alias: "live"})
		s.RollBackAlias(old)
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		for name, target := range map[string]string{"report": "report", "aliased": "aliased:live"} {
			s.Account.Edit(func() {
				s.Account.Schedule(name+"-once", "at(2000-01-04T10:00:00)", target, "{}")
				s.Account.Schedule(name+"-ended", simulation.Hourly, target, "{}")["EndDate"] = nightMinute(-60).Unix()
				s.Account.Schedule(name+"-off", simulation.Hourly, target, "{}")["State"] = "DISABLED"
				s.Account.Rule(name+"-spare", simulation.Hourly, target, "{}")["State"] = "DISABLED"
			})
		}
		s.Account.Edit(func() { s.Account.Function("unadopted") })
		addUnlockedRule(s, "unadopted", "unadopted")

		s.Until(nightMinute(45))
		s.WantMessages()
		s.Want(exitOK, "status --check")
	})
}

func TestTriggerOfUnadoptedLatestVersionPages(t *testing.T) {
	runPagerCases(t, []pagerCase{
		{name: "adopted alias", function: simulation.Function{Alias: "live"}, run: func(p *pager) {
			p.uninstall("export")
			p.pageForWarmUpRule()
			p.wantHealth("bypassed")
		}},
	})
}

// The variables may list the input, so solotick cannot tell whether the trigger takes a lock.
func TestUnreadableVariablesMakeConstantInputUnknown(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "digest", Schedule: "cron(0 12 * * ? *)", Input: "{}"})
		s.Account.Edit(func() {
			s.Account.Functions["digest"]["Environment"] = accounttest.Object{"Error": accounttest.Object{"ErrorCode": "AccessDeniedException"}}
		})

		s.Pass(40 * time.Minute)
		s.WantMessages()
		s.Want(exitFailed, "status --check --json", `"health": "unknown"`, "kms:Decrypt")
	})
}
