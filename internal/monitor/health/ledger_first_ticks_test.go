package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
)

func TestFirstPeriodEndsOnlyWithFirstCompletion(t *testing.T) {
	since, earlier, tick := clockAt(1).UnixMilli(), clockAt(2), clockAt(3)
	for name, c := range map[string]struct {
		period firstPeriod
		run    events.RunEnded
		want   bool
	}{
		"first completion":       {firstPeriod{Since: since}, events.RunEnded{}, true},
		"event after check":      {firstPeriod{Since: since, LatestEnd: tick.UnixMilli()}, events.RunEnded{}, true},
		"established job":        {firstPeriod{}, events.RunEnded{}, false},
		"lost event":             {firstPeriod{Since: since}, events.RunEnded{Since: earlier}, false},
		"lost event and CatchUp": {firstPeriod{Since: since, CatchUp: time.Minute.Milliseconds()}, events.RunEnded{Since: tick.Add(-time.Minute)}, false},
		"deleted lock":           {firstPeriod{Since: since, LatestEnd: earlier.UnixMilli()}, events.RunEnded{}, false},
		"rerun of a later tick":  {firstPeriod{Since: since, LatestEnd: earlier.UnixMilli()}, events.RunEnded{Forced: true}, false},
		"rerun after lost event": {firstPeriod{Since: since}, events.RunEnded{Since: earlier, Forced: true}, false},
		"forced first run":       {firstPeriod{Since: since}, events.RunEnded{Forced: true}, true},
	} {
		c.run.Tick = tick
		c.run.Marked = true
		e, _ := LedgerEventOf(c.run)

		if got := c.period.endsWith(e, Records{}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestUnprovenTicksOmitRerunThatOldObserverRecorded(t *testing.T) {
	lost, rerun, now := clockAt(1).UnixMilli(), clockAt(2).UnixMilli(), clockAt(3)
	stored := EncodedLedger{
		Record: marshal(ledger{Unproven: []storedRange{
			{First: lost, Last: lost, Passed: now.UnixMilli()},
			{First: rerun, Last: rerun, Passed: now.UnixMilli()},
		}}),
		EarlierFormat: marshal(ledger{Completed: []int64{rerun}}),
	}

	l := readLedger(stored, history.Watched{}, true, now)
	if got := l.unproven.notIn(l.ticks).unpack(); len(got) != 1 || got[0].due.UnixMilli() != lost {
		t.Errorf("got %v, want only the first tick", got)
	}
}
