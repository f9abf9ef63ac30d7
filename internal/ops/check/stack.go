package check

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/internal/check/permission"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Services are the calls that the checks make. The SDK's clients have them.
type Services struct {
	DynamoDB *dynamodb.Client
	IAM      interface {
		SimulatePrincipalPolicy(context.Context, *iam.SimulatePrincipalPolicyInput, ...func(*iam.Options)) (*iam.SimulatePrincipalPolicyOutput, error)
	}
	Lambda interface {
		GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error)
		GetFunctionEventInvokeConfig(context.Context, *lambda.GetFunctionEventInvokeConfigInput, ...func(*lambda.Options)) (*lambda.GetFunctionEventInvokeConfigOutput, error)
		Invoke(context.Context, *lambda.InvokeInput, ...func(*lambda.Options)) (*lambda.InvokeOutput, error)
	}
	Scheduler interface {
		GetSchedule(context.Context, *scheduler.GetScheduleInput, ...func(*scheduler.Options)) (*scheduler.GetScheduleOutput, error)
		CreateSchedule(context.Context, *scheduler.CreateScheduleInput, ...func(*scheduler.Options)) (*scheduler.CreateScheduleOutput, error)
		DeleteSchedule(context.Context, *scheduler.DeleteScheduleInput, ...func(*scheduler.Options)) (*scheduler.DeleteScheduleOutput, error)
	}
	SQS interface {
		GetQueueAttributes(context.Context, *sqs.GetQueueAttributesInput, ...func(*sqs.Options)) (*sqs.GetQueueAttributesOutput, error)
	}
	Logs interface {
		DescribeMetricFilters(context.Context, *cloudwatchlogs.DescribeMetricFiltersInput, ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.DescribeMetricFiltersOutput, error)
		TestMetricFilter(context.Context, *cloudwatchlogs.TestMetricFilterInput, ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.TestMetricFilterOutput, error)
		FilterLogEvents(context.Context, *cloudwatchlogs.FilterLogEventsInput, ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.FilterLogEventsOutput, error)
	}
	Metrics interface {
		GetMetricData(context.Context, *cloudwatch.GetMetricDataInput, ...func(*cloudwatch.Options)) (*cloudwatch.GetMetricDataOutput, error)
		DescribeAlarms(context.Context, *cloudwatch.DescribeAlarmsInput, ...func(*cloudwatch.Options)) (*cloudwatch.DescribeAlarmsOutput, error)
	}
}

// Clients returns the SDK's clients; db is where the lock table is.
func Clients(cfg aws.Config, db *dynamodb.Client) Services {
	functions := lambda.NewFromConfig(cfg, func(o *lambda.Options) {
		if client, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
			o.HTTPClient = client.WithTimeout(job.MaxTimeout + time.Minute) // the answer of a run comes at its end
		}
	})
	roles := iam.NewFromConfig(cfg, func(o *iam.Options) { o.RetryMaxAttempts = 10 }) // its simulator answers few questions a second
	return Services{
		DynamoDB: db, IAM: roles, Lambda: functions, Scheduler: scheduler.NewFromConfig(cfg),
		SQS: sqs.NewFromConfig(cfg), Logs: cloudwatchlogs.NewFromConfig(cfg), Metrics: cloudwatch.NewFromConfig(cfg),
	}
}

// Stack is one that is being checked.
type Stack struct {
	Name     string
	Manifest manifest.Manifest
	AWS      Services
	Jobs     []*Job

	table    *types.TableDescription // the lock table; nil: it could not be read
	tableErr error
	account  arn.ARN // partition, Region and account of the stack

	scratch
}

// Job is one of the stack's, with what AWS has of it.
type Job struct {
	manifest.Job
	role        string // of its function
	functionErr error
	schedule    *scheduler.GetScheduleOutput
	target      schedulertypes.Target // of the schedule
	scheduleErr error

	// What several checks go by is tried once.
	invoked   func() testRun // for a tick that is done
	scheduled func() testRun // the same by a schedule
	filters   func() filterResult
}

// errNoSchedule is in the place of the schedule of a job that has none, as in a playground.
var errNoSchedule = errors.New("no schedule starts the job")

// ReadStack reads the settings of a stack's parts. What cannot be read is a finding later.
func ReadStack(ctx context.Context, name string, m manifest.Manifest, region string, services Services) (*Stack, error) {
	partition := "aws"
	switch {
	case strings.HasPrefix(region, "cn-"):
		partition = "aws-cn"
	case strings.HasPrefix(region, "us-gov-"):
		partition = "aws-us-gov"
	}
	s := &Stack{Name: name, Manifest: m, AWS: services, account: arn.ARN{Partition: partition, Region: region, AccountID: anyAccount}}
	var reading sync.WaitGroup
	reading.Go(func() {
		out, err := services.DynamoDB.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &m.Table.Name})
		if s.tableErr = err; err == nil {
			s.table = out.Table
		}
	})
	for _, job := range m.Jobs {
		j := &Job{Job: job}
		s.Jobs = append(s.Jobs, j)
		reading.Go(func() {
			function, err := services.Lambda.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &job.Function})
			if j.functionErr = err; err == nil {
				j.role = aws.ToString(function.Role)
			}
		})
		if job.Schedule == "" {
			j.scheduleErr = errNoSchedule
			continue
		}
		reading.Go(func() {
			j.schedule, j.scheduleErr = services.Scheduler.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &job.Schedule})
			if j.scheduleErr == nil && j.schedule.Target != nil {
				j.target = *j.schedule.Target
			}
		})
	}
	reading.Wait()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.table != nil {
		of, err := arn.Parse(aws.ToString(s.table.TableArn))
		if err != nil {
			return nil, fmt.Errorf("the table %q says that its ARN is %q: %w", m.Table.Name, aws.ToString(s.table.TableArn), err)
		}
		s.account = of
	}
	return s, nil
}

