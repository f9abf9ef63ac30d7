package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsssm"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
)

// ownLocks matches the keys of a function's locks. The simpler pattern ARN* would let a
// function named report use the locks of report-2.
var ownLocks = []string{"LOCK#${lambda:SourceFunctionArn}", "LOCK#${lambda:SourceFunctionArn}#*"}

// stack is a template that takes its code from a bucket and needs no CDK bootstrap.
type stack struct {
	scope  awscdk.Stack
	bucket *string

	key, topic resourceARN
}

func newStack(app awscdk.App, name, description string) stack {
	s := stack{scope: awscdk.NewStack(app, &name, &awscdk.StackProps{
		Description: &description,
		Synthesizer: awscdk.NewDefaultStackSynthesizer(&awscdk.DefaultStackSynthesizerProps{GenerateBootstrapVersionRule: jsii.Bool(false)}),
	})}
	s.bucket = awscdk.NewCfnParameter(s.scope, jsii.String(installation.CodeBucket), &awscdk.CfnParameterProps{
		Description: jsii.String("Bucket in this Region that holds the zip files under solotick/"),
	}).ValueAsString()
	arn, given := s.optional(installation.PermissionsBoundary, "ARN of a permissions boundary for the stack's roles")
	boundary := awscdk.Fn_ConditionIf(given.LogicalId(), arn, awscdk.Aws_NO_VALUE()).ToString()
	awsiam.PermissionsBoundary_Of(s.scope).Apply(awsiam.ManagedPolicy_FromManagedPolicyArn(s.scope, jsii.String("Boundary"), boundary))
	s.key = s.optionalARN(installation.TableKey, installation.KeyPattern,
		"ARN of a KMS key for the lock table. Test it first with solotick install --verify-only. The stack cannot encrypt a table that it reuses (ExistingTable)")
	s.topic = s.optionalARN(installation.AlertTopic, installation.TopicPattern,
		"ARN of an existing SNS topic for the alerts. The stack keeps its own topic, which then receives only the alarms")
	return s
}

// addShared adds the installation's resources. The stub argument is a directory with a bootstrap
// file.
func (s stack) addShared(stub string) error {
	bus := awsevents.NewEventBus(s.scope, jsii.String("Bus"), &awsevents.EventBusProps{EventBusName: jsii.String(installation.Name)})
	// Omit CompatibleArchitectures, because Regions without arm64 reject it.
	layer := awslambda.NewCfnLayerVersion(s.scope, jsii.String("Layer"), &awslambda.CfnLayerVersionProps{
		LayerName: jsii.String(installation.Name), Description: jsii.String("solotick " + installation.Version),
		Content: &awslambda.CfnLayerVersion_ContentProperty{S3Bucket: s.bucket, S3Key: jsii.String(installation.LayerKey)},
	})
	layer.CfnOptions().SetUpdateReplacePolicy(awscdk.CfnDeletionPolicy_RETAIN) // a function's rollback needs the old version
	layer.CfnOptions().SetDeletionPolicy(awscdk.CfnDeletionPolicy_DELETE)

	// The policy does not refer to the table's resource, because the table must wait for the policy.
	name := jsii.String(installation.Name)
	tableARN := s.scope.FormatArn(&awscdk.ArnComponents{Service: jsii.String("dynamodb"), Resource: jsii.String("table"), ResourceName: name})
	policy := awsiam.NewManagedPolicy(s.scope, jsii.String("Policy"), &awsiam.ManagedPolicyProps{
		ManagedPolicyName: jsii.String(installation.Policy(*s.scope.Region())),
		Statements: &[]awsiam.PolicyStatement{
			allowLocks(tableARN, s.lockKeys()),
			allowEvents(bus),
			s.allowTableKey(name),
		},
	})
	table, locks, err := s.addTable(bus, layer, policy)
	if err != nil {
		return err
	}
	observer, topic, err := s.addMonitoring(stub, locks, bus)
	if err != nil {
		return err
	}
	s.encrypt(table, observer)
	s.publish(installation.LayerOutput, installation.LayerParameter, layer.Ref())
	s.publish(installation.PolicyOutput, installation.PolicyParameter, policy.ManagedPolicyArn())
	s.output(installation.VersionOutput, jsii.String(installation.Version))
	parts, err := manifest.Manifest{
		Table: manifest.Table{Name: installation.Name, PartitionKey: cdk.PartitionKey, SortKey: cdk.SortKey, TTLAttribute: cdk.TTLAttribute},
		Bus:   installation.Name, Topic: topic,
	}.Parameters(installation.Name)
	if err != nil {
		return err
	}
	awsssm.NewStringParameter(s.scope, jsii.String("Manifest"), &awsssm.StringParameterProps{ParameterName: &parts[0].Name, StringValue: &parts[0].Value})
	return nil
}

