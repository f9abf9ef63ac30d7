package cdk_test

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestScheduleDeliversTicks(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{FlexibleWindow: 10 * time.Minute})
	w.has("AWS::Scheduler::Schedule", map[string]any{
		"ScheduleExpression": "cron(0 2 * * ? *)", "ScheduleExpressionTimezone": "Europe/Berlin", "State": "ENABLED",
		"FlexibleTimeWindow": map[string]any{"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 10},
		"Target": assertions.Match_ObjectLike(&map[string]any{
			"RetryPolicy":      map[string]any{"MaximumEventAgeInSeconds": 7200, "MaximumRetryAttempts": 2},
			"DeadLetterConfig": assertions.Match_AnyValue(),
		}),
	})
	// Only schedules in this account can assume the role.
	w.has("AWS::IAM::Role", map[string]any{"AssumeRolePolicyDocument": assertions.Match_ObjectLike(&map[string]any{"Statement": []any{map[string]any{
		"Action": "sts:AssumeRole", "Effect": "Allow", "Principal": map[string]any{"Service": "scheduler.amazonaws.com"},
		"Condition": map[string]any{"StringEquals": map[string]any{"aws:SourceAccount": map[string]any{"Ref": "AWS::AccountId"}, "aws:SourceArn": assertions.Match_AnyValue()}},
	}}})})
	for _, s := range w.resources("AWS::Scheduler::Schedule") {
		target := s["Properties"].(map[string]any)["Target"].(map[string]any)
		var input, want map[string]string
		if err := json.Unmarshal([]byte(target["Input"].(string)), &input); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(events.ScheduleInput), &want); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(input, want) || strings.Contains(target["Input"].(string), `\u003c`) {
			t.Errorf("the schedule's input is %s, want %s", target["Input"], events.ScheduleInput)
		}
	}
}

func TestFunctionFollowsSpec(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{Environment: map[string]string{"MINE": "1"}})
	w.has("AWS::Lambda::Function", map[string]any{
		"Runtime": "provided.al2023", "Architectures": []any{"arm64"}, "Handler": "bootstrap", "MemorySize": 256, "Timeout": 300,
		"LoggingConfig":                assertions.Match_ObjectLike(&map[string]any{"LogFormat": "JSON", "LogGroup": assertions.Match_AnyValue()}),
		"ReservedConcurrentExecutions": assertions.Match_Absent(),
		"Environment": map[string]any{"Variables": assertions.Match_ObjectLike(&map[string]any{
			"MINE": "1", "SOLOTICK_LOCK_PARTITION_KEY": "pk", "SOLOTICK_LOCK_SORT_KEY": "sk", "SOLOTICK_LOCK_TTL_ATTRIBUTE": "expires",
		})},
	})
	w.has("AWS::Lambda::EventInvokeConfig", map[string]any{
		"MaximumEventAgeInSeconds": 7200, "MaximumRetryAttempts": 1,
		"DestinationConfig": map[string]any{"OnFailure": assertions.Match_AnyValue()},
	})
	w.has("AWS::Logs::LogGroup", map[string]any{"RetentionInDays": 90, "LogGroupName": assertions.Match_Absent()})
	w.template().ResourceCountIs(jsii.String("AWS::SQS::Queue"), jsii.Number(2))
	w.template().AllResourcesProperties(jsii.String("AWS::SQS::Queue"), map[string]any{"MessageRetentionPeriod": 1209600})
}

func TestJobNeedsOnlyNameAndSchedule(t *testing.T) {
	w := newWorld(t)
	complete := job.Spec{Name: "reminder", Schedule: "rate(1 hour)"}
	if j := w.job(cdk.SingletonJobProps{Spec: complete}); j.Spec.Timeout != 5*time.Minute || j.Spec.Lease != 30*time.Second {
		t.Errorf("deployed with %+v", j.Spec)
	}
	w.has("AWS::Lambda::Function", map[string]any{"Timeout": 300})
	minutes := awslambda.NewFunction(w.stack, jsii.String("Two"), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PROVIDED_AL2023(), Handler: jsii.String("bootstrap"), Code: awslambda.Code_FromAsset(jsii.String(w.code), nil),
		Timeout: awscdk.Duration_Minutes(jsii.Number(2)),
	})
	complete.Name = "count"
	if j := w.job(cdk.SingletonJobProps{Spec: complete, Function: minutes}); j.Spec.Timeout != 2*time.Minute {
		t.Errorf("with a function of 2 minutes: %+v", j.Spec)
	}
}

