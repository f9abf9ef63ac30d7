package discovery

import (
	"slices"
	"testing"
)

func TestUpstreamSearchAsksOnceForEachValidName(t *testing.T) {
	f := &Function{Adopted: true}
	f.Config.Settings.After = "asked,export#rule/daily,export#rule/hourly,not/valid"
	if got := unaskedUpstream([]*Function{f}, []string{"asked"}); !slices.Equal(got, []string{"export"}) {
		t.Errorf("got %q, want only export", got)
	}
}

func TestJobNameCanCombineAliasAndTrigger(t *testing.T) {
	j := AdoptedJob{Function: &Function{Name: "report", Qualifier: "live"}}
	j.Trigger.ARN = "arn:aws:events:us-east-1:123456789012:rule/nightly"
	if !j.Matches("report:live#rule/nightly") || j.Matches("report:live#rule/hourly") {
		t.Error("the job must match its alias only with its own trigger")
	}
}

func TestJobWithoutTriggerDoesNotMatchEmptyTriggerName(t *testing.T) {
	j := AdoptedJob{Function: &Function{Name: "billing"}}
	j.Spec.Name = "billing"
	if name := j.Function.Target() + "#"; j.Matches(name) {
		t.Errorf("the job matches %q", name)
	}
}
