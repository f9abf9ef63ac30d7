package install

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
)

const topicWarning = `job alerts will go only to the given topic. The stack keeps its own topic and its subscriptions,
including --email. They will receive only the alarms.`

// ErrTopic reports that the observer or the alarms could not publish to the user's topic.
var ErrTopic = errors.New("the topic failed its test and is not used")

// probeTopic publishes to a topic with the observer's permissions, and then from an alarm.
func (a *Account) probeTopic(ctx context.Context, probe stack, topic string) error {
	a.logf("Testing topic %s", topic)
	for deadline := time.Now().Add(optionalTimeout); ; {
		results, err := a.invokeProbe(ctx, probe.outputs[installation.FunctionOutput], topic)
		if err != nil {
			return err
		}
		if len(results[0].Allowed) > 0 {
			a.logf("  passed: the observer can publish")
			return a.probeAlarm(ctx, probe.outputs[installation.AlarmOutput])
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%w: %s\nThe policies of the topic and its key must let this account's IAM policies grant sns:Publish, kms:GenerateDataKey* and kms:Decrypt", ErrTopic, results[0].Reason)
		}
		if !wait.For(ctx, maxPollInterval) {
			return ctx.Err()
		}
	}
}

// probeAlarm makes an alarm notify the topic. Only the alarm's history shows whether it could.
func (a *Account) probeAlarm(ctx context.Context, alarm string) error {
	_, err := a.alarms.SetAlarmState(ctx, &cloudwatch.SetAlarmStateInput{AlarmName: &alarm, StateValue: types.StateValueOk, StateReason: aws.String("Test by solotick install")})
	if err != nil {
		return fmt.Errorf("test the topic from an alarm: %w", err)
	}
	for deadline := time.Now().Add(2 * optionalTimeout); time.Now().Before(deadline); {
		out, err := a.alarms.DescribeAlarmHistory(ctx, &cloudwatch.DescribeAlarmHistoryInput{
			AlarmName: &alarm, HistoryItemType: types.HistoryItemTypeAction, ScanBy: types.ScanByTimestampDescending,
		})
		if err != nil {
			return fmt.Errorf("test the topic from an alarm: %w", err)
		}
		if len(out.AlarmHistoryItems) > 0 {
			item := out.AlarmHistoryItems[0]
			switch summary := aws.ToString(item.HistorySummary); {
			case strings.HasPrefix(summary, "Success"):
				a.logf("  passed: alarms can publish")
				return nil
			case strings.HasPrefix(summary, "Failed"):
				return fmt.Errorf("%w: %s\nAllow cloudwatch.amazonaws.com to use sns:Publish on the topic, and kms:GenerateDataKey* and kms:Decrypt on its key. The key alias/aws/sns does not work", ErrTopic, summary)
			}
		}
		if !wait.For(ctx, maxPollInterval) {
			return ctx.Err()
		}
	}
	a.logf("  warning: CloudWatch did not report whether alarms can publish: check that the topic received an OK notification")
	return nil
}
