package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mattn/go-runewidth"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func terminalJob(name, outcome string, held bool, now time.Time) Status {
	tick := now.Add(-23*time.Hour - 59*time.Minute)
	s := control.State{Exists: true, Tick: tick, Prev: &control.Record{Outcome: outcome, Ended: tick}}
	if outcome == "failed" {
		s.Prev.Err = "singleton: the disk is full"
	}
	if held {
		s.Owner, s.Lease, s.Renewed = "owner", time.Minute, now
	}
	return statusOf(catalog.FromTable(name), newSnapshot(catalog.Job{}, s, now).health, health.Facts{}, time.Time{}, now)
}

func TestTerminalTableKeepsOneLinePerHealthyJob(t *testing.T) {
	now := at(t, "2026-12-17T01:00:00Z")
	for _, width := range []int{80, 100, 160} {
		for _, length := range []int{10, 35, 50, 64} {
			var all []Status
			for i := range 29 {
				j := terminalJob(fmt.Sprintf("%0*d", length, i), "completed", i%2 == 0, now)
				j.Next = now.Add(23*time.Hour + 59*time.Minute)
				all = append(all, j)
			}
			all = append(all, terminalJob("billing", "failed", false, now))
			var out strings.Builder
			Print(show.Screen{To: &out, Width: width}, all)

			lines := strings.Split(strings.TrimSpace(out.String()), "\n")
			if !strings.HasPrefix(lines[1], "billing") || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), "failed: the disk is full") {
				t.Errorf("width %d, names of %d: the failure is not first:\n%s", width, length, &out)
			}
			for i, line := range lines[len(lines)-30 : len(lines)-1] {
				if !strings.HasPrefix(line, all[i].Job+"  healthy") || runewidth.StringWidth(line) > width {
					t.Fatalf("width %d, names of %d: job %d does not have one line:\n%s", width, length, i, &out)
				}
			}
		}
	}
}

func TestTerminalTableHidesEmptyColumns(t *testing.T) {
	now := at(t, "2026-12-17T01:00:00Z")
	var out strings.Builder
	Print(show.Screen{To: &out, Width: 120}, []Status{terminalJob("a", "completed", false, now), terminalJob("b", "completed", false, now)})
	if head, _, _ := strings.Cut(out.String(), "\n"); head != "JOB  HEALTH   LAST DONE" {
		t.Errorf("got\n%s", &out)
	}
}
