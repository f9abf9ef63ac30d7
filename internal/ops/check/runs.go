package check

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// These checks start a job without its work, by the tick that it has completed last: its run
// finds that on the lock's item, writes nothing there, and answers "duplicate". The tick is
// delivered as a manual one, so that it tells nothing about when the schedule is due.

const (
	// logTimeout is how long a line may take from a function to its log group, with the minute
	// in which EventBridge Scheduler may deliver.
	logTimeout   = 4 * time.Minute
	pollInterval = 5 * time.Second // CloudWatch Logs takes few searches at once
)

// testRun is one that the check has asked for, and what it logged.
type testRun struct {
	failed *Finding // why there is none
	result singleton.Result
	line   logLine
}

func noRun(f Finding) testRun { return testRun{failed: &f} }

// checkFunction has the function answer for a tick that is done.
func checkFunction(_ context.Context, _ *Stack, j *Job) Finding {
	r := j.invoked()
	if r.failed != nil {
		return *r.failed
	}
	return held("it answered %s for the tick of %s", r.result.Outcome, r.result.Tick.Format(time.RFC3339))
}

// invoke runs the function for the last completed tick, and waits for its answer.
func (s *Stack) invoke(ctx context.Context, j *Job) testRun {
	if s.locks == nil {
		return noRun(unanswered(s.err, "reading the lock"))
	}
	state, err := control.New(s.locks).Look(ctx, j.Spec.Name)
	if err != nil {
		return noRun(unanswered(err, "dynamodb:GetItem"))
	}
	if state.Tick.IsZero() {
		return noRun(notTried("it has completed no tick yet, and any other would be run: check again after its first"))
	}
	input, err := j.inputFor(state.Tick)
	if err != nil {
		return noRun(notTried("the last completed tick cannot be sent: %v", err))
	}
	ctx, cancel := context.WithTimeout(ctx, min(j.Spec.Timeout, job.MaxTimeout)+time.Minute)
	defer cancel()
	out, err := s.AWS.Lambda.Invoke(ctx, &lambda.InvokeInput{FunctionName: &j.Function, Payload: input})
	const expected = "that the function answers for a tick that is done"
	if full, is := errors.AsType[*types.TooManyRequestsException](err); is && full.Reason == types.ThrottleReasonReservedFunctionConcurrentInvocationLimitExceeded {
		return noRun(broken(expected, "that it may not start: its reserved concurrency is used up, or 0"))
	}
	if err != nil {
		return noRun(unanswered(err, "lambda:InvokeFunction"))
	}
	if out.FunctionError != nil {
		var answer struct{ ErrorMessage string }
		_ = json.Unmarshal(out.Payload, &answer) // else there is no message
		return noRun(broken(expected, fmt.Sprintf("%s: %.300s", *out.FunctionError, answer.ErrorMessage)))
	}
	var r testRun
	if err := json.Unmarshal(out.Payload, &r.result); err != nil || r.result.Outcome == "" {
		return noRun(broken(expected, "an answer that is no result of a run"))
	}
	if o := r.result.Outcome; o != singleton.Duplicate && o != singleton.Superseded {
		return noRun(broken("the answer duplicate for a tick that is done", string(o)))
	}
	return r
}

// inputFor is the event that delivers a tick which is done.
func (j *Job) inputFor(tick time.Time) ([]byte, error) {
	input, err := events.Encode(events.Tick{Time: tick, Source: events.KindManual}, tick)
	if err != nil {
		return nil, err
	}
	return j.Input(input)
}

// checkFires has a schedule of the check's own start the function, once.
func checkFires(_ context.Context, _ *Stack, j *Job) Finding {
	r := j.scheduled()
	if r.failed != nil {
		return *r.failed
	}
	return held("it fired, and the run logged %s", r.line.Outcome)
}

