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
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/internal/monitor/catalog"
)

// Services holds the AWS operations that the checks use. The SDK clients implement them.
type Services struct {
	DynamoDB *dynamodb.Client
	IAM      iam.SimulatePrincipalPolicyAPIClient
	Lambda   interface {
		GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error)
		GetFunctionEventInvokeConfig(context.Context, *lambda.GetFunctionEventInvokeConfigInput, ...func(*lambda.Options)) (*lambda.GetFunctionEventInvokeConfigOutput, error)
		GetFunctionRecursionConfig(context.Context, *lambda.GetFunctionRecursionConfigInput, ...func(*lambda.Options)) (*lambda.GetFunctionRecursionConfigOutput, error)
		Invoke(context.Context, *lambda.InvokeInput, ...func(*lambda.Options)) (*lambda.InvokeOutput, error)
	}
	Scheduler interface {
		GetSchedule(context.Context, *scheduler.GetScheduleInput, ...func(*scheduler.Options)) (*scheduler.GetScheduleOutput, error)
		CreateSchedule(context.Context, *scheduler.CreateScheduleInput, ...func(*scheduler.Options)) (*scheduler.CreateScheduleOutput, error)
		DeleteSchedule(context.Context, *scheduler.DeleteScheduleInput, ...func(*scheduler.Options)) (*scheduler.DeleteScheduleOutput, error)
	}
	Rules interface {
		DescribeRule(context.Context, *eventbridge.DescribeRuleInput, ...func(*eventbridge.Options)) (*eventbridge.DescribeRuleOutput, error)
		ListTargetsByRule(context.Context, *eventbridge.ListTargetsByRuleInput, ...func(*eventbridge.Options)) (*eventbridge.ListTargetsByRuleOutput, error)
	}
	SQS interface {
		GetQueueAttributes(context.Context, *sqs.GetQueueAttributesInput, ...func(*sqs.Options)) (*sqs.GetQueueAttributesOutput, error)
	}
	SNS interface {
		sns.ListSubscriptionsByTopicAPIClient
		GetTopicAttributes(context.Context, *sns.GetTopicAttributesInput, ...func(*sns.Options)) (*sns.GetTopicAttributesOutput, error)
	}
	Logs    cloudwatchlogs.FilterLogEventsAPIClient
	Metrics cloudwatch.DescribeAlarmsAPIClient

	config aws.Config // for other Lambda requests, which share the pacing of the client above
}

// Clients returns SDK clients for cfg. The db argument is the client for the lock table.
func Clients(cfg aws.Config, db *dynamodb.Client) Services {
	paced := lambdaConfig(cfg)
	functions := lambda.NewFromConfig(paced, func(o *lambda.Options) {
		if client, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
			o.HTTPClient = client.WithTimeout(lambdalimit.Timeout + time.Minute) // Invoke responds only after the run ends
		}
	})

	return Services{
		DynamoDB:  db,
		IAM:       newQueuedSimulator(iam.NewFromConfig(simulatorConfig(cfg))),
		Lambda:    functions,
		Scheduler: scheduler.NewFromConfig(cfg),
		Rules:     eventbridge.NewFromConfig(cfg),
		SQS:       sqs.NewFromConfig(cfg),
		SNS:       sns.NewFromConfig(cfg),
		Logs:      cloudwatchlogs.NewFromConfig(cfg),
		Metrics:   cloudwatch.NewFromConfig(cfg),
		config:    paced,
	}
}

// Stack is a deployed stack to check.
type Stack struct {
	Name     string
	Manifest manifest.Manifest
	AWS      Services
	Jobs     []*InspectedJob
	// AllowSilentAlarms accepts alerts and alarms that reach no subscriber. Disabled actions still fail.
	AllowSilentAlarms bool
	// Command formats a solotick command for a finding. The default selects only the stack.
	Command func(args ...string) string

	table    *types.TableDescription // nil if the lock table could not be read
	tableErr error
	account  arn.ARN // partition, Region and account of the stack

	installation bool                  // set by Adopt
	began        time.Time             // set by Run
	silentTopics map[string]topicFault // by ARN; set by the alarms check

	scratch
}

// InspectedJob combines a job's entry in the stack's manifest with the configuration read from AWS.
type InspectedJob struct {
	catalog.Job
	function    *lambda.GetFunctionConfigurationOutput
	role        string // the function's role ARN
	functionErr error
	schedule    *scheduler.GetScheduleOutput
	target      schedulertypes.Target
	scheduleErr error
	observer    *InspectedJob // the observer's function and role; nil unless the job sets FinishWithin

	// These results are computed once and shared between checks.
	invoked   func() testRun // direct invocation with a completed tick
	scheduled func() testRun // scheduled invocation with the same tick
}

// errNoSchedule marks a job without a schedule, which `solotick up` allows.
var errNoSchedule = errors.New("the job has no schedule")

