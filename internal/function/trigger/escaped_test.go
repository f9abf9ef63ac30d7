package trigger_test

import (
	"testing"

	"github.com/solotick/solotick/internal/function/trigger"
)

func TestEscapesTick(t *testing.T) {
	schedule := trigger.Source{ARN: "arn:aws:scheduler:us-east-1:000000000000:schedule/default/report"}
	rule := trigger.Source{ARN: "arn:aws:events:us-east-1:000000000000:rule/report"}
	transformer := trigger.Source{ARN: rule.ARN, Paths: map[string]string{"time": "$.time"}}

	for _, test := range []struct {
		source trigger.Source
		input  string
		want   bool
	}{
		{schedule, `{"tick":"\u003caws.scheduler.scheduled-time\u003e"}`, true},
		{schedule, `{"tick":"\u003Caws.scheduler.scheduled-time\u003E"}`, true},
		{transformer, `{"tick":"\u003ctime\u003e"}`, true},
		{schedule, `{"tick":"<aws.scheduler.scheduled-time>","filter":"age \u003c 5"}`, false},
		{schedule, `{"filter":"age \u003c 5"}`, false},
		{transformer, `{"html":"\u003cb\u003e"}`, false},
		{rule, `{"tick":"\u003caws.scheduler.scheduled-time\u003e"}`, false}, // a rule never replaces it
	} {
		test.source.Input = test.input
		if got := test.source.EscapesTick(); got != test.want {
			t.Errorf("%+v: got %t, want %t", test.source, got, test.want)
		}
	}
}
