package health

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// failedAt returns the report, just after 04:00, of a job that last completed 01:00 and then failed.
func failedAt(tick time.Time) Report {
	return Report{
		Lock:    control.State{Tick: clockAt(1), Prev: &control.Record{Tick: tick, Outcome: "failed", Err: "timeout"}},
		Done:    clockAt(1),
		watched: history.Watched{Tracked: clockAt(0)},
		at:      clockAt(4).Add(time.Second),
	}
}

func TestUnrecordedTicksOmitRecordedAndRecentTicks(t *testing.T) {
	times := timetableOf(cronEveryHour, false)
	for _, c := range []struct {
		name     string
		failed   int
		recorded tickList
		want     []int
	}{
		{"failed tick is outstanding", 2, nil, []int{2, 3}},
		{"failed tick may be retried", 4, nil, []int{2, 3}},
		{"failed tick is recorded", 2, tickList{{due: clockAt(2), times: times}}, []int{3}},
	} {
		var hours []int
		for _, m := range failedAt(clockAt(c.failed)).ticksToRecord(times, c.recorded.lastDue()) {
			hours = append(hours, m.due.UTC().Hour())
		}
		if !slices.Equal(hours, c.want) {
			t.Errorf("%s: hours = %v, want %v", c.name, hours, c.want)
		}
	}
}
