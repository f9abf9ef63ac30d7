package check

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	metrictypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	logtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/ops/logfilter"
	"github.com/solotick/solotick/lockkit/singleton"
)

// These checks follow the line of a run from the log to the metrics and the alarms.

// counts says which of the metrics count a run. Their names are those of the constructs.
var counts = map[string]func(singleton.Result) bool{
	"Runs": func(r singleton.Result) bool { return r.Outcome != "" },
	"Alive": func(r singleton.Result) bool {
		return r.Outcome == singleton.Completed || r.Outcome == singleton.Paused
	},
	"TakenOver":   func(r singleton.Result) bool { return r.Takeover != nil },
	"WaitedMs":    func(singleton.Result) bool { return true },
	"Unpublished": func(singleton.Result) bool { return false }, // a line of its own
}

const (
	maxLines   = 50                  // the newest; CloudWatch takes as many at once
	logHistory = 14 * 24 * time.Hour // how far back they are looked for
	// metricTimeout is how long a line may take to be in a metric.
	metricTimeout = 5 * time.Minute
	// alarmWarmUp is how long an alarm may have nothing to go by.
	alarmWarmUp = time.Hour

	noFilters = "this endpoint evaluates no metric filters, so it counts nothing"
)

// filterResult says whether a log group's filters work.
type filterResult struct {
	Finding
	evaluated bool // by the service itself, which then counts by them
}

// checkFilters tries the filters on lines that runs of the job have logged.
func checkFilters(_ context.Context, _ *Stack, j *Job) Finding { return j.filters().Finding }

func (s *Stack) tryFilters(ctx context.Context, j *Job) filterResult {
	lines, failed := s.recentLines(ctx, j)
	if failed != nil {
		return filterResult{Finding: *failed}
	}
	var all []logtypes.MetricFilter
	in := &cloudwatchlogs.DescribeMetricFiltersInput{LogGroupName: &j.Logs}
	for pages := cloudwatchlogs.NewDescribeMetricFiltersPaginator(s.AWS.Logs, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return filterResult{Finding: unanswered(err, "logs:DescribeMetricFilters")}
		}
		all = append(all, page.MetricFilters...)
	}
	var d differences
	by, evaluated := "CloudWatch Logs", true
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		pattern, exists := s.patternOf(all, name)
		if !exists {
			d.add("a filter for the metric "+name, "none")
			continue
		}
		matched, byService, err := s.match(ctx, pattern, lines)
		if err != nil {
			return filterResult{Finding: d.or(unanswered(err, "logs:TestMetricFilter"))}
		}
		if !byService {
			by, evaluated = "solotick, because this endpoint evaluates none", false
		}
		for i, l := range lines {
			if want := counts[name](l.Result); want != matched[i] {
				d.add(fmt.Sprintf("%s to count a run that was %s: %v", name, l.Outcome, want), fmt.Sprint(matched[i]))
				break
			}
		}
	}
	return filterResult{d.or(held("%d filters found what they should in %d lines, as tried by %s", len(counts), len(lines), by)), evaluated}
}

// recentLines are the newest lines of runs of a job. It waits for that of the check's own run.
func (s *Stack) recentLines(ctx context.Context, j *Job) (lines []logLine, failed *Finding) {
	fail := func(f Finding) ([]logLine, *Finding) { return nil, &f }
	if j.Logs == "" {
		return fail(notTried("nobody knows the log group of this function"))
	}
	since, ownRun := time.Now().Add(-logHistory), j.invoked().failed == nil
	if ownRun {
		since = time.Now().Add(-time.Hour)
	}
	lines, err := s.runLines(ctx, j, since)
	for end := time.Now().Add(logTimeout); err == nil && len(lines) == 0 && ownRun && time.Now().Before(end) && wait.For(ctx, pollInterval); {
		lines, err = s.runLines(ctx, j, since)
	}
	switch {
	case err != nil:
		return fail(unanswered(err, "logs:FilterLogEvents"))
	case len(lines) == 0 && ownRun:
		return fail(broken("the line of a run in "+j.Logs, "none"))
	case len(lines) == 0:
		return fail(notTried("no run has logged how it ended in %d days", int(logHistory.Hours()/24)))
	}
	return lines[max(0, len(lines)-maxLines):], nil
}

// patternOf returns that of the filter that feeds a metric of the stack.
func (s *Stack) patternOf(all []logtypes.MetricFilter, metric string) (pattern string, exists bool) {
	for _, f := range all {
		for _, m := range f.MetricTransformations {
			if aws.ToString(m.MetricName) == metric && aws.ToString(m.MetricNamespace) == s.namespace() {
				return aws.ToString(f.FilterPattern), true
			}
		}
	}
	return "", false
}

// namespace is that of the stack's metrics, as the constructs name it.
func (s *Stack) namespace() string { return "Solotick/" + s.Name }

