package check

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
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
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	region    = "us-east-1"
	accountID = "000000000000" // the account ID in locktest
	prefix    = "arn:aws:%s:" + region + ":" + accountID + ":%s"
	queues    = "https://sqs." + region + ".amazonaws.com/" + accountID + "/"
	stack     = "shop"
	lockTable = "locks"
)

func arnOf(service, resource string) string { return fmt.Sprintf(prefix, service, resource) }

// account is a fake AWS account with a correctly deployed stack. Tests modify it to inject
// faults.
type account struct {
	*testing.T
	db         *locktest.DB
	manifest   manifest.Manifest
	roles      map[string]iamPolicy // by ARN
	statements map[string]string    // original role policies, by job
	functions  map[string]*lambda.GetFunctionConfigurationOutput
	onFailure  map[string]*lambda.GetFunctionEventInvokeConfigOutput
	queues     map[string]bool // by URL
	deny       map[string]bool // operations that are not allowed

	scp       func(keys map[string][]string) bool // service control policy; nil allows everything
	publisher singleton.Publisher

	handlers map[string]singleton.Work // by function; the default returns immediately
	alarms   []metrictypes.MetricAlarm
	topics   map[string]fakeTopic // by ARN

	crash        string // name of a function that fails during init
	detectsLoops string // name of a function with RecursiveLoop set to Terminate
	rule         rule   // the observer's EventBridge rule

	mu        sync.Mutex
	logs      map[string][]logtypes.FilteredLogEvent // by group
	runs      int
	schedules map[string]*scheduler.GetScheduleOutput

	simulatorPage int // 0 means no limit
}

func newAccount(t *testing.T) *account {
	t.Helper()
	a := &account{
		T: t, db: locktest.New(), roles: map[string]iamPolicy{}, statements: map[string]string{}, functions: map[string]*lambda.GetFunctionConfigurationOutput{},
		onFailure: map[string]*lambda.GetFunctionEventInvokeConfigOutput{}, handlers: map[string]singleton.Work{}, queues: map[string]bool{}, deny: map[string]bool{},
		schedules: map[string]*scheduler.GetScheduleOutput{}, logs: map[string][]logtypes.FilteredLogEvent{},
		manifest: manifest.Manifest{Table: manifest.Table{Name: lockTable, PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"}, Bus: "bus"},
	}
	if err := locktest.CreateTable(t.Context(), a.db.Client(), lockTable, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	a.setTTL(true)
	a.alarms = []metrictypes.MetricAlarm{{AlarmName: aws.String("failed"), Namespace: aws.String("Solotick/" + stack), AlarmActions: []string{alarmTopic}, ActionsEnabled: aws.Bool(true), StateValue: metrictypes.StateValueOk}}
	a.topics = map[string]fakeTopic{alarmTopic: subscribed(confirmed)}
	a.add(job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", TimeZone: "Europe/Berlin", Lease: 30 * time.Second, Timeout: 5 * time.Minute, Retries: 1})
	a.add(job.Spec{Name: "sweeper", Schedule: "rate(5 minutes)", Lease: 30 * time.Second, Timeout: time.Minute, Retries: 2})
	a.complete("report")
	a.complete("sweeper")
	time.Sleep(time.Hour)
	return a
}

// inAccount runs a subtest with a new account, in virtual time.
func inAccount(t *testing.T, name string, test func(*account)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(newAccount(t)) })
	})
}

// setTTL enables or disables TTL on the lock table.
func (a *account) setTTL(on bool) {
	a.Helper()
	_, err := a.db.Client().UpdateTimeToLive(a.Context(), &dynamodb.UpdateTimeToLiveInput{
		TableName: aws.String(lockTable), TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: aws.String("expires"), Enabled: &on},
	})
	if err != nil {
		a.Fatal(err)
	}
}

