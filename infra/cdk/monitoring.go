package cdk

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
)

// MonitoringProps configures [NewMonitoring]. Observer and Topic are required.
type MonitoringProps struct {
	// Observer sends the alerts for all of its jobs. It must have a Bus.
	Observer *Observer
	// Jobs are the jobs that must have alerts. NewMonitoring fails if Observer does not monitor one of them.
	Jobs []*SingletonJob
	// Topic receives the jobs' alerts and the alarms' notifications.
	//
	// The construct grants access to a topic and key defined in this app. Import an encrypted topic
	// with its KeyArn, so that the observer can publish. For the policies of an imported topic and
	// key, see "Imported resources" in the package comment.
	Topic awssns.ITopic
	// AlertEmail is an address that you have subscribed to Topic. Once a day, if Topic has no confirmed
	// subscription, the observer subscribes that address again, and SNS asks it to confirm.
	AlertEmail string
	// Command is the command prefix in alerts and alarms. The default is "solotick --stack
	// NAME --region REGION", which requires [NewManifest] in the same stack.
	Command string
	// AlertTag is the key of the function's tag that identifies a job's owner. The default is "team".
	//
	// The observer also publishes each alert to its Bus, as an event with the source
	// "solotick.alerts" and this tag's value.
	AlertTag string
}

// Monitoring holds the alarms that watch the observer, and the dashboard of its jobs.
type Monitoring struct {
	Construct constructs.Construct // parent of the resources
	Alarms    []awscloudwatch.Alarm
	Dashboard awscloudwatch.Dashboard
	topic     awssns.ITopic
	command   string
}

// NewMonitoring makes the observer publish to a topic when a job starts failing, becomes overdue or
// recovers. It also creates a dashboard, and two alarms that watch the observer. Call it before [NewManifest].
//
// A stack has one topic. To notify each job's team, route the alert events by [MonitoringProps.AlertTag].
func NewMonitoring(scope constructs.Construct, id string, props *MonitoringProps) (m *Monitoring, err error) {
	defer recoverError("NewMonitoring", id, &err, func() { m = nil })
	if err := checkScope("NewMonitoring", scope, id); err != nil {
		return nil, err
	}
	if err := props.check(); err != nil {
		return nil, fmt.Errorf("cdk: NewMonitoring: %w", err)
	}

	p := *props
	stack := awscdk.Stack_Of(scope)
	p.Command = cmp.Or(p.Command, "solotick --stack "+*stack.StackName()+" --region "+*stack.Region()) // a token, which must not be quoted
	p.AlertTag = cmp.Or(p.AlertTag, installation.DefaultAlertTag)
	if err := p.claimAlerts(stack); err != nil {
		return nil, fmt.Errorf("cdk: NewMonitoring %q: %w", id, err)
	}

	m = &Monitoring{Construct: constructs.NewConstruct(scope, jsii.String(id)), topic: p.Topic, command: p.Command}
	p.Observer.sendAlerts(p.Topic, p.Command)
	p.Observer.publishAlerts(p.AlertTag)
	if p.AlertEmail != "" {
		p.Observer.keepSubscribed(p.AlertEmail)
	}
	m.Dashboard = m.dashboard(p.Observer)
	m.addObserverAlarms(p.Observer)
	grantAlarms(p.Topic, stack)

	if err := checkStackSize(scope); err != nil {
		return nil, err
	}
	return m, nil
}

// check rejects monitoring that would leave a job without alerts.
func (p *MonitoringProps) check() error {
	if p == nil || p.Observer == nil || p.Topic == nil {
		return errors.New("both Observer and Topic are required: pass the result of NewObserver, and an SNS topic for its alerts")
	}
	if p.Observer.rule == nil {
		return errors.New("the observer has no Bus: pass the same event bus to NewSingletonJob and NewObserver")
	}
	if p.AlertTag != "" && !*awscdk.Token_IsUnresolved(p.AlertTag) {
		if err := installation.CheckAlertTag("AlertTag", p.AlertTag); err != nil {
			return err
		}
	}

	for i, j := range p.Jobs {
		if j == nil {
			return fmt.Errorf("job %d is nil: check the error returned by NewSingletonJob", i)
		}
		if !slices.Contains(p.Observer.jobs, j) {
			return fmt.Errorf("the observer does not monitor job %q: add it to ObserverProps.Jobs", j.Spec.Name)
		}
	}
	for _, j := range p.Observer.jobs {
		if j.inManifest {
			return errors.New("the manifest must name the observer that sends the alerts, but was already created: call NewMonitoring before NewManifest")
		}
	}
	return nil
}

