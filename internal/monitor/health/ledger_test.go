package health

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	ledgerStart = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	everyMinute = history.Watched{Fingerprint: "cron(* * * * ? *) ", Changed: ledgerStart, Since: ledgerStart, Tracked: ledgerStart}
)

func minuteAt(n int) time.Time { return ledgerStart.Add(time.Duration(n) * time.Minute) }

// applied returns the record after the completion of the interval between two minutes.
func applied(record EncodedLedger, since, tick int, forced bool, now time.Time, entries ...history.Entry) EncodedLedger {
	e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Job: "export", Tick: minuteAt(tick)}, Since: minuteAt(since), Marked: true, Forced: forced, TickSource: events.KindSchedule})
	return e.Apply(record, everyMinute, Records{History: entries}, now)
}

func TestLedgerIsBoundedAndKeepsFailures(t *testing.T) {
	now := minuteAt(1000)
	failure := history.Entry{Detail: events.RunEnded{Header: events.Header{Tick: minuteAt(2)}, Outcome: "failed"}}
	record := applied(EncodedLedger{Record: `{"policy_skips":true}`}, 1, 3, false, now, failure)
	for n := 3; n < 3*maxRanges; n += 2 {
		record = applied(applied(record, n, n+2, false, now), 0, n, true, now)
	}
	l := readLedger(record, everyMinute, false, now)
	if len(record.Record) > 16000 || !l.dropped(now) || l.ticks.count() != maxRanges || l.ticks.unpack()[0].cause != CauseFailed || !l.ticks.unpack()[maxRanges-1].due.Equal(minuteAt(3*maxRanges)) {
		t.Errorf("got %d bytes: %s", len(record.Record), record)
	}
}

func TestDuplicateEventDoesNotUndoLongBackfill(t *testing.T) {
	const last = 2 * maxCompleted
	now := minuteAt(1000)
	record := applied(EncodedLedger{}, 1, last, false, now)
	for n := 2; n < last; n++ {
		record = applied(record, 0, n, true, now)
	}
	if l := readLedger(applied(record, 1, last, false, now), everyMinute, false, now); l.ticks.count() > 0 {
		t.Errorf("got the missed ticks %v", l.ticks)
	}
}

func TestTickThatWasDeliveredBeforeFirstCheckIsMissed(t *testing.T) {
	now := minuteAt(10)
	paused := history.Entry{Detail: events.RunEnded{Header: events.Header{Tick: minuteAt(0)}, Outcome: "paused", TickSource: events.KindSchedule}}
	e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Tick: minuteAt(1)}, Marked: true, TickSource: events.KindSchedule})
	l := readLedger(e.Apply(EncodedLedger{}, everyMinute, Records{History: []history.Entry{paused}}, now), everyMinute, false, now)
	if l.ticks.count() != 1 || !l.ticks.unpack()[0].due.Equal(minuteAt(0)) || l.ticks.unpack()[0].cause != CausePaused {
		t.Errorf("got the missed ticks %v", l.ticks)
	}
}

func TestLedgerPreservesTicksOfSeveralSchedules(t *testing.T) {
	rng := seed.Rand(t)
	schedules := []string{"", "cron(* * * * ? *) ", "cron(0/5 * * * ? *) Europe/Berlin", "rate(1 minute) ", "rate(7 minutes) "}
	for range 50 {
		var l ledger
		at := ledgerStart
		for range rng.IntN(maxRanges / 4) {
			times := timetableOf(schedules[rng.IntN(len(schedules))], rng.IntN(2) == 0)
			cause := []string{CauseFailed, CausePaused, CauseSkipped}[rng.IntN(3)]
			first := cmp.Or(times.from(at).Next(at), at)
			for _, m := range times.expand(first, first.Add(time.Hour), 1+rng.IntN(5)) {
				m.cause = cause
				l.ticks = merge(l.ticks, tickList{m}.pack())
			}
			at = first.Add(time.Hour + time.Duration(rng.IntN(600))*time.Second)
		}
		same := func(a, b missedTick) bool { return a.due.Equal(b.due) && a.cause == b.cause }
		if got := readLedger(l.encode(at), history.Watched{}, false, at).ticks.unpack(); !slices.EqualFunc(got, l.ticks.unpack(), same) {
			t.Fatalf("stored %v, but read %v", l.ticks, got)
		}
	}
}

func FuzzReadLedger(f *testing.F) {
	now := minuteAt(100)
	f.Add(applied(applied(EncodedLedger{}, 1, 9, false, now), 0, 4, true, now).Record)
	f.Add(`{"schedule":"cron(* * * * ? *) ","missed":[{"first":-9e18,"last":1},{"first":0,"last":9000000000000000000},{"first":5,"last":4}]}`)
	f.Add(`{"schedule":"cron(* * * * ? *) ","missed":[{"first":0,"last":9000000000000000000},{"first":0,"last":9000000000000000000}]}`)
	f.Add("[")
	f.Fuzz(func(t *testing.T, record string) {
		l := readLedger(EncodedLedger{Record: record, EarlierFormat: record}, everyMinute, false, now)
		if again := readLedger(l.encode(now), everyMinute, false, now); l.ticks.count() > 2*maxTicks || again.ticks.count() > l.ticks.count() {
			t.Errorf("read %d ticks, and then %d", l.ticks.count(), again.ticks.count())
		}
	})
}

