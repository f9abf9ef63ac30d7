//go:build browser

package browser

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var monthly = job.Spec{
	Name: "acme.invoices", Schedule: "cron(0 2 1 * ? *)", TimeZone: "Europe/Berlin",
	Lease: time.Second, Timeout: time.Minute, MaxAge: time.Hour, CatchUp: 40 * 24 * time.Hour,
}

// TestMain runs the monthly job if the test binary is started as a Lambda function.
func TestMain(m *testing.M) {
	if os.Getenv("AWS_LAMBDA_RUNTIME_API") == "" {
		awsenv.ClearLocal()
		os.Exit(m.Run())
	}
	solotick.Start(monthly, func(ctx context.Context, run *solotick.Run) error {
		if run.Tick.Before(time.Now()) { // a real run lasts until the test kills it
			<-ctx.Done()
		}
		return ctx.Err()
	})
}

// openMonthly runs the monthly job without its schedule, and opens the job's details.
func openMonthly(t *testing.T) *tab {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o := playground.Options{Listen: "127.0.0.1:0", Speed: 1, Out: t.Output()}
	o.Functions = []project.Function{{Spec: monthly.WithDefaults(), Bootstrap: self}}
	local, _, err := playground.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := local.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	p := open(t)
	p.do(chromedp.Navigate(local.URL))
	p.click(".job .toggle")
	p.click(".job .dates summary")
	return p
}

// simulateYears simulates the ticks of the next years, and returns the last year.
func (p *tab) simulateYears(years int) int {
	p.Helper()
	now := time.Now().Year()
	evaluate[string](p, fmt.Sprintf(`document.querySelectorAll(".job input").forEach((field, i) => { field.value = ["%d-01-01", "%d-12-31"][i]; }), ""`, now+1, now+years))
	p.click(".job [data-do=dates]")
	p.until(fmt.Sprintf(`%s.includes("simulated %d ticks from")`, text("#lines"), 12*years))
	return now + years
}

// Simulated runs must be distinguishable from scheduled runs.
func TestSimulateYearFromUI(t *testing.T) {
	p := openMonthly(t)
	year := p.simulateYears(1)
	p.until(fmt.Sprintf(`%s === "✓ Simulated 12 of 12 ticks, up to %d-12-01 02:00 CET"`, text(".job .range"), year))
	p.until(`document.querySelector(".job .lanes").textContent.includes("1 (dates)")`)
	p.screenshot("simulated.png")
	p.checkNoErrors()
}

func TestSimulatedTicksDoNotHideKilledRun(t *testing.T) {
	p := openMonthly(t)
	p.simulateYears(4)
	p.click(".job [data-do=deliver]")
	p.until(text(".job .headline") + `.includes("holds the lock") && document.querySelector(".job .head:not(.idle, .gone)")`)
	p.press(".job .head:not(.idle, .gone) [data-do=kill]")

	p.until(text(".job .last") + `.startsWith("✕ killed")`)
	if got := evaluate[string](p, text(".job .health")); got != "✕ failing" {
		t.Errorf("got the health %q beside the killed run, want failing", got)
	}
	p.until(`document.querySelector(".strip").ariaLabel === "Recent ticks: 1 killed"`)
	p.until(`document.querySelectorAll(".simulated li").length === 40`)
	p.until(`document.querySelector(".simulated .omitted").innerText.includes("40")`)
	p.inBothWidths("simulated-killed")

	p.simulateYears(1) // takes over the dead holder's lock
	p.until(text(".job .last") + `.startsWith("✕ killed") && ` + text(".job .headline") + ` === "The lock is free"`)
	if got := evaluate[string](p, text(".job .health")); got != "✕ failing" {
		t.Errorf("got the health %q after a simulation, want failing", got)
	}
	p.checkAccessibility("simulated ticks")
	p.checkNoErrors()
}

func TestPausedJobRejectsActionsBesideButton(t *testing.T) {
	p := openMonthly(t)
	p.click(".job [data-do=pause]")
	p.until(`document.querySelector(".job.paused")`)

	for _, action := range []string{"deliver", "next", "dates"} {
		p.checkRejected(".job [data-do="+action+"]", "is paused")
	}
	p.inBothWidths("paused")
}