// fire makes a schedule that is due at once and deletes itself, and waits for the line of
// the run that it starts.
func (s *Stack) fire(ctx context.Context, j *Job) testRun {
	if s.err != nil {
		return noRun(s.noScratch())
	}
	invoked := j.invoked()
	switch {
	case invoked.failed != nil && invoked.failed.Result == Broken:
		return noRun(notTried("the function does not answer as it should"))
	case invoked.failed != nil:
		return invoked
	case j.scheduleErr != nil:
		return noRun(unanswered(j.scheduleErr, "scheduler:GetSchedule"))
	case j.Logs == "":
		return noRun(notTried("nobody knows the log group of this function, where it would show"))
	}
	input, err := j.inputFor(invoked.result.Tick)
	if err != nil {
		return noRun(notTried("the last completed tick cannot be sent: %v", err))
	}
	began, name := time.Now(), s.scheduleName(j)
	target := j.target
	target.Input = aws.String(string(input))
	s.created.Store(name, true)
	_, err = s.AWS.Scheduler.CreateSchedule(ctx, &scheduler.CreateScheduleInput{
		Name: &name, Description: aws.String("fires once for `solotick check`, and deletes itself"),
		ScheduleExpression: aws.String(began.UTC().Add(5 * time.Second).Format("at(2006-01-02T15:04:05)")), ScheduleExpressionTimezone: aws.String("UTC"),
		ActionAfterCompletion: schedulertypes.ActionAfterCompletionDelete, Target: &target,
		FlexibleTimeWindow: &schedulertypes.FlexibleTimeWindow{Mode: schedulertypes.FlexibleTimeWindowModeOff},
	})
	if err != nil {
		return noRun(unanswered(err, "scheduler:CreateSchedule, or iam:PassRole on its role"))
	}
	for time.Since(began) < logTimeout {
		lines, err := s.runLines(ctx, j, began.Add(-time.Minute)) // this clock may be ahead
		if err != nil {
			return noRun(unanswered(err, "logs:FilterLogEvents"))
		}
		for _, l := range lines {
			if l.Tick.Equal(invoked.result.Tick) && l.Source == events.KindManual && l.RequestID != invoked.result.RequestID {
				return testRun{line: l}
			}
		}
		if !wait.For(ctx, pollInterval) {
			return noRun(notTried("it was interrupted"))
		}
	}
	return noRun(broken("a run in its log within "+logTimeout.String()+" after a schedule was due", "none"))
}

// logLine is what a run logged when it ended.
type logLine struct {
	text, stream string
	at           time.Time
	singleton.Result
}

// runLines returns what runs of a job logged when they ended, since a time, the newest last.
func (s *Stack) runLines(ctx context.Context, j *Job, since time.Time) ([]logLine, error) {
	var all []logLine
	in := &cloudwatchlogs.FilterLogEventsInput{LogGroupName: &j.Logs, StartTime: aws.Int64(since.UnixMilli()), FilterPattern: aws.String(`"run ended"`)}
	for pages := cloudwatchlogs.NewFilterLogEventsPaginator(s.AWS.Logs, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			l := logLine{text: aws.ToString(e.Message), stream: aws.ToString(e.LogStreamName), at: time.UnixMilli(aws.ToInt64(e.Timestamp))}
			if json.Unmarshal([]byte(l.text), &l.Result) == nil && l.Job == j.Spec.Name {
				all = append(all, l)
			}
		}
	}
	return all, nil
}

// checkThaw compares the two runs that the check has asked for. Lambda freezes a process when
// it has answered, and thaws it for the next run.
func checkThaw(ctx context.Context, s *Stack, j *Job) Finding {
	second := j.scheduled()
	if second.failed != nil {
		return notTried("it takes two runs: see fires")
	}
	lines, err := s.runLines(ctx, j, second.line.at.Add(-time.Hour))
	if err != nil {
		return unanswered(err, "logs:FilterLogEvents")
	}
	var before logLine
	for _, l := range lines {
		if l.stream == second.line.stream && l.at.Before(second.line.at) {
			before = l
		}
	}
	if before.text == "" {
		return notTried("the two runs had a process each")
	}
	return held("a process ran again %s after its last run, and answered %s", second.line.at.Sub(before.at).Round(time.Second), second.line.Outcome)
}
