package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// placeholder is the job spec from which the template is synthesized. Its values are deliberately
// unusual, so that render can find them in the output and replace them with parameters.
var placeholder = job.Spec{
	Name: jobName, Schedule: "rate(6211 minutes)", TimeZone: "Pacific/Kiritimati", Policy: job.Wait,
	Lease: 433 * time.Second, Timeout: 797 * time.Second, Retries: 2, MaxAge: 20011 * time.Second,
}

// Placeholders for the logical IDs of existing resources and for the stack name.
const (
	function  = "Function"
	role      = "FunctionRole"
	logGroup  = "FunctionLogs"
	stackName = "StackName"
)

// synth returns the template with placeholders.
func synth(spec job.Spec) ([]byte, error) {
	dir, err := os.MkdirTemp("", "solotick-template-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	// The constructs require executables at synthesis, so give them stubs. The finished template
	// loads the real code from the user's S3 bucket.
	stubs, out := filepath.Join(dir, "stubs"), filepath.Join(dir, "out")
	err = os.Mkdir(stubs, 0o755) //nolint:gosec // the constructs require this mode
	for _, name := range []string{"bootstrap", "solotick"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(stubs, name), []byte("#!/bin/sh\n"), 0o755)) //nolint:gosec // the constructs require this mode
	}
	if err != nil {
		return nil, err
	}
	app := awscdk.NewApp(&awscdk.AppProps{Outdir: &out, BuiltinCloudFormationValidation: jsii.Bool(false), AnalyticsReporting: jsii.Bool(false)})
	stack := awscdk.NewStack(app, jsii.String(stackName), &awscdk.StackProps{
		Description: jsii.String("solotick: runs an existing function once per tick, one run at a time"),
		Synthesizer: awscdk.NewDefaultStackSynthesizer(&awscdk.DefaultStackSynthesizerProps{GenerateBootstrapVersionRule: jsii.Bool(false)}),
	})
	declareParameters(stack)
	if err := addConstructs(stack, spec, stubs); err != nil {
		return nil, err
	}
	app.Synth(nil)
	return os.ReadFile(filepath.Join(out, stackName+".template.json"))
}

// addConstructs adds the job's resources. The stubs argument is the directory with the stub
// executables.
func addConstructs(stack awscdk.Stack, spec job.Spec, stubs string) error {
	locks, err := cdk.NewLockTable(stack, "Locks", nil)
	if err != nil {
		return err
	}
	bus := awsevents.NewEventBus(stack, jsii.String("Bus"), &awsevents.EventBusProps{Description: jsii.String("solotick job events")})
	f, logs := placeholderFunction(stack, spec)
	j, err := cdk.NewSingletonJob(stack, "Job", &cdk.SingletonJobProps{
		Spec: spec, Locks: locks, Bus: bus, Function: f, FunctionLogs: logs,
		Wrapper: &cdk.Wrapper{Code: stubs, Event: map[string]any{event: ""}},
		// Write the spec as given. The construct would add values that it derives from the
		// placeholders, which would be wrong for the user's parameters.
		Environment: map[string]string{describe.Spec: describe.WriteSpec(spec)},
	})
	if err != nil {
		return err
	}
	j.Spec = spec // omit derived values from the manifest too
	j.Schedule.AddPropertyOverride(jsii.String("State"), choose(isDisabled, "DISABLED", "ENABLED"))
	j.Schedule.AddPropertyOverride(jsii.String("Target.RetryPolicy.MaximumEventAgeInSeconds"), ref(maxAge))
	customInput := map[string]any{"Fn::Sub": strings.TrimSuffix(events.ScheduleInput, "}") + ",${" + event + "}}"}
	j.Schedule.AddPropertyOverride(jsii.String("Target.Input"), choose(withEvent, customInput, events.ScheduleInput))
	invokeConfig := cfnResource(f.Node().FindChild(jsii.String("EventInvokeConfig")))
	permissions := cfnResource(f.Role().Node().FindChild(jsii.String("DefaultPolicy")))
	// Include the Region in the policy name. IAM roles are global, so stacks in different Regions
	// can share a role, and the role's inline policies need distinct names.
	permissions.AddPropertyOverride(jsii.String("PolicyName"), map[string]any{"Fn::Sub": "${AWS::StackName}-${AWS::Region}"})
	// Create the role's policy first, because Lambda rejects a failure destination that the role
	// cannot write to. Normally the destination depends on the function, which depends on the
	// policy, but render removes the function from the template.
	invokeConfig.Node().AddDependency(permissions)
	j.Schedule.Node().AddDependency(permissions, invokeConfig)
	// Create the table after a metric filter. If the user's log group does not exist, creating the
	// filter fails and the stack rolls back. A table created earlier would be left behind.
	locks.Table.Node().AddDependency(j.Construct.Node().FindChild(jsii.String(cdk.MetricRuns)))
	invokeConfig.AddPropertyOverride(jsii.String("MaximumEventAgeInSeconds"), ref(maxAge))
	invokeConfig.AddPropertyOverride(jsii.String("MaximumRetryAttempts"), ref(retries))
	jobs := []*cdk.SingletonJob{j}
	observer, err := cdk.NewObserver(stack, "Observer", &cdk.ObserverProps{Code: stubs, Locks: locks, Jobs: jobs, Bus: bus})
	if err != nil {
		return err
	}
	topic := awscdk.Token_AsString(choose(withTopic, ref(alarmTopic), ref("AWS::NoValue")), nil)
	m, err := cdk.NewMonitoring(stack, "Monitoring", &cdk.MonitoringProps{
		Jobs: jobs, Observer: observer, Topic: awssns.Topic_FromTopicArn(stack, jsii.String("Topic"), topic),
	})
	if err != nil {
		return err
	}
	fromBucket(observer.Lambda, "Code", observerKey)
	requireBucket(stack, observer.Construct)
	for _, alarm := range m.Alarms {
		if id := *alarm.Node().Id(); id == "observer" || id == "history" || strings.HasSuffix(id, "-overdue") {
			requireBucket(stack, alarm)
		}
	}
	for _, child := range *stack.Node().Children() {
		if layer, ok := child.(awslambda.LayerVersion); ok {
			fromBucket(layer, "Content", layerKey)
			cfnResource(layer).AddPropertyDeletionOverride(jsii.String("CompatibleArchitectures")) // LayerKey selects the architecture
			requireBucket(stack, layer)
			output(stack, "Layer", "ARN of the layer to add to the function", layer.LayerVersionArn()).SetCondition(bucketCondition(stack))
		}
	}
	output(stack, "Table", "the lock table", locks.Table.TableName())
	return cdk.NewManifest(stack, "Manifest", &cdk.ManifestProps{Locks: locks, Bus: bus, Jobs: jobs})
}

