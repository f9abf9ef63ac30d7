package check

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	logtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// run invokes a function. Each function has a single log stream.
func (a *account) run(ctx context.Context, function string, input []byte) (singleton.Result, error) {
	for _, j := range a.manifest.Jobs {
		if j.Function != function {
			continue
		}
		locks, err := lockkit.New(a.db.Client(), lockTable, lockkit.WithTTL("expires", 0))
		if err != nil {
			return singleton.Result{}, err
		}
		work := a.handlers[function]
		if work == nil {
			work = func(context.Context, *singleton.Run) error { return nil }
		}
		a.mu.Lock()
		a.runs++
		id := fmt.Sprint("request-", a.runs)
		a.mu.Unlock()
		var log bytes.Buffer
		ctx, cancel := context.WithTimeout(lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{AwsRequestID: id}), j.Spec.Timeout)
		defer cancel()
		options := []singleton.Option{singleton.WithLogger(slog.New(slog.NewJSONHandler(&log, nil)))}
		if a.publisher != nil {
			options = append(options, singleton.WithPublisher(a.publisher))
		}
		out, err := singleton.Handler(locks, j.Spec, work, options...)(ctx, input)
		a.mu.Lock()
		defer a.mu.Unlock()
		for text := range strings.Lines(log.String()) {
			a.logs[j.Logs] = append(a.logs[j.Logs], logtypes.FilteredLogEvent{Message: &text, LogStreamName: aws.String("process"), Timestamp: aws.Int64(time.Now().UnixMilli())})
		}
		return out, err
	}
	return singleton.Result{}, apiError("ResourceNotFoundException")
}

// complete runs a job for a tick of its schedule.
func (a *account) complete(name string) {
	a.Helper()
	input, err := events.Encode(events.Tick{Time: time.Now().UTC().Truncate(time.Minute), Source: events.KindSchedule, ID: "x", Attempt: 1}, time.Now())
	if err != nil {
		a.Fatal(err)
	}
	if r, err := a.run(a.Context(), "f-"+name, input); err != nil || r.Outcome != singleton.Completed {
		a.Fatal(r, err)
	}
}

func (a *account) Invoke(ctx context.Context, in *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	if err := a.allowed("Invoke"); err != nil {
		return nil, err
	}
	r, err := a.run(ctx, *in.FunctionName, in.Payload)
	if a.crash == *in.FunctionName {
		err = errors.New("SOLOTICK_LOCK_TABLE is not set")
	}
	out, response := &lambda.InvokeOutput{}, any(r)
	if err != nil {
		out.FunctionError, response = aws.String("Unhandled"), map[string]string{"errorMessage": err.Error()}
	}
	out.Payload, err = json.Marshal(response)
	return out, err
}

// CreateSchedule invokes the schedule's target after one minute, which is Scheduler's maximum
// delay.
func (a *account) CreateSchedule(ctx context.Context, in *scheduler.CreateScheduleInput, _ ...func(*scheduler.Options)) (*scheduler.CreateScheduleOutput, error) {
	if err := a.allowed("CreateSchedule"); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.schedules[*in.Name] != nil {
		return nil, apiError("ConflictException")
	}
	a.schedules[*in.Name] = &scheduler.GetScheduleOutput{Name: in.Name, Target: in.Target}
	function := (*in.Target.Arn)[strings.LastIndex(*in.Target.Arn, ":")+1:]
	time.AfterFunc(time.Minute, func() {
		a.mu.Lock()
		_, exists := a.schedules[*in.Name]
		delete(a.schedules, *in.Name)
		a.mu.Unlock()
		if exists && !a.deny["Deliver"] {
			_, _ = a.run(context.WithoutCancel(ctx), function, []byte(*in.Target.Input))
		}
	})
	return &scheduler.CreateScheduleOutput{}, nil
}

func (a *account) DeleteSchedule(_ context.Context, in *scheduler.DeleteScheduleInput, _ ...func(*scheduler.Options)) (*scheduler.DeleteScheduleOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.schedules[*in.Name] == nil {
		return nil, apiError("ResourceNotFoundException")
	}
	delete(a.schedules, *in.Name)
	return &scheduler.DeleteScheduleOutput{}, nil
}

func (a *account) FilterLogEvents(_ context.Context, in *cloudwatchlogs.FilterLogEventsInput, _ ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.FilterLogEventsOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	out := &cloudwatchlogs.FilterLogEventsOutput{}
	for _, e := range a.logs[*in.LogGroupName] {
		if *e.Timestamp >= *in.StartTime && strings.Contains(*e.Message, strings.Trim(*in.FilterPattern, `"`)) {
			out.Events = append(out.Events, e)
		}
	}
	return out, a.allowed("FilterLogEvents")
}

func (a *account) DescribeAlarms(context.Context, *cloudwatch.DescribeAlarmsInput, ...func(*cloudwatch.Options)) (*cloudwatch.DescribeAlarmsOutput, error) {
	return &cloudwatch.DescribeAlarmsOutput{MetricAlarms: a.alarms}, a.allowed("DescribeAlarms")
}
