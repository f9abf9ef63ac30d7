package acceptance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// This file tests that a report says so if a limit has cut its list of ticks.

const cutListNote = "more may be missed, because the list has exceeded a limit"

// nightAfter returns 02:00 on the day that is some days after January 3, 2000.
func nightAfter(days int) time.Time { return simulation.Night.AddDate(0, 0, days) }

// runSampled runs a story of many months, which fires its own ticks and checks. The job has completed its first tick.
func runSampled(t *testing.T, f simulation.Function, stack bool, story func(*pager)) {
	t.Helper()
	t.Parallel()
	options := simulation.Options{Start: simulation.Night.Add(-time.Minute), CLI: simulatedCLI, Manual: true, Stack: stack}
	simulation.Run(t, options, func(s *simulation.Installation) {
		f.Name = "export"
		p := &pager{Installation: s}
		if stack {
			p.f = s.DeployJob(manifest.Job{Spec: job.Spec{Name: f.Name, Schedule: f.Schedule}})
			p.f.Work = func(context.Context, *singleton.Run) error { return nil }
		} else {
			p.f = s.Deploy(&f)
		}

		s.Must(s.Check())
		p.fireAndCheck(simulation.Night)
		story(p)
	})
}

func (p *pager) fireAndCheck(tick time.Time) {
	p.Helper()
	p.Until(tick)
	p.Fire(p.f.Name, tick)
	p.Settle()
	p.Must(p.Check())
}

func (p *pager) checkForAnHour() {
	p.Helper()
	for range 6 {
		p.Pass(10 * time.Minute)
		p.Must(p.Check())
	}
}

// restoreAt lets the observer report a trigger that is off, and later restores that trigger.
func (p *pager) restoreAt(at time.Time, restore func()) {
	p.Helper()
	p.checkForAnHour()
	p.Until(at)
	p.Must(p.Check())
	p.TakeMessages()

	restore()
	p.checkForAnHour()
}

func (p *pager) disableUntil(at time.Time) {
	p.Helper()
	p.Disable(p.f.Name)
	p.restoreAt(at, func() { p.Enable(p.f.Name) })
}

// wantSummary checks the job's row in the table of all jobs, which status prints only for several jobs.
func (p *pager) wantSummary(text string) {
	p.Helper()
	p.Deploy(&simulation.Function{Name: "other", Schedule: "cron(0 0 1 1 ? *)"})
	p.Want(exitOK, "status", text)
}

func TestRecoveryNamesTicksBeyondItsLimit(t *testing.T) {
	t.Parallel()
	const omitted = "over 90 days old: 2000-02-03T02:00:00Z to 2000-05-03T02:00:00Z"
	august := nightAfter(230)

	for name, f := range map[string]simulation.Function{
		"plain":          {},
		"schedule":       {Scheduler: true},
		"constant input": {Input: `{"a":1}`, Variables: []string{`SOLOTICK_INPUTS=[{"a":1}]`}},
		"wrapped Go":     {Runtime: simulation.GoWrap},
		"Go":             {Runtime: simulation.GoStart},
		"long":           {Spec: `{"finishWithin":"1h"}`},
		"stack":          {},
	} {
		t.Run(name, func(t *testing.T) {
			f.Schedule = simulation.Monthly
			runSampled(t, f, name == "stack", func(p *pager) {
				p.disableUntil(august)
				p.followMessages("3 ticks were due", omitted)
			})
		})
	}

	t.Run("edited", func(t *testing.T) {
		runSampled(t, simulation.Function{Schedule: simulation.Monthly}, false, func(p *pager) {
			p.Disable("export")
			p.restoreAt(august, func() { p.Reschedule(p.f, "cron(0 2 5 * ? *)") })
			p.followMessages("3 ticks were due", omitted)
		})
	})
	t.Run("bypass", func(t *testing.T) {
		runSampled(t, simulation.Function{Schedule: simulation.Monthly, Alias: "live"}, false, func(p *pager) {
			p.RollBackAlias(p.f)
			p.restoreAt(august, func() { p.Deploy(p.f) })
			if text, commands := p.followMessages("3 ticks were due during the bypass", omitted); commands > 0 || strings.Contains(text, "need a run") {
				p.Errorf("the alert suggests repeating work:\n%s", text)
			}
		})
	})
}

func TestRecoveryDoubtsOnlyOldTicksBeforeBypassWasSeen(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: "cron(0/5 * * * ? *)", Alias: "live"}, false, func(p *pager) {
		p.RollBackAlias(p.f)
		p.restoreAt(nightAfter(92), func() { p.Deploy(p.f) })
		p.followMessages("over 90 days old", "check only whether the earlier ticks need a run")
	})
}

