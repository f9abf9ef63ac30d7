package cdk

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/outcomes"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// MonitoringProps configures [NewMonitoring]. Jobs is required.
type MonitoringProps struct {
	Jobs []*SingletonJob
	// Observer reports a missed tick within 20 minutes.
	//
	// Without an observer, a job is overdue if it completes no tick during the longest interval
	// of its schedule. That alarm requires a log group and an interval of at most
	// job.LongestAlarm.
	Observer *Observer
	// Topic receives alarm notifications. If it is nil, `solotick check` fails because the
	// alarms notify no one.
	//
	// The construct grants access to a topic and key defined in this app. Import an encrypted topic
	// with its KeyArn, so that the observer can publish. For the policies of an imported topic and
	// key, see "Imported resources" in the package comment.
	Topic awssns.ITopic
	// Command is the command prefix in alarm descriptions. The default is "solotick --stack
	// NAME --region REGION", which requires [NewManifest] in the same stack.
	Command string
	// Shared makes the observer publish to Topic when a job starts failing, becomes overdue or
	// recovers. It requires Topic and an Observer with a Bus.
	//
	// The jobs then have no alarms or metrics, so [SingletonJob.Outcome] has no data. This saves
	// about $1.50 per job per month, and a stack holds 38 jobs instead of 20.
	//
	// If a job runs more often than every ten minutes on average, its runs stay in the history
	// for 14 days instead of 90.
	Shared bool
	// AlertTag is the key of the function's tag that identifies a job's owner. The default is "team".
	//
	// With Shared, the observer also publishes each alert to its Bus, as an event with the source
	// "solotick.alerts" and this tag's value.
	AlertTag string
}

// Monitoring holds the alarms and dashboard of a set of jobs.
type Monitoring struct {
	Construct constructs.Construct // parent of the resources
	Alarms    []awscloudwatch.Alarm
	Dashboard awscloudwatch.Dashboard
	topic     awssns.ITopic
	command   string
}

// NewMonitoring creates alarms and a dashboard. Each job gets alarms for failed, lost and
// blocked runs, for overdue ticks and for both dead-letter queues. The run alarms require the
// job's log group. The observer gets two alarms. For a cheaper setup, see
// [MonitoringProps.Shared].
func NewMonitoring(scope constructs.Construct, id string, props *MonitoringProps) (m *Monitoring, err error) {
	defer recoverError("NewMonitoring", id, &err, func() { m = nil })
	if err := checkScope("NewMonitoring", scope, id); err != nil {
		return nil, err
	}
	if props == nil || (len(props.Jobs) == 0 && !props.Shared) {
		return nil, errors.New("cdk: NewMonitoring: Jobs must not be empty: pass the results of NewSingletonJob")
	}
	for i, j := range props.Jobs {
		if j == nil {
			return nil, fmt.Errorf("cdk: NewMonitoring: job %d is nil: check the error returned by NewSingletonJob", i)
		}
	}

	p := *props
	if err := p.checkShared(); err != nil {
		return nil, err
	}
	if p.Command == "" {
		stack := awscdk.Stack_Of(scope)
		p.Command = "solotick --stack " + *stack.StackName() + " --region " + *stack.Region() // a token, which must not be quoted
	}

	m = &Monitoring{Construct: constructs.NewConstruct(scope, jsii.String(id)), topic: p.Topic, command: p.Command}
	if p.Shared {
		m.share(p.Observer, p.Jobs)
		p.Observer.publishAlerts(p.AlertTag)
		m.Dashboard = m.sharedDashboard(p.Observer)
	} else {
		for _, j := range p.Jobs {
			m.addJobAlarms(j, p.Observer)
		}
		m.Dashboard = m.dashboard(p.Jobs)
	}

	if p.Observer != nil {
		m.addObserverAlarms(p.Observer)
	}
	if p.Topic != nil {
		grantAlarms(p.Topic, awscdk.Stack_Of(scope))
	}

	if err := checkStackSize(scope); err != nil {
		return nil, err
	}
	return m, nil
}

// dashboard has one row per job: outcomes, lock wait time and dead letters.
func (m *Monitoring) dashboard(jobs []*SingletonJob) awscloudwatch.Dashboard {
	d := awscloudwatch.NewDashboard(m.Construct, jsii.String("Dashboard"), nil)
	hour := awscdk.Duration_Hours(jsii.Number(1))
	graph := func(title string, metrics ...awscloudwatch.IMetric) awscloudwatch.IWidget {
		return awscloudwatch.NewGraphWidget(&awscloudwatch.GraphWidgetProps{
			Title: jsii.String(title), Left: &metrics, Width: jsii.Number(8), Height: jsii.Number(6),
		})
	}

	for _, j := range jobs {
		var graphs []awscloudwatch.IMetric
		for _, o := range outcomes.All() {
			if o != outcomes.Continued || j.Spec.FinishWithin > 0 { // a free dashboard has at most 50 metrics
				graphs = append(graphs, j.Outcome(o, hour))
			}
		}

		row := []awscloudwatch.IWidget{}
		if j.Logs != nil {
			row = append(row,
				graph(j.Spec.Name+": runs by outcome", graphs...),
				graph(j.Spec.Name+": lock wait time and takeovers",
					j.metric(MetricWaited, "p95", hour, nil), j.metric(MetricTakenOver, "Sum", hour, nil)))
		}
		row = append(row, graph(j.Spec.Name+": dead letters", messagesIn(j.Failed, "failed"), messagesIn(j.Undelivered, "undelivered")))
		d.AddWidgets(row...)
	}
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

// Add creates an alarm that notifies the same topic as the job alarms.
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
	if ok && m.topic != nil {
		raw.SetAlarmActions(&[]*string{m.topic.TopicArn()})
		raw.SetOkActions(&[]*string{m.topic.TopicArn()})
	}

	m.Alarms = append(m.Alarms, alarm)
	return alarm
}

