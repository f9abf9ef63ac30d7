package why

import (
	"testing"

	"github.com/solotick/solotick/events"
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
