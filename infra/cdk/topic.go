package cdk

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"
)

// grantAlarms lets the stack's alarms publish to the topic. It cannot change an imported topic
// or key.
func grantAlarms(topic awssns.ITopic, stack awscdk.Stack) {
	cloudWatch := &[]awsiam.IPrincipal{awsiam.NewServicePrincipal(jsii.String("cloudwatch.amazonaws.com"), nil)}
	if key := topic.MasterKey(); key != nil {
		key.AddToResourcePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
			Principals: cloudWatch, Actions: jsii.Strings("kms:Decrypt", "kms:GenerateDataKey*"), Resources: jsii.Strings("*"),
			Conditions: &map[string]any{"StringEqualsIfExists": map[string]any{"aws:SourceAccount": *stack.Account()}},
		}), jsii.Bool(true))
	}
	awscdk.Aspects_Of(topic).Add(&topicGrant{topic: topic, statement: awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Principals: cloudWatch, Actions: jsii.Strings("sns:Publish"), Resources: jsii.Strings(*topic.TopicArn()),
		Conditions: &map[string]any{"StringEquals": map[string]any{"aws:SourceAccount": *stack.Account()}},
	})}, nil)
}

// topicGrant is an aspect that adds a statement to the topic's policy, if the topic has one at
// synthesis. The default SNS policy already lets alarms publish, but any explicit policy
// replaces it. topicGrant never creates a policy, because other publishers may depend on the
// default.
type topicGrant struct {
	topic     awssns.ITopic
	statement awsiam.PolicyStatement
}

// Visit implements awscdk.IAspect.
func (g *topicGrant) Visit(node constructs.IConstruct) {
	if *node.Node().Path() == *g.topic.Node().Path()+"/Policy" {
		g.topic.AddToResourcePolicy(g.statement)
	}
}
