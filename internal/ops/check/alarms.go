package check

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	metrictypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
)

// alarmGrace is how long an alarm may lack data after any configured warm-up period.
const alarmGrace = time.Hour

// checkAlarms verifies the alarms on the stack's metrics, and that they and the alerts reach a subscriber.
func checkAlarms(ctx context.Context, s *Stack) Finding {
	all, err := s.alarms(ctx)
	if err != nil {
		return requestFailed(err, "cloudwatch:DescribeAlarms")
	}
	switch {
	case len(all) == 0 && s.AllowSilentAlarms:
		return notTried("the stack has no alarms")
	case len(all) == 0:
		return broken("alarms that watch the observer", "none: restore them, add cdk.NewMonitoring, or pass --allow-silent-alarms")
	case s.AllowSilentAlarms:
		return s.evaluateAlarms(all)
	}

	silent, notes := s.inspectTopics(ctx, all)
	s.silentTopics = silent

	f := s.evaluateAlarms(all)
	for _, note := range notes {
		f = f.withNote(note)
	}
	return f
}

// evaluateAlarms verifies that the alarms have data and actions, and that no silent topic was found. A firing
// alarm passes, except for the observer alarm: without the observer, jobs can fail without an alert.
func (s *Stack) evaluateAlarms(all []metrictypes.MetricAlarm) Finding {
	var withoutData, off, firing []string
	for _, a := range all {
		name := aws.ToString(a.AlarmName)
		lacksAction := len(a.AlarmActions) == 0 && !s.AllowSilentAlarms
		switch {
		case !aws.ToBool(a.ActionsEnabled) || lacksAction:
			off = append(off, name)
		case a.StateValue == metrictypes.StateValueAlarm:
			firing = append(firing, name)
		case lacksData(a):
			withoutData = append(withoutData, name)
		}
	}

	var d differences
	if slices.ContainsFunc(all, reportsStoppedObserver) {
		d.add("the observer to check the jobs", "a firing observer alarm, which can outlast a repair by 15 minutes (see docs/operations.md#alarm-observer)")
	}
	if len(withoutData) > 0 {
		d.add("every alarm to have data an hour after its warm-up", "no data for "+strings.Join(withoutData, " and "))
	}
	if len(off) > 0 {
		d.add("every alarm to have an action", "no enabled action for "+strings.Join(off, " and "))
	}
	if len(s.silentTopics) > 0 {
		d.add("every alert and alarm to reach a subscriber", describeSilentTopics(s.silentTopics))
	}

	verified := "has an action"
	if s.AllowSilentAlarms {
		verified = "is evaluated"
	}
	if len(firing) > 0 {
		return d.or(held("every alarm on solotick's metrics %s (%d checked); firing: %s", verified, len(all), strings.Join(firing, ", ")))
	}
	return d.or(held("every alarm on solotick's metrics %s (%d checked), and none is firing", verified, len(all)))
}

// alarms returns the alarms on the stack's metrics.
func (s *Stack) alarms(ctx context.Context) (all []metrictypes.MetricAlarm, _ error) {
	in := &cloudwatch.DescribeAlarmsInput{AlarmTypes: []metrictypes.AlarmType{metrictypes.AlarmTypeMetricAlarm}}
	for pages := cloudwatch.NewDescribeAlarmsPaginator(s.AWS.Metrics, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, a := range page.MetricAlarms {
			if s.hasAlarm(a) {
				all = append(all, a)
			}
		}
	}
	return all, nil
}

// reportsStoppedObserver reports whether the alarm is a firing observer alarm. A new deployment needs
// no exception, because that alarm has a warm-up period, in which it cannot fire.
func reportsStoppedObserver(a metrictypes.MetricAlarm) bool {
	// The alarm's name is generated, and a user's alarm can have the same metric, so use the link to
	// the runbook.
	isObserver := strings.Contains(aws.ToString(a.AlarmDescription), "operations.md#alarm-observer")
	return isObserver && a.StateValue == metrictypes.StateValueAlarm
}

// lacksData reports whether an alarm still has no data after its warm-up period and alarmGrace.
func lacksData(a metrictypes.MetricAlarm) bool {
	grace := alarmGrace
	if w := a.WarmUpConfiguration; w != nil {
		grace += time.Duration(aws.ToInt32(w.WarmUpPeriodDurationInMinutes)) * time.Minute
	}
	age := time.Since(aws.ToTime(a.AlarmConfigurationUpdatedTimestamp))
	return a.StateValue == metrictypes.StateValueInsufficientData && age > grace
}

// hasAlarm reports whether the alarm uses a metric in the stack's namespace.
func (s *Stack) hasAlarm(a metrictypes.MetricAlarm) bool {
	return aws.ToString(a.Namespace) == s.namespace() || slices.ContainsFunc(a.Metrics, func(q metrictypes.MetricDataQuery) bool {
		return q.MetricStat != nil && q.MetricStat.Metric != nil && aws.ToString(q.MetricStat.Metric.Namespace) == s.namespace()
	})
}

// namespace returns the stack's CloudWatch metric namespace, which must match cdk.Namespace.
func (s *Stack) namespace() string { return "Solotick/" + s.Name }
