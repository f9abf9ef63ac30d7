package cdk_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
)

func TestOnlyObserverHasAlarms(t *testing.T) {
	w, p := emptyWorld(t)
	w.deployment(p)

	const runbook = "https://github.com/solotick/solotick/blob/main/docs/operations.md"
	var names []string
	for id, alarm := range w.properties("AWS::CloudWatch::Alarm") {
		name := strings.TrimRight(strings.TrimPrefix(id, "Monitoring"), "0123456789ABCDEF")
		names = append(names, name)
		want := "Run: solotick --stack stack --region REGION status. Runbook: " + runbook + "#alarm-" + name
		if got := descriptionOf(alarm); !strings.HasSuffix(got, want) {
			t.Errorf("%s has the description %q, want the ending %q", id, got, want)
		}
		if alarm["AlarmActions"] == nil {
			t.Errorf("%s has no actions", id)
		}
	}
	slices.Sort(names)
	if want := []string{"history", "observer"}; !slices.Equal(names, want) {
		t.Errorf("alarms %v, want %v", names, want)
	}
}

func TestObserverAlarmFiresWithoutChecks(t *testing.T) {
	w, p := emptyWorld(t)
	w.deployment(p)

	metric := map[string]any{"MetricName": cdk.MetricLooks, "Namespace": "Solotick/stack"}
	w.has("AWS::CloudWatch::Alarm", map[string]any{
		"EvaluationPeriods": 1, "TreatMissingData": "breaching", "ComparisonOperator": "LessThanThreshold",
		"WarmUpConfiguration": map[string]any{"OnlyStartEvaluatingAfterWarmUpPeriodEnds": true, "WarmUpPeriodDurationInMinutes": 30},
		"Metrics": []any{
			map[string]any{"Expression": "FILL(m, 0)"},
			map[string]any{"Id": "m", "MetricStat": map[string]any{"Period": 1800, "Metric": metric}},
		},
	})

	const line = `"jobs looked after"`
	w.has("AWS::Logs::MetricFilter", map[string]any{
		"FilterPattern":         "{ $.message = " + line + " || $.msg = " + line + " }",
		"MetricTransformations": []any{map[string]any{"MetricName": cdk.MetricLooks, "MetricNamespace": "Solotick/stack", "MetricValue": "1"}},
	})
	source, err := os.ReadFile("../../internal/monitor/observer/check.go")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(source), line) {
		t.Errorf("the observer does not log %s", line)
	}
}

func TestNewObserverRejectsInvalidProps(t *testing.T) {
	w := newWorld(t)
	jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}
	flat, err := cdk.LockTableFromName(w.stack, "Flat", &cdk.ExistingTable{Name: "flat"})
	if err != nil {
		t.Fatal(err)
	}
	for name, p := range map[string]*cdk.ObserverProps{
		"nil props":    nil,
		"no jobs":      {Code: w.code, Locks: w.locks},
		"nil job":      {Code: w.code, Locks: w.locks, Jobs: []*cdk.SingletonJob{nil}},
		"no sort key":  {Code: w.code, Locks: flat, Jobs: jobs},
		"no bootstrap": {Code: t.TempDir(), Locks: w.locks, Jobs: jobs},
	} {
		o, err := cdk.NewObserver(w.stack, "O", p)
		golden.Error(t, err, name)
		if o != nil {
			t.Errorf("%s: got an observer, want nil", name)
		}
	}
}

// descriptionOf returns an alarm's description, with REGION in place of the stack's Region.
func descriptionOf(alarm map[string]any) string {
	var text strings.Builder
	join := alarm["AlarmDescription"].(map[string]any)["Fn::Join"].([]any)
	for _, part := range join[1].([]any) {
		if ref, is := part.(map[string]any); is && ref["Ref"] == "AWS::Region" {
			part = "REGION"
		}
		fmt.Fprint(&text, part)
	}
	return text.String()
}
