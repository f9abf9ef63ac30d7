//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestPicture takes the README's screenshots. `make picture` copies them to docs.
func TestPicture(t *testing.T) {
	p := open(t)
	p.do(chromedp.Navigate(startSamples(t, 30)))
	p.until(`document.querySelectorAll("#order-sweeper .outcome[data-outcome=completed]").length >= 2`) // fill the timeline
	p.click("#prove")
	p.click("#tour")
	p.until(`document.querySelector("#steps .end")`)
	time.Sleep(14 * time.Second) // let the rejected write scroll away from the edge
	for _, scheme := range []string{"light", "dark"} {
		p.setViewport(1180, 590, scheme, chromedp.EmulateScale(1.5))
		time.Sleep(200 * time.Millisecond) // wait for the redraw after resizing
		p.screenshot("playground-" + scheme + ".webp")
	}
	p.checkNoErrors()
}
