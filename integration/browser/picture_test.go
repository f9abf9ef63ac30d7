//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// The picture in the README is of a real run; `make picture` puts it
// there.
func TestPicture(t *testing.T) {
	p := open(t)
	p.do(chromedp.Navigate(running(t, 30)))
	p.until(`document.querySelectorAll("#order-sweeper .outcome[data-outcome=completed]").length >= 2`) // a past
	p.click("#prove")
	p.click("#tour")
	p.until(`document.querySelector("#steps .end")`)
	time.Sleep(14 * time.Second) // until the refusal has moved away from the edge
	for _, colours := range []string{"light", "dark"} {
		p.look(1180, 590, colours, chromedp.EmulateScale(1.5))
		time.Sleep(200 * time.Millisecond) // for the drawing to follow the size
		p.shoot("playground-" + colours + ".webp")
	}
	p.clean()
}