// lockKeys declares the scope of the lock policy, and returns the partition keys that it allows.
func (s stack) lockKeys() any {
	own := s.choice(installation.LockAccess, "Whether a function can use only its own locks or every lock in the table", installation.FunctionAccess, installation.TableAccess)
	return awscdk.Fn_ConditionIf(own.LogicalId(), ownLocks, []string{"LOCK#*"})
}

// addTable creates the lock table, unless an earlier installation left it behind.
//
// The table is created after the given resources. If one of them failed during the table's
// creation, the rollback could leave a partly configured table.
func (s stack) addTable(after ...constructs.IDependable) (awscdk.CfnResource, *cdk.LockTable, error) {
	created, err := cdk.NewLockTable(s.scope, "Locks", nil)
	if err != nil {
		return nil, nil, err
	}
	create := s.choice(installation.ExistingTable, "Set to true when creating the stack if an earlier installation left its table. Do not change it later", "false", "true")
	table := resource(created.Table)
	table.AddPropertyOverride(jsii.String("TableName"), installation.Name)
	table.Node().AddDependency(after...)
	table.CfnOptions().SetCondition(create)
	// The Ref makes CloudFormation create the table before the resources that use it.
	name := awscdk.Fn_ConditionIf(create.LogicalId(), table.Ref(), installation.Name).ToString()
	locks, err := cdk.LockTableFromName(s.scope, "Table", &cdk.ExistingTable{Name: *name, SortKey: cdk.SortKey, TTLAttribute: cdk.TTLAttribute})
	return table, locks, err
}

func (s stack) addMonitoring(stub string, locks *cdk.LockTable, bus awsevents.IEventBus) (_ awslambda.Function, topicARN string, _ error) {
	layer := s.scope.FormatArn(&awscdk.ArnComponents{Service: jsii.String("lambda"), Resource: jsii.String("layer:" + installation.Name)})
	observer, err := cdk.NewObserver(s.scope, "Observer", &cdk.ObserverProps{
		Code: stub, Locks: locks, Bus: bus, DiscoverLayer: *layer,
		Hosting: cdk.Hosting{Architecture: awslambda.Architecture_X86_64(), Removable: true},
	})
	if err != nil {
		return nil, "", err
	}
	function := resource(observer.Lambda)
	function.AddPropertyOverride(jsii.String("FunctionName"), installation.Observer)
	function.AddPropertyOverride(jsii.String("Code"), map[string]any{"S3Bucket": map[string]any{"Ref": installation.CodeBucket}, "S3Key": installation.ObserverKey})

	topic := awssns.NewTopic(s.scope, jsii.String("Alerts"), nil)
	email, given := s.optional(installation.AlertEmail, "Email address to subscribe to the alerts")
	awssns.NewCfnSubscription(s.scope, jsii.String("Email"), &awssns.CfnSubscriptionProps{
		TopicArn: topic.TopicArn(), Protocol: jsii.String("email"), Endpoint: email,
	}).CfnOptions().SetCondition(given)
	tag := awscdk.NewCfnParameter(s.scope, jsii.String(installation.AlertTag), &awscdk.CfnParameterProps{
		Description: jsii.String("Key of the function tag that alert events include, so that rules can route them to a job's owner"),
		Default:     installation.DefaultAlertTag, MaxLength: jsii.Number(128),
	})
	monitoring, err := cdk.NewMonitoring(s.scope, "Monitoring", &cdk.MonitoringProps{
		AlertEmail: *s.topic.ifSet("", email).ToString(), // the user's topic has its own subscribers
		Observer:   observer, Topic: topic, Command: "solotick --region " + *s.scope.Region(), AlertTag: *tag.ValueAsString(),
	})
	if err != nil {
		return nil, "", err
	}
	s.output(installation.DashboardOutput, monitoring.Dashboard.DashboardName())
	addTableAlarm(monitoring, observer)
	return observer.Lambda, s.routeAlerts(topic, observer.Lambda, monitoring.Alarms), nil
}