// ReadStack reads the configuration of a stack's resources. Read errors become findings later.
func ReadStack(ctx context.Context, name string, m manifest.Manifest, region string, services Services) (*Stack, error) {
	partition := "aws"
	switch {
	case strings.HasPrefix(region, "cn-"):
		partition = "aws-cn"
	case strings.HasPrefix(region, "us-gov-"):
		partition = "aws-us-gov"
	}

	services.Logs = newPacedLogs(services.Logs)
	s := &Stack{Name: name, Manifest: m, AWS: services, account: arn.ARN{Partition: partition, Region: region, AccountID: anyAccount}}
	s.Command = shell.Solotick{Stack: name}.Command

	var reading sync.WaitGroup
	reading.Go(func() {
		out, err := services.DynamoDB.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &m.Table.Name})
		s.tableErr = err
		if err == nil {
			s.table = out.Table
		}
	})

	readFunction := func(job manifest.Job) *InspectedJob {
		j := &InspectedJob{Job: catalog.FromManifest(job)}
		reading.Go(func() {
			function, err := services.Lambda.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &job.Function})
			j.functionErr = err
			if err == nil {
				j.function = function
				j.role = aws.ToString(function.Role)
			}
		})
		return j
	}

	observers := map[string]*InspectedJob{}
	for _, job := range m.Jobs {
		if job.Observer != "" && observers[job.Observer] == nil {
			observers[job.Observer] = readFunction(manifest.Job{Function: job.Observer})
		}
		j := readFunction(job)
		j.observer = observers[job.Observer]
		s.Jobs = append(s.Jobs, j)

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
			return nil, fmt.Errorf("table %q has an invalid ARN %q: %w", m.Table.Name, aws.ToString(s.table.TableArn), err)
		}
		s.account = of
	}

	return s, nil
}

// Region returns the stack's Region.
func (s *Stack) Region() string { return s.account.Region }

// arn returns the ARN of a resource in the stack's account and Region.
func (s *Stack) arn(service, resource string) string {
	a := s.account
	a.Service = service
	a.Resource = resource
	return a.String()
}

// anyAccount is the placeholder for an unknown account ID. The ID comes from the lock table's
// ARN, so it is unknown if the table cannot be read.
const anyAccount = "*"

// compareARN records a mismatch. It ignores the account ID if that is unknown.
func (s *Stack) compareARN(d *differences, what, expected, got string) {
	if parsed, err := arn.Parse(got); err == nil && s.account.AccountID == anyAccount {
		expected = strings.Replace(expected, anyAccount, parsed.AccountID, 1)
	}
	d.compare(what, expected, got)
}

func (s *Stack) tableARN() string { return s.arn("dynamodb", "table/"+s.Manifest.Table.Name) }

// queueARN converts a queue URL to an ARN.
func (s *Stack) queueARN(url string) string { return s.arn("sqs", lastPart(url)) }

// lastPart is the name at the end of an ARN or a URL.
func lastPart(arn string) string { return arn[strings.LastIndex(arn, "/")+1:] }

// Needs returns the permissions that the checks use.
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
	if s.installation {
		return s.installationNeeds(p)
	}

	for _, j := range s.Jobs {
		of := permission.Job{
			Name: j.Spec.Name, Function: s.arn("lambda", "function:"+j.Function), Role: orAny(j.role),
			Failed: s.queueARN(j.Failed), Undelivered: s.queueARN(j.Undelivered),
		}
		if hasTrigger(j) {
			of.Schedule = s.arn("scheduler", "schedule/default/"+j.Schedule)
			of.Deliverer = orAny(aws.ToString(j.target.RoleArn))
		}
		if j.Logs != "" {
			of.Logs = s.arn("logs", "log-group:"+j.Logs)
		}
		if o := j.observer; o != nil {
			of.Observer = s.arn("lambda", "function:"+o.Function)
			of.ObserverRole = orAny(o.role)
			of.Partitioned = j.Spec.Partitions > 0
			of.ObserverRule = j.ObserverRule
			of.ObserverSchedule = s.arn("scheduler", "schedule/default/"+j.ObserverSchedule)
		}
		p.Jobs = append(p.Jobs, of)
	}

	return permission.For(p)
}

// accountNumber matches any AWS account ID for redaction. Errors can mention accounts other than
// the stack's.
var accountNumber = regexp.MustCompile(`\b[0-9]{12}\b`)

// Run runs the checks concurrently and reports their findings in order. It returns a message
// for each temporary resource that it could not delete, and an error if it was interrupted.
func (s *Stack) Run(ctx context.Context, checks []Check, report func(Finding)) (left []string, err error) {
	s.began = time.Now()
	s.lockScratch(ctx)
	defer func() {
		left = s.releaseScratch(ctx)
		if err == nil && s.lostScratch() {
			err = errors.New("the check lost its lease, so the results may be wrong: run it again")
		}
	}()

	var findings []chan Finding
	start := func(c Check, job string, try func() Finding) {
		found := make(chan Finding, 1)
		findings = append(findings, found)
		go func() {
			f := try()
			f.Check = c.Name
			f.Promise = c.Promise
			f.Job = job
			for _, text := range []*string{&f.Seen, &f.Expected, &f.Got, &f.Reason} {
				*text = accountNumber.ReplaceAllLiteralString(*text, "ACCOUNT")
			}
			found <- f
		}()
	}

	for _, j := range s.Jobs {
		j.invoked = once(func() testRun { return s.invoke(ctx, j) })
		j.scheduled = once(func() testRun { return s.fire(ctx, j) })
	}

	for _, c := range checks {
		if c.Stack != nil {
			start(c, "", func() Finding { return c.Stack(ctx, s) })
			continue
		}
		for _, j := range s.Jobs {
			if c.Applies == nil || c.Applies(j) {
				start(c, j.Name(), func() Finding { return c.Job(ctx, s, j) })
			}
		}
	}

	for _, found := range findings {
		f := <-found
		if ctx.Err() == nil { // an interrupted check has no valid result
			report(f)
		}
	}

	return nil, ctx.Err()
}

// once is like sync.OnceValue but waits on a channel, because a blocked mutex stops virtual
// time in tests.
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
