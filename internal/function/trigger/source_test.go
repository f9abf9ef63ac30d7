package trigger_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
)

func TestIgnoresTickOfRebuiltDefaultEvent(t *testing.T) {
	const rebuilt = `{"version": "0", "id": "x", "detail-type": "Scheduled Event", "source": "aws.events", "account": "1", "time": <time>,
		"region": "eu-central-1", "resources": [], "detail": {"report": "daily"}}`
	source := func(input string) trigger.Source {
		return trigger.Source{ARN: "arn:aws:events:eu-central-1:1:rule/r", Input: input, Paths: map[string]string{"time": "$.time"}}
	}
	var c trigger.Config
	remedy := strings.Replace(rebuilt, `"version": "0", `, "", 1)
	for input, want := range map[string]bool{
		rebuilt: true, remedy: false, "": false, `{"tick": <time>}`: false,
		strings.Replace(rebuilt, "<time>", `"2026-01-01T00:00:00Z"`, 1): false,
	} {
		if got := c.IgnoresTick(source(input)); got != want {
			t.Errorf("%s: got %v", input, got)
		}
	}
	before, _ := c.Predict(source(rebuilt))
	if after, _ := c.Predict(source(remedy)); after.Guarantee != trigger.OncePerTick || after.Trigger != before.Trigger {
		t.Errorf("the remedy changes %+v to %+v", before, after)
	}
}

func TestForcingInputIsNotOncePerTick(t *testing.T) {
	source := trigger.Source{
		ARN:   "arn:aws:scheduler:us-east-1:1:schedule/default/a",
		Input: `{"tick": "<aws.scheduler.scheduled-time>", "force": true}`,
	}

	got, _ := trigger.Config{}.Predict(source)
	if got.Guarantee != trigger.OneAtATime {
		t.Errorf("got %q, want %q", got.Guarantee, trigger.OneAtATime)
	}
}

func TestTransformerReadsListElement(t *testing.T) {
	source := trigger.Source{
		ARN:   "arn:aws:events:us-east-1:1:rule/a",
		Input: `{"rule": <rule>}`,
		Paths: map[string]string{"rule": "$.resources[0]"},
	}

	got, err := source.Event(time.Unix(60, 0))
	if err != nil {
		t.Fatal(err)
	}
	if want := `{"rule": "` + source.ARN + `"}`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
