package cdk

import (
	"fmt"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/permission"
)

// topicMetadata is a CDK metadata key. Its value identifies the topic of a stack's or an observer's alerts.
const topicMetadata = "solotick:topic"

// claimAlerts rejects a call of [NewMonitoring] that would overwrite the settings of an earlier call.
// Otherwise the last topic would receive the alerts of every job.
func (p *MonitoringProps) claimAlerts(stack awscdk.Stack) error {
	topic := *p.Topic.TopicArn()
	if *awscdk.Token_IsUnresolved(topic) {
		topic = *p.Topic.Node().Path()
	}

	for _, c := range []constructs.Construct{stack, p.Observer.Construct} {
		for _, m := range *c.Node().Metadata() {
			if m.Type != nil && *m.Type == topicMetadata && m.Data != topic {
				return fmt.Errorf("invalid Topic %s: must be %s, which already receives the alerts of %s; to notify each job's team, call NewMonitoring once and use alert routing: %s",
					topic, m.Data, *c.Node().Path(), routingURL)
			}
		}
		c.Node().AddMetadata(jsii.String(topicMetadata), topic, nil)
	}

	settings := fmt.Sprintf("Command %q and AlertTag %q", p.Command, p.AlertTag)
	if earlier := p.Observer.alertSettings; earlier != "" && earlier != settings {
		return fmt.Errorf("invalid %s: the observer already has %s; call NewMonitoring once", settings, earlier)
	}
	p.Observer.alertSettings = settings
	return nil
}

const routingURL = "https://github.com/solotick/solotick/blob/main/docs/alerts.md#pagers"

// sendAlerts makes the observer publish its jobs' alerts to the topic.
func (o *Observer) sendAlerts(topic awssns.ITopic, command string) {
	o.topic = topic
	o.Lambda.AddEnvironment(jsii.String(installation.TopicVariable), topic.TopicArn(), nil)
	o.Lambda.AddEnvironment(jsii.String(installation.CommandVariable), &command, nil)
	topic.GrantPublish(o.Lambda)
	o.locks.grant(o.Lambda, "ForAllValues:StringLike", []string{"ALERT#*"}, "dynamodb:PutItem", "dynamodb:DeleteItem", "dynamodb:Query")
	if f, ok := o.Lambda.Node().DefaultChild().(awslambda.CfnFunction); ok {
		// Suppress the START and REPORT lines that Lambda logs for each invocation. Ingesting them
		// would cost more than running the observer.
		f.AddPropertyOverride(jsii.String("LoggingConfig.SystemLogLevel"), "WARN")
	}
	for _, j := range o.jobs {
		j.alertsFrom = o
	}
}

// keepSubscribed makes the observer subscribe addresses to its topic again. It can subscribe nothing else, because a
// subscriber reads the jobs' errors.
func (o *Observer) keepSubscribed(addresses ...string) {
	o.Lambda.AddEnvironment(jsii.String(installation.EmailVariable), jsii.String(strings.Join(addresses, " ")), nil)

	topic := &[]*string{o.topic.TopicArn()}
	o.Lambda.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{Actions: jsii.Strings("sns:ListSubscriptionsByTopic"), Resources: topic}))
	o.Lambda.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions: jsii.Strings("sns:Subscribe"), Resources: topic,
		Conditions: &map[string]any{"StringEquals": map[string]any{"sns:Protocol": "email", "sns:Endpoint": addresses}},
	}))
}

// publishAlerts makes the observer publish each alert as an event with the function's tag. It can read
// the tags of all functions, because a list of the jobs could form a cycle or exceed IAM's size limit.
func (o *Observer) publishAlerts(tag string) {
	o.Lambda.AddEnvironment(jsii.String(installation.AlertBusVariable), jsii.String(busReference(o.Construct, o.bus)), nil)
	o.Lambda.AddEnvironment(jsii.String(installation.AlertTagVariable), &tag, nil)
	grantListed(o.Lambda, o.bus.EventBusArn(), "ForAllValues:StringEquals", "events:source", []string{installation.AlertSource}, "events:PutEvents")
	stack := awscdk.Stack_Of(o.Construct)
	o.Lambda.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions:   jsii.Strings("lambda:ListTags"),
		Resources: jsii.Strings(permission.ARN(*stack.Partition(), "lambda", *stack.Region(), *stack.Account(), "function:*")),
	}))
}