// maxWarmUp is the longest warm-up period that CloudWatch allows for an alarm.
const maxWarmUp = 48 * time.Hour

func (m *Monitoring) addJobAlarms(j *SingletonJob, o *Observer) {
	add := func(name string, a Alarm) {
		a.Type = shell.Line("why", j.Spec.Name)
		m.Add(j.Spec.Name+"-"+name, a)
	}

	if j.Logs != nil {
		five := awscdk.Duration_Minutes(jsii.Number(5))
		add("failed", Alarm{What: "A run of the job returned an error or panicked.", Heading: "Alarm: failed", Metric: j.Outcome(outcomes.Failed, five)})
		add("lost", Alarm{What: "A run lost its lease before it finished.", Heading: "Alarm: lost", Metric: j.Outcome(outcomes.Lost, five)})
		add("blocked", Alarm{What: "A run could not acquire the lock and saw no live holder.", Heading: "Alarm: blocked", Metric: j.Outcome(outcomes.Blocked, five)})
	}

	if !j.overdue.Disabled { // a disabled schedule cannot miss a tick
		if a, ok := j.overdueAlarm(o); ok {
			add("overdue", a)
		}
	}

	add("dead-letters", Alarm{What: "A tick failed on every attempt.", Heading: "Alarm: dead letters", Metric: messagesIn(j.Failed, "failed")})
	if j.Schedule != nil {
		add("undelivered", Alarm{What: "EventBridge Scheduler could not deliver a tick to Lambda.", Heading: "Alarm: undelivered", Metric: messagesIn(j.Undelivered, "undelivered")})
	}
}

// overdueAlarm returns the alarm for missed ticks. It returns false if neither the observer
// nor the job's log can detect them.
func (j *SingletonJob) overdueAlarm(o *Observer) (Alarm, bool) {
	a := Alarm{What: "A tick is late or makes no progress, or the schedule was turned off.", Heading: "Alarm: overdue"}
	if o.watches(j) {
		const period = 5 * time.Minute
		// The observer checks the jobs every ten minutes, so three periods include at least one
		// check.
		a.Metric = fillZeros(j.metric(MetricOverdue, "Maximum", seconds(period), nil), period)
		a.Periods = 3
		return a, true
	}

	due, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	every := max(j.Spec.ExpectedInterval, due.Longest())
	if err != nil || j.Logs == nil || every == 0 || every > job.LongestAlarm {
		return a, false
	}

	maxGap := every + time.Duration(j.overdue.Takes)*time.Second
	period, n := evaluationPeriods(maxGap)
	a.Metric = fillZeros(j.metric(MetricAlive, "Sum", seconds(period), nil), period)
	a.Periods = n
	a.onMissing = true
	a.warmUp = min(roundUp(maxGap, time.Minute), maxWarmUp)
	return a, true
}

// fillZeros replaces missing data points with 0. Otherwise CloudWatch keeps evaluating old
// data for several extra periods, which means days for a daily job.
func fillZeros(m awscloudwatch.Metric, period time.Duration) awscloudwatch.IMetric {
	return awscloudwatch.NewMathExpression(&awscloudwatch.MathExpressionProps{
		Expression: jsii.String("FILL(m, 0)"), UsingMetrics: &map[string]awscloudwatch.IMetric{"m": m}, Period: seconds(period), Label: m.Label(),
	})
}

// evaluationPeriods splits an interval into valid CloudWatch periods: a single period for up
// to a day, or one-hour periods for longer intervals.
func evaluationPeriods(interval time.Duration) (period time.Duration, n int) {
	if interval <= 24*time.Hour {
		return roundUp(interval, time.Minute), 1
	}
	return time.Hour, int(roundUp(interval, time.Hour) / time.Hour)
}

// roundUp rounds up to whole units.
func roundUp(d, unit time.Duration) time.Duration { return (d + unit - 1).Truncate(unit) }

// messagesIn counts the messages in a queue.
func messagesIn(q awssqs.Queue, label string) awscloudwatch.IMetric {
	return q.MetricApproximateNumberOfMessagesVisible(&awscloudwatch.MetricOptions{
		Period: awscdk.Duration_Minutes(jsii.Number(5)), Statistic: jsii.String("Maximum"), Label: jsii.String(label),
	})
}