// addProbe adds temporary resources, and a function whose role has only the lock policy under
// test and access to a table that stands for a job's data.
func (s stack) addProbe() {
	newTable := func(id string) awsdynamodb.Table {
		return awsdynamodb.NewTable(s.scope, &id, &awsdynamodb.TableProps{
			PartitionKey: &awsdynamodb.Attribute{Name: jsii.String(cdk.PartitionKey), Type: awsdynamodb.AttributeType_STRING},
			BillingMode:  awsdynamodb.BillingMode_PAY_PER_REQUEST, RemovalPolicy: awscdk.RemovalPolicy_DESTROY,
		})
	}
	table, data := newTable("Table"), newTable("Data")
	bus := awsevents.NewEventBus(s.scope, jsii.String("Bus"), &awsevents.EventBusProps{EventBusName: jsii.String(installation.Name + "-probe")})
	role := awsiam.NewRole(s.scope, jsii.String("Role"), &awsiam.RoleProps{AssumedBy: awsiam.NewServicePrincipal(jsii.String("lambda.amazonaws.com"), nil)})
	role.AddManagedPolicy(awsiam.NewManagedPolicy(s.scope, jsii.String("Policy"), &awsiam.ManagedPolicyProps{
		Statements: &[]awsiam.PolicyStatement{
			allowLocks(table.TableArn(), s.lockKeys()), allowEvents(bus), s.allowTableKey(table.TableName()),
			awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{Actions: jsii.Strings("dynamodb:PutItem"), Resources: &[]*string{data.TableArn()}}),
		},
	}))
	function := awslambda.NewCfnFunction(s.scope, jsii.String("Function"), &awslambda.CfnFunctionProps{
		Runtime: awslambda.Runtime_PROVIDED_AL2023().Name(), Handler: jsii.String("bootstrap"), Timeout: jsii.Number(30), Role: role.RoleArn(),
		Code: &awslambda.CfnFunction_CodeProperty{S3Bucket: s.bucket, S3Key: jsii.String(installation.ObserverKey)},
		Environment: &awslambda.CfnFunction_EnvironmentProperty{Variables: &map[string]*string{
			"SOLOTICK_LOCK_TABLE": table.TableName(), "SOLOTICK_EVENT_BUS": bus.EventBusName(), installation.ProbeVariable: data.TableName(),
		}},
	})
	s.output(installation.FunctionOutput, function.AttrArn())
	resource(table).AddPropertyOverride(jsii.String("SSESpecification"), s.key.ifSet(map[string]any{"SSEEnabled": true, "SSEType": "KMS", "KMSMasterKeyId": s.key.value}, awscdk.Aws_NO_VALUE()))
	s.probeTopic(role)
}

func allowLocks(table *string, keys any) awsiam.PolicyStatement {
	return allow(table, "dynamodb:LeadingKeys", keys, "dynamodb:GetItem", "dynamodb:UpdateItem", "dynamodb:ConditionCheckItem")
}

func allowEvents(bus awsevents.IEventBus) awsiam.PolicyStatement {
	return allow(bus.EventBusArn(), "events:source", []string{events.Source}, "events:PutEvents")
}

// allow returns a statement that permits the actions on arn. The request must have the
// condition key, and all of the key's values must match the given patterns.
func allow(arn *string, key string, patterns any, actions ...string) awsiam.PolicyStatement {
	return awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions: jsii.Strings(actions...), Resources: &[]*string{arn},
		Conditions: &map[string]any{"ForAllValues:StringLike": map[string]any{key: patterns}, "Null": map[string]any{key: "false"}},
	})
}

// optional declares an optional template parameter. It returns the parameter's value and a
// condition that is true if the value is not empty.
func (s stack) optional(name, description string) (*string, awscdk.CfnCondition) {
	value := awscdk.NewCfnParameter(s.scope, &name, &awscdk.CfnParameterProps{Description: &description, Default: ""}).ValueAsString()
	return value, awscdk.NewCfnCondition(s.scope, jsii.String("With"+name), &awscdk.CfnConditionProps{
		Expression: awscdk.Fn_ConditionNot(awscdk.Fn_ConditionEquals(value, "")),
	})
}

// choice declares a template parameter that accepts one of values and defaults to the first. It
// returns a condition that is true if the parameter has its default value.
func (s stack) choice(name, description string, values ...string) awscdk.CfnCondition {
	p := awscdk.NewCfnParameter(s.scope, &name, &awscdk.CfnParameterProps{Description: &description, AllowedValues: jsii.Strings(values...), Default: values[0]})
	return awscdk.NewCfnCondition(s.scope, jsii.String(name+"IsDefault"), &awscdk.CfnConditionProps{Expression: awscdk.Fn_ConditionEquals(p.ValueAsString(), values[0])})
}

// publish exposes a value as an output and in Parameter Store. It avoids a stack export,
// because CloudFormation cannot change an export that another stack imports.
func (s stack) publish(output, parameter string, value *string) {
	s.output(output, value)
	awsssm.NewStringParameter(s.scope, jsii.String(output+"Parameter"), &awsssm.StringParameterProps{ParameterName: &parameter, StringValue: value})
}

func (s stack) output(name string, value *string) {
	awscdk.NewCfnOutput(s.scope, &name, &awscdk.CfnOutputProps{Value: value})
}

func resource(c constructs.IConstruct) awscdk.CfnResource {
	return c.Node().DefaultChild().(awscdk.CfnResource) //nolint:errcheck // true for every single-resource construct
}
