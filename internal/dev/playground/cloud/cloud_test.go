package cloud

import (
	"encoding/base64"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	awslambda "github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/lambda"
)

// newAccount returns an account with a function that always fails, and an SDK configuration for
// that account.
func newAccount(t *testing.T, rule func([]byte)) (*Account, aws.Config) {
	t.Helper()
	bootstrap := filepath.Join(t.TempDir(), "bootstrap")
	if err := os.WriteFile(bootstrap, []byte("#!/bin/sh\necho no table\nexit 3\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	functions := lambda.New(lambda.Options{})
	t.Cleanup(func() { functions.Close() })
	if err := functions.Create(lambda.Function{Name: "job", Bootstrap: bootstrap}); err != nil {
		t.Fatal(err)
	}
	is := manifest.Manifest{Bus: "ours", Jobs: []manifest.Job{{Function: "job", Failed: "http://x/failed", Undelivered: "http://x/undelivered"}}}
	a := &Account{Lambda: functions, Stack: "local", Rule: rule, Manifest: func() manifest.Manifest { return is }}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	return a, aws.Config{
		Region: "us-east-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
		APIOptions: []func(*middleware.Stack) error{httpclient.PlainBodies},
	}
}

func TestParametersDescribeStack(t *testing.T) {
	a, config := newAccount(t, nil)
	is := a.Manifest()
	is.Table.Name = "locks"
	a.Manifest = func() manifest.Manifest { return is }
	read := func(path string) (all []manifest.Parameter) {
		out, err := ssm.NewFromConfig(config).GetParametersByPath(t.Context(), &ssm.GetParametersByPathInput{Path: &path})
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range out.Parameters {
			all = append(all, manifest.Parameter{Name: *p.Name, Value: *p.Value})
		}
		return all
	}
	if m, err := manifest.Read(read(manifest.Path("local"))); err != nil || !reflect.DeepEqual(m, is) {
		t.Errorf("%+v, %v", m, err)
	}
	if all := read(manifest.Root); len(all) != 1 {
		t.Errorf("parameters under the root path: %v", all)
	}
	if all := read(manifest.Path("loc")); len(all) != 0 {
		t.Errorf("parameters of another stack: %v", all)
	}
}

func TestPutEventsDeliversToRule(t *testing.T) {
	var delivered [][]byte
	_, config := newAccount(t, func(event []byte) { delivered = append(delivered, event) })
	client := func() bus.Client { return eventbridge.NewFromConfig(config) }
	at := time.UnixMilli(1_800_000_000_000).UTC()
	for _, name := range []string{"another", "ours"} {
		b, err := bus.New(name, client)
		if err != nil {
			t.Fatal(err)
		}
		if err := b.Publish(t.Context(), events.Gap{Header: events.Header{Job: name, At: at}, From: at.Add(-time.Hour), To: at}); err != nil {
			t.Fatal(err)
		}
	}
	if len(delivered) != 1 {
		t.Fatalf("%d events reached the rule, want only the event for our bus", len(delivered))
	}
	if e, err := events.DecodeOutbound(delivered[0]); err != nil || e.Detail.About().Job != "ours" || !e.Time.Equal(at) {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestInvokeReportsErrorAndLog(t *testing.T) {
	_, config := newAccount(t, nil)
	client := awslambda.NewFromConfig(config)
	out, err := client.Invoke(t.Context(), &awslambda.InvokeInput{FunctionName: aws.String("job"), Payload: []byte(`{}`), LogType: lambdatypes.LogTypeTail})
	if err != nil || aws.ToString(out.LogResult) != base64.StdEncoding.EncodeToString([]byte("no table\n")) || aws.ToString(out.FunctionError) == "" || !strings.Contains(string(out.Payload), "exit status 3") {
		t.Errorf("%+v, %v", out, err)
	}
	if _, err := client.Invoke(t.Context(), &awslambda.InvokeInput{FunctionName: aws.String("nobody")}); err == nil || !strings.Contains(err.Error(), "ResourceNotFoundException") {
		t.Errorf("an unknown function: %v", err)
	}
}

func TestInvokeQueuesEvent(t *testing.T) {
	a, config := newAccount(t, nil)
	functions, is := a.Lambda.(*lambda.Service)
	if !is {
		t.Fatalf("%T", a.Lambda)
	}
	invoke := func(name, payload string) (*awslambda.InvokeOutput, error) {
		return awslambda.NewFromConfig(config).Invoke(t.Context(), &awslambda.InvokeInput{FunctionName: &name, Payload: []byte(payload), InvocationType: lambdatypes.InvocationTypeEvent})
	}
	for i, name := range []string{"job", "job:$LATEST", "000000000000:function:job", arn("lambda", "function:job"), arn("lambda", "function:job:$LATEST")} {
		payload := `"` + name + `"`
		if out, err := invoke(name, payload); err != nil || out.StatusCode != 202 || len(out.Payload) != 0 {
			t.Fatalf("%s: %+v, %v", name, out, err)
		}
		if err := functions.Idle(t.Context()); err != nil {
			t.Fatal(err)
		}
		if letters := functions.DeadLetters("job"); len(letters) != i+1 || string(letters[i].Payload) != payload {
			t.Fatalf("%s: the failing function received %+v", name, letters)
		}
	}
	for _, c := range [][3]string{{"nobody", "{}", "ResourceNotFoundException"}, {"job", "{", "InvalidRequestContentException"}} {
		_, err := invoke(c[0], c[1])
		if api, is := errors.AsType[smithy.APIError](err); !is || api.ErrorCode() != c[2] {
			t.Errorf("%q: got %v", c, err)
		}
	}
}

// A received message stays hidden until its visibility is reset.
func TestReceiveDeadLetters(t *testing.T) {
	a, config := newAccount(t, nil)
	client := sqs.NewFromConfig(config)
	functions, is := a.Lambda.(*lambda.Service)
	if !is {
		t.Fatalf("%T", a.Lambda)
	}
	for range 2 {
		if _, err := functions.InvokeAsync("job", []byte(`{"tick":"2026-12-01T02:00:00Z"}`), 1); err != nil {
			t.Fatal(err)
		}
	}
	if err := functions.Idle(t.Context()); err != nil {
		t.Fatal(err)
	}
	receive := func(url string) []sqstypes.Message {
		out, err := client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url, MaxNumberOfMessages: 10})
		if err != nil {
			t.Fatal(err)
		}
		return out.Messages
	}
	letters := receive("http://x/failed")
	if len(letters) != 2 || !strings.Contains(*letters[0].Body, `"condition":"RetriesExhausted"`) || !strings.Contains(*letters[0].Body, `"requestPayload":{"tick":"2026-12-01T02:00:00Z"}`) {
		t.Fatalf("%+v", letters)
	}
	if again := receive("http://x/failed"); len(again) != 0 {
		t.Errorf("%d messages were received twice", len(again))
	}
	if _, err := client.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{QueueUrl: aws.String("http://x/failed"), Entries: []sqstypes.ChangeMessageVisibilityBatchRequestEntry{{Id: aws.String("0"), ReceiptHandle: letters[0].ReceiptHandle}}}); err != nil {
		t.Fatal(err)
	}
	if again := receive("http://x/failed"); len(again) != 1 {
		t.Errorf("%d messages are visible again, want 1", len(again))
	}
	if none := receive("http://x/undelivered"); len(none) != 0 {
		t.Errorf("%+v", none)
	}
	if _, err := client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: aws.String("http://x/other")}); err == nil || !strings.Contains(err.Error(), "no queue") {
		t.Errorf("another queue: %v", err)
	}
}

