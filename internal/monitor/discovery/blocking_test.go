package discovery_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestMalformedInputsProblemSaysWhatRuns(t *testing.T) {
	const input = `{"report":"daily"}`
	jobWith := func(inputs string) discovery.AdoptedJob {
		a := accounttest.New()
		a.Adopted("report", "SOLOTICK_INPUTS="+inputs)
		a.Rule("nightly", daily, "report", input)
		return discovery.Jobs(find(t, a, discovery.Query{}))[0]
	}
	for inputs, want := range map[string]string{
		`{'report': 'daily'}`:  "its events fail",
		`{'report': 'weekly'}`: "rule/nightly runs the handler without the lock",
	} {
		j := jobWith(inputs)
		if got := j.Problem(); !strings.Contains(got, "SOLOTICK_INPUTS") || !strings.Contains(got, want) || strings.Contains(got, "'report'") {
			t.Errorf("%s: got %q, want %q", inputs, got, want)
		}
		if got, _ := j.Function.SuggestInputs(); got != "["+input+"]" {
			t.Errorf("%s: suggested %s", inputs, got)
		}
	}
	if got, want := jobWith(input).Spec.Name, jobWith("["+input+"]").Spec.Name; got != want {
		t.Errorf("the typo moves the job from %s to %s, so the observer would report that it disappeared", want, got)
	}
}
