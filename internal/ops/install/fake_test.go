package install

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	cfn "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	tabletypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	owner    = "111122223333"
	probeARN = "arn:aws:lambda:eu-west-1:" + owner + ":function:probe"
)

// fake is a fake AWS account that intercepts SDK calls before they are serialized. Its
// CloudFormation operations take time on the test's virtual clock.
type fake struct {
	*testing.T
	account *Account
	stacks  map[string]*fakeStack
	bucket  bool
	created int

	stale    string                  // the next reads after a change: 's' returns the previous state, and 'c' the current state
	reads    int                     // since the last change
	previous map[string]*types.Stack // the state before the last change, by name

	allows     func(key string) bool // IAM's decision for the probe function
	onCall     func()
	fail       func(input any) error // injects an error after a call has taken effect
	failDeploy bool                  // the installation rolls back
	failReason string                // of the resource that causes the rollback
	failDelete bool
	denied     string // an action that IAM denies even on the function's own locks
	functions  lambda.ListFunctionsOutput
	aliases    lambda.ListAliasesOutput
	roles      iam.ListEntitiesForPolicyOutput

	encryption
	topics
}

type fakeStack struct {
	types.Stack
	template string
	done     time.Time
	result   types.StackStatus
}

func ownOnly(key string) bool { return strings.HasPrefix(key+"#", "LOCK#"+probeARN+"#") }

func withFake(t *testing.T, test func(*fake)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fake{T: t, stacks: map[string]*fakeStack{}, previous: map[string]*types.Stack{}, allows: ownOnly, onCall: func() {}}
		respond := middleware.InitializeMiddlewareFunc("fake", func(ctx context.Context, in middleware.InitializeInput, _ middleware.InitializeHandler) (out middleware.InitializeOutput, _ middleware.Metadata, err error) {
			if f.onCall(); ctx.Err() != nil {
				return out, middleware.Metadata{}, ctx.Err()
			}
			out.Result, err = f.respond(in.Parameters) //nolint:contextcheck // the fake service uses the test's context
			if err == nil && f.fail != nil {
				err = f.fail(in.Parameters)
			}
			return out, middleware.Metadata{}, err
		})
		var err error
		f.account, err = Open(t.Context(), aws.Config{Region: "eu-west-1", BaseEndpoint: aws.String("http://127.0.0.1:0"), APIOptions: []func(*middleware.Stack) error{
			func(s *middleware.Stack) error { return s.Initialize.Add(respond, middleware.Before) },
		}}, io.Discard)
		f.check(err)
		f.account.tables = f.withKeys(dynamotest.New().Client())
		test(f)
	})
}

func (f *fake) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func apiError(code, message string) error {
	return &smithy.GenericAPIError{Code: code, Message: message}
}

func (f *fake) respond(input any) (any, error) {
	switch in := input.(type) {
	case *sts.GetCallerIdentityInput:
		return &sts.GetCallerIdentityOutput{Arn: aws.String("arn:aws:iam::" + owner + ":root")}, nil
	case *s3.HeadBucketInput:
		if !f.bucket {
			return nil, apiError("NotFound", "")
		}
		return &s3.HeadBucketOutput{}, nil
	case *s3.CreateBucketInput:
		f.bucket = true
		return &s3.CreateBucketOutput{}, nil
	case *s3.PutObjectInput:
		if aws.ToString(in.ExpectedBucketOwner) != owner {
			f.Error("the upload does not check the bucket's owner")
		}
		return &s3.PutObjectOutput{}, nil
	case *s3.ListObjectsV2Input:
		return &s3.ListObjectsV2Output{}, nil
	case *s3.DeleteBucketInput:
		f.bucket = false
		return &s3.DeleteBucketOutput{}, nil
	case *lambda.InvokeInput:
		return f.invoke(in.Payload)
	case *lambda.ListFunctionsInput:
		if in.Marker == nil {
			return &lambda.ListFunctionsOutput{NextMarker: aws.String("2")}, nil
		}
		return &f.functions, nil
	case *lambda.ListAliasesInput:
		return &f.aliases, nil
	case *lambda.ListLayerVersionsInput:
		return &lambda.ListLayerVersionsOutput{}, nil
	case *iam.ListEntitiesForPolicyInput:
		return &f.roles, nil
	case *cloudwatch.SetAlarmStateInput:
		return &cloudwatch.SetAlarmStateOutput{}, nil
	case *cloudwatch.DescribeAlarmHistoryInput:
		return f.alarmHistory(), nil
	}
	return f.cloudFormation(input)
}