// `solotick why` suggests purging the queue. Messages sent after the purge must be kept.
func TestPurgeDeadLetters(t *testing.T) {
	a, config := newAccount(t, nil)
	client, queue := sqs.NewFromConfig(config), aws.String("http://x/failed")
	functions, is := a.Lambda.(*lambda.Service)
	if !is {
		t.Fatalf("%T", a.Lambda)
	}
	for range 2 {
		if _, err := functions.InvokeAsync("job", nil, 1); err != nil {
			t.Fatal(err)
		}
		if err := functions.Idle(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"1", "0"} {
			out, err := client.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: queue})
			if err != nil || out.Attributes["ApproximateNumberOfMessages"] != want {
				t.Errorf("%+v, %v, want %s", out, err, want)
			}
			if _, err := client.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: queue}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, err := client.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: aws.String("http://x/other")}); err == nil || !strings.Contains(err.Error(), "no queue") {
		t.Errorf("another queue: %v", err)
	}
}

// Both signed and unsigned requests must work. `solotick check` signs its request, but
// `solotick why` suggests a command that does not.
func TestGetSchedule(t *testing.T) {
	a, config := newAccount(t, nil)
	is := a.Manifest()
	is.Jobs[0].Schedule, is.Jobs[0].Spec.Schedule, is.Jobs[0].Disabled = "job-due", "rate(5 minutes)", true
	a.Manifest = func() manifest.Manifest { return is }
	for _, signer := range []aws.CredentialsProvider{config.Credentials, aws.AnonymousCredentials{}} {
		config.Credentials = signer
		client := scheduler.NewFromConfig(config)
		out, err := client.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: aws.String("job-due")})
		if err != nil || out.State != schedulertypes.ScheduleStateDisabled || aws.ToString(out.ScheduleExpression) != "rate(5 minutes)" || aws.ToString(out.Target.Input) != events.ScheduleInput {
			t.Errorf("%+v, %v", out, err)
		}
		_, err = client.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: aws.String("other")})
		if _, missing := errors.AsType[*schedulertypes.ResourceNotFoundException](err); !missing {
			t.Errorf("unknown schedule: %v", err)
		}
	}
}

// The CloudWatch client expects CBOR responses instead of JSON or XML.
func TestCloudWatchRejectionNamesService(t *testing.T) {
	_, config := newAccount(t, nil)
	_, err := cloudwatch.NewFromConfig(config).DescribeAlarms(t.Context(), &cloudwatch.DescribeAlarmsInput{})
	if api, is := errors.AsType[smithy.APIError](err); !is || api.ErrorCode() != "NotPlayedHere" || !strings.Contains(api.ErrorMessage(), "AWS_ENDPOINT_URL_CLOUDWATCH=") {
		t.Errorf("%v", err)
	}
}