// add adds a correctly deployed job to the fake account.
func (a *account) add(s job.Spec) {
	n := s.Name
	j := manifest.Job{Spec: s, Language: map[string]string{"report": "Python"}[n], Function: "f-" + n, Schedule: "s-" + n, Logs: "/logs/" + n, Failed: queues + "failed-" + n, Undelivered: queues + "undelivered-" + n}
	a.manifest.Jobs = append(a.manifest.Jobs, j)
	a.queues[j.Failed], a.queues[j.Undelivered] = true, true
	env := map[string]string{"SOLOTICK_LOCK_TABLE": lockTable, "SOLOTICK_EVENT_BUS": "bus"}
	if j.Language != "" {
		env["AWS_LAMBDA_EXEC_WRAPPER"], env[describe.Spec] = "/opt/solotick", describe.WriteSpec(s)
	}
	a.functions[j.Function] = &lambda.GetFunctionConfigurationOutput{
		Role: aws.String(arnOf("iam", "role/"+n)), Timeout: aws.Int32(int32(s.Timeout.Seconds())), Environment: &lambdatypes.EnvironmentResponse{Variables: env},
	}
	a.onFailure[j.Function+":$LATEST"] = &lambda.GetFunctionEventInvokeConfigOutput{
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
		{"Effect": "Allow", "Action": ["dynamodb:UpdateItem", "dynamodb:GetItem", "dynamodb:ConditionCheckItem"], "Resource": "` + arnOf("dynamodb", "table/"+lockTable) + `",
			"Condition": {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["LOCK#` + n + `"]}, "Null": {"dynamodb:LeadingKeys": "false"}}},
		{"Effect": "Allow", "Action": "events:PutEvents", "Resource": "` + arnOf("events", "event-bus/bus") + `",
			"Condition": {"ForAllValues:StringEquals": {"events:source": ["solotick"]}, "Null": {"events:source": "false"}}},
		{"Effect": "Allow", "Action": ["logs:CreateLogStream", "logs:PutLogEvents"], "Resource": "` + arnOf("logs", "log-group:"+j.Logs+":*") + `"},
		{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "` + arnOf("sqs", "failed-"+n) + `"}
	]`
	a.change(n, "", "")
}

// change replaces a substring in the policy of a job's role.
func (a *account) change(job, old, text string) {
	a.Helper()
	var d iamPolicy
	if err := json.Unmarshal([]byte(strings.Replace(a.statements[job], old, text, 1)), &d); err != nil || !strings.Contains(a.statements[job], old) {
		a.Fatalf("%v, with %s in %s", err, old, a.statements[job])
	}
	a.roles[arnOf("iam", "role/"+job)] = d
}

func (a *account) services() Services {
	return Services{DynamoDB: a.db.Client(), IAM: a, Lambda: a, Scheduler: a, Rules: &a.rule, SQS: a, SNS: a, Logs: a, Metrics: a}
}

// check runs the named checks, or all checks if names is empty.
func (a *account) check(names ...string) []Finding {
	a.Helper()
	return a.checkWith(a.services(), names...)
}

func (a *account) checkWith(services Services, names ...string) []Finding {
	a.Helper()
	return a.runChecks(a.readStack(services), names...)
}

func (a *account) readStack(services Services) *Stack {
	a.Helper()
	s, err := ReadStack(a.Context(), stack, a.manifest, region, services)
	if err != nil {
		a.Fatal(err)
	}
	return s
}

func (a *account) runChecks(s *Stack, names ...string) []Finding {
	a.Helper()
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

// untestable lists the checks that are always skipped in these tests. They need either credentials
// restricted by dynamodb:LeadingKeys or a release build.
var untestable = map[string]bool{"two-tables": true, "versions": true}

// want runs all checks. The named check must fail with a message that contains the given words, and
// no other check may fail.
func (a *account) want(check, job string, words ...string) {
	a.Helper()
	failsForAllJobs := check == "fires"
	found := 0
	for _, f := range a.check() {
		switch {
		case f.Check == check && (f.Job == job || failsForAllJobs):
			found++
			for _, word := range words {
				if f.Result != Broken || !strings.Contains(f.Text(), word) {
					a.Errorf("%s of %q: got %s (%s), want broken with %q", check, f.Job, f.Result, f.Text(), word)
				}
			}
		case f.Result == Broken || f.Result == NotTried && !untestable[f.Check] && f.Job == "":
			a.Errorf("%s of %q is %s: %s", f.Check, f.Job, f.Result, f.Text())
		}
	}
	if found == 0 {
		a.Errorf("got no %s finding for %q", check, job)
	}
}

// items returns the lock table's items, sorted by key.
func (a *account) items() []map[string]types.AttributeValue {
	a.Helper()
	out, err := a.db.Client().Scan(a.Context(), &dynamodb.ScanInput{TableName: aws.String(lockTable)})
	if err != nil {
		a.Fatal(err)
	}
	slices.SortFunc(out.Items, func(x, y map[string]types.AttributeValue) int {
		return strings.Compare(x["pk"].(*types.AttributeValueMemberS).Value, y["pk"].(*types.AttributeValueMemberS).Value)
	})
	return out.Items
}

func apiError(code string) error {
	return &smithy.GenericAPIError{Code: code, Message: "injected error"}
}

func (a *account) allowed(operation string) error {
	if a.deny[operation] {
		return apiError("AccessDeniedException")
	}
	return nil
}

func (a *account) SimulatePrincipalPolicy(_ context.Context, in *iam.SimulatePrincipalPolicyInput, _ ...func(*iam.Options)) (*iam.SimulatePrincipalPolicyOutput, error) {
	role, known := a.roles[*in.PolicySourceArn]
	if !known {
		return nil, apiError("NoSuchEntity")
	}
	out := &iam.SimulatePrincipalPolicyOutput{}
	for i, action := range in.ActionNames {
		// IAM can truncate any response. This fake returns a.simulatorPage results at a time.
		if start, _ := strconv.Atoi(aws.ToString(in.Marker)); i < start {
			continue
		} else if a.simulatorPage > 0 && i == start+a.simulatorPage {
			out.IsTruncated = true
			out.Marker = aws.String(strconv.Itoa(i))
			break
		}

		r := iamRequest{Action: action, Resource: in.ResourceArns[0], Context: map[string][]string{}}
		for _, e := range in.ContextEntries {
			r.Context[*e.ContextKeyName] = e.ContextKeyValues
		}
		may, err := role.allows(r)
		if err != nil {
			return nil, err
		}
		decision := iamtypes.PolicyEvaluationDecisionTypeImplicitDeny
		if may && !strings.Contains(r.Resource, ":log-stream:") { // IAM's simulator reportedly denies every log stream
			decision = iamtypes.PolicyEvaluationDecisionTypeAllowed
		}
		organization := &iamtypes.OrganizationsDecisionDetail{AllowedByOrganizations: a.scp == nil || a.scp(r.Context)}
		if !organization.AllowedByOrganizations {
			decision = iamtypes.PolicyEvaluationDecisionTypeExplicitDeny
		}
		out.EvaluationResults = append(out.EvaluationResults, iamtypes.EvaluationResult{EvalActionName: &action, EvalDecision: decision, OrganizationsDecisionDetail: organization})
	}
	return out, a.allowed("SimulatePrincipalPolicy")
}

func (a *account) GetFunctionConfiguration(_ context.Context, in *lambda.GetFunctionConfigurationInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	name := *in.FunctionName
	if in.Qualifier != nil {
		name += ":" + *in.Qualifier
	}
	if f := a.functions[name]; f != nil {
		return f, a.allowed("GetFunctionConfiguration")
	}
	return nil, &lambdatypes.ResourceNotFoundException{Message: aws.String("injected error")}
}

func (a *account) GetFunctionEventInvokeConfig(_ context.Context, in *lambda.GetFunctionEventInvokeConfigInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionEventInvokeConfigOutput, error) {
	if c := a.onFailure[*in.FunctionName+":"+*in.Qualifier]; c != nil {
		return c, a.allowed("GetFunctionEventInvokeConfig")
	}
	return nil, apiError("ResourceNotFoundException")
}

func (a *account) GetSchedule(_ context.Context, in *scheduler.GetScheduleInput, _ ...func(*scheduler.Options)) (*scheduler.GetScheduleOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.schedules[*in.Name]; s != nil {
		return s, a.allowed("GetSchedule")
	}
	return nil, apiError("ResourceNotFoundException")
}

func (a *account) GetQueueAttributes(_ context.Context, in *sqs.GetQueueAttributesInput, _ ...func(*sqs.Options)) (*sqs.GetQueueAttributesOutput, error) {
	if !a.queues[*in.QueueUrl] {
		return nil, apiError("QueueDoesNotExist")
	}
	return &sqs.GetQueueAttributesOutput{}, a.allowed("GetQueueAttributes")
}
