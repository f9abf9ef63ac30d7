//go:build browser

package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// stopBeforeTick is a script that stops the animation just before the next tick, when no label is
// scrolling into view. Both screenshots then show the same frame.
const stopBeforeTick = `(request => {
	window.requestAnimationFrame = (frame) => {
		window.stopped = document.querySelector("#cache-refresh .next").textContent.startsWith("next in 0.");
		if (!window.stopped) request(frame);
	};
})(requestAnimationFrame), ""`

// TestPictureOfJobs takes the README's screenshots. `make picture` copies them to docs.
func TestPictureOfJobs(t *testing.T) {
	names := strings.Fields("billing cleanup currency-rates digest export reminders surveys warehouse-sync")
	failures := map[string]string{"warehouse-sync": "RuntimeError: the warehouse refused the connection"}
	f := newFleet(t, names)
	for _, name := range names {
		end := f.start(name, 1)
		end(failures[name])
	}
	skipped := events.SkippedItem{Tick: f.tick, Key: "customer-17", Reason: "invalid address"}
	f.SetLock(control.State{Job: "reminders", Token: 1, Tick: f.tick, Skipped: []events.SkippedItem{skipped}})
	f.SetLock(control.State{Job: "surveys", Token: 1, Tick: f.tick, Rests: true, Paused: &control.Pause{By: "you"}})

	p := open(t)
	p.do(chromedp.Navigate(f.url))
	p.until(rowOrder + `.startsWith("warehouse-sync reminders surveys")`)
	for _, scheme := range []string{"light", "dark"} {
		p.setViewport(1180, 420, scheme, chromedp.EmulateScale(1.5))
		time.Sleep(200 * time.Millisecond) // wait for the repaint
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