// Region is where the stack is.
func (s *Stack) Region() string { return s.account.Region }

// arn returns the name of one of the stack's resources.
func (s *Stack) arn(service, resource string) string {
	a := s.account
	a.Service, a.Resource = service, resource
	return a.String()
}

// anyAccount is in the ARNs of a stack whose account is not known, because its table could not
// be read.
const anyAccount = "*"

// compareARN adds an ARN that is not the expected one.
func (s *Stack) compareARN(d *differences, what, expected, got string) {
	if there, err := arn.Parse(got); err == nil && s.account.AccountID == anyAccount {
		expected = strings.Replace(expected, anyAccount, there.AccountID, 1)
	}
	d.compare(what, expected, got)
}

// tableARN is that of the lock table, as far as it is known.
func (s *Stack) tableARN() string { return s.arn("dynamodb", "table/"+s.Manifest.Table.Name) }

// queueARN is that of a queue by its URL, which ends in the account and the name.
func (s *Stack) queueARN(url string) string { return s.arn("sqs", lastPart(url)) }

// lastPart is the name at the end of an ARN or a URL.
func lastPart(arn string) string { return arn[strings.LastIndex(arn, "/")+1:] }

// Needs returns what the check may have to do.
func (s *Stack) Needs() permission.Policy {
	orAny := func(role string) string {
		if role != "" {
			return role
		}
		return "arn:" + s.account.Partition + ":iam::" + s.account.AccountID + ":role/*"
	}
	p := permission.Parts{
		Parameters: s.arn("ssm", "parameter"+manifest.Path(s.Name)), Table: s.tableARN(),
		Scratch: s.arn("dynamodb", "table/"+permission.Scratch(s.Name)), Schedules: s.arn("scheduler", "schedule/default/"+permission.Prefix+"*"),
	}
	for _, j := range s.Jobs {
		of := permission.Job{
			Name: j.Spec.Name, Function: s.arn("lambda", "function:"+j.Function), Role: orAny(j.role),
			Schedule: s.arn("scheduler", "schedule/default/"+j.Schedule), Deliverer: orAny(aws.ToString(j.target.RoleArn)),
			Failed: s.queueARN(j.Failed), Undelivered: s.queueARN(j.Undelivered),
		}
		if j.Logs != "" {
			of.Logs = s.arn("logs", "log-group:"+j.Logs)
		}
		p.Jobs = append(p.Jobs, of)
	}
	return permission.For(p)
}

// accountNumber is that of an AWS account. The errors of a service have it where the stack's own
// is not known.
var accountNumber = regexp.MustCompile(`\b[0-9]{12}\b`)

// Run tries the checks side by side, and tells each finding in their order, as soon as it
// and those before it are there. It returns what it could not remove, and an error where
// it was cut off.
func (s *Stack) Run(ctx context.Context, checks []Check, tell func(Finding)) (left []string, err error) {
	s.lockScratch(ctx)
	defer func() {
		left = s.releaseScratch(ctx)
		if err == nil && s.lostScratch() {
			err = errors.New("the check stood still for so long that another one could begin: what it found may be wrong, run it again")
		}
	}()
	var findings []chan Finding
	start := func(c Check, job string, try func() Finding) {
		found := make(chan Finding, 1)
		findings = append(findings, found)
		go func() {
			f := try()
			f.Check, f.Promise, f.Job = c.Name, c.Promise, job
			for _, text := range []*string{&f.Seen, &f.Expected, &f.Got, &f.Reason} {
				*text = accountNumber.ReplaceAllLiteralString(*text, "ACCOUNT")
			}
			found <- f
		}()
	}
	for _, j := range s.Jobs {
		j.invoked = once(func() testRun { return s.invoke(ctx, j) })
		j.scheduled = once(func() testRun { return s.fire(ctx, j) })
		j.filters = once(func() filterResult { return s.tryFilters(ctx, j) })
	}
	for _, c := range checks {
		if c.Stack != nil {
			start(c, "", func() Finding { return c.Stack(ctx, s) })
			continue
		}
		for _, j := range s.Jobs {
			start(c, j.Spec.Name, func() Finding { return c.Job(ctx, s, j) })
		}
	}
	for _, found := range findings {
		if f := <-found; ctx.Err() == nil { // what was cut off shows nothing
			tell(f)
		}
	}
	return nil, ctx.Err()
}

// once returns a function that calls f the first time, and returns that result to all callers. It
// waits by a channel: virtual time stands still at the mutex of sync.OnceValue.
func once[T any](f func() T) func() T {
	var begun atomic.Bool
	var result T
	done := make(chan struct{})
	return func() T {
		if begun.CompareAndSwap(false, true) {
			result = f()
			close(done)
		}
		<-done
		return result
	}
}
