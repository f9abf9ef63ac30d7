package events_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/golden"
)

func TestCheckRejectsInvalidTicks(t *testing.T) {
	for name, tick := range map[string]events.Tick{
		"unknown kind":          {Source: "cron", Time: due},
		"schedule without time": {Source: events.KindSchedule},
		"forced schedule":       {Source: events.KindRule, Time: due, Force: true},
		"force without tick":    {Force: true},
		"nanoseconds":           {Time: due.Add(1)},
		"ahead":                 {Time: now.Add(events.MaxAhead + time.Millisecond)},
	} {
		golden.Error(t, tick.Check(now), name)
	}
	for _, ok := range []events.Tick{{}, {Time: due}, {Time: due, Force: true}} {
		if err := ok.Check(now); err != nil || !ok.Manual() {
			t.Errorf("%+v: %v", ok, err)
		}
	}
}

func TestEncodeWritesNoEscapes(t *testing.T) {
	b, err := events.Encode(events.Tick{Time: due, Source: events.KindSchedule, ID: "a<b>&", Attempt: 2}, now)
	if err != nil || !bytes.Contains(b, []byte("a<b>&")) {
		t.Errorf("got %s, %v", b, err)
	}
	if _, err := events.Encode(events.Tick{Time: due, Source: events.KindSchedule}, now); err == nil {
		t.Error("encoded a schedule's tick without an id")
	}
}
