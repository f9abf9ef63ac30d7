//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestUIShowsRecentTicks(t *testing.T) {
	b, p := newScriptedUI(t), open(t)
	b.SetJobs([]project.Function{{Spec: job.Spec{Name: "billing", Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin", FinishWithin: time.Hour}}})
	day := func(n int) time.Time { return time.Date(2026, 1, n, 3, 0, 0, 0, time.UTC) }
	for n := 1; n <= 12; n++ {
		run := history.Run{Header: events.Header{Job: "billing", Tick: day(n)}, Outcome: "completed", Forced: n < 9}
		if n == 8 {
			run.Outcome, run.Error = "failed", "<b>no price"
		}
		b.AddPastRun(run)
	}
	b.SetLock(control.State{Job: "billing", Token: 1, Tick: day(12), Chain: &control.Chain{Tick: day(13), Invocations: 3, Attempts: 3}})
	p.do(chromedp.Navigate(b.url))
	p.until(`document.querySelector(".strip")?.ariaLabel === "Recent ticks: 1 failing, 4 done, 1 failed, 7 rerun"`)
	p.until(`document.querySelector(".strip :last-child").title.startsWith("Tick 2026-01-13 04:00")`)
	p.click("#billing .toggle")
	for _, text := range []string{"2026-01-13 04:00 CET ✕ failing", "2026-01-12 04:00 CET ✓ done", "2026-01-08 04:00 CET ✕ failed", "2026-01-07 04:00 CET ✓ rerun"} {
		p.until(`[...document.querySelectorAll(".ticks li")].some((tick) => tick.textContent === "` + text + `")`)
	}
	p.until(`document.querySelector(".ticks :nth-child(6) a").title.includes("<b>no price")`)
	p.until(`document.querySelector("#billing .health").textContent === "✕ failing" && document.querySelector(".why").textContent.includes("3 attempts")`)
	p.screenshot("ticks.png")
	p.setViewport(390, 800, "dark")
	p.until(`document.documentElement.scrollWidth <= innerWidth`)
	p.screenshot("ticks-narrow.png")
	p.checkNoErrors()
}
