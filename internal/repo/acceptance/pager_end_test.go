package acceptance

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestCorrectedSettingsResolveTheirIncident(t *testing.T) {
	slow.SkipIfShort(t)
	runPagerCases(t, []pagerCase{
		{name: "twice a day", function: simulation.Function{Schedule: simulation.Nightly}, run: func(p *pager) {
			for _, minute := range []int{15, 35} {
				p.deploySpec(invalidSpec)
				p.expect(minute, "trigger failing")
				p.deploySpec("{}")
				p.expect(minute+10, "resolve recovered")
			}
		}},
		{name: "lost tick stays open", function: simulation.Function{Schedule: "cron(0,58 * * * ? *)"}, run: func(p *pager) {
			p.deploySpec(invalidSpec)
			p.expect(55, "trigger failing")
			p.DropTicks = true
			p.deploySpec("{}")
			p.expect(75, "trigger overdue")
		}},
		{name: "failed run alerts again", function: simulation.Function{Runtime: simulation.GoStart}, run: func(p *pager) {
			p.deploySpec(`{"lease":"10 s"}`)
			p.expect(55, "trigger failing")
			p.f.Fails = true
			p.deploySpec("{}")
			p.expect(60, "trigger failing")
			p.expect(135, "trigger overdue")
		}},
		{name: "lasting failure does not alert again", function: simulation.Function{Schedule: everyFiveMinutes}, run: func(p *pager) {
			p.f.Fails = true
			p.Until(nightMinute(35))
			p.seen = len(p.Alerts())
			p.expect(120)
			if len(p.OpenIncidents()) != 1 || p.seen > 2 {
				p.Errorf("got the events %v", p.Alerts())
			}
		}},
	})
}

func TestOperatorClosesIncident(t *testing.T) {
	slow.SkipIfShort(t)
	deleted := func(p *pager) {
		p.f.Fails = true
		p.expect(75, "trigger overdue")
		p.DeleteTrigger("export")
		p.expect(95, "trigger disabled")
		p.closeIncident()
		p.expect(145, "resolve closed")
		p.wantNoRecovery()

		p.f.Fails = false
		p.DropTicks = true
		p.Deploy(p.f)
		p.Until(nightMinute(195))
		if open := p.OpenIncidents(); len(open) != 1 || open[0].State != "overdue" {
			p.Errorf("monitoring has not resumed: %v", open)
		}
	}
	runPagerCases(t, []pagerCase{
		{name: "deleted rule", run: deleted},
		{name: "deleted schedule with the same lock", function: simulation.Function{Scheduler: true, Input: inputWithTick}, run: deleted},
		{name: "disabled, then enabled", run: func(p *pager) {
			p.Disable("export")
			p.expect(15, "trigger disabled")
			p.closeIncident()
			p.expect(25, "resolve closed")
			p.wantHealth("off")
			p.wantNoRecovery()
			p.Enable("export")
			p.expect(35)
			p.Disable("export")
			p.expect(45, "trigger disabled")
		}},
		{name: "before the first check", run: func(p *pager) {
			p.Disable("export")
			p.Want(exitOK, "progress export --close --reason retired")
			p.expect(35)
			p.wantHealth("off")
		}},
		{name: "last run failed", run: func(p *pager) {
			p.f.Fails = true
			p.expect(75, "trigger overdue")
			p.Disable("export")
			p.expect(85, "trigger disabled")
			p.closeIncident()
			p.expect(135, "resolve closed")
		}},
		{name: "pause resolves nothing", run: func(p *pager) {
			p.Disable("export")
			p.expect(15, "trigger disabled")
			p.Want(exitOK, "pause export --reason retired")
			p.expect(35)
			p.closeIncident()
			p.expect(45, "resolve closed")
		}},
		{name: "bypass with the layer kept", run: func(p *pager) {
			p.f.Bypass = true
			p.Deploy(p.f)
			p.expect(15, "trigger bypassed")
			p.wantHealth("disabled")
			p.closeIncident()
			p.expect(75, "resolve closed")
			p.wantNoRecovery()
		}},
		{name: "failed tick", run: func(p *pager) {
			p.f.Fails = true
			p.expect(75, "trigger overdue")
			p.Want(exitOK, "progress export --close --tick 2000-01-03T03:00:00Z --reason obsolete")
			p.expect(95, "resolve closed")
			p.wantNoRecovery()
		}},
		{name: "enabled trigger is rejected", run: func(p *pager) {
			p.Want(exitCannotRun, "progress export --close --reason mistake", "--tick")
			p.Disable("export")
			p.expect(15, "trigger disabled")
		}},
	})
}

func TestRecoverySendsNoticeOfMissedTicks(t *testing.T) {
	runPagerCases(t, []pagerCase{{name: "overtaken tick", run: func(p *pager) {
		p.f.Fails = true
		p.expect(75, "trigger overdue")
		p.f.Fails = false
		p.expect(195, "resolve recovered", "notice missed_ticks")
	}}})
}

// denyAlertEvents makes EventBridge reject the observer's events until allow is called.
func (p *pager) denyAlertEvents() (allow func()) {
	next := p.Account.Next
	p.Account.Next = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if bytes.Contains(body, []byte(installation.AlertSource)) {
			http.Error(w, `{"__type":"AccessDeniedException"}`, http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		next.ServeHTTP(w, r)
	})
	return func() { p.Account.Next = next }
}

func TestUnpublishedEventFailsCheckOnlyAfterASuccess(t *testing.T) {
	runPagerCases(t, []pagerCase{
		{name: "never allowed", run: func(p *pager) {
			allow := p.denyAlertEvents()
			p.Disable("export")
			p.expect(55)
			p.WantMessages("export is disabled")
			if log := p.TakeObserverLog(); !strings.Contains(log, "alert events not published") {
				p.Errorf("no warning:\n%s", log)
			}
			allow()
			p.expect(60, "trigger disabled")
		}},
		{name: "denied after a test alert", run: func(p *pager) {
			_, err := p.Observer.Serve(p.Context(), []byte(`{"test_alert":{}}`))
			p.Must(err)
			p.expect(25, "trigger test", "resolve test")
			p.RestartObserver()
			p.denyAlertEvents()
			p.Disable("export")
			p.expect(55)
			if len(p.TakeObserverErrors()) == 0 {
				p.Error("no check has failed")
			}
		}},
	})
}

// DynamoDB caches the key for some minutes, so only some requests may fail.
func TestDisabledKeyIsNotBlamedOnJobs(t *testing.T) {
	runPagerCases(t, []pagerCase{{name: "locks only", run: func(p *pager) {
		p.DB.Inject(dynamotest.Fault{
			Kind: dynamotest.FaultError, Count: -1, Code: "ValidationException", Message: "KMS key disabled error: DisabledException",
			Match: func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte("LOCK#")) },
		})
		p.expect(25)
		if len(p.TakeObserverErrors()) == 0 {
			p.Error("no check has failed")
		}
		if _, err := p.Locks.Acquire(p.Context(), "job", simulation.Day); err == nil || strings.Contains(err.Error(), "WithKeys") {
			p.Errorf("got %v, want DynamoDB's error without a remedy", err)
		}
	}}})
}
