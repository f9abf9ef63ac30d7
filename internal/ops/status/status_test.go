package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func TestStatusTableShowsLastOutcome(t *testing.T) {
	now := at(t, "2026-12-17T01:00:00Z")
	held := control.State{Exists: true, Owner: "o", Holder: "s", Lease: time.Minute, Renewed: now}
	var all []Status
	add := func(name string, s control.State, outcome string) {
		s.Prev = &control.Record{Outcome: outcome, Err: "disk full"}
		all = append(all, statusOf(catalog.FromTable(name), newSnapshot(catalog.Job{}, s, now).health, health.Facts{}, time.Time{}, now))
	}
	add("report", control.State{Exists: true}, "completed")
	add("billing", control.State{Exists: true}, "failed")
	add("archive", held, "")
	var out strings.Builder
	Print(show.Screen{To: &out}, all)
	want := []string{
		"JOB      LAST DONE  NEXT  DEAD LETTERS  NOW",
		"report   never      -     -             idle",
		"billing  never      -     -             idle; last run failed",
		`archive  never      -     -             running: "s"; previous run died`,
	}
	if got := strings.Split(strings.TrimSpace(out.String()), "\n"); !slices.Equal(got, want) {
		t.Errorf("got\n%s", &out)
	}
}

func at(t *testing.T, text string) time.Time {
	t.Helper()
	v, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