func TestRecoveryWithOnlyOldTickReportsItOnce(t *testing.T) {
	t.Parallel()
	for advice, f := range map[string]simulation.Function{
		"check whether they need a run": {},
		"the next run catches up":       {Runtime: simulation.GoStart},
		"CatchUp drops the work up to":  {Runtime: simulation.GoStart, Spec: `{"catchUp":"9000h"}`},
	} {
		t.Run(advice, func(t *testing.T) {
			f.Schedule = "cron(0 2 3 1 ? *)"
			runSampled(t, f, false, func(p *pager) {
				p.disableUntil(nightAfter(500))
				text, _ := p.followMessages(advice)
				if strings.Count(text, "over 90 days old: 2001-01-03T02:00:00Z") != 1 {
					p.Errorf("the alerts do not name the tick once:\n%s", text)
				}
				if open := p.OpenIncidents(); len(open) > 0 {
					p.Errorf("open incidents: %v", open)
				}
			})
		})
	}
}

func TestRecoveryOmitsNothingIfNoOldTickWasDue(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: simulation.Monthly}, false, func(p *pager) {
		p.disableUntil(nightAfter(110))
		if text, _ := p.followMessages("3 ticks were due"); strings.Contains(text, "90 days") {
			p.Errorf("the alert mentions the limit:\n%s", text)
		}
	})
}

// The checks record no tick of a paused rate, so reports must look back for those ticks.
func TestStatusSaysThatLongPauseOfRateIsCut(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: "rate(10 days)"}, false, func(p *pager) {
		p.Want(exitOK, "pause export --reason season")
		for days := 10; days <= 120; days += 10 {
			p.fireAndCheck(nightAfter(days))
		}
		p.checkForAnHour()
		p.Want(exitOK, "status export", "this list is incomplete")

		p.Want(exitOK, "resume export")
		p.fireAndCheck(nightAfter(130))
		p.Want(exitOK, "status export", "this list is incomplete")
		p.wantSummary("at least 9 missed ticks")
	})
}

func TestStatusCountsWholePauseThatChecksRecorded(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: simulation.Nightly}, false, func(p *pager) {
		p.Want(exitOK, "pause export --reason season")
		for days := 20; days <= 120; days += 20 {
			p.fireAndCheck(nightAfter(days))
		}
		p.checkForAnHour()
		p.wantSummary("; 120 missed ticks")

		p.Want(exitOK, "resume export")
		p.fireAndCheck(nightAfter(121))
		p.wantSummary("; 120 missed ticks")
	})
}

func TestAlertSaysThatTicksWithoutChecksAreCut(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: simulation.Nightly}, false, func(p *pager) {
		p.fireAndCheck(nightAfter(120))
		if text := p.WantMessages("export missed ticks"); !strings.Contains(text, cutListNote) {
			p.Errorf("the alert reads as complete:\n%s", text)
		}
	})
}

func TestReportsSayThatFullLedgerIsCut(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	runSampled(t, simulation.Function{Schedule: simulation.EveryMinute}, false, func(p *pager) {
		p.fireAndCheck(nightAfter(36))
		if text := p.WantMessages("export missed ticks"); !strings.Contains(text, cutListNote) {
			p.Errorf("the alert reads as complete:\n%s", text)
		}
		p.wantSummary("at least 49998 missed ticks")
	})
}

func TestDisappearedJobSaysThatItsListIsCut(t *testing.T) {
	runSampled(t, simulation.Function{Schedule: simulation.Nightly}, false, func(p *pager) {
		p.fireAndCheck(nightAfter(120))
		p.TakeMessages()

		p.DeleteTrigger("export")
		p.DeleteFunction(p.f)
		p.checkForAnHour()
		if text := p.WantMessages("export disappeared"); !strings.Contains(text, "more work may be unfinished") {
			p.Errorf("the alert reads as complete:\n%s", text)
		}
	})
}

func TestStatusSaysThatTicksBeforeFirstRunAreCut(t *testing.T) {
	t.Parallel()
	for _, runtime := range []simulation.Runtime{simulation.Layer, simulation.GoWrap} {
		simulation.Run(t, simulation.Options{CLI: simulatedCLI, Manual: true}, func(s *simulation.Installation) {
			p := &pager{Installation: s, f: s.Deploy(&simulation.Function{Name: "export", Runtime: runtime, Schedule: simulation.Nightly})}
			p.checkForAnHour()
			p.fireAndCheck(nightAfter(120))
			p.Want(exitOK, "status export", "this list is incomplete")
		})
	}
}
