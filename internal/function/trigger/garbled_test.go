package trigger_test

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/seed"
)

func withInputs(inputs string) (trigger.Config, error) {
	return trigger.Load(func(name string) string { return map[string]string{trigger.InputsVariable: inputs}[name] })
}

// typos are common ways to break a JSON array of one input.
var typos = []func(input string) string{
	func(input string) string { return "[" + input },
	func(input string) string { return "[" + input + ",]" },
	func(input string) string { return "'[" + input + "]'" },
	func(input string) string { return "\ufeff[" + input + "]" },
	func(input string) string { return input + ", " + input },
	strings.NewReplacer(`"`, `'`).Replace,
	strings.NewReplacer(`"`, `“`).Replace,
	strings.NewReplacer(`"`, ` `).Replace,
	strings.TrimSpace, // the brackets are missing
}

func TestGarbledInputsKeepTheirLocks(t *testing.T) {
	text := rapid.StringOfN(rapid.RuneFrom([]rune("abé1 <\n\"\\😀-")), 0, 6, -1)
	value := rapid.OneOf(text.AsAny(), rapid.Float64().AsAny(), rapid.Bool().AsAny(), rapid.SliceOfN(text, 0, 2).AsAny())
	seed.Check(t, func(t *rapid.T) {
		input, err := json.Marshal(map[string]any{"report": rapid.MapOfN(text, value, 0, 3).Draw(t, "fields")})
		if err != nil {
			t.Fatal(err)
		}
		valid, _ := withInputs("[" + string(input) + "]")
		for _, typo := range typos {
			c, err := withInputs(typo(string(input)))
			if got, want := c.Classify(input), valid.Classify(input); err == nil || !c.Lists(input) || got != want {
				t.Fatalf("%s: got %+v, error %v; want %+v and an error", typo(string(input)), got, err, want)
			}
		}
	})
}

func TestGarbledInputsLeaveOtherEventsAlone(t *testing.T) {
	const daily, varying = `[{"report": "daily", "n": 1}`, `{"report": "daily", "id": "<aws.scheduler.execution-id>"}`
	valid, _ := withInputs(`[{"a": 1}]`)
	hash := valid.Classify([]byte(`{"a": 1}`)).Trigger
	for _, c := range []struct {
		inputs, payload string
		listed          bool
	}{
		{daily, `{"n": 1, "report": "daily"}`, true},
		{daily, `{"report": "weekly", "n": 1}`, false},
		{daily, `{"report": "daily", "n": 2}`, false},
		{daily, `{"rawPath": "/", "body": "report daily"}`, false},
		{daily, `{"Records": []}`, false},
		{daily, `{}`, false},
		{daily, `null`, false},
		{daily, `""`, false},
		{daily, `report`, false},
		{`{ }`, `{}`, true},
		{`[` + hash + `]`, `{"a": 1}`, true},
		{varying, `{"report": "daily", "id": "d32c5kddcf5bb8c3"}`, true},
		{varying, `{"report": "weekly", "id": "d32c5kddcf5bb8c3"}`, false},
		{varying, `"text"`, false},
	} {
		config, _ := withInputs(c.inputs)
		if got := config.Classify([]byte(c.payload)); config.Lists([]byte(c.payload)) != c.listed || (got.Guarantee != trigger.Unlocked) != c.listed {
			t.Errorf("%s with %s: got %+v, want listed %v", c.payload, c.inputs, got, c.listed)
		}
	}
}

func FuzzGarbledInputsAgreeWithClassify(f *testing.F) {
	f.Add(`[{"a": "\ud83d\n"}`, `{"a": "\ud83d\n"}`)
	f.Add(`{"a": "<aws.scheduler.execution-id>"}`, `{"a": [1e9, null]}`)
	f.Fuzz(func(t *testing.T, inputs, payload string) {
		c, _ := withInputs(inputs)
		if c.Garbled() && c.Lists([]byte(payload)) && c.Classify([]byte(payload)).Guarantee == trigger.Unlocked {
			t.Error("a listed event is unlocked")
		}
	})
}
