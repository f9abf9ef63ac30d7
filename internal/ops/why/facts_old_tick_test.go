package why

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestSkipIsRecognizedAfterLaterTicks(t *testing.T) {
	skip := func(tick int) func(*Facts) {
		return func(f *Facts) {
			f.State.Tick = clockAt(4)
			f.Since = []events.Detail{events.Gap{Header: events.Header{Tick: clockAt(tick)}, From: clockAt(1), To: clockAt(3)}}
		}
	}
	checkRule(t, func(f *Facts) bool { return skippedByOperator(f) != nil }, []factsCase{
		{"gap ends at its event's tick", skip(3), true},
		{"gap was cut off by a later run", skip(4), false},
	})
}

func TestCopiedProgressYieldsToOwnEvidence(t *testing.T) {
	copied := func(tick int, lock control.State) func(*Facts) {
		return func(f *Facts) {
			f.Tick = clockAt(2)
			f.State = lock
			f.State.Tick = clockAt(4)
			f.Since = []events.Detail{events.ControlChanged{Header: events.Header{Tick: clockAt(tick), At: clockAt(4)}, Control: events.ControlStartFrom}}
			f.allWork, _ = unfinishedWork(f)
		}
	}
	gap := control.State{Gap: &control.Gap{From: clockAt(1), To: clockAt(2)}}
	displacedGap := control.State{Undone: []control.Undone{{Since: clockAt(1), Tick: clockAt(2), Ticks: 1, Skipped: true}}}
	forcedAt := func(at time.Time) func(*Facts) {
		return func(f *Facts) {
			copied(3, control.State{})(f)
			f.Runs = []history.Run{{Header: events.Header{Tick: f.Tick, At: at}, Forced: true, Outcome: "failed"}}
		}
	}

	checkRule(t, func(f *Facts) bool { return copiedProgress(f) != nil }, []factsCase{
		{"later tick was copied", copied(3, control.State{}), true},
		{"earlier tick was copied", copied(1, control.State{}), false},
		{"tick is in the copied gap", copied(3, gap), false},
		{"tick is in a copied undone entry", copied(3, displacedGap), false},
		{"rerun failed before the copy", forcedAt(clockAt(3)), true},
		{"rerun failed after the copy", forcedAt(clockAt(5)), false},
	})
}
