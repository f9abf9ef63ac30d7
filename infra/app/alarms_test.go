package app_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var alarmDescription = regexp.MustCompile(`^[A-Z].*\. Run: solotick --stack solotick-test --region REGION (why [a-z-]+|status)\. Runbook: https://github\.com/solotick/solotick/blob/main/docs/operations\.md#alarm-([a-z-]+)$`)

func TestAlarmsLinkToRunbook(t *testing.T) {
	runbook, err := os.ReadFile("docs/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	perJob, err := os.ReadFile("docs/template.md")
	if err != nil {
		t.Fatal(err)
	}
	var headings []string
	for id, r := range resources(t, devTemplate(t)) {
		if r.Type != "AWS::CloudWatch::Alarm" {
			continue
		}
		description := descriptionOf(r.Properties)
		found := alarmDescription.FindStringSubmatch(description)
		if found == nil {
			t.Errorf("%s: description %q does not match the pattern", id, description)
			continue
		}
		anchor := "alarm-" + found[2]
		heading := "Alarm: " + strings.ReplaceAll(found[2], "-", " ")
		section := "\n### " + heading + "\n"
		forward := `<a name="` + anchor + `"></a>[` + heading + "](template.md#" + anchor + ")"
		forwarded := strings.Contains(string(runbook), forward) && strings.Contains(string(perJob), section)
		if !strings.Contains(string(runbook), section) && !forwarded {
			t.Errorf("%s: the runbook neither has nor links to the heading %q", id, heading)
		}
		if r.Properties["AlarmActions"] == nil || r.Properties["OKActions"] == nil {
			t.Errorf("%s has no actions", id)
		}
		headings = append(headings, heading)
	}
	slices.Sort(headings)
	headings = slices.Compact(headings)
	want := []string{"Alarm: blocked", "Alarm: dead letters", "Alarm: failed", "Alarm: history", "Alarm: lost", "Alarm: observer", "Alarm: overdue", "Alarm: undelivered"}
	if !slices.Equal(headings, want) {
		t.Errorf("runbook headings = %v, want %v", headings, want)
	}
	if n := strings.Count(string(runbook)+string(perJob), "\n### Alarm: "); n != len(want) {
		t.Errorf("the runbook has %d alarm headings, want %d", n, len(want))
	}
}

func TestObserverMonitorsEveryJob(t *testing.T) {
	input := ""
	for id, r := range resources(t, devTemplate(t)) {
		if strings.HasPrefix(id, "ObserverLook") && r.Type == "AWS::Scheduler::Schedule" {
			if r.Properties["ScheduleExpression"] != "rate(1 minute)" || r.Properties["State"] != "ENABLED" {
				t.Errorf("observer schedule = %v, %v; want rate(1 minute), ENABLED", r.Properties["ScheduleExpression"], r.Properties["State"])
			}
			for _, part := range r.Properties["Target"].(map[string]any)["Input"].(map[string]any)["Fn::Join"].([]any)[1].([]any) {
				text, _ := part.(string) // omits the names of the schedules
				input += text
			}
		}
	}
	if want := `{"overdue":[` +
		`{"job":"order-sweeper","schedule":"rate(5 minutes)","takes_s":1140},` +
		`{"job":"nightly-report","schedule":"cron(0 2 * * ? *)","time_zone":"Europe/Berlin","takes_s":360,"max_age_s":21600,"finish_within_s":21600,"lease_s":30},` +
		`{"job":"cache-refresh","schedule":"rate(5 minutes)","takes_s":240,"disabled":true}],` +
		`"schedules":{"cache-refresh":"","nightly-report":"","order-sweeper":""},"time":"<aws.scheduler.scheduled-time>"}`; input != want {
		t.Errorf("observer input:\n%s, want\n%s", input, want)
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
