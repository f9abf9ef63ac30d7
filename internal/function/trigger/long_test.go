package trigger_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/seed"
)

const (
	longRule     = "arn:aws:events:eu-central-1:123456789012:rule/long"
	longSchedule = "arn:aws:scheduler:eu-central-1:123456789012:schedule/default/long"
)

func loadGo(t *testing.T, spec, inputs string) trigger.Config {
	t.Helper()
	c, err := trigger.LoadGo(func(name string) string {
		return map[string]string{"SOLOTICK_SPEC": spec, trigger.InputsVariable: inputs}[name]
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestContinuationHasUsualEventAndLock(t *testing.T) {
	random := seed.Rand(t)
	sources := []trigger.Source{
		{},
		{ARN: longRule},
		{ARN: longSchedule},
		{ARN: longSchedule, Input: events.ScheduleInput},
		{ARN: longSchedule, Input: `{ "n": 1.0, "tick": "<aws.scheduler.scheduled-time>" }`},
		{ARN: longRule, Input: `{"tick": <time>, "path": "day/<time>"}`, Paths: map[string]string{"time": "$.time"}},
	}
	configs := []trigger.Config{loadGo(t, `{"finishWithin": "1h"}`, ""), loadGo(t, `{"name": "job", "finishWithin": "1h"}`, "")}
	for range 200 {
		c, s := configs[random.IntN(len(configs))], sources[random.IntN(len(sources))]
		tick := events.Tick{Time: time.UnixMilli(1e12 + 500*random.Int64N(1e9)).UTC(), Source: events.KindContinuation}
		if tick.Partitioned = random.IntN(2) == 0; tick.Partitioned {
			tick.Partition = random.IntN(3)
		}
		usual, _ := c.Payload(s, events.Tick{Time: tick.Time, Source: events.KindSchedule})
		marked, err := trigger.Config{}.Payload(s, tick)
		event, received := c.Receive(marked)
		if err != nil || event.Tick != tick || string(received) != string(usual) || event.Trigger != c.Classify(usual).Trigger {
			t.Fatalf("%s became %+v and %s, want %+v and %s: %v", marked, event, received, tick, usual, err)
		}
	}
}

func TestCheckSourceRejectsInputsThatCannotContinue(t *testing.T) {
	long, short := loadGo(t, `{"finishWithin": "1h"}`, `[{"a": 1}]`), loadGo(t, `{}`, "")
	for input, want := range map[string]string{
		``:                   "",
		events.ScheduleInput: "",
		`{"a": 1}`:           `{"a":1,"tick":"<aws.scheduler.scheduled-time>"}`,
		`"undeclared"`:       `{"input":"undeclared","tick":"<aws.scheduler.scheduled-time>"}`,
		`{"tick": "<aws.scheduler.scheduled-time>", "attempt": "3"}`: "rename the field",
	} {
		s := trigger.Source{ARN: longSchedule, Input: input}
		if err := long.CheckSource(s); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("input %s: got %v, want %q", input, err, want)
		}
		if err := short.CheckSource(s); err != nil {
			t.Errorf("input %s without finishWithin: %v", input, err)
		}
	}
}

func TestNativeFunctionReadsOwnEvents(t *testing.T) {
	c, at := loadGo(t, `{"name": "job", "policy": "queue"}`, ""), time.Date(2025, 12, 1, 2, 0, 0, 0, time.UTC)
	for _, tick := range []events.Tick{
		{Time: at, Source: events.KindManual, Force: true, Rerun: "id"},
		{Time: at, Source: events.KindContinuation, Partitioned: true, Partition: 2},
	} {
		payload, err := events.Encode(tick, at)
		if got := c.Classify(payload); err != nil || got != (trigger.Event{Guarantee: trigger.OncePerTick, Tick: tick}) {
			t.Errorf("%s: got %+v: %v", payload, got, err)
		}
	}
}
