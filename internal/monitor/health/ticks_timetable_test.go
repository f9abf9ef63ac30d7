package health

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// editedToRate is the monitoring state of a job whose schedule was replaced in minute 25.
var editedToRate = history.Watched{Fingerprint: "rate(20 minutes) ", Changed: minuteAt(25), Since: minuteAt(25), Tracked: minuteAt(25)}

// ticksAfterEdit completes the first tick of the new schedule, and returns the missed ticks. The failed
// ticks are in ascending order.
func ticksAfterEdit(stored EncodedLedger, failed ...time.Time) tickList {
	entries := failedRuns(failed...)
	slices.Reverse(entries)

	now := minuteAt(41)
	e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Tick: minuteAt(40)}, Since: minuteAt(15), Marked: true, TickSource: events.KindRule})
	return readLedger(e.Apply(stored, editedToRate, Records{History: entries}, now), editedToRate, true, now).ticks.unpack()
}

func TestScheduleEditKeepsEveryFailedTick(t *testing.T) {
	var failed []time.Time
	for n := 19; n <= 24; n++ {
		failed = append(failed, minuteAt(n).Add(31*time.Second))
	}
	got := ticksAfterEdit(EncodedLedger{}, failed...)
	if !slices.EqualFunc(got, failed, func(m missedTick, tick time.Time) bool { return m.due.Equal(tick) }) {
		t.Errorf("got %v, want all %d failed ticks", got.pack().ranges(), len(failed))
	}
}

func TestScheduleEditDoesNotRepeatRecordedTick(t *testing.T) {
	due := minuteAt(20).Add(-2 * time.Second)
	recorded := ledger{ticks: tickList{{due: due, cause: CauseFailed, times: timetableOf("rate(5 minutes) ", true)}}.pack()}
	deliveredInNextMinute := due.Add(4 * time.Second)
	if got := ticksAfterEdit(recorded.encode(minuteAt(24)), deliveredInNextMinute); len(got) != 1 {
		t.Errorf("got %v, want one tick", got.pack().ranges())
	}
	recorded.complete(due)
	if got := ticksAfterEdit(recorded.encode(minuteAt(24)), deliveredInNextMinute); len(got) != 0 {
		t.Errorf("got %v after the rerun, want no tick", got.pack().ranges())
	}
}

func TestFailedRunBeforeScheduleEditIncludesOnlyItsTick(t *testing.T) {
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "rate(20 minutes)", Timeout: time.Minute}, Function: "export" + trigger.LocalAlias})
	tick := minuteAt(23)
	lock := control.State{Tick: minuteAt(22), Prev: &control.Record{Tick: tick, Started: tick, Ended: tick, Outcome: "failed"}}
	report := Assess(Input{Job: j, Lock: lock, Watched: editedToRate, Evidence: &StoredEvidence{}, Now: minuteAt(35)})
	afterCheck := report.LedgerAfterCheck(EncodedLedger{}, nil) // the run's events are lost
	for source, ranges := range map[string][]MissedTicks{
		"lock item": report.missedRanges,
		"ledger":    readLedger(afterCheck, report.watched, false, report.at).ticks.ranges(),
	} {
		if len(ranges) != 1 || !ranges[0].Includes(tick) || ranges[0].Includes(minuteAt(22)) || ranges[0].Includes(minuteAt(24)) {
			t.Errorf("%s: got %v, want one range that includes only tick %s", source, ranges, tick)
		}
	}
}

func TestEveryMinuteEditKeepsFailedTicks(t *testing.T) {
	const sparseCron = "cron(0/20 * * * ? *) "
	at := func(minute int) time.Time { return minuteAt(minute).Add(8 * time.Second) }
	for name, c := range map[string]struct {
		schedule         string // as of the last check
		changed          int    // the minute in which a check first saw it
		since, completed int
		failed           []int
	}{
		"unseen edit of a rate":               {"rate(5 minutes) ", 0, 15, 24, []int{20, 21, 22, 23}},
		"unseen edit of a rate, out of phase": {"rate(5 minutes) ", 0, 15, 23, []int{20, 21, 22}},
		"unseen edit of a rate, one failure":  {"rate(5 minutes) ", 0, 15, 17, []int{16}},
		"unseen edit of a rate, lost ticks":   {"rate(5 minutes) ", 0, 10, 19, []int{16}},
		"unseen edit of a cron schedule":      {sparseCron, 0, 1, 24, []int{20, 21, 22, 23}},
		"edit to a cron schedule":             {sparseCron, 25, 18, 40, []int{19, 20, 21, 22, 23, 24}},
		"failure after a completed due time":  {sparseCron, 25, 20, 40, []int{21}},
		"completion after a failed due time":  {sparseCron, 25, 19, 21, []int{20}},
	} {
		run := func(minute int, outcome string) events.RunEnded {
			return events.RunEnded{Header: events.Header{Tick: at(minute)}, Outcome: outcome, TickSource: events.KindRule}
		}
		completion := run(c.completed, "completed")
		completion.Since = at(c.since)
		entries := []history.Entry{{Detail: run(c.since, "completed")}}
		var want []time.Time
		for _, minute := range c.failed {
			entries = append(entries, history.Entry{Detail: run(minute, "failed")})
			want = append(want, at(minute))
		}
		entries = append(entries, history.Entry{Detail: completion})
		changed := minuteAt(c.changed)
		watched := history.Watched{Fingerprint: c.schedule, Changed: changed, Since: changed, Tracked: changed}
		e, _ := LedgerEventOf(completion)
		now := minuteAt(41)
		for _, order := range []string{"oldest first", "newest first"} {
			got := readLedger(e.Apply(EncodedLedger{}, watched, Records{History: entries}, now), watched, true, now).ticks.unpack()
			if !slices.EqualFunc(got, want, func(m missedTick, tick time.Time) bool { return m.due.Equal(tick) && m.cause == CauseFailed }) {
				t.Errorf("%s, %s: got %v, want the failed ticks of minutes %v", name, order, got.pack().ranges(), c.failed)
			}
			slices.Reverse(entries)
		}
	}
}

const cronEveryHour = "cron(0 * * * ? *)"

func clockAt(hour int) time.Time { return time.Date(2030, 1, 1, hour, 0, 0, 0, time.UTC) }
