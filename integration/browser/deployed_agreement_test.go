//go:build browser

package browser

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

const panelIsOutdated = `run.querySelector(".outdated").checkVisibility()`

// newPausable serves the job "report", and returns a function that replaces the job's pause.
func newPausable(t *testing.T, every time.Duration) (_ *deployed, pause func(by, why string)) {
	t.Helper()
	d := &deployed{}
	var lock string
	simulation.Run(t, simulation.Options{Manual: true, Start: time.Now().Add(-time.Minute)}, func(s *simulation.Installation) {
		d.account = s.Account
		s.Deploy(&simulation.Function{Name: "report", Schedule: "rate(1 day)"})
		s.Fire("report", time.Now().Truncate(time.Second))
		s.Settle()
		lock = s.Job("report").Spec.Name
	})
	d.serve(t, every)

	client, err := operator.OpenStack(t.Context(), connect.Access{Resolved: new(d.account.Config())}, installation.Name, simulation.Operator)
	if err != nil {
		t.Fatal(err)
	}

	var current control.Pause
	return d, func(by, why string) {
		t.Helper()
		if current.ID != "" {
			if err := client.Controls.Resume(t.Context(), lock, current.ID); err != nil {
				t.Fatal(err)
			}
		}
		if current, err = client.Controls.Pause(t.Context(), lock, control.Pause{By: by, Why: why}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPanelUpdatesItsRow(t *testing.T) {
	d, pause := newPausable(t, time.Hour)
	p := open(t)
	p.do(chromedp.Navigate(d.url + "#run/report"))
	p.until(`document.querySelector("#run table")`)

	pause("ana", "migration")
	p.click("#run .refresh")
	p.until(`run.textContent.includes("migration")`)
	if got := evaluate[string](p, text(row("report")+" .next")+` + ", " + totals.textContent`); got != "paused by ana, Ⅱ 1 paused" {
		t.Fatalf("the list says %q beside the panel", got)
	}
	if evaluate[bool](p, panelIsOutdated) {
		t.Error("the panel calls itself outdated after a refresh")
	}

	p.do(chromedp.Navigate("about:blank"), chromedp.Navigate(d.url))
	p.until(text(row("report")+" .next") + ` === "paused by ana"`)
	p.checkNoErrors()
}

func TestPanelNoticesReplacedPause(t *testing.T) {
	d, pause := newPausable(t, time.Second)
	p := open(t)
	pause("ana", "migration")
	p.do(chromedp.Navigate(d.url + "#run/report"))
	p.until(`run.textContent.includes("migration")`)

	for _, next := range []struct{ by, why string }{{"ben", "migration"}, {"ben", "audit"}} {
		for range 2 { // readings without a change
			p.until(fmt.Sprintf(`%s !== %q`, text("#connection"), evaluate[string](p, text("#connection"))))
		}
		if evaluate[bool](p, panelIsOutdated) {
			t.Fatal("the panel calls itself outdated, although the job has not changed")
		}

		pause(next.by, next.why)
		p.until(fmt.Sprintf(`%s.includes("%s: %s")`, text(row("report")+" .why"), next.by, next.why))
		if !evaluate[bool](p, panelIsOutdated) {
			t.Fatalf("the panel does not notice the pause %v", next)
		}
		p.inBothWidths("deployed-outdated")
		p.checkAccessibility("outdated")

		p.click("#run .refresh")
		p.until(fmt.Sprintf(`run.textContent.includes("%s: %s") && !%s`, next.by, next.why, panelIsOutdated))
	}
	p.checkNoErrors()
}

// The row's timers advance between readings, so any other age would soon disagree with them.
func TestRowHasOneTimer(t *testing.T) {
	p := open(t)
	d, now := &deployed{}, time.Now().Truncate(time.Second)
	// The job "running" looks alive for half of its lease.
	simulation.Run(t, simulation.Options{Manual: true, Start: now.Add(-time.Minute)}, func(s *simulation.Installation) {
		d.account = s.Account
		crash := func(context.Context, *singleton.Run) error { return simulation.ErrKilled }
		for name, spec := range map[string]string{"running": `{"lease":"10m"}`, "dead": `{"finishWithin":"1h"}`} {
			s.Deploy(&simulation.Function{Name: name, Schedule: "rate(1 day)", Runtime: simulation.GoStart, Spec: spec, Timeout: 15 * time.Minute, Work: crash})
			s.Invoke(name, fmt.Appendf(nil, `{"tick":%q}`, time.Now().Format(time.RFC3339)))
		}
	})
	d.serve(t, time.Hour)

	p.do(chromedp.Navigate(d.url))
	p.until(text(row("running")+" .next") + `?.startsWith("running for ") && ` + text(row("dead")+" .last") + `?.startsWith("✕ died ")`)
	if got := evaluate[string](p, text(row("running")+" .why")); got != "" {
		t.Errorf("the running job also says %q", got)
	}
	if got := evaluate[string](p, text(row("dead")+" .why")); !strings.HasPrefix(got, "dead since ") {
		t.Errorf("the dead job says %q, want the time of its last heartbeat", got)
	}
	p.inBothWidths("deployed-timers")
	p.checkNoErrors()
}