// match tells which lines a pattern matches, and whether the service said so. An endpoint
// that keeps filters and does not know how to try one evaluates none.
func (s *Stack) match(ctx context.Context, pattern string, lines []logLine) (matched []bool, byService bool, err error) {
	matched = make([]bool, len(lines))
	var texts []string
	for _, l := range lines {
		texts = append(texts, l.text)
	}
	out, err := s.AWS.Logs.TestMetricFilter(ctx, &cloudwatchlogs.TestMetricFilterInput{FilterPattern: &pattern, LogEventMessages: texts})
	if err == nil {
		for _, m := range out.Matches {
			matched[m.EventNumber-1] = true
		}
		return matched, true, nil
	}
	if !isUnknownOperation(err) {
		return nil, false, err
	}
	f, err := logfilter.Parse(pattern)
	if err != nil {
		return nil, false, err
	}
	for i, text := range texts {
		l, err := logfilter.Read([]byte(text))
		if err != nil {
			return nil, false, err
		}
		matched[i] = f(l)
	}
	return matched, false, nil
}

func isUnknownOperation(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && (api.ErrorCode() == "UnknownOperationException" || api.ErrorCode() == "InvalidAction" || strings.HasPrefix(api.ErrorMessage(), "Unknown action"))
}

// checkMetric waits until the run that a schedule has started is in the metric of its outcome.
func checkMetric(ctx context.Context, s *Stack, j *Job) Finding {
	r := j.scheduled()
	if r.failed != nil {
		return notTried("it takes a run of the check's own: see fires")
	}
	if f := j.filters(); !f.evaluated {
		if f.Result == Held {
			return notTried(noFilters)
		}
		return notTried("it takes filters that work: see filters")
	}
	began := time.Now()
	in := &cloudwatch.GetMetricDataInput{
		StartTime: aws.Time(r.line.at.Truncate(time.Minute)), EndTime: aws.Time(began.Add(metricTimeout + time.Minute)),
		MetricDataQueries: []metrictypes.MetricDataQuery{{Id: aws.String("runs"), MetricStat: &metrictypes.MetricStat{
			Period: aws.Int32(60), Stat: aws.String("Sum"),
			Metric: &metrictypes.Metric{Namespace: aws.String(s.namespace()), MetricName: aws.String("Runs"), Dimensions: []metrictypes.Dimension{
				{Name: aws.String("Job"), Value: &j.Spec.Name}, {Name: aws.String("Outcome"), Value: aws.String(string(r.line.Outcome))},
			}},
		}}},
	}
	for time.Since(began) < metricTimeout {
		out, err := s.AWS.Metrics.GetMetricData(ctx, in)
		if err != nil {
			return unanswered(err, "cloudwatch:GetMetricData")
		}
		for _, d := range out.MetricDataResults {
			if slices.ContainsFunc(d.Values, func(v float64) bool { return v > 0 }) {
				return held("the run is in the metric Runs, as %s", r.line.Outcome)
			}
		}
		if !wait.For(ctx, 2*pollInterval) {
			return notTried("it was interrupted")
		}
	}
	return broken(fmt.Sprintf("the run in the metric Runs, as %s, within %s", r.line.Outcome, metricTimeout), "nothing")
}

// checkAlarms looks at the alarms on the stack's metrics. One that rings is no fault of theirs.
func checkAlarms(ctx context.Context, s *Stack) Finding {
	for _, j := range s.Jobs {
		if f := j.filters(); f.Result == Held && !f.evaluated {
			return notTried(noFilters)
		}
	}
	var all, withoutData, off, ringing []string
	for pages := cloudwatch.NewDescribeAlarmsPaginator(s.AWS.Metrics, &cloudwatch.DescribeAlarmsInput{AlarmTypes: []metrictypes.AlarmType{metrictypes.AlarmTypeMetricAlarm}}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return unanswered(err, "cloudwatch:DescribeAlarms")
		}
		for _, a := range page.MetricAlarms {
			if !s.hasAlarm(a) {
				continue
			}
			name := aws.ToString(a.AlarmName)
			all = append(all, name)
			switch {
			case !aws.ToBool(a.ActionsEnabled):
				off = append(off, name)
			case a.StateValue == metrictypes.StateValueAlarm:
				ringing = append(ringing, name)
			case a.StateValue == metrictypes.StateValueInsufficientData && time.Since(aws.ToTime(a.AlarmConfigurationUpdatedTimestamp)) > alarmWarmUp:
				withoutData = append(withoutData, name)
			}
		}
	}
	var d differences
	if len(withoutData) > 0 {
		d.add("every alarm to have a state an hour after it was made", "no data for "+strings.Join(withoutData, " and "))
	}
	if len(off) > 0 {
		d.add("every alarm to tell somebody", "actions that are off for "+strings.Join(off, " and "))
	}
	switch {
	case len(all) == 0:
		return notTried("no alarm looks at the metrics of this stack: cdk.NewMonitoring makes them")
	case len(ringing) > 0:
		return d.or(held("%d alarms are evaluated; these ring: %s", len(all), strings.Join(ringing, ", ")))
	}
	return d.or(held("%d alarms are evaluated, and none rings", len(all)))
}

// hasAlarm reports whether an alarm goes by a metric of the stack's runs.
func (s *Stack) hasAlarm(a metrictypes.MetricAlarm) bool {
	return aws.ToString(a.Namespace) == s.namespace() || slices.ContainsFunc(a.Metrics, func(q metrictypes.MetricDataQuery) bool {
		return q.MetricStat != nil && q.MetricStat.Metric != nil && aws.ToString(q.MetricStat.Metric.Namespace) == s.namespace()
	})
}
