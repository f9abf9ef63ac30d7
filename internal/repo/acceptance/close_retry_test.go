package acceptance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

const closeOlder = closeExport + "02:21"

// untilRetryOfOlderTick lets an every-minute job fail from 02:21, and then delivers that tick again. The next three
// ticks have failed by then.
func untilRetryOfOlderTick(p *pager) {
	p.Until(nightMinute(20).Add(30 * time.Second))
	p.f.Fails = true
	p.Until(nightMinute(24).Add(15 * time.Second))
	p.Invoke("export", p.tickEvent(nightMinute(21).Add(p.RuleSecond)))
}

func (p *pager) tickEvent(tick time.Time) []byte {
	p.Helper()
	event, err := p.Job("export").Found.Trigger.Event(tick)
	p.Must(err)
	return event
}

func TestDismissingRetriedTickKeepsOtherFailures(t *testing.T) {
	everyMinute := simulation.Function{Schedule: "cron(* * * * ? *)"}
	wantFailing := func(p *pager) {
		p.wantHealth("failing")
		p.Want(exitFailed, "status export --check")
		wantAbsent(p.Installation, p.Shell("why export").Stdout, "Nothing to do.")
	}
	closeRerun := func(p *pager) {
		p.f.Fails = true
		p.Until(nightMinute(60).Add(30 * time.Second))
		p.Want(exitFailed, "run export --tick 02:00 --force --yes")
		p.Want(exitOK, closeExport+"02:00")
		wantFailing(p)
	}

	runPagerCases(t, []pagerCase{
		{name: "close", function: everyMinute, run: func(p *pager) {
			untilRetryOfOlderTick(p)
			p.Want(exitOK, closeOlder)
			wantFailing(p)

			for _, tick := range []string{"02:24", "02:22", "02:23"} {
				wantFailing(p)
				p.Want(exitOK, closeExport+tick)
			}
			p.Want(exitOK, "status export --check")
		}},
		{name: "skip", function: everyMinute, run: func(p *pager) {
			untilRetryOfOlderTick(p)
			p.Want(exitOK, "progress export --skip --tick 2000-01-03T02:21:07Z --reason test")
			wantFailing(p)
		}},
		{name: "close with a policy that skips", function: simulation.Function{Schedule: everyMinute.Schedule, Spec: `{"policy":"skip_when_alive"}`}, run: func(p *pager) {
			untilRetryOfOlderTick(p)
			p.Want(exitOK, closeOlder)
			wantFailing(p)
		}},
		{name: "close without a history", function: everyMinute, run: func(p *pager) {
			p.Edit(func() { p.Copies = simulation.LoseEvents })
			untilRetryOfOlderTick(p)
			p.Want(exitOK, closeOlder)
			wantFailing(p)
		}},
		{name: "rerun of a job that catches up", function: simulation.Function{Runtime: simulation.GoStart}, run: closeRerun},
		{name: "rerun without a history, under a policy that skips", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			p.Edit(func() { p.Copies = simulation.LoseEvents })
			closeRerun(p)
		}},
	})
}

func TestClosingOnlyFailedTickPagesNoHealthyJob(t *testing.T) {
	skipsOverlap := simulation.Function{Schedule: everyTenMinutes, Spec: `{"policy":"skip_when_alive"}`, Timeout: 15 * time.Minute}

	runPagerCases(t, []pagerCase{
		{name: "during its retries", run: func(p *pager) {
			p.f.Fails = true
			p.Until(nightMinute(60).Add(30 * time.Second))
			p.Want(exitOK, closeExport+"03:00")
			p.wantHealth("healthy")
			p.f.Fails = false
			p.expect(130)
		}},
		{name: "retry of a tick that was closed earlier", function: simulation.Function{Schedule: everyTenMinutes}, run: func(p *pager) {
			p.f.Fails = true
			p.Until(nightMinute(10).Add(30 * time.Second))
			p.Want(exitOK, closeExport+"02:10")
			p.expect(24, "trigger failing")

			p.Want(exitOK, closeExport+"02:20")
			p.wantHealth("healthy")
		}},
		{name: "rerun after a crashed run is released", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			p.f.Work = diesAtCursor("8")
			p.Until(nightMinute(60).Add(30 * time.Second))
			p.Want(exitOK, "pause export --reason test")
			p.expect(75)
			p.Want(exitOK, "release export --reason test --yes")
			p.Want(exitOK, "progress export --set-cursor 8 --reason test --yes")
			p.Want(exitOK, "resume export")
			p.wantHealth("healthy")

			p.f.Work = nil
			p.f.Fails = true
			p.Want(exitFailed, "run export --tick 02:00 --force --yes")
			p.f.Fails = false
			p.Want(exitOK, closeExport+"02:00")
			p.expect(115)
		}},
		{name: "tick that the policy dropped, without a history", function: skipsOverlap, run: func(p *pager) {
			p.Edit(func() { p.Copies = simulation.LoseEvents })
			p.f.Takes = 11 * time.Minute
			p.Until(nightMinute(15))
			p.f.Takes = 0
			p.f.Fails = true
			p.Until(nightMinute(34))
			p.f.Fails = false

			p.Want(exitOK, closeExport+"02:30")
			p.wantHealth("healthy")
		}},
		{name: "rerun before a late delivery", run: func(p *pager) {
			p.Until(nightMinute(60).Add(time.Second))
			p.f.Fails = true
			p.Want(exitFailed, "run export --tick 02:00 --force --yes")
			p.f.Fails = false
			p.Want(exitOK, closeExport+"02:00")
			p.wantHealth("healthy")
			p.expect(130)
		}},
	})
}

