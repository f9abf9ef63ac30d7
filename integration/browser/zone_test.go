//go:build browser

package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// leaveUTC sets the local time zone of the test and of the processes that it starts later, such as the browser.
// The zone is IST, whose offset is not a whole hour and does not depend on the date.
func leaveUTC(t *testing.T) {
	t.Helper()
	zone, err := time.LoadLocation("Asia/Kolkata")
	if err != nil {
		t.Fatal(err)
	}

	t.Setenv("TZ", zone.String())
	previous := time.Local
	time.Local = zone
	t.Cleanup(func() { time.Local = previous })
}

// checkTickTimes checks the newest entry in a list of ticks, for a job that is scheduled in UTC. The label must
// be in UTC, and the tooltip must add the local time, as the CLI does.
func (p *tab) checkTickTimes(list string) {
	p.Helper()
	entry := `document.querySelector('` + list + ` time')`
	p.until(entry)
	got := evaluate[struct {
		Tick           time.Time
		Label, Tooltip string
	}](p, `((time) => ({ tick: time.dateTime, label: time.textContent, tooltip: time.closest("a").title }))(`+entry+`)`)

	moment := show.Moment(got.Tick, time.UTC) // 2027-01-04 12:00 UTC (17:30 IST)
	inUTC, local, _ := strings.Cut(moment, " (")
	if !strings.HasSuffix(local, " IST)") {
		p.Fatalf("got the time %q, want a local time in IST: call leaveUTC first", moment)
	}
	if got.Label != inUTC {
		p.Errorf("got the label %q, want %q", got.Label, inUTC)
	}
	if !strings.Contains(got.Tooltip, moment) {
		p.Errorf("got the tooltip %q, want it to contain %q", got.Tooltip, moment)
	}
}
