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
	solotick.Start(monthly, func(context.Context, *solotick.Run) error { return nil })
}

// Simulated runs must be distinguishable from scheduled runs.
func TestSimulateYearFromUI(t *testing.T) {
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
	year := time.Now().Year() + 1
	evaluate[string](p, fmt.Sprintf(`document.querySelectorAll(".job input").forEach((field, i) => { field.value = ["%d-01-01", "%[1]d-12-31"][i]; }), ""`, year))
	p.click(".job [data-do=dates]")
	p.until(fmt.Sprintf(`document.querySelector(".job").textContent.includes("Simulated tick: %d-12-01 02:00 CET")`, year))
	p.until(`document.querySelector(".job .lanes").textContent.includes("1 (dates)")`)
	p.until(`document.getElementById("lines").textContent.includes("12 ticks from")`)
	p.screenshot("simulated.png")
	p.checkNoErrors()
}