func TestCloseWarnsOfRetryOnlyBeforeLastAttempt(t *testing.T) {
	// wantWarning previews a closure at a number of seconds after 03:00.
	wantWarning := func(p *pager, second int, ticks string, want bool) {
		p.Helper()
		p.Until(nightMinute(60).Add(time.Duration(second) * time.Second))
		p.Answers = "n\n"
		out := p.Want(exitFailed, "progress export --close --reason test --tick "+ticks, "will no longer list").String()
		if got := strings.Contains(out, "may still retry"); got != want {
			p.Errorf("the closure warns of a retry: %t, want %t:\n%s", got, want, out)
		}
	}
	retriedTwice := func(p *pager, ticks string) {
		p.Helper()
		wantWarning(p, 150, ticks, true)
		wantWarning(p, 240, ticks, false)
	}

	runPagerCases(t, []pagerCase{
		{name: "first tick of solotick up", function: simulation.Function{Schedule: simulation.Nightly}, run: func(p *pager) {
			p.f.Fails = true
			p.Until(nightMinute(60))
			found := p.Job("export").Found
			event, err := found.Function.Config.Payload(found.Trigger.Source, events.Tick{Time: time.Now(), Source: events.KindManual})
			p.Must(err)
			p.Send("export", event, 0)
			retriedTwice(p, "2000-01-03T03:00:00Z")
		}},
		{name: "range", run: func(p *pager) {
			p.f.Fails = true
			retriedTwice(p, "02:30..03:00")
		}},
		{name: "crashes", run: func(p *pager) {
			p.f.Work = func(context.Context, *singleton.Run) error { return simulation.ErrKilled }
			wantWarning(p, 50, "03:00", true)
			wantWarning(p, 300, "03:00", false)
		}},
		{name: "function without retries", run: func(p *pager) {
			p.Account.Edit(func() {
				p.Account.Functions["export"]["EventInvokeConfig"] = accounttest.Object{"MaximumRetryAttempts": 0}
			})
			p.f.Fails = true
			wantWarning(p, 30, "03:00", false)
		}},
	})
}

// A rule's tick has a second, which its due time lacks. The job fails every minute, so the newest tick has retries left.
func TestPrintedClosureOfDueTimeClosesItsTick(t *testing.T) {
	runPagerCases(t, []pagerCase{{name: "rule", function: simulation.Function{Schedule: simulation.EveryMinute}, run: func(p *pager) {
		p.Until(nightMinute(20).Add(30 * time.Second))
		p.f.Fails = true
		p.Until(nightMinute(24).Add(30 * time.Second))

		why := p.Want(exitFailed, "why export", "Lambda will retry", "4 ticks are not completed")
		command := (&mover{Installation: p.Installation}).commandIn(why.Stdout, "--close", ":00Z")
		runAdvice(p.Installation, command, "--close")

		tick := command[strings.Index(command, "2000-"):strings.Index(command, ":00Z")]
		p.Want(exitOK, closeExport+tick+":07Z --yes", "nothing to close")
		p.wantHealth("failing")
	}}})
}
