package health

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
)

func secondAt(minute, second int) time.Time {
	return minuteAt(minute).Add(time.Duration(second) * time.Second)
}

func failedRuns(ticks ...time.Time) (entries []history.Entry) {
	for _, tick := range ticks {
		run := events.RunEnded{Header: events.Header{Tick: tick}, Outcome: "failed", TickSource: events.KindRule}
		entries = append(entries, history.Entry{Detail: run})
	}
	return entries
}

func wantListed(t *testing.T, stored EncodedLedger, watched history.Watched, want ...time.Time) {
	t.Helper()
	got := readLedger(stored, watched, true, minuteAt(41)).ticks
	if !slices.EqualFunc(got.unpack(), want, func(m missedTick, due time.Time) bool { return m.due.Equal(due) }) {
		t.Errorf("missed ticks = %v, want %v", got.ranges(), want)
	}
}

// The ticks of minutes 10 and 15 fail, and a later tick completes. A check sees an edit in minute 25.
func TestManualRunBeforeEditCoversOnlyNewestDueTime(t *testing.T) {
	both := []time.Time{minuteAt(10), minuteAt(15)}
	for name, c := range map[string]struct {
		source    events.Kind
		tick, ran int // minutes
		rate      int // of the new schedule, in minutes
		reruns    []int64
		want      []time.Time
	}{
		"manual run":                 {events.KindManual, 17, 17, 20, nil, both[:1]},
		"manual run and a rerun":     {events.KindManual, 17, 17, 20, []int64{minuteAt(15).UnixMilli()}, both[:1]},
		"manual run after the edit":  {events.KindManual, 17, 26, 20, nil, both},
		"old schedule was due again": {events.KindManual, 20, 20, 20, nil, both},
		"new schedule was due again": {events.KindManual, 17, 17, 2, nil, both},
		"scheduled run":              {events.KindRule, 17, 17, 20, nil, both},
	} {
		watched := editedToRate
		watched.Fingerprint = fmt.Sprintf("rate(%d minutes) ", c.rate)
		run := events.RunEnded{Header: events.Header{Tick: minuteAt(c.tick), At: minuteAt(c.ran)}, Since: minuteAt(5), Marked: true, TickSource: c.source}
		entries := append(failedRuns(both...), history.Entry{Detail: run})
		stored := EncodedLedger{Record: marshal(ledger{Completed: c.reruns})}

		t.Run(name+", replay", func(t *testing.T) {
			report := Report{watched: watched, at: minuteAt(30)}
			wantListed(t, report.LedgerAfterReplay(stored, entries), watched, c.want...)
		})
		t.Run(name+", late event", func(t *testing.T) {
			e, _ := LedgerEventOf(run)
			wantListed(t, e.Apply(stored, watched, Records{History: entries}, minuteAt(30)), watched, c.want...)
		})
	}
}

// The tick of minute 22 fails, and a manual run follows in minute 27. A check sees the change in minute 30.
func TestManualRunDoesNotCoverFailureOfAnotherSchedule(t *testing.T) {
	for name, fingerprint := range map[string]string{
		"moved to minute 25":        "cron(25 * * * ? *) ",
		"edited, and then disabled": overdue.Disabled,
	} {
		t.Run(name, func(t *testing.T) {
			run := events.RunEnded{Header: events.Header{Tick: minuteAt(27), At: minuteAt(27)}, Since: minuteAt(0), Marked: true, TickSource: events.KindManual}
			entries := append(failedRuns(minuteAt(22)), history.Entry{Detail: run})
			watched := history.Watched{Fingerprint: fingerprint, Changed: minuteAt(30), Tracked: minuteAt(0)}
			stored := EncodedLedger{Record: marshal(ledger{Schedule: cronEveryHour})}

			report := Report{watched: watched, at: minuteAt(30)}
			wantListed(t, report.LedgerAfterReplay(stored, entries), watched, minuteAt(22))
		})
	}
}