func TestTickNextToPossibleBypassRequiresCheckOfLog(t *testing.T) {
	failure := events.RunEnded{Header: events.Header{Tick: minuteAt(2)}, Outcome: "failed"}
	pause := events.ControlChanged{Header: events.Header{At: minuteAt(2).Add(40 * time.Second)}, Control: events.ControlPause}
	for name, c := range map[string]struct {
		event     events.Detail
		completed int
		want      bool
	}{
		"failure before a completion":     {event: failure, completed: 3},
		"failure before unrecorded ticks": {event: failure, completed: 5, want: true},
		"unrecorded tick before a pause":  {event: pause, completed: 5, want: true},
	} {
		now := minuteAt(10)
		record := applied(EncodedLedger{}, 1, c.completed, false, now, history.Entry{Detail: c.event})
		first := readLedger(record, everyMinute, false, now).ticks.ranges()[0]
		if got := first.remedy().Requires(CheckLog); got != c.want || first.Cause == "" {
			t.Errorf("%s: CheckLog is %t for %s, want %t", name, got, first, c.want)
		}
	}
}

// Release 36a2b87e stored the field "forgotten" after the deletion of a lock item.
func TestLedgerWithRetiredFieldKeepsItsTicks(t *testing.T) {
	stored := EncodedLedger{Record: `{"schedule":"cron(* * * * ? *) ","rule":false,"forgotten":1893456300000,` +
		`"missed":[{"first":1893456060000,"last":1893456120000,"cause":"failed","schedule":"cron(* * * * ? *) ","passed":1893456180000}]}`}
	got := readLedger(stored, everyMinute, false, minuteAt(10)).ticks.ranges()
	if len(got) != 1 || !got[0].First.Equal(minuteAt(1)) || got[0].Count != 2 || got[0].Cause != CauseFailed {
		t.Errorf("got %v, want the failed ticks of minutes 1 and 2", got)
	}
}

func TestFailedAndSkippedTicksFormOneRangeUnlessPolicySkips(t *testing.T) {
	times := timetableOf(everyMinute.Fingerprint, false)
	var ticks tickList
	for n, cause := range []string{CauseSkipped, CauseFailed, CauseSkipped, ""} {
		ticks = append(ticks, missedTick{due: minuteAt(n), cause: cause, times: times})
	}
	var r Report
	if got := r.rangesOf(ticks.pack()); len(got) != 2 || got[0].Count != 3 || got[0].Cause != CauseFailed {
		t.Errorf("got %v, want three failed or skipped ticks, and one without a cause", got)
	}
	r.job.Spec.Policy = job.SkipWhenAlive
	if got := r.rangesOf(ticks.pack()); len(got) != len(ticks) {
		t.Errorf("got %v with a policy that skips, want a range for each tick", got)
	}
}

func TestOnlyNewTickWithoutCauseIsUnconfirmed(t *testing.T) {
	l := ledger{Checked: clockAt(2).UnixMilli()}
	for m, want := range map[missedTick]bool{
		{due: clockAt(3)}:                     true,
		{due: clockAt(2)}:                     false,
		{due: clockAt(3), cause: CauseFailed}: false,
	} {
		if got := l.unconfirmed(m); got != want {
			t.Errorf("due at %s with cause %q: unconfirmed = %t, want %t", m.due, m.cause, got, want)
		}
	}
}

func TestMissedTickKeepsFirstCause(t *testing.T) {
	failed := missedTick{cause: CauseFailed}
	paused := missedTick{cause: CausePaused}
	blocked := missedTick{cause: CauseFailed, mayHaveRun: true}
	for _, c := range []struct{ stored, newer, want missedTick }{
		{missedTick{}, failed, failed},
		{missedTick{}, paused, missedTick{}},
		{paused, blocked, paused},
		{failed, failed, failed},
		{failed, blocked, blocked},
	} {
		if got := c.stored.updated(c.newer); got != c.want {
			t.Errorf("%+v updated with %+v = %+v, want %+v", c.stored, c.newer, got, c.want)
		}
	}
}

func TestLedgerIgnoresTicksUpToFloor(t *testing.T) {
	times := timetableOf(cronEveryHour, false)
	l := ledger{Floor: clockAt(1).UnixMilli(), times: times}
	l.add(tickList{{due: clockAt(1), times: times}, {due: clockAt(2), times: times}}.pack())
	if l.ticks.count() != 1 || !l.ticks.unpack()[0].due.Equal(clockAt(2)) {
		t.Errorf("ticks = %+v, want only the tick after the floor", l.ticks)
	}
}

func TestCopyReplacesMissingOrInvalidLedger(t *testing.T) {
	watched := history.Watched{Fingerprint: cronEveryHour, Tracked: minuteAt(-60)}
	failed := storedRange{First: minuteAt(0).UnixMilli(), Last: minuteAt(0).UnixMilli(), Cause: CauseFailed}
	stored := EncodedLedger{EarlierFormat: marshal(ledger{Schedule: cronEveryHour, Ranges: []storedRange{failed}, Copy: true})}

	for _, record := range []string{"", "{"} {
		stored.Record = record
		wantListed(t, stored, watched, minuteAt(0))
	}
}
