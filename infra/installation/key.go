package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
)

// resourceARN is an optional template parameter that names one of the user's resources.
type resourceARN struct {
	value *string
	set   awscdk.CfnCondition
}

func (s stack) optionalARN(name, pattern, description string) resourceARN {
	value, set := s.optional(name, description)
	s.scope.Node().FindChild(&name).(awscdk.CfnParameter).SetAllowedPattern(jsii.String("^(" + pattern + ")?$")) //nolint:errcheck // optional created the parameter
	return resourceARN{value, set}
}

func (r resourceARN) ifSet(then, otherwise any) awscdk.ICfnRuleConditionExpression {
	return awscdk.Fn_ConditionIf(r.set.LogicalId(), then, otherwise)
}

// encrypt applies the key to the lock table, after the observer may use the key.
//
// The key protects nothing else. If it also encrypted the stack's topic or the observer's queue, a
// disabled key would stop every job and the alarms that report the outage.
func (s stack) encrypt(table awscdk.CfnResource, observer awslambda.Function) {
	grant := awsiam.NewPolicy(s.scope, jsii.String("ObserverKey"), &awsiam.PolicyProps{
		Roles: &[]awsiam.IRole{observer.Role()}, Statements: &[]awsiam.PolicyStatement{s.allowTableKey(jsii.String(installation.Name))},
	})
	table.Node().AddDependency(grant)
	resource(observer).Node().AddDependency(grant) // a reused table may already have a key
	table.AddPropertyOverride(jsii.String("SSESpecification.SSEEnabled"), s.key.ifSet(true, false))
	table.AddPropertyOverride(jsii.String("SSESpecification.SSEType"), s.key.ifSet("KMS", awscdk.Aws_NO_VALUE()))
	table.AddPropertyOverride(jsii.String("Replicas.0.SSESpecification"), s.key.ifSet(map[string]any{"KMSMasterKeyId": s.key.value}, awscdk.Aws_NO_VALUE()))
}

// allowTableKey lets DynamoDB decrypt one table for the caller, whichever key the table has.
//
// The statement does not depend on the key parameter. A table uses its old key until DynamoDB has
// finished a change, and a reused table can have a key that the stack does not know. In both cases,
// a grant for only the parameter's key would stop every job.
func (s stack) allowTableKey(table *string) awsiam.PolicyStatement {
	return s.allowKey("dynamodb", "tableName", table, "kms:Decrypt")
}

// allowKey permits KMS actions only if a service calls KMS on behalf of one resource. The service
// names the resource in a field of the encryption context.
func (s stack) allowKey(service, field string, value *string, actions ...string) awsiam.PolicyStatement {
	keys := s.scope.FormatArn(&awscdk.ArnComponents{Service: jsii.String("kms"), Account: jsii.String("*"), Resource: jsii.String("key/*")})
	return awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions: jsii.Strings(actions...), Resources: &[]*string{keys},
		Conditions: &map[string]any{"StringEquals": map[string]any{
			"kms:ViaService": service + "." + *s.scope.Region() + ".amazonaws.com", // the suffix is the same in every partition
			"kms:EncryptionContext:aws:" + service + ":" + field: value,
		}},
	})
}
