package cdk_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awskms"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambdadestinations"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// A CatchUp of 24 hours must still be valid in the deployed settings, even though daylight saving
// time can put two ticks of this daily schedule 47 hours apart.
func TestWrappedSpecWithShortCatchUpIsValid(t *testing.T) {
	w := newWorld(t)
	s := spec
	s.ExpectedInterval, s.CatchUp = 0, 24*time.Hour
	w.job(cdk.SingletonJobProps{Spec: s, Function: w.python("Mine", nil), Wrapper: new(w.wrapper())})
	for _, p := range w.properties("AWS::Lambda::Function") {
		text := p["Environment"].(map[string]any)["Variables"].(map[string]any)[describe.Spec].(string)
		got, err := describe.ReadSpec(job.Spec{}, text)
		if err != nil || got.Validate() != nil || got.CatchUp != s.CatchUp {
			t.Errorf("deployed %s: %v, %v", text, err, got.Validate())
		}
	}
}

func TestJobRejectsInvalidSpecOverride(t *testing.T) {
	w := newWorld(t)
	wrapped := cdk.SingletonJobProps{Function: w.python("Mine", nil), Wrapper: new(w.wrapper())}
	for _, p := range []cdk.SingletonJobProps{wrapped, {Code: w.code}} {
		for _, text := range []string{`{"name": "report", "lease": "10m"}`, `{"leas": "1s"}`} {
			p.Spec, p.Locks, p.Environment = spec, w.locks, map[string]string{describe.Spec: text}
			if _, err := cdk.NewSingletonJob(w.stack, "Job", &p); err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%s: got %v", text, err)
			}
		}
	}
}

// manifest reads the synthesized manifest and enforces Parameter Store's limits.
func (w *world) manifest() manifest.Manifest {
	w.Helper()
	var all []manifest.Parameter
	for id, p := range w.properties("AWS::SSM::Parameter") {
		value := resolve(p["Value"]).(string)
		if len(value) > 8192 || strings.Contains(value, "{{") {
			w.Errorf("Parameter Store would reject %s (%d bytes)", id, len(value))
		}
		all = append(all, manifest.Parameter{Name: p["Name"].(string), Value: value})
	}
	m, err := manifest.Read(all)
	if err != nil {
		w.Fatal(err)
	}
	return m
}

func TestBusInAnotherAccountIsPassedByARN(t *testing.T) {
	const arn = "arn:aws:events:eu-central-1:111122223333:event-bus/central"
	w := newWorld(t)
	bus := awsevents.EventBus_FromEventBusArn(w.stack, jsii.String("Bus"), jsii.String(arn))
	jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{Bus: bus})}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	w.has("AWS::Lambda::Function", map[string]any{"Environment": map[string]any{"Variables": map[string]any{"SOLOTICK_EVENT_BUS": arn}}})
	if got := w.manifest().Bus; got != arn {
		t.Errorf("manifest bus = %s", got)
	}
}

func TestManifestWithLargeEventsFitsParameterStore(t *testing.T) {
	w := newWorld(t)
	text := "{{{date}}}" + strings.Repeat("x", 5000)
	var jobs []*cdk.SingletonJob
	for i, value := range []string{text, text, text + text} {
		s, wrapper := spec, w.wrapper()
		s.Name, wrapper.Event = fmt.Sprint("job", i), map[string]any{"text": value}
		jobs = append(jobs, w.job(cdk.SingletonJobProps{Spec: s, Function: w.python("F"+s.Name, nil), Wrapper: &wrapper}))
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: jobs}); err == nil || !strings.Contains(err.Error(), `"job2"`) {
		t.Errorf("oversized event: got %v", err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: jobs[:2]}); err != nil {
		t.Fatal(err)
	}
	if got := w.manifest().Jobs; len(got) != 2 || got[1].Event.(map[string]any)["text"] != text {
		t.Errorf("read back %+v", got)
	}
}