// dashboard queries the observer's log, because metrics would cost money for each job.
func (m *Monitoring) dashboard(o *Observer) awscloudwatch.Dashboard {
	d := awscloudwatch.NewDashboard(m.Construct, jsii.String("Dashboard"), &awscloudwatch.DashboardProps{Start: jsii.String("-P1D")})
	query := func(title, message string, view awscloudwatch.LogQueryVisualizationType, height int, lines ...string) {
		lines = append([]string{fmt.Sprintf("filter message = %q or msg = %[1]q", message)}, lines...)
		d.AddWidgets(awscloudwatch.NewLogQueryWidget(&awscloudwatch.LogQueryWidgetProps{
			Title: &title, LogGroupNames: &[]*string{o.Logs.LogGroupName()}, QueryLines: jsii.Strings(lines...), View: view, Width: jsii.Number(24), Height: jsii.Number(height),
		}))
	}
	// The dedup command keeps the first line of each job. Logs Insights allows no sort after it.
	query("Health", "job health", awscloudwatch.LogQueryVisualizationType_TABLE, 12, "fields @timestamp, job, health, reason", "sort sort_key desc", "dedup job")
	query("Jobs", "jobs looked after", awscloudwatch.LogQueryVisualizationType_LINE, 6, "stats max(jobs), max(failing), max(overdue) by bin(10m)")
	query("Alerts", "job alert", awscloudwatch.LogQueryVisualizationType_TABLE, 6, "fields @timestamp, job, state, reason", "sort @timestamp desc", "limit 200")
	return d
}

// Alarm describes an alarm for [Monitoring.Add]. It fires if Metric is at least 1 in any
// evaluated period.
type Alarm struct {
	What string // one sentence that describes the problem
	// Type is the shell-quoted subcommand to run for details, such as "why nightly-report".
	Type string
	// Heading is the section of solotick's operations guide that the alarm links to.
	Heading string
	Metric  awscloudwatch.IMetric
	Periods int // number of periods to evaluate; defaults to 1

	onMissing bool          // fire if the metric is below 1 in all periods
	warmUp    time.Duration // delay between creation and the first evaluation
}

// runbookURL links to a section of the operations guide.
func runbookURL(heading string) string {
	anchor := strings.NewReplacer(":", "", " ", "-").Replace(strings.ToLower(heading))
	return "https://github.com/solotick/solotick/blob/main/docs/operations.md#" + anchor
}

// Add creates an alarm that notifies the topic of the alerts.
func (m *Monitoring) Add(id string, a Alarm) awscloudwatch.Alarm {
	missing, comparison := awscloudwatch.TreatMissingData_NOT_BREACHING, awscloudwatch.ComparisonOperator_GREATER_THAN_OR_EQUAL_TO_THRESHOLD
	periods := max(a.Periods, 1)
	datapoints := 1
	if a.onMissing {
		missing, comparison = awscloudwatch.TreatMissingData_BREACHING, awscloudwatch.ComparisonOperator_LESS_THAN_THRESHOLD
		datapoints = periods
	}

	alarm := awscloudwatch.NewAlarm(m.Construct, jsii.String(id), &awscloudwatch.AlarmProps{
		AlarmDescription:   jsii.String(fmt.Sprintf("%s Run: %s %s. Runbook: %s", a.What, m.command, a.Type, runbookURL(a.Heading))),
		Metric:             a.Metric,
		Threshold:          jsii.Number(1),
		ComparisonOperator: comparison,
		EvaluationPeriods:  jsii.Number(periods),
		DatapointsToAlarm:  jsii.Number(datapoints),
		TreatMissingData:   missing,
	})

	raw, ok := alarm.Node().DefaultChild().(awscloudwatch.CfnAlarm)
	if ok && a.warmUp > 0 {
		raw.SetWarmUpConfiguration(&awscloudwatch.CfnAlarm_WarmUpConfigurationProperty{
			OnlyStartEvaluatingAfterWarmUpPeriodEnds: jsii.Bool(true),
			WarmUpPeriodDurationInMinutes:            jsii.Number(a.warmUp.Minutes()),
		})
	}
	if ok {
		raw.SetAlarmActions(&[]*string{m.topic.TopicArn()})
		raw.SetOkActions(&[]*string{m.topic.TopicArn()})
	}

	m.Alarms = append(m.Alarms, alarm)
	return alarm
}

// fillZeros replaces missing data points with 0. Otherwise CloudWatch keeps evaluating old
// data for several extra periods.
func fillZeros(m awscloudwatch.Metric, period time.Duration) awscloudwatch.IMetric {
	return awscloudwatch.NewMathExpression(&awscloudwatch.MathExpressionProps{
		Expression: jsii.String("FILL(m, 0)"), UsingMetrics: &map[string]awscloudwatch.IMetric{"m": m}, Period: seconds(period), Label: m.Label(),
	})
}
