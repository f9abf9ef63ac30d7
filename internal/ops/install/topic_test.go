package install

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/solotick/solotick/internal/contract/installation"
)

const topicA = "arn:aws:sns:eu-west-1:" + owner + ":oncall"

// topics is the fake's state of the user's topics.
type topics struct {
	published    []string // the topics that received a test message
	publishError string
	alarmAction  *string // the summary in the alarm's history; nil for success, and empty for no item
}

func (f *fake) publish(topic string) installation.Probe {
	if f.publishError != "" {
		return installation.Probe{Denied: []string{installation.ProbePublish}, Reason: f.publishError}
	}
	f.published = append(f.published, topic)
	return installation.Probe{Allowed: []string{installation.ProbePublish}}
}

func (f *fake) alarmHistory() *cloudwatch.DescribeAlarmHistoryOutput {
	item := types.AlarmHistoryItem{HistorySummary: f.alarmAction}
	if f.alarmAction == nil {
		item.HistorySummary = new("Successfully executed action " + topicA)
	} else if *f.alarmAction == "" {
		return &cloudwatch.DescribeAlarmHistoryOutput{}
	}
	return &cloudwatch.DescribeAlarmHistoryOutput{AlarmHistoryItems: []types.AlarmHistoryItem{item}}
}

func TestTopicIsKeptAndTestedOnlyOnce(t *testing.T) {
	for _, access := range []string{installation.FunctionAccess, installation.TableAccess} {
		withFake(t, func(f *fake) {
			f.check(f.install(f.Context(), setting(installation.LockAccess, access)))
			p, err := f.account.Plan(f.Context(), setting(installation.AlertTopic, topicA))
			f.check(err)
			result, err := f.account.Apply(f.Context(), p, Code{})
			f.check(err)
			if !strings.Contains(p.String(), topicWarning) || !strings.Contains(result.String(), "own-topic") {
				f.Errorf("got the plan:\n%s\nand the result:\n%s\nwant both to explain the stack's topic", p, result)
			}
			f.check(f.install(f.Context(), Options{Version: "v1.0.0"}))
			f.check(f.install(f.Context(), Options{VerifyOnly: true, Settings: map[string]string{installation.AlertTopic: topicA}}))
			f.wantInstalled(installation.AlertTopic, topicA)
			if !slices.Equal(f.published, []string{topicA}) {
				f.Errorf("%s access: got test messages on %v, want one", access, f.published)
			}
		})
	}
}

func TestTopicThatRejectsAlertsOrAlarmsIsNotUsed(t *testing.T) {
	for cause, state := range map[string]topics{
		"KMSAccessDenied":          {publishError: "KMSAccessDenied"},
		"Failed to execute action": {alarmAction: new("Failed to execute action " + topicA)},
	} {
		withFake(t, func(f *fake) {
			f.check(f.install(f.Context(), Options{}))
			f.topics = state
			if err := f.install(f.Context(), setting(installation.AlertTopic, topicA)); !errors.Is(err, ErrTopic) || !strings.Contains(err.Error(), cause) {
				f.Errorf("got %v, want ErrTopic with %q", err, cause)
			}
			f.wantInstalled(installation.AlertTopic, "")
		})
	}
}

func TestUnconfirmedAlarmIsAWarning(t *testing.T) {
	withFake(t, func(f *fake) {
		var log strings.Builder
		f.account.log, f.alarmAction = &log, new("")
		f.check(f.install(f.Context(), setting(installation.AlertTopic, topicA)))
		if got := log.String(); !strings.Contains(got, "warning: CloudWatch") || strings.Contains(got, "passed: alarms") {
			f.Errorf("got the log:\n%s", got)
		}
	})
}