func (f *fake) invoke(payload []byte) (*lambda.InvokeOutput, error) {
	var keys []string
	f.check(json.Unmarshal(payload, &keys))
	results := make([]installation.Probe, len(keys))
	for i, key := range keys {
		if strings.HasPrefix(key, "arn:") {
			results[i] = f.publish(key)
		} else if reason := f.keyDenial(); reason != "" {
			results[i] = installation.Probe{Denied: []string{"UpdateItem"}, Reason: reason}
		} else if f.allows(key) {
			results[i].Allowed, results[i].Denied = []string{"UpdateItem"}, strings.Fields(f.denied)
		} else {
			results[i].Denied = []string{"UpdateItem"}
		}
	}
	payload, err := json.Marshal(results)
	return &lambda.InvokeOutput{Payload: payload}, err
}

func (f *fake) cloudFormation(input any) (any, error) {
	for name, s := range f.stacks {
		if !time.Now().Before(s.done) {
			s.StackStatus = s.result
		}
		if s.StackStatus == types.StackStatusDeleteComplete {
			delete(f.stacks, name)
		}
	}
	switch in := input.(type) {
	case *cfn.DescribeStacksInput:
		return f.describe(*in.StackName)
	case *cfn.DescribeStackEventsInput:
		out := &cfn.DescribeStackEventsOutput{}
		if s := f.stacks[nameOf(*in.StackName)]; s != nil && strings.Contains(string(s.StackStatus), "ROLLBACK") {
			for _, id := range []string{"Canceled", "Culprit"} {
				out.StackEvents = append(out.StackEvents, types.StackEvent{EventId: &id, LogicalResourceId: &id, ResourceStatus: types.ResourceStatusCreateFailed, ResourceStatusReason: &f.failReason})
			}
		}
		return out, nil
	case *cfn.GetTemplateInput:
		return &cfn.GetTemplateOutput{TemplateBody: &f.stacks[nameOf(*in.StackName)].template}, nil
	case *cfn.CreateStackInput:
		if f.stacks[*in.StackName] != nil {
			return nil, apiError("AlreadyExistsException", "")
		}
		f.change(*in.StackName)
		f.create(*in.StackName, *in.TemplateBody, in.Parameters)
		return &cfn.CreateStackOutput{StackId: f.stacks[*in.StackName].StackId}, nil
	case *cfn.UpdateStackInput:
		return &cfn.UpdateStackOutput{}, f.update(f.change(*in.StackName), *in.TemplateBody, in.Parameters)
	case *cfn.DeleteStackInput:
		s := f.change(*in.StackName)
		if s.begin("DELETE"); f.failDelete {
			s.result = types.StackStatusDeleteFailed
		}
		return &cfn.DeleteStackOutput{}, nil
	}
	return nil, fmt.Errorf("unexpected call %T", input)
}

func nameOf(id string) string {
	name, _, _ := strings.Cut(id, "/")
	return name
}

// change returns a stack, and saves its state for stale reads.
func (f *fake) change(id string) *fakeStack {
	s := f.stacks[nameOf(id)]
	if f.reads, f.previous[nameOf(id)] = 0, nil; s != nil {
		f.previous[nameOf(id)] = new(s.Stack)
	}
	return s
}