func TestEditListsSlippedTickOnce(t *testing.T) {
	const (
		cron        = "cron(0/10 * * * ? *) "
		rate        = "rate(10 minutes) "
		everyMinute = "cron(* * * * ? *) "
	)
	for name, c := range map[string]struct {
		from, to      string
		recorded      time.Time
		failed, added []time.Time
	}{
		"late delivery":              {cron, rate, minuteAt(20), []time.Time{secondAt(21, 2)}, nil},
		"rate recorded at that slip": {rate, everyMinute, secondAt(21, 2), []time.Time{secondAt(21, 2)}, nil},
		"rate recorded a bit later":  {rate, everyMinute, minuteAt(21), []time.Time{secondAt(20, 58)}, nil},
		"run in each minute":         {cron, rate, minuteAt(20), []time.Time{secondAt(20, 2), secondAt(21, 2)}, []time.Time{secondAt(21, 2)}},
		"run two minutes later":      {cron, rate, minuteAt(20), []time.Time{secondAt(22, 2)}, []time.Time{secondAt(22, 2)}},
		"earlier tick":               {everyMinute, rate, minuteAt(20), []time.Time{secondAt(19, 2)}, []time.Time{secondAt(19, 2)}},
	} {
		t.Run(name, func(t *testing.T) {
			before := ledger{ticks: tickList{{due: c.recorded, cause: CauseFailed, times: timetableOf(c.from, true)}}.pack()}
			watched := editedToRate
			watched.Fingerprint = c.to
			e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Tick: secondAt(25, 58)}, Since: secondAt(10, 58), Marked: true, TickSource: events.KindRule})

			stored := e.Apply(before.encode(minuteAt(24)), watched, Records{History: failedRuns(c.failed...)}, minuteAt(30))

			want := append([]time.Time{c.recorded}, c.added...)
			slices.SortFunc(want, time.Time.Compare)
			wantListed(t, stored, watched, want...)
		})
	}
}

func TestEditKeepsFailureNextToPausedTick(t *testing.T) {
	before := ledger{ticks: tickList{{due: minuteAt(20), cause: CausePaused, times: timetableOf("cron(0/10 * * * ? *) ", true)}}.pack()}
	if got := ticksAfterEdit(before.encode(minuteAt(24)), secondAt(21, 7)); len(got) != 2 {
		t.Errorf("got %v, want the paused tick and the failed tick", got.pack().ranges())
	}
}

// An hourly rule now fires every minute, but no check has seen that. Minute 0 fails, and the next two complete.
func TestUnseenEditDoesNotCompleteFailedTick(t *testing.T) {
	watched := history.Watched{Fingerprint: cronEveryHour, Tracked: minuteAt(-120)}
	entries := failedRuns(secondAt(0, 30))

	var stored EncodedLedger
	since := secondAt(-60, 30)
	for _, tick := range []time.Time{secondAt(1, 30), secondAt(2, 30)} {
		run := events.RunEnded{Header: events.Header{Tick: tick}, Since: since, Marked: true, TickSource: events.KindRule}
		entries = append(entries, history.Entry{Detail: run})
		e, _ := LedgerEventOf(run)
		stored = e.Apply(stored, watched, Records{History: entries}, tick)
		since = tick
	}

	watched = history.Watched{Fingerprint: "cron(* * * * ? *)", Changed: minuteAt(3), Tracked: minuteAt(3)}
	report := Report{watched: watched, at: minuteAt(3)}
	wantListed(t, report.LedgerAfterReplay(stored, entries), watched, minuteAt(0))
}

// The ticks of minutes 5 and 10 fail. The rate then restarts, and completes a minute after an old due time.
func TestRestartedRateKeepsFailuresApart(t *testing.T) {
	watched := history.Watched{Fingerprint: "rate(5 minutes) ", Changed: minuteAt(-60), Tracked: minuteAt(-60)}
	before := events.RunEnded{Header: events.Header{Tick: minuteAt(0)}, Since: minuteAt(-5), Marked: true, TickSource: events.KindRule}
	entries := append(failedRuns(secondAt(5, 1), secondAt(9, 59)), history.Entry{Detail: before})

	e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Tick: minuteAt(16)}, Since: minuteAt(0), Marked: true, TickSource: events.KindRule})
	stored := e.Apply(EncodedLedger{}, watched, Records{History: entries}, minuteAt(16))

	wantListed(t, stored, watched, minuteAt(5), minuteAt(10))
}
