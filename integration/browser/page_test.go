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

// busy is where the buttons of a process at work are.
const busy = "#order-sweeper .head:not(.idle, .gone) "

// hiddenLabels lists the labels of the time line that pass below a process's name and
// buttons as they move to the left.
const hiddenLabels = `(() => {
	const box = (element) => element.getBoundingClientRect();
	const heads = [...document.querySelectorAll("#order-sweeper .head")].map(box);
	const labels = [...document.querySelectorAll("#order-sweeper :is(.handover span, .mark.refused strong)")];
	if (labels.length < 2) return "nothing: the test has lost its labels";
	return labels.filter((label) => heads.some(({ top, bottom }) => top < box(label).bottom && box(label).top < bottom)).map((label) => label.textContent).join(", ");
})()`

// One playground and one page, to which everything is done in turn: what a person
// would do who has ten minutes.
func TestThePageShowsWhatIsDoneToTheProcesses(t *testing.T) {
	url := running(t, 1)
	p := open(t)
	p.do(chromedp.Navigate(url))
	p.until(`document.querySelectorAll(".job").length === 3`)
	p.until(`document.querySelectorAll("[data-outcome=completed].outcome").length >= 3`) // the first ticks
	p.shoot("quiet.png")
	if hidden := evaluate[bool](p, `[...document.querySelectorAll("[data-do=twice], [data-do=freeze], [data-do='cut off'], #tour")].every((button) => !button.checkVisibility())`); !hidden {
		t.Error("what tests the lock stands among the everyday buttons")
	}
	p.click("#prove")

	step := func(name string, check func(p *tab)) {
		t.Run(name, func(t *testing.T) {
			inner := &tab{T: t, ctx: p.ctx}
			check(inner)
			inner.until(`["order-sweeper", "cache-refresh"].every((job) => document.getElementById(job).querySelector(".headline").textContent === "The lock is free")`)
		})
		p.clean()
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
	step("a killed holder is taken over from", func(p *tab) {
		before := evaluate[int](p, `document.querySelectorAll("#order-sweeper .mark.wrote").length`)
		p.click("#order-sweeper [data-do=deliver]")
		p.until(fmt.Sprintf(`document.querySelectorAll("#order-sweeper .mark.wrote").length > %d`, before+3))
		p.click(busy + "[data-do=kill]")
		p.until(`document.querySelector("#order-sweeper [data-outcome=killed].outcome")`)
		if why := evaluate[string](p, `document.querySelector("#order-sweeper .why").textContent`); !strings.Contains(why, "killed") || !strings.Contains(why, "until its lease is over") {
			p.Errorf("the page says of the last run: %s", why)
		}
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper .handover")`)
		p.shoot("killed.png")
	})
	step("the late write of a frozen holder is refused", func(p *tab) {
		before := evaluate[string](p, `document.getElementById("refused").textContent`)
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held .mark.wrote")`)
		p.click(busy + "[data-do=freeze]")
		p.until(`document.querySelector("#order-sweeper .headline").textContent.startsWith("Frozen process")`)
		p.shoot("frozen.png")
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelectorAll("#order-sweeper .handover").length === 2`)
		p.click(busy + "[data-do=freeze].primary") // thaws
		p.until(`document.querySelector("#order-sweeper .mark.refused")`)
		p.until(fmt.Sprintf(`document.getElementById("refused").textContent > %q`, before))
		p.shoot("refused.png")
	})
	step("a process that is cut off loses its lock and comes back", func(p *tab) {
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held")`)
		p.click(busy + `[data-do="cut off"]`)
		p.until(`document.querySelector("#order-sweeper .bar.cut")`)
		p.until(`document.querySelector("#order-sweeper.silent")`)
		p.click(`#order-sweeper [data-do="cut off"].on`) // connects it again
	})
	step("a paused job rests, and its page says why", func(p *tab) {
		p.click("#cache-refresh [data-do=pause]")
		p.until(`document.querySelector("#cache-refresh .headline").textContent === "Paused by you"`)
		p.click("#cache-refresh [data-do=deliver]")
		p.until(`document.querySelector("#cache-refresh .why").textContent.includes("paused by you")`)
		p.click("#cache-refresh [data-do=pause]")
	})
	step("the tour shows the refusal by itself, from the keyboard", func(p *tab) {
		p.do(chromedp.Focus("#tour", chromedp.ByQuery), chromedp.KeyEvent(kb.Enter))
		p.until(`document.querySelector("#steps .end")`)
		p.shoot("tour.png")
	})
	step("the tour begins also where the job was paused and its process frozen", func(p *tab) {
		p.click("#order-sweeper [data-do=deliver]")
		p.until(`document.querySelector("#order-sweeper.held")`)
		p.click(busy + "[data-do=freeze]")
		p.until(`document.querySelector("#order-sweeper .headline").textContent.startsWith("Frozen process")`)
		p.click("#order-sweeper [data-do=pause]")
		p.until(`document.querySelector("#order-sweeper.paused")`)
		p.click("#tour")
		p.until(`document.querySelector("#steps .current")`)
		p.until(`document.querySelector("#steps .end")`)
	})
	step("a tour whose frozen process is thawed ends at once, and says why", func(p *tab) {
		p.click("#tour")
		p.until(`document.querySelector("#steps .current:nth-child(3)")`)
		p.click(busy + "[data-do=freeze].primary")
		p.until(`document.querySelector("#steps .trouble")?.textContent.includes("somebody thawed")`)
	})
	for _, colours := range []string{"light", "dark"} {
		for _, size := range [][2]int64{{360, 740}, {1920, 1080}} {
			p.look(size[0], size[1], colours)
			p.until(fmt.Sprintf(`innerWidth === %d`, size[0]))
			if wide := evaluate[int](p, `document.documentElement.scrollWidth`); wide > int(size[0]) {
				t.Errorf("at %d px the page is %d px wide", size[0], wide)
			}
			if size[0] == 360 { // where the processes' names are over the time line
				if hidden := evaluate[string](p, hiddenLabels); hidden != "" {
					t.Errorf("at %d px names of processes lie over %s", size[0], hidden)
				}
			}
			p.shoot(fmt.Sprintf("%s-%d.png", colours, size[0]))
		}
	}
	p.clean()
}

// A page of another site cannot do anything, whatever it sends and however it is
// called.
func TestAnotherSiteCanDoNothing(t *testing.T) {
	url := running(t, 1)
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
		p.until(`window.sent === "opaque"`) // it was sent, and the answer is not for this page
		p.do(chromedp.Submit("form", chromedp.ByQuery))
		p.until(`document.body?.textContent.includes("cross-origin request detected")`)
	}
	p.do(chromedp.Navigate(url))
	p.until(`document.querySelector("#order-sweeper [data-outcome=completed].outcome")`)
	if paused := evaluate[bool](p, `Boolean(document.querySelector(".job.paused"))`); paused {
		t.Error("another site has paused a job")
	}
}
