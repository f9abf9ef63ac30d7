package health

import (
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestSkipsOfTickWithOtherEntryAreNotGrouped(t *testing.T) {
	r := Report{at: clockAt(3), Lock: control.State{
		Tick:    clockAt(2),
		Skipped: []events.SkippedItem{{Key: "a", Tick: clockAt(1)}, {Key: "a", Tick: clockAt(2)}},
	}}
	if got := r.skipEntries(nil); len(got) != 1 {
		t.Errorf("without other entries: %d entries, want 1", len(got))
	}
	if got := r.skipEntries([]Entry{{First: clockAt(2), Last: clockAt(2)}}); len(got) != 2 {
		t.Errorf("with another entry for a tick: %d entries, want 2", len(got))
	}
}

func TestSkipsOfOpenTickAreNotGrouped(t *testing.T) {
	r := Report{at: clockAt(3), Lock: control.State{
		Tick:    clockAt(1),
		Skipped: []events.SkippedItem{{Key: "a", Tick: clockAt(1)}, {Key: "a", Tick: clockAt(2)}},
	}}
	if got := r.skipEntries(nil); len(got) != 2 {
		t.Errorf("%d entries, want 2", len(got))
	}
}
