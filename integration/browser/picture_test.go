//go:build browser

package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// stopBeforeTick is a script that stops the animation just before the next tick, when no label is
// scrolling into view. Both screenshots then show the same frame.
const stopBeforeTick = `(request => {
	window.requestAnimationFrame = (frame) => {
		window.stopped = document.querySelector("#cache-refresh .next").textContent.startsWith("next in 0.");
		if (!window.stopped) request(frame);
	};
})(requestAnimationFrame), ""`

// hideEndpoint is a script that removes the simulated account's endpoint from the commands, as for a real account.
const hideEndpoint = `document.querySelectorAll("#run code").forEach((code) => {
	code.textContent = code.textContent.replace(/ --endpoint-url \S+/, "");
}), ""`

// TestPictureOfJobs takes the screenshots of the on-call guide. `make picture` copies them to docs.
func TestPictureOfJobs(t *testing.T) {
	d := newDeployed(t, 22*time.Hour, 0, "cache-warm expire-carts payouts", "billing-export", "fx-rates", "send-reminders", "search-reindex", "cache-warm", "expire-carts", "payouts")
	p := open(t)
	p.do(chromedp.Navigate(d.url + "#run/fx-rates"))
	p.until(`document.querySelector("#run table")`)
	evaluate[string](p, hideEndpoint)
	if shown := evaluate[string](p, `document.body.innerText`); strings.Contains(shown, "127.0.0.1") {
		t.Errorf("the picture shows a local address:\n%s", shown)
	}

	for _, scheme := range []string{"light", "dark"} {
		p.setViewport(1240, 620, scheme, chromedp.EmulateScale(1.25))
		time.Sleep(500 * time.Millisecond) // wait for the repaint
		p.screenshot("jobs-" + scheme + ".webp")
	}
	p.checkNoErrors()
}

// TestPictureOfTakeover takes the Go tutorial's screenshots.
func TestPictureOfTakeover(t *testing.T) {
	p := open(t)
	setScheme := func(scheme string) { p.setViewport(1180, 680, scheme, chromedp.EmulateScale(1.5)) }
	p.do(chromedp.Navigate(startSamples(t, 30)))
	p.until(`document.querySelectorAll("#order-sweeper .outcome[data-outcome=completed]").length >= 2`) // fill the timeline
	p.click("#prove")
	p.click("#tour")
	p.until(`document.querySelector("#steps .end")`)
	setScheme("light")
	time.Sleep(14 * time.Second) // let the rejected write scroll away from the edge
	evaluate[string](p, stopBeforeTick)
	p.until("window.stopped")
	for _, scheme := range []string{"light", "dark"} {
		setScheme(scheme)
		time.Sleep(200 * time.Millisecond) // wait for the repaint
		p.screenshot("playground-" + scheme + ".webp")
	}
	p.checkNoErrors()
}
