package health

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// editedToRate is the monitoring state of a job whose schedule was replaced in minute 25.
var editedToRate = history.Watched{Rhythm: "rate(20 minutes) ", Changed: minuteAt(25), Since: minuteAt(25), Tracked: minuteAt(25)}

// ticksAfterEdit completes the first tick of the new schedule, and returns the missed ticks. The failed
// ticks are in ascending order.
func ticksAfterEdit(stored Ledger, failed ...time.Time) tickList {
	var entries []history.Entry
	for _, tick := range slices.Backward(failed) {
		entries = append(entries, history.Entry{Detail: events.RunEnded{Header: events.Header{Tick: tick}, Outcome: "failed", TickSource: events.KindRule}})
	}
	now := minuteAt(41)
	e, _ := EvidenceOf(events.RunEnded{Header: events.Header{Tick: minuteAt(40)}, Since: minuteAt(15), Marked: true, TickSource: events.KindRule})
	return readLedger(e.Apply(stored, editedToRate, Records{History: entries}, now), editedToRate, true, now).ticks
}

func TestScheduleEditKeepsEveryFailedTick(t *testing.T) {
	var failed []time.Time
	for n := 19; n <= 24; n++ {
		failed = append(failed, minuteAt(n).Add(31*time.Second))
	}
	got := ticksAfterEdit(Ledger{}, failed...)
	if !slices.EqualFunc(got, failed, func(m missedTick, tick time.Time) bool { return m.due.Equal(tick) }) {
		t.Errorf("got %v, want all %d failed ticks", got.ranges(), len(failed))
	}
}

func TestScheduleEditDoesNotRepeatRecordedTick(t *testing.T) {
	due := minuteAt(20).Add(-2 * time.Second)
	recorded := ledger{ticks: tickList{{due: due, cause: CauseFailed, times: timetableOf("rate(5 minutes) ", true)}}}
	deliveredInNextMinute := due.Add(4 * time.Second)
	if got := ticksAfterEdit(recorded.encode(minuteAt(24)), deliveredInNextMinute); len(got) != 1 {
		t.Errorf("got %v, want one tick", got.ranges())
	}
	recorded.complete(due)
	if got := ticksAfterEdit(recorded.encode(minuteAt(24)), deliveredInNextMinute); len(got) != 0 {
		t.Errorf("got %v after the rerun, want no tick", got.ranges())
	}
}

func TestFailedRunBeforeScheduleEditIncludesOnlyItsTick(t *testing.T) {
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "rate(20 minutes)", Timeout: time.Minute}, Function: "export" + trigger.LocalAlias})
	tick := minuteAt(23)
	lock := control.State{Tick: minuteAt(22), Prev: &control.Record{Tick: tick, Started: tick, Ended: tick, Outcome: "failed"}}
	report := Assess(j, lock, editedToRate, time.Time{}, minuteAt(35))
	afterCheck := report.WithLedger(Ledger{}).Checked(Ledger{}, nil) // the run's events are lost
	for source, ranges := range map[string][]MissedTicks{
		"lock item": report.WithLedger(Ledger{}).missedRanges,
		"ledger":    readLedger(afterCheck, report.watched, false, report.at).ticks.ranges(),
	} {
		if len(ranges) != 1 || !ranges[0].Includes(tick) || ranges[0].Includes(minuteAt(22)) || ranges[0].Includes(minuteAt(24)) {
			t.Errorf("%s: got %v, want one range that includes only tick %s", source, ranges, tick)
		}
	}
}
