package trigger

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

const (
	ruleARN     = "arn:aws:events:us-east-1:123456789012:rule/nightly"
	scheduleARN = "arn:aws:scheduler:us-east-1:123456789012:schedule/default/nightly"
)

func dueTime() time.Time { return time.Date(2026, 12, 2, 2, 0, 0, 0, time.UTC) }

func tickSources() []Source {
	const at = `"tick": "<aws.scheduler.scheduled-time>"`
	return []Source{
		{ARN: ruleARN},
		{ARN: scheduleARN},
		{ARN: scheduleARN, Input: ` { ` + at + ` } `},
		{ARN: scheduleARN, Input: events.ScheduleInput},
		{ARN: scheduleARN, Input: `{"force": false, "since": "7d", ` + at + `, "key": "logs/<aws.scheduler.scheduled-time>"}`},
		{ARN: scheduleARN, Input: `{"force": true, "id": 7, ` + at + `}`},
		{ARN: scheduleARN, Input: `{"execution_id": "own & \u00e9", "attempt": "3", ` + at + `}`},
		{ARN: ruleARN, Input: `{"tick": <time>, "attempt": 3}`, Paths: map[string]string{"time": "$.time"}},
		{ARN: ruleARN, Input: `{"source": "aws.events", "detail-type": "Scheduled Event", "time": <time>, "task": 1}`, Paths: map[string]string{"time": "$.time"}},
	}
}

func TestForcedRunDeliversTheUsualEvent(t *testing.T) {
	var c Config
	want := events.Tick{Time: dueTime(), Source: events.KindManual, Force: true, Since: dueTime().Add(-time.Hour), Rerun: `a&b="é" %`}
	for _, s := range tickSources() {
		manual, _ := c.Payload(s, events.Tick{Time: dueTime()})
		marked, err := c.Payload(s, want)
		got, usual := c.Receive(marked)
		if err != nil || got.Tick != want || string(usual) != string(manual) {
			t.Errorf("%s: got %+v and %s, %v; want the event %s", s.Input, got, usual, err, manual)
		}
		if lock := c.Classify(manual).Trigger; got.Trigger != lock {
			t.Errorf("%s: lock %q, want %q", s.Input, got.Trigger, lock)
		}
	}
}

func TestForceRejectsInputWhoseLockTheMarkerWouldChange(t *testing.T) {
	for _, own := range []string{`"attempt": "3"`, `"execution_id": 7`, `"execution_id": ""`} {
		s := Source{ARN: scheduleARN, Input: `{"tick": "<aws.scheduler.scheduled-time>", ` + own + `}`}
		if event, err := (Config{}).Payload(s, events.Tick{Time: dueTime(), Force: true}); err == nil {
			t.Errorf("%s: got %s", own, event)
		}
	}
}

func TestForTickGivesTheEventOfThatTick(t *testing.T) {
	earlier := dueTime().AddDate(0, 0, -1)
	for _, s := range tickSources() {
		event, _ := s.Event(dueTime())
		if want := strings.ReplaceAll(string(event), "2026-12-02", "2026-12-01"); string(ForTick(event, earlier)) != want {
			t.Errorf("got %s, want %s", ForTick(event, earlier), want)
		}
	}
	const zoned = `{"tick": "2026-12-02T03:00:00.0004+01:00"}`
	if got := ForTick([]byte(zoned), dueTime()); string(got) != zoned {
		t.Errorf("the event's own tick was rewritten: %s", got)
	}
}

func TestCompleteDefaultEventWithExtraFieldsIsNotDeduplicated(t *testing.T) {
	for _, arn := range []string{ruleARN, scheduleARN} {
		s := Source{ARN: arn}
		event, _ := s.Event(dueTime())
		for extra, want := range map[string]Event{
			`"shelf": 1`:                {Guarantee: OneAtATime, Trigger: s.Name() + "/input/5737d685a9de1103"},
			`"detail": {"page": 2}`:     {Guarantee: OneAtATime, Trigger: s.Name() + "/" + inputName([]byte(`{"detail":{"page":2}}`))},
			`"shelf": 1, "force": true`: {OncePerTick, s.Name() + "/input/5737d685a9de1103", events.Tick{Time: dueTime(), Source: events.KindManual, Force: true}},
		} {
			if got := (Config{}).Classify([]byte(strings.TrimSuffix(string(event), "}") + "," + extra + "}")); got != want {
				t.Errorf("%s: got %+v, want %+v", extra, got, want)
			}
		}
	}
}

func FuzzReceive(f *testing.F) {
	for _, s := range tickSources() {
		event, _ := Config{}.Payload(s, events.Tick{Time: dueTime(), Force: true, Rerun: "r"})
		f.Add(event)
	}
	f.Add([]byte(`{"tick": "2026-12-02T02:00:00Z", "execution_id": "` + forceMarker + `"}`))
	f.Add([]byte(`{"execution_id": "` + forceMarker + `id=%7B"}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		event, usual := Config{}.Receive(payload)
		if string(usual) != string(payload) && (!event.Tick.Force || !json.Valid(usual)) {
			t.Errorf("%+v: the event became %s", event, usual)
		}
		if event.Guarantee == OncePerTick && !json.Valid(ForTick(usual, dueTime())) {
			t.Errorf("invalid event for another tick: %s", ForTick(usual, dueTime()))
		}
	})
}
