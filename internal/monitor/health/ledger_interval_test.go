package health

import (
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
)

func TestOnlyRunWithCauseAddsMissedTick(t *testing.T) {
	span := interval{since: clockAt(1), end: clockAt(3), times: timetableOf(cronEveryHour, false), now: clockAt(3)}
	for outcome, want := range map[string]int{"failed": 1, "completed": 0} {
		run := events.RunEnded{Header: events.Header{Tick: clockAt(2)}, TickSource: events.KindRule, Outcome: outcome}
		if ticks, _ := span.withRuns(nil, []history.Entry{{Detail: run}}); len(ticks) != want {
			t.Errorf("%s run: %d ticks, want %d", outcome, len(ticks), want)
		}
	}
}
