package why

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
)

func TestQueuedTickIsPendingAndNotStarted(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.LastQueued = clockAt(2)
		return queued(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"started", func(*Facts) {}, false},
		{"not started", func(f *Facts) { f.State.CursorTick = time.Time{} }, true},
		{"lock is held", func(f *Facts) { f.State.Owner = "owner" }, true},
		{"other tick", func(f *Facts) { f.Tick = clockAt(3) }, false},
		{"completed", func(f *Facts) { f.State = control.State{Tick: clockAt(2)} }, false},
	})
}
