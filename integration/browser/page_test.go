//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// busy selects the header of a running process.
const busy = "#order-sweeper .head:not(.idle, .gone) "

// hiddenLabels lists the timeline labels that a process header would cover as they scroll
// left.
const hiddenLabels = `(() => {
	const box = (element) => element.getBoundingClientRect();
	const heads = [...document.querySelectorAll("#order-sweeper .head")].map(box);
	const labels = [...document.querySelectorAll("#order-sweeper :is(.handover span, .mark.refused strong)")];
	if (labels.length < 2) return "no labels found";
	return labels.filter((label) => heads.some(({ top, bottom }) => top < box(label).bottom && box(label).top < bottom)).map((label) => label.textContent).join(", ");
})()`

// The subtests run in order and share one local server and one browser tab.
func TestUIActions(t *testing.T) {
	url := startSamples(t, 1)
	p := open(t)
	p.do(chromedp.Navigate(url))
	p.until(`document.querySelectorAll(".job").length === 3`)
	p.until(`document.querySelectorAll("[data-outcome=completed].outcome").length >= 3`) // the first ticks
	p.screenshot("quiet.png")
	if hidden := evaluate[bool](p, `[...document.querySelectorAll("[data-do=twice], [data-do=freeze], [data-do='disconnect'], #tour")].every((button) => !button.checkVisibility())`); !hidden {
		t.Error("fault injection buttons are visible by default")
	}
	p.click("#prove")

	step := func(name string, check func(p *tab)) {
		t.Run(name, func(t *testing.T) {
			inner := &tab{T: t, ctx: p.ctx}
			check(inner)
			inner.until(`["order-sweeper", "cache-refresh"].every((job) => document.getElementById(job).querySelector(".headline").textContent === "The lock is free")`)
		})
		p.checkNoErrors()
	}
	step("a tick is delivered and completes", func(p *tab) {
		before := evaluate[int](p, `document.querySelectorAll("#cache-refresh [data-outcome=completed].outcome").length`)
		p.click("#cache-refresh [data-do=deliver]")
		p.until(fmt.Sprintf(`document.querySelectorAll("#cache-refresh [data-outcome=completed].outcome").length > %d`, before))
	})
	step("a tick that is delivered twice is run once", func(p *tab) {
		p.click("#cache-refresh [data-do=twice]")
		p.until(`document.querySelector("#cache-refresh [data-outcome=duplicate].outcome")`)
	})
	step("takeover after the holder is killed", func(p *tab) {
		before := evaluate[int](p, `document.querySelectorAll("#order-sweeper .mark.wrote").length`)
		p.click("#order-sweeper [data-do=deliver]")
		p.until(fmt.Sprintf(`document.querySelectorAll("#order-sweeper .mark.wrote").length > %d`, before+3))
		p.press(busy + "[data-do=kill]")
		p.until(`document.querySelector("#order-sweeper [data-outcome=killed].outcome")`)
		if why := evaluate[string](p, `document.querySelector("#order-sweeper .why").textContent`); !strings.Contains(why, "killed") || !strings.Contains(why, "lease expires") {
			p.Errorf("last run's explanation: %s", why)
		}
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper .handover")`)
		p.screenshot("killed.png")
	})
	step("a frozen holder's late write is rejected", func(p *tab) {
		before := evaluate[string](p, `document.getElementById("refused").textContent`)
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held .mark.wrote")`)
		p.press(busy + "[data-do=freeze]")
		p.until(`document.querySelector("#order-sweeper .headline").textContent.startsWith("Frozen process")`)
		p.screenshot("frozen.png")
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelectorAll("#order-sweeper .handover").length === 2`)
		p.click(busy + "[data-do=freeze].primary") // thaws
		p.until(`document.querySelector("#order-sweeper .mark.refused")`)
		p.until(fmt.Sprintf(`document.getElementById("refused").textContent > %q`, before))
		p.screenshot("refused.png")
	})
	step("a disconnected process loses its lease and reconnects", func(p *tab) {
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held")`)
		p.press(busy + `[data-do="disconnect"]`)
		p.until(`document.querySelector("#order-sweeper .bar.cut")`)
		p.until(`document.querySelector("#order-sweeper.expired")`)
		p.click(`#order-sweeper [data-do="disconnect"].on`) // reconnect
	})
	step("a paused job rejects a tick", func(p *tab) {
		p.click("#cache-refresh [data-do=pause]")
		p.until(`document.querySelector("#cache-refresh .headline").textContent === "Paused by you"`)
		p.checkRejected("#cache-refresh [data-do=twice]", "is paused")
		p.click("#cache-refresh [data-do=pause]")
	})
	step("the tour starts from the keyboard and completes", func(p *tab) {
		p.do(chromedp.Focus("#tour", chromedp.ByQuery), chromedp.KeyEvent(kb.Enter))
		p.until(`document.querySelector("#steps .end")`)
		p.screenshot("tour.png")
	})
	step("the tour keeps a pause, and thaws a frozen process", func(p *tab) {
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held")`)
		p.press(busy + "[data-do=freeze]")
		p.until(`document.querySelector("#order-sweeper .headline").textContent.startsWith("Frozen process")`)
		p.click("#order-sweeper [data-do=pause]")
		p.until(`document.querySelector("#order-sweeper.paused")`)
		p.checkRejected("#tour", "is paused")
		p.click("#order-sweeper.paused [data-do=pause]")
		p.until(`!document.querySelector("#order-sweeper.paused")`)
		p.click("#tour")
		p.until(`document.querySelector("#steps .current")`)
		p.until(`document.querySelector("#steps .end")`)
	})
	step("the tour reports an early thaw", func(p *tab) {
		p.click("#tour")
		p.until(`document.querySelector("#steps .current:nth-child(3)")`)
		p.click(busy + "[data-do=freeze].primary")
		p.until(`document.querySelector("#steps .trouble")?.textContent.includes("thawed or killed")`)
	})
	for _, scheme := range []string{"light", "dark"} {
		for _, size := range [][2]int64{{360, 740}, {1920, 1080}} {
			p.setViewport(size[0], size[1], scheme)
			p.until(fmt.Sprintf(`innerWidth === %d`, size[0]))
			if wide := evaluate[int](p, `document.documentElement.scrollWidth`); wide > int(size[0]) {
				t.Errorf("at %d px the page is %d px wide", size[0], wide)
			}
			if size[0] == 360 { // at this width, process headers overlay the timeline
				if hidden := evaluate[string](p, hiddenLabels); hidden != "" {
					t.Errorf("at %d px, process headers cover %s", size[0], hidden)
				}
			}
			p.screenshot(fmt.Sprintf("%s-%d.png", scheme, size[0]))
		}
	}
	p.checkNoErrors()
}