// requireBucket makes a construct's resources conditional on CodeBucket.
func requireBucket(stack awscdk.Stack, c constructs.IConstruct) {
	for _, part := range *c.Node().FindAll(constructs.ConstructOrder_PREORDER) {
		if resource, ok := part.(awscdk.CfnResource); ok {
			resource.CfnOptions().SetCondition(bucketCondition(stack))
		}
	}
}

func bucketCondition(stack awscdk.Stack) awscdk.CfnCondition {
	return stack.Node().FindChild(jsii.String(withCode)).(awscdk.CfnCondition) //nolint:errcheck // declareParameters creates the condition
}

func output(stack awscdk.Stack, name, description string, value *string) awscdk.CfnOutput {
	return awscdk.NewCfnOutput(stack, jsii.String(name), &awscdk.CfnOutputProps{Description: jsii.String(description), Value: value})
}

// placeholderFunction creates placeholders for the function, its role and its log group.
func placeholderFunction(stack awscdk.Stack, spec job.Spec) (awslambda.Function, awslogs.LogGroup) {
	logs := awslogs.NewLogGroup(stack, jsii.String(logGroup), nil)
	r := awsiam.NewRole(stack, jsii.String(role), &awsiam.RoleProps{AssumedBy: awsiam.NewServicePrincipal(jsii.String("lambda.amazonaws.com"), nil)})
	f := awslambda.NewFunction(stack, jsii.String(function), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PYTHON_3_13(), Handler: jsii.String("app.handler"), Code: awslambda.Code_FromInline(jsii.String("pass")),
		Timeout: awscdk.Duration_Seconds(jsii.Number(spec.Timeout.Seconds())), Role: r, LogGroup: logs,
	})
	for id, c := range map[string]constructs.Construct{function: f, role: r, logGroup: logs} {
		cfnResource(c).OverrideLogicalId(jsii.String(id))
	}
	return f, logs
}

func cfnResource(c constructs.IConstruct) awscdk.CfnResource {
	return c.Node().DefaultChild().(awscdk.CfnResource) //nolint:errcheck // true for every single-resource construct
}

// fromBucket points a code property to the user's bucket.
func fromBucket(c constructs.IConstruct, property, key string) {
	cfnResource(c).AddPropertyOverride(jsii.String(property), map[string]any{"S3Bucket": ref(codeBucket), "S3Key": ref(key)})
}