func TestAlarmsCanPublishToRestrictedTopics(t *testing.T) {
	allows := func(action any) map[string]any {
		return map[string]any{"Statement": assertions.Match_ArrayWith(&[]any{assertions.Match_ObjectLike(&map[string]any{
			"Effect": "Allow", "Action": action, "Principal": map[string]any{"Service": "cloudwatch.amazonaws.com"},
		})})}
	}

	w, p := emptyWorld(t)
	w.deployment(p)
	if n := len(w.resources("AWS::SNS::TopicPolicy")); n != 0 {
		t.Errorf("got %d topic policies, but a plain topic must keep its default", n)
	}

	w, p = emptyWorld(t)
	w.deployment(p).Topic.GrantPublish(awsiam.NewServicePrincipal(jsii.String("events.amazonaws.com"), nil))
	w.has("AWS::SNS::TopicPolicy", map[string]any{"PolicyDocument": allows("sns:Publish")})

	w, p = emptyWorld(t)
	p.Topic = awssns.NewTopic(w.stack, new("Secure"), &awssns.TopicProps{EnforceSSL: new(true), MasterKey: awskms.NewKey(w.stack, new("Key"), nil)})
	w.deployment(p)
	w.has("AWS::SNS::TopicPolicy", map[string]any{"PolicyDocument": allows("sns:Publish")})
	w.has("AWS::KMS::Key", map[string]any{"KeyPolicy": allows([]any{"kms:Decrypt", "kms:GenerateDataKey*"})})
}

func TestFailedCreateRemovesQueuesAndLogs(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{})
	for _, kind := range []string{"AWS::SQS::Queue", "AWS::Logs::LogGroup"} {
		w.template().AllResources(&kind, map[string]any{"DeletionPolicy": "RetainExceptOnCreate", "UpdateReplacePolicy": "Retain"})
	}
}

func TestManagedInstancesConfigureBothVersions(t *testing.T) {
	attach := func(f awslambda.Function) awslambda.Function {
		settings(f).SetCapacityProviderConfig(&awslambda.CfnFunction_CapacityProviderConfigProperty{
			LambdaManagedInstancesCapacityProviderConfig: &awslambda.CfnFunction_LambdaManagedInstancesCapacityProviderConfigProperty{
				CapacityProviderArn: jsii.String("arn:aws:lambda:eu-central-1:111122223333:capacity-provider:jobs"), PerExecutionEnvironmentMaxConcurrency: jsii.Number(1),
			},
		})
		return f
	}
	for name, build := range map[string]func(*world){
		"before the job": func(w *world) {
			w.job(cdk.SingletonJobProps{Function: attach(w.python("Mine", nil)), Wrapper: new(w.wrapper())})
		},
		"after the job": func(w *world) { attach(w.job(cdk.SingletonJobProps{}).Function) },
		"configured by the user": func(w *world) {
			j := w.job(cdk.SingletonJobProps{})
			awslambda.NewEventInvokeConfig(w.stack, jsii.String("Own"), &awslambda.EventInvokeConfigProps{
				Function: attach(j.Function), Qualifier: jsii.String("$LATEST.PUBLISHED"),
				RetryAttempts: jsii.Number(spec.Retries), OnFailure: awslambdadestinations.NewSqsDestination(j.Failed),
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			build(w)
			w.template().ResourceCountIs(jsii.String("AWS::Lambda::EventInvokeConfig"), jsii.Number(2))
			for _, version := range []string{"$LATEST", "$LATEST.PUBLISHED"} {
				w.has("AWS::Lambda::EventInvokeConfig", map[string]any{"Qualifier": version, "MaximumRetryAttempts": spec.Retries, "DestinationConfig": assertions.Match_AnyValue()})
			}
		})
	}
}

func TestOversizedStackReturnsError(t *testing.T) {
	w := newWorld(t)
	for i := range 498 { // the table and one parameter make 500
		awscdk.NewCfnWaitConditionHandle(w.stack, jsii.String(fmt.Sprint("Filler", i)), nil)
	}
	if err := cdk.NewManifest(w.stack, "Fits", &cdk.ManifestProps{Locks: w.locks}); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Overflows", &cdk.ManifestProps{Locks: w.locks}); err == nil || !strings.Contains(err.Error(), "501") {
		t.Errorf("got %v", err)
	}
}
