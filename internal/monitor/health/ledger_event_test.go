package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
)

func TestOnlyCronRuleProvesLateDelivery(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*LedgerEvent, *timetable)
		want bool
	}{
		{"two ticks after one due time", func(*LedgerEvent, *timetable) {}, true},
		{"rerun", func(e *LedgerEvent, _ *timetable) { e.advances = false }, false},
		{"manual tick", func(e *LedgerEvent, _ *timetable) { e.scheduled = false }, false},
		{"due time between them", func(e *LedgerEvent, _ *timetable) { e.Tick = clockAt(2) }, false},
		{"unseen edit of an hourly rule", func(_ *LedgerEvent, times *timetable) { *times = *timetableOf(cronEveryHour, true) }, false},
		{"Scheduler", func(_ *LedgerEvent, times *timetable) { times.rule = false }, false},
		{"rate", func(_ *LedgerEvent, times *timetable) { times.every = time.Hour }, false},
	} {
		times := timetableOf("cron(* * * * ? *)", true)
		e := LedgerEvent{Since: clockAt(1).Add(70 * time.Second), Tick: clockAt(1).Add(110 * time.Second), advances: true, scheduled: true}
		c.edit(&e, times)
		if got := e.provesLate(times); got != c.want {
			t.Errorf("%s: provesLate = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestManualRunGivesRateNoPhase(t *testing.T) {
	times := timetableOf("rate(1 hour)", false)
	for source, want := range map[events.Kind]bool{events.KindRule: true, events.KindManual: false} {
		run := events.RunEnded{Header: events.Header{Tick: clockAt(2)}, TickSource: source}
		e := LedgerEvent{Since: clockAt(1), Tick: clockAt(3)}
		if _, known := e.phasedTimetable(times, history.Watched{}, []history.Entry{{Detail: run}}); known != want {
			t.Errorf("source %s: phase is known = %t, want %t", source, known, want)
		}
	}
}

func TestCompletionOfNextTickMissesNothing(t *testing.T) {
	watched := history.Watched{Fingerprint: cronEveryHour, Tracked: clockAt(0)}
	e := LedgerEvent{Since: clockAt(1), Tick: clockAt(2), advances: true, scheduled: true}
	if ticks := e.missedTicks(timetableOf(cronEveryHour, false), watched, Records{}, clockAt(2)); len(ticks) > 0 {
		t.Errorf("missed ticks = %+v, want none", ticks)
	}
}

func TestManualTickIsNotLateDelivery(t *testing.T) {
	const everyMinute = "cron(* * * * ? *)"
	watched := history.Watched{Fingerprint: everyMinute, Tracked: clockAt(0)}
	for scheduled, want := range map[bool]int{true: 0, false: 1} {
		e := LedgerEvent{Since: clockAt(1).Add(50 * time.Second), Tick: clockAt(1).Add(125 * time.Second), scheduled: scheduled}
		if got := e.missedTicks(timetableOf(everyMinute, true), watched, Records{}, clockAt(2)); len(got) != want {
			t.Errorf("scheduled = %t: %d missed ticks, want %d", scheduled, len(got), want)
		}
	}
}

// Tick 01:00 fails, 01:05 completes, and 01:10 completes after it was recorded as missed. The event of 01:05 arrives
// last, when the schedule has become hourly. Tick 01:10 must not count as a rerun of 01:00.
func TestLateCompletionDoesNotHideEarlierFailure(t *testing.T) {
	const everyFiveMinutes = "cron(0/5 * * * ? *)"
	at := func(minute int) time.Time { return clockAt(1).Add(time.Duration(minute) * time.Minute) }
	completion := func(since, tick int) LedgerEvent {
		e, _ := LedgerEventOf(events.RunEnded{Header: events.Header{Tick: at(tick)}, Since: at(since), TickSource: events.KindSchedule, Marked: true})
		return e
	}

	watched := history.Watched{Fingerprint: everyFiveMinutes, Tracked: clockAt(0)}
	late := storedRange{First: at(10).UnixMilli(), Last: at(10).UnixMilli(), Cause: CauseFailed, Schedule: everyFiveMinutes}
	stored := EncodedLedger{Record: marshal(ledger{Ranges: []storedRange{late}})}
	stored = completion(10, 15).Apply(stored, watched, Records{}, at(22))
	stored = completion(5, 10).Apply(stored, watched, Records{}, at(22))

	watched = history.Watched{Fingerprint: cronEveryHour, Tracked: at(30), Changed: at(30)}
	failure := events.RunStarted{Header: events.Header{Tick: at(0)}, TickSource: events.KindSchedule}
	stored = completion(-5, 5).Apply(stored, watched, Records{History: []history.Entry{{Detail: failure}}}, at(31))

	missed := readLedger(stored, watched, false, at(31)).ticks.unpack()
	if len(missed) != 1 || !missed[0].due.Equal(at(0)) {
		t.Errorf("missed ticks = %+v, want only 01:00", missed)
	}
}