func (f *fake) describe(id string) (*cfn.DescribeStacksOutput, error) {
	var found *types.Stack
	if previous, changed := f.previous[nameOf(id)]; changed && f.reads < len(f.stale) && f.stale[f.reads] == 's' {
		found = previous
	} else if s := f.stacks[nameOf(id)]; s != nil {
		found = &s.Stack
	}
	if f.reads++; found == nil || id != nameOf(id) && id != *found.StackId {
		return nil, apiError("ValidationError", "Stack does not exist")
	}
	return &cfn.DescribeStacksOutput{Stacks: []types.Stack{*found}}, nil
}

func (s *fakeStack) begin(operation types.StackStatus) {
	s.StackStatus, s.result, s.done = operation+"_IN_PROGRESS", operation+"_COMPLETE", time.Now().Add(time.Second)
}

func (f *fake) create(name, template string, parameters []types.Parameter) {
	f.created++
	s := &fakeStack{Stack: types.Stack{StackId: new(fmt.Sprint(name, "/", f.created))}}
	f.stacks[name] = s
	f.store(s, template, parameters)
	s.begin("CREATE")
	if name != installation.Name {
		return
	}
	if values(parameters)[installation.ExistingTable] == "false" { // the table survives a rollback
		f.check(dynamotest.CreateTable(f.Context(), f.account.tables, name, "pk", "sk"))
		_, err := f.account.tables.UpdateTimeToLive(f.Context(), &dynamodb.UpdateTimeToLiveInput{
			TableName: &name, TimeToLiveSpecification: &tabletypes.TimeToLiveSpecification{AttributeName: aws.String("expires"), Enabled: aws.Bool(true)},
		})
		f.check(err)
	}
	if f.failDeploy {
		s.result = types.StackStatusRollbackComplete
	}
}

func (f *fake) update(s *fakeStack, template string, parameters []types.Parameter) error {
	switch {
	case s.StackStatus != s.result || s.result == types.StackStatusRollbackComplete:
		return apiError("ValidationError", "Stack can not be updated")
	case template == s.template && maps.Equal(values(parameters), values(s.Parameters)):
		return apiError("ValidationError", "No updates are to be performed.")
	}
	s.LastUpdatedTime = new(time.Now())
	if s.begin("UPDATE"); f.failDeploy {
		s.result = types.StackStatusUpdateRollbackComplete
	} else {
		f.store(s, template, parameters)
	}
	return nil
}

func (f *fake) store(s *fakeStack, template string, parameters []types.Parameter) {
	var parsed struct {
		Description string
		Parameters  map[string]any
		Outputs     struct{ Version struct{ Value any } }
	}
	f.check(json.Unmarshal([]byte(template), &parsed))
	if got, want := slices.Sorted(maps.Keys(values(parameters))), slices.Sorted(maps.Keys(parsed.Parameters)); !slices.Equal(got, want) {
		f.Errorf("got parameters %v, want %v", got, want)
	}
	if nameOf(*s.StackId) == installation.Name {
		f.deployKey(values(s.Parameters), values(parameters))
	}
	version, _ := evaluate(parsed.Outputs.Version.Value, values(parameters)).(string)
	s.template, s.Parameters, s.Description = template, parameters, &parsed.Description
	s.Outputs = []types.Output{
		{OutputKey: aws.String(installation.FunctionOutput), OutputValue: aws.String(probeARN)},
		{OutputKey: aws.String(installation.VersionOutput), OutputValue: &version},
		{OutputKey: aws.String(installation.TopicOutput), OutputValue: aws.String("alert-topic")},
		{OutputKey: aws.String(installation.StackTopicOutput), OutputValue: aws.String("own-topic")},
	}
}

func values(parameters []types.Parameter) map[string]string {
	all := map[string]string{}
	for _, p := range parameters {
		all[*p.ParameterKey] = *p.ParameterValue
	}
	return all
}
