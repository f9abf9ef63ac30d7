package why

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestCompletionWithoutItsEvent(t *testing.T) {
	checkRule(t, func(f *Facts) bool { return completed(f) != nil }, []factsCase{
		{"failed", func(*Facts) {}, false},
		{"in the lock item", func(f *Facts) { f.Tick = clockAt(1) }, true},
		{"seen by a later run", func(f *Facts) { f.Runs = []history.Run{{Outcome: "duplicate", DoneTick: f.Tick}} }, true},
		{"job without ticks", func(f *Facts) {
			f.Tick = time.Time{}
			f.State = control.State{}
		}, false},
	})
}

func TestTotalWorkOmitsEarlierRunsForRerun(t *testing.T) {
	f := &Facts{Runs: []history.Run{{Outcome: "continued", WorkedMS: 1000}}}
	for forced, want := range map[bool]bool{false: true, true: false} {
		last := history.Run{Forced: forced, WorkedMS: 1000}
		if summed := totalWork(f, last) != workTime(last); summed != want {
			t.Errorf("forced = %t: summed = %t, want %t", forced, summed, want)
		}
	}
}
