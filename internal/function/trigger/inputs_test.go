package trigger_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/function/trigger"
)

func constantSources(inputs ...string) (sources []trigger.Source) {
	for _, input := range inputs {
		sources = append(sources, trigger.Source{ARN: "arn:aws:scheduler:us-east-1:1:schedule/default/a", Input: input})
	}
	return sources
}

func tenants(n int) (inputs []string) {
	for i := range n {
		inputs = append(inputs, fmt.Sprintf(`{"tenant": %d, "bucket": %q}`, i, strings.Repeat("b", 120)))
	}
	return inputs
}

func TestFitInputsKeepsEveryLock(t *testing.T) {
	padding := `"padding": "` + strings.Repeat("p", 40) + `"`
	for name, inputs := range map[string][]string{
		"many":    tenants(100),
		"long":    {`{"sql": "` + strings.Repeat("<", 5000) + `"}`},
		"varying": append(tenants(40), `{"run": "<aws.scheduler.execution-id>", `+padding+`}`, `{"ratio": 1.0, `+padding+`}`, `{`+tick+`, `+padding+`}`, `"input/a"`, `[]`),
	} {
		sources, variables := constantSources(inputs...), map[string]string{"AWS_LAMBDA_EXEC_WRAPPER": "/opt/solotick", "OWN": strings.Repeat("x", 1000)}
		literal := trigger.Config{}.SuggestInputs(sources...)
		fitted, err := trigger.FitInputs(literal, trigger.EnvironmentSize(variables))
		variables[trigger.InputsVariable] = fitted
		if measured, _ := json.Marshal(variables); err != nil || len(measured) > 4096 {
			t.Fatalf("%s: %d bytes, %v", name, len(measured), err)
		}
		before, _ := load("", literal)
		after, _ := load("", fitted)
		for _, s := range sources {
			want, _ := before.Predict(s)
			if got, _ := after.Predict(s); got != want || got.Guarantee != trigger.OneAtATime {
				t.Errorf("%s: %.60s: got %+v, want %+v", name, s.Input, got, want)
			}
		}
		if rewritten := []byte(`{"ratio": 1, ` + padding + `}`); after.Classify(rewritten) != before.Classify(rewritten) {
			t.Errorf("%s: %s has another lock", name, rewritten)
		}
		if more := after.SuggestInputs(sources...); more != "" {
			t.Errorf("%s: suggested again: %.60s", name, more)
		}
	}
}

func TestFitInputsKeepsShortValue(t *testing.T) {
	want := trigger.Config{}.SuggestInputs(constantSources(tenants(3)...)...)
	if got, err := trigger.FitInputs(want, trigger.EnvironmentSize(nil)); err != nil || got != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestFitInputsReportsTheLimit(t *testing.T) {
	value := trigger.Config{}.SuggestInputs(constantSources(tenants(200)...)...)
	if got, err := trigger.FitInputs(value, trigger.EnvironmentSize(nil)); err == nil || !strings.Contains(err.Error(), "4096") {
		t.Errorf("got %.60s, %v", got, err)
	}
}
