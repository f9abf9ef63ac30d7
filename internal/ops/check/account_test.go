package check

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	metrictypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	logtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

const (
	region  = "us-east-1"
	number  = "000000000000" // as locktest has it
	prefix  = "arn:aws:%s:" + region + ":" + number + ":%s"
	queues  = "https://sqs." + region + ".amazonaws.com/" + number + "/"
	stack   = "shop"
	lockers = "locks"
)

func arnOf(service, resource string) string { return fmt.Sprintf(prefix, service, resource) }

// account is one with a stack as the constructs deploy it. A test changes what it wants
// broken before it checks.
type account struct {
	*testing.T
	db         *locktest.DB
	manifest   manifest.Manifest
	roles      map[string]iamPolicy // by ARN
	statements map[string]string    // of the jobs' roles, as they are deployed
	functions  map[string]*lambda.GetFunctionConfigurationOutput
	onFailure  map[string]*lambda.GetFunctionEventInvokeConfigOutput
	queues     map[string]bool // by URL
	deny       map[string]bool // operations that are not allowed

	works     map[string]singleton.Work // by function; none: it completes at once
	filters   []logtypes.MetricFilter   // of each log group
	evaluates bool                      // the filters, as AWS does
	alarms    []metrictypes.MetricAlarm

	crash string // a function that ends before it is asked

	mu        sync.Mutex
	logs      map[string][]logtypes.FilteredLogEvent // by group
	runs      int
	schedules map[string]*scheduler.GetScheduleOutput
}

