//go:build browser

package browser

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The observer waits a minute longer than the lease before it counts a crash. The list must not.
func TestDeployedJobIsFailingAfterItsRunDies(t *testing.T) {
	p := open(t)
	d, now := &deployed{}, time.Now().Truncate(time.Second)
	simulation.Run(t, simulation.Options{Manual: true, Start: now.Add(-10 * time.Minute)}, func(s *simulation.Installation) {
		d.account = s.Account
		deploy := func(name string) *simulation.Function {
			return s.Deploy(&simulation.Function{Name: name, Schedule: "rate(1 day)", Runtime: simulation.GoStart})
		}
		run := func(f *simulation.Function, ago time.Duration, err error) {
			s.Until(now.Add(-ago))
			f.Work = func(context.Context, *singleton.Run) error {
				time.Sleep(time.Second) // the run publishes its start meanwhile
				return err
			}
			s.Invoke(f.Name, fmt.Appendf(nil, `{"tick":%q}`, time.Now().Format(time.RFC3339)))
		}
		recovered, killed := deploy("audit"), deploy("report")
		run(killed, 9*time.Minute, nil)
		run(recovered, 8*time.Minute, simulation.ErrKilled)
		run(recovered, 7*time.Minute, nil)
		run(killed, 7*time.Second, simulation.ErrKilled) // its lease is 5 seconds
	})
	d.serve(t, time.Hour)

	p.do(chromedp.Navigate(d.url))
	p.until(text(row("report")+" .last") + `?.startsWith("✕ died")`)
	if got := evaluate[string](p, text(row("report")+" .health")); got != "✕ failing" {
		t.Errorf("got the health %q beside the dead run, want failing", got)
	}
	p.until(visibleRows + ` === "report audit"`)

	for _, name := range []string{"audit", "report"} {
		p.click(row(name) + " .toggle")
		p.until(text("#run .message") + `?.includes("` + name + `")`)
		p.until(`[...document.querySelectorAll("#run td.bad")].filter((cell) => cell.textContent === "died").length === 1`)
	}
	p.inBothWidths("deployed-died")
	p.checkNoErrors()
}

// The lease of each killed run has not expired, so only the emulator knows that the holder is dead.
func TestLocalJobIsNotHealthyAfterKill(t *testing.T) {
	b, p := newScriptedUI(t), open(t)
	b.SetJobs([]project.Function{{Spec: job.Spec{Name: "long", FinishWithin: time.Hour}}, {Spec: job.Spec{Name: "short"}}})
	p.do(chromedp.Navigate(b.url))

	for n, test := range []struct{ name, health string }{{"long", "↻ retrying"}, {"short", "✕ failing"}} {
		emit := b.run(test.name, n)
		emit(lambda.EventStarting, lambda.Event{})
		emit(lambda.EventInvocation, lambda.Event{Payload: []byte("{}")})
		now := time.Now()
		lock := control.State{Job: test.name, Token: 1, Owner: "owner", Holder: fmt.Sprint("log]", n), Lease: time.Hour, Renewed: now, Run: &control.Record{Tick: now, Started: now}}
		if test.name == "long" {
			lock.Chain = &control.Chain{Tick: now, Attempts: 1}
		}
		b.SetLock(lock)
		p.until(text("#"+test.name+" .health") + ` === "✓ healthy"`)

		emit(lambda.EventEnded, lambda.Event{Result: &lambda.Result{FunctionError: lambda.ErrorExit, ErrorMessage: "signal: killed"}})
		p.until(text("#"+test.name+" .last") + `.startsWith("✕ killed")`)
		if got := evaluate[string](p, text("#"+test.name+" .health")); got != test.health {
			t.Errorf("%s: got the health %q beside the killed run, want %q", test.name, got, test.health)
		}
	}
	p.checkNoErrors()
}