// statements returns the policy statements of the function's role.
func statements(w *world) []map[string]any {
	w.Helper()
	var all []map[string]any
	for id, p := range w.resources("AWS::IAM::Policy") {
		if !strings.HasPrefix(id, "reportRole") && !strings.HasPrefix(id, "nightlyreportRole") {
			continue
		}
		document := p["Properties"].(map[string]any)["PolicyDocument"].(map[string]any)
		for _, s := range document["Statement"].([]any) {
			all = append(all, s.(map[string]any))
		}
	}
	return all
}

func TestJobRoleHasLeastPrivilege(t *testing.T) {
	w := newWorld(t)
	bus := awsevents.NewEventBus(w.stack, jsii.String("Bus"), nil)
	w.job(cdk.SingletonJobProps{Bus: bus})
	got := map[string]any{}
	for _, s := range statements(w) {
		actions, several := s["Action"].([]any)
		if !several {
			actions = []any{s["Action"]}
		}
		var names []string
		for _, a := range actions {
			names = append(names, a.(string))
		}
		slices.Sort(names)
		got[strings.Join(names, " ")] = s["Condition"]
		if s["Effect"] != "Allow" || s["Resource"] == "*" {
			t.Errorf("statement %+v", s)
		}
	}
	want := map[string]any{
		"logs:CreateLogStream logs:PutLogEvents":                 nil,
		"sqs:GetQueueAttributes sqs:GetQueueUrl sqs:SendMessage": nil, // the queue of failed ticks
		"dynamodb:ConditionCheckItem dynamodb:GetItem dynamodb:UpdateItem": map[string]any{
			"ForAllValues:StringEquals": map[string]any{"dynamodb:LeadingKeys": []any{"LOCK#report"}}, "Null": map[string]any{"dynamodb:LeadingKeys": "false"},
		},
		"events:PutEvents": map[string]any{
			"ForAllValues:StringEquals": map[string]any{"events:source": []any{"solotick"}}, "Null": map[string]any{"events:source": "false"},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("role permissions = %+v\nwant %+v", got, want)
	}
}

func TestDocumentedPolicyMatchesConstruct(t *testing.T) {
	text, err := os.ReadFile("../../docs/permissions.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "<!-- compared with the construct by infra/cdk -->\n```json\n")
	copied, _, found := strings.Cut(rest, "```")
	var document struct{ Statement []map[string]any }
	if err := json.Unmarshal([]byte(copied), &document); err != nil || !found {
		t.Fatalf("no policy in docs/permissions.md: %v", err)
	}
	w := newWorld(t)
	s := spec
	s.Name = "nightly-report"
	w.job(cdk.SingletonJobProps{Spec: s, Bus: awsevents.NewEventBus(w.stack, jsii.String("Bus"), nil)})
	var made []map[string]any
	for _, s := range statements(w) {
		if s["Condition"] != nil { // skip the statements for the log group and the queue
			made = append(made, s)
		}
	}
	for _, list := range [][]map[string]any{document.Statement, made} {
		for _, s := range list {
			delete(s, "Resource")
		}
	}
	if !reflect.DeepEqual(document.Statement, made) {
		t.Errorf("policy in docs/permissions.md = %v\nwant the construct's policy %v", document.Statement, made)
	}
}

func TestJobUsesExistingFunction(t *testing.T) {
	w := newWorld(t)
	mine := awslambda.NewFunction(w.stack, jsii.String("Mine"), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PROVIDED_AL2023(), Handler: jsii.String("bootstrap"), Code: awslambda.Code_FromAsset(jsii.String(w.code), nil),
		Timeout: awscdk.Duration_Minutes(jsii.Number(5)), Architecture: awslambda.Architecture_X86_64(),
	})
	j := w.job(cdk.SingletonJobProps{Function: mine})
	w.template().ResourceCountIs(jsii.String("AWS::Lambda::Function"), jsii.Number(1))
	w.has("AWS::Lambda::Function", map[string]any{
		"Architectures": []any{"x86_64"},
		"Environment":   map[string]any{"Variables": assertions.Match_ObjectLike(&map[string]any{"SOLOTICK_LOCK_TABLE": assertions.Match_AnyValue()})},
	})
	w.has("AWS::Lambda::EventInvokeConfig", map[string]any{"MaximumEventAgeInSeconds": 7200, "MaximumRetryAttempts": 1})
	if j.Logs != nil || j.Function != mine {
		t.Errorf("logs %v, function %v", j.Logs, j.Function)
	}
}

func TestRuntimePanicIncludesStackTrace(t *testing.T) {
	var none []int
	at := 3
	err := cdk.RecoverError(func() { none[at]++ })
	if err == nil || !strings.Contains(err.Error(), `cdk: New "it": runtime error: index out of range`) || !strings.Contains(err.Error(), "job_test.go") {
		t.Error(err)
	}
}

// Suspicious settings produce warnings instead of errors. Otherwise a schedule that has expired
// would block every update of its stack.
func TestSuspiciousSettingsWarn(t *testing.T) {
	w := newWorld(t)
	for name, test := range map[string]struct {
		spec job.Spec
		want string
	}{
		"once":    {job.Spec{Schedule: "at(2022-12-31T23:59:59)"}, "2022-12-31T23:59:59Z"},
		"monthly": {job.Spec{Schedule: "cron(0 0 1 * ? *)", ExpectedInterval: 25 * time.Hour}, "ExpectedInterval is 25h, but up to 744h"},
		"short":   {job.Spec{Schedule: "rate(1 hour)", Lease: 5 * time.Second}, "stalled transaction"},
		"winter":  {job.Spec{Schedule: "cron(0 0 1 NOV-FEB ? *)"}, ""},
	} {
		test.spec.Name = name
		j := w.job(cdk.SingletonJobProps{Spec: test.spec})
		warnings := assertions.Annotations_FromStack(w.stack).FindWarning(jsii.String("/stack/"+name), assertions.Match_StringLikeRegexp(jsii.String(test.want)))
		if test.want == "" { // an empty pattern matches every warning
			if len(*warnings) > 0 || j.Spec.ExpectedInterval != 274*24*time.Hour {
				t.Errorf("%s: %d warnings, expected interval %s", name, len(*warnings), j.Spec.ExpectedInterval)
			}
			continue
		}
		if len(*warnings) != 1 {
			t.Errorf("%s: got %d warnings that match %q, want 1", name, len(*warnings), test.want)
		}
	}
}

func TestNewSingletonJobRejectsInvalidProps(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{})
	with := func(change func(*job.Spec)) job.Spec { s := spec; s.Name = "other"; change(&s); return s }
	short := awslambda.NewFunction(w.stack, jsii.String("Short"), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PROVIDED_AL2023(), Handler: jsii.String("bootstrap"), Code: awslambda.Code_FromAsset(jsii.String(w.code), nil),
	})
	ok := with(func(*job.Spec) {})
	for _, test := range []struct {
		name  string
		props *cdk.SingletonJobProps
	}{
		{"nil props", nil},
		{"nothing set", &cdk.SingletonJobProps{}},
		{"no schedule", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.Schedule = "" }), Locks: w.locks, Code: w.code}},
		{"function timeout too short", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.Timeout = 0 }), Locks: w.locks, Function: short}},
		{"timeout too short for a takeover", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.Timeout = 40 * time.Second }), Locks: w.locks, Code: w.code}},
		{"unknown time zone", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.TimeZone = "Europe/Atlantis" }), Locks: w.locks, Code: w.code}},
		{"never due", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.Schedule = "cron(0 2 31 2 ? *)" }), Locks: w.locks, Code: w.code}},
		{"schedule too frequent for supersede", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) {
			s.Schedule, s.Policy, s.Lease, s.Timeout = "cron(* * * * ? *)", job.Supersede, 4*time.Minute, 10*time.Minute
		}), Locks: w.locks, Code: w.code}},
		{"MaxAge too short", &cdk.SingletonJobProps{Spec: with(func(s *job.Spec) { s.MaxAge = 30 * time.Second }), Locks: w.locks, Code: w.code}},
		{"neither code nor function", &cdk.SingletonJobProps{Spec: ok, Locks: w.locks}},
		{"both code and function", &cdk.SingletonJobProps{Spec: ok, Locks: w.locks, Code: w.code, Function: short}},
		{"timeout mismatch", &cdk.SingletonJobProps{Spec: ok, Locks: w.locks, Function: short}},
		{"window not in whole minutes", &cdk.SingletonJobProps{Spec: ok, Locks: w.locks, Code: w.code, FlexibleWindow: time.Second}},
		{"window as long as MaxAge", &cdk.SingletonJobProps{Spec: ok, Locks: w.locks, Code: w.code, FlexibleWindow: 2 * time.Hour}},
		{"duplicate name", &cdk.SingletonJobProps{Spec: spec, Locks: w.locks, Code: w.code}},
	} {
		j, err := cdk.NewSingletonJob(w.stack, "invalid", test.props)
		golden.Error(t, err, test.name)
		if j != nil {
			t.Errorf("%s: got a job, want nil", test.name)
		}
	}
	_, err := cdk.NewSingletonJob(nil, "x", nil)
	golden.Error(t, err, "no scope")
	_, err = cdk.NewSingletonJob(w.stack, "", nil)
	golden.Error(t, err, "no ID")
}