func newAccount(t *testing.T) *account {
	t.Helper()
	a := &account{
		T: t, db: locktest.New(), roles: map[string]iamPolicy{}, statements: map[string]string{}, functions: map[string]*lambda.GetFunctionConfigurationOutput{},
		onFailure: map[string]*lambda.GetFunctionEventInvokeConfigOutput{}, works: map[string]singleton.Work{}, queues: map[string]bool{}, deny: map[string]bool{},
		schedules: map[string]*scheduler.GetScheduleOutput{}, logs: map[string][]logtypes.FilteredLogEvent{}, evaluates: true,
		manifest: manifest.Manifest{Table: manifest.Table{Name: lockers, PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"}, Bus: "bus"},
	}
	if err := locktest.CreateTable(t.Context(), a.db.Client(), lockers, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	a.expires(true)
	for metric, pattern := range patterns {
		a.filters = append(a.filters, logtypes.MetricFilter{FilterPattern: &pattern, MetricTransformations: []logtypes.MetricTransformation{{
			MetricName: &metric, MetricNamespace: aws.String("Solotick/" + stack), MetricValue: aws.String("1"),
		}}})
	}
	a.alarms = []metrictypes.MetricAlarm{{AlarmName: aws.String("failed"), Namespace: aws.String("Solotick/" + stack), ActionsEnabled: aws.Bool(true), StateValue: metrictypes.StateValueOk}}
	a.add(job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", TimeZone: "Europe/Berlin", Lease: 30 * time.Second, Timeout: 5 * time.Minute, Retries: 1})
	a.add(job.Spec{Name: "sweeper", Schedule: "rate(5 minutes)", Lease: 30 * time.Second, Timeout: time.Minute, Retries: 2})
	a.complete("report")
	a.complete("sweeper")
	time.Sleep(time.Hour)
	return a
}

// expires turns the time to live of the lock table on or off.
func (a *account) expires(on bool) {
	a.Helper()
	_, err := a.db.Client().UpdateTimeToLive(a.Context(), &dynamodb.UpdateTimeToLiveInput{
		TableName: aws.String(lockers), TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: aws.String("expires"), Enabled: &on},
	})
	if err != nil {
		a.Fatal(err)
	}
}

// add deploys a job.
func (a *account) add(s job.Spec) {
	n := s.Name
	j := manifest.Job{Spec: s, Function: "f-" + n, Schedule: "s-" + n, Logs: "/logs/" + n, Failed: queues + "failed-" + n, Undelivered: queues + "undelivered-" + n}
	a.manifest.Jobs = append(a.manifest.Jobs, j)
	a.queues[j.Failed], a.queues[j.Undelivered] = true, true
	a.functions[j.Function] = &lambda.GetFunctionConfigurationOutput{Role: aws.String(arnOf("iam", "role/"+n))}
	a.onFailure[j.Function] = &lambda.GetFunctionEventInvokeConfigOutput{
		MaximumRetryAttempts: aws.Int32(int32(s.Retries)),
		DestinationConfig:    &lambdatypes.DestinationConfig{OnFailure: &lambdatypes.OnFailure{Destination: aws.String(arnOf("sqs", "failed-"+n))}},
	}
	zone := s.TimeZone
	if zone == "" {
		zone = "UTC"
	}
	a.schedules[j.Schedule] = &scheduler.GetScheduleOutput{
		State: schedulertypes.ScheduleStateEnabled, ScheduleExpression: &s.Schedule, ScheduleExpressionTimezone: &zone,
		Target: &schedulertypes.Target{
			Arn: aws.String(arnOf("lambda", "function:"+j.Function)), RoleArn: aws.String(arnOf("iam", "role/schedule-"+n)), Input: aws.String(events.ScheduleInput),
			DeadLetterConfig: &schedulertypes.DeadLetterConfig{Arn: aws.String(arnOf("sqs", "undelivered-"+n))},
		},
	}
	a.statements[n] = `[
		{"Effect": "Allow", "Action": ["dynamodb:UpdateItem", "dynamodb:GetItem", "dynamodb:ConditionCheckItem"], "Resource": "` + arnOf("dynamodb", "table/"+lockers) + `",
			"Condition": {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["LOCK#` + n + `"]}, "Null": {"dynamodb:LeadingKeys": "false"}}},
		{"Effect": "Allow", "Action": "events:PutEvents", "Resource": "` + arnOf("events", "event-bus/bus") + `",
			"Condition": {"ForAllValues:StringEquals": {"events:source": ["solotick"]}, "Null": {"events:source": "false"}}},
		{"Effect": "Allow", "Action": ["logs:CreateLogStream", "logs:PutLogEvents"], "Resource": "` + arnOf("logs", "log-group:"+j.Logs+":*") + `"},
		{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "` + arnOf("sqs", "failed-"+n) + `"}
	]`
	a.change(n, "", "")
}

// change puts another text into the policy of a job's role.
func (a *account) change(job, old, text string) {
	a.Helper()
	var d iamPolicy
	if err := json.Unmarshal([]byte(strings.Replace(a.statements[job], old, text, 1)), &d); err != nil || !strings.Contains(a.statements[job], old) {
		a.Fatalf("%v, with %s in %s", err, old, a.statements[job])
	}
	a.roles[arnOf("iam", "role/"+job)] = d
}

func (a *account) services() Services {
	return Services{DynamoDB: a.db.Client(), IAM: a, Lambda: a, Scheduler: a, SQS: a, Logs: a, Metrics: a}
}

// check returns what the checks with these names find, all without any.
func (a *account) check(names ...string) []Finding {
	a.Helper()
	s, err := ReadStack(a.Context(), stack, a.manifest, region, a.services())
	if err != nil {
		a.Fatal(err)
	}
	var some []Check
	for _, c := range All() {
		if len(names) == 0 || strings.Contains(strings.Join(names, " "), c.Name) {
			some = append(some, c)
		}
	}
	var found []Finding
	left, err := s.Run(a.Context(), some, func(f Finding) { found = append(found, f) })
	if err != nil || len(left) > 0 {
		a.Fatal(err, left)
	}
	return found
}

// untestable are the checks that no test here can try: one needs credentials that are limited to
// keys, and a test is of no release.
var untestable = map[string]bool{"two-tables": true, "versions": true}

// want fails unless one finding is broken and says this. Others of the same job may not be
// tried for its sake.
func (a *account) want(check, job string, words ...string) {
	a.Helper()
	found := 0
	for _, f := range a.check() {
		switch {
		case f.Check == check && (f.Job == job || a.everywhere(check)):
			found++
			for _, word := range words {
				if f.Result != Broken || !strings.Contains(f.Text(), word) {
					a.Errorf("%s of %q is %s: %q is missing in %s", check, f.Job, f.Result, word, f.Text())
				}
			}
		case f.Result == Broken || f.Result == NotTried && !untestable[f.Check] && f.Job == "" && check != "filters":
			a.Errorf("%s of %q is %s: %s", f.Check, f.Job, f.Result, f.Text())
		}
	}
	if found == 0 {
		a.Errorf("there is no %s of %q", check, job)
	}
}

// everywhere tells the faults that a test plants for all jobs at once.
func (a *account) everywhere(check string) bool {
	return check == "filters" || check == "fires" || check == "metric"
}

// items are those of the lock table.
func (a *account) items() []map[string]types.AttributeValue {
	a.Helper()
	out, err := a.db.Client().Scan(a.Context(), &dynamodb.ScanInput{TableName: aws.String(lockers)})
	if err != nil {
		a.Fatal(err)
	}
	slices.SortFunc(out.Items, func(x, y map[string]types.AttributeValue) int {
		return strings.Compare(x["pk"].(*types.AttributeValueMemberS).Value, y["pk"].(*types.AttributeValueMemberS).Value)
	})
	return out.Items
}

func refused(code string) error {
	return &smithy.GenericAPIError{Code: code, Message: "as the test wants it"}
}

func (a *account) allowed(operation string) error {
	if a.deny[operation] {
		return refused("AccessDeniedException")
	}
	return nil
}

func (a *account) SimulatePrincipalPolicy(_ context.Context, in *iam.SimulatePrincipalPolicyInput, _ ...func(*iam.Options)) (*iam.SimulatePrincipalPolicyOutput, error) {
	role, known := a.roles[*in.PolicySourceArn]
	if !known {
		return nil, refused("NoSuchEntity")
	}
	out := &iam.SimulatePrincipalPolicyOutput{}
	for _, action := range in.ActionNames {
		r := iamRequest{Action: action, Resource: in.ResourceArns[0], Context: map[string][]string{}}
		for _, e := range in.ContextEntries {
			r.Context[*e.ContextKeyName] = e.ContextKeyValues
		}
		may, err := role.allows(r)
		if err != nil {
			return nil, err
		}
		decision := iamtypes.PolicyEvaluationDecisionTypeImplicitDeny
		if may {
			decision = iamtypes.PolicyEvaluationDecisionTypeAllowed
		}
		out.EvaluationResults = append(out.EvaluationResults, iamtypes.EvaluationResult{EvalActionName: &action, EvalDecision: decision})
	}
	return out, a.allowed("SimulatePrincipalPolicy")
}

func (a *account) GetFunctionConfiguration(_ context.Context, in *lambda.GetFunctionConfigurationInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	if f := a.functions[*in.FunctionName]; f != nil {
		return f, a.allowed("GetFunctionConfiguration")
	}
	return nil, refused("ResourceNotFoundException")
}

func (a *account) GetFunctionEventInvokeConfig(_ context.Context, in *lambda.GetFunctionEventInvokeConfigInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionEventInvokeConfigOutput, error) {
	if c := a.onFailure[*in.FunctionName]; c != nil {
		return c, a.allowed("GetFunctionEventInvokeConfig")
	}
	return nil, refused("ResourceNotFoundException")
}

func (a *account) GetSchedule(_ context.Context, in *scheduler.GetScheduleInput, _ ...func(*scheduler.Options)) (*scheduler.GetScheduleOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.schedules[*in.Name]; s != nil {
		return s, a.allowed("GetSchedule")
	}
	return nil, refused("ResourceNotFoundException")
}

func (a *account) GetQueueAttributes(_ context.Context, in *sqs.GetQueueAttributesInput, _ ...func(*sqs.Options)) (*sqs.GetQueueAttributesOutput, error) {
	if !a.queues[*in.QueueUrl] {
		return nil, refused("QueueDoesNotExist")
	}
	return &sqs.GetQueueAttributesOutput{}, a.allowed("GetQueueAttributes")
}