func TestCrossSiteRequestsAreRejected(t *testing.T) {
	url := startSamples(t, 1)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<title>other</title><form method=post enctype="text/plain" action="%s/2015-03-31/functions/order-sweeper/invocations"><input name='{"a":"' value='"}'></form>`, url)
	}))
	defer other.Close()
	p := open(t)
	for _, address := range []string{other.URL, strings.Replace(other.URL, "127.0.0.1", "localhost", 1)} {
		p.do(chromedp.Navigate(address))
		sent := evaluate[string](p, fmt.Sprintf(`window.sent = "", fetch(%q, { method: "POST", mode: "no-cors", body: '{"do":"pause","job":"order-sweeper"}' }).then((r) => { window.sent = r.type }), ""`, url+"/do"))
		_ = sent
		p.until(`window.sent === "opaque"`) // the request was sent, but its response is unreadable
		p.do(chromedp.Submit("form", chromedp.ByQuery))
		p.until(`document.body?.textContent.includes("cross-origin request detected")`)
	}
	p.do(chromedp.Navigate(url))
	p.until(`document.querySelector("#order-sweeper [data-outcome=completed].outcome")`)
	if paused := evaluate[bool](p, `Boolean(document.querySelector(".job.paused"))`); paused {
		t.Error("another site has paused a job")
	}
}
