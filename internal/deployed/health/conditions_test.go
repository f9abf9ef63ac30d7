package health

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton/control"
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
		for _, m := range failedAt(clockAt(c.failed)).unrecordedTicks(&ledger{times: times, ticks: c.recorded}) {
			hours = append(hours, m.due.UTC().Hour())
		}
		if !slices.Equal(hours, c.want) {
			t.Errorf("%s: hours = %v, want %v", c.name, hours, c.want)
		}
	}
}

func TestLateFailedTickOfRateIsListedOnce(t *testing.T) {
	r := failedAt(clockAt(2).Add(20 * time.Minute))
	r.watched.Rhythm = "rate(1 hour)"
	r.delivered = clockAt(1)
	if missed := r.WithLedger(Ledger{}).missed; len(missed) != 2 {
		t.Errorf("missed = %v, want 02:00 and 03:00", missed)
	}
}

func TestManualTickIsNotLateDelivery(t *testing.T) {
	const everyMinute = "cron(* * * * ? *)"
	watched := history.Watched{Rhythm: everyMinute, Tracked: clockAt(0)}
	for scheduled, want := range map[bool]int{true: 0, false: 1} {
		e := Evidence{Since: clockAt(1).Add(50 * time.Second), Tick: clockAt(1).Add(125 * time.Second), scheduled: scheduled}
		if got := e.missedTicks(timetableOf(everyMinute, true), watched, Records{}, clockAt(2)); len(got) != want {
			t.Errorf("scheduled = %t: %d missed ticks, want %d", scheduled, len(got), want)
		}
	}
}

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

func TestJobWithOwnScheduleIgnoresUpstreamScheduleChange(t *testing.T) {
	for expression, want := range map[string]time.Time{"": clockAt(2), cronEveryHour: clockAt(1)} {
		p := Pipeline{Now: clockAt(3), Lookup: func(string) (Report, bool) { return Report{changed: clockAt(2)}, true }}
		r := Report{changed: clockAt(1)}
		r.job.Spec.After = "import"
		r.job.Spec.Schedule = expression
		if got := p.Complete(r).changed; !got.Equal(want) {
			t.Errorf("schedule %q: changed = %s, want %s", expression, got, want)
		}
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
