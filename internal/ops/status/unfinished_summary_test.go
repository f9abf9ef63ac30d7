package status

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestSummaryNamesWorkBeyondShownEntries(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2030, 1, 1, n, 0, 0, 0, time.UTC) }
	lock := control.State{Tick: hour(50), Gap: &control.Gap{From: hour(40), To: hour(45)}}
	for n := range health.MaxEntries {
		lock.Undone = append(lock.Undone, control.Undone{Since: hour(n), Tick: hour(n + 1), Ticks: 1, Cursor: "next"})
	}

	j := Status{health: health.Assess(health.Input{Lock: lock, Now: hour(50)})}
	if got := j.unfinishedSummary().Text; !strings.HasSuffix(got, "; gap") {
		t.Errorf("the summary %q lacks the gap", got)
	}
}
