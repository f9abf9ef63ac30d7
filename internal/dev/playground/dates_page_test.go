//go:build browser

package playground

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// Somebody who looks at a monthly job sees a year of it, and what was played is not taken for
// what the schedule has done.
func TestAYearIsPlayedFromThePage(t *testing.T) {
	played, _ := opened(t, monthly(t, "never"))
	p := open(t)
	p.do(chromedp.Navigate(played.URL))
	p.click(".job .dates summary")
	year := time.Now().Year() + 1
	evaluate[string](p, fmt.Sprintf(`document.querySelectorAll(".job input").forEach((field, i) => { field.value = ["%d-01-01", "%[1]d-12-31"][i]; }), ""`, year))
	p.click(".job [data-do=dates]")
	p.until(fmt.Sprintf(`document.querySelector(".job").textContent.includes("It was played for %d-12-01 02:00 CET")`, year))
	p.until(`document.querySelector(".job .lanes").textContent.includes("1 (dates)")`)
	p.until(`document.getElementById("lines").textContent.includes("12 ticks from")`)
	p.shoot("played.png")
	p.clean()
}
