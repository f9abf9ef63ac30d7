package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
)

// routeAlerts sends the alerts to the user's topic, if there is one. Alarms go to both topics, so
// that they can report a topic that rejects the alerts. Alarms contain no data from jobs. It returns the
// ARN of the topic that gets the alerts.
func (s stack) routeAlerts(own awssns.Topic, observer awslambda.Function, alarms []awscloudwatch.Alarm) string {
	topic := s.topic.ifSet(s.topic.value, own.TopicArn()).ToString()
	observer.AddEnvironment(jsii.String(installation.TopicVariable), topic, nil)
	s.allowTopic(observer.Role())
	for _, alarm := range alarms {
		for _, actions := range []string{"AlarmActions", "OKActions"} {
			resource(alarm).AddPropertyOverride(&actions, []any{own.TopicArn(), s.topic.ifSet(s.topic.value, awscdk.Aws_NO_VALUE())})
		}
	}
	s.publish(installation.TopicOutput, installation.TopicParameter, topic)
	s.output(installation.StackTopicOutput, own.TopicArn())
	return *topic
}

// allowTopic lets a role publish to the user's topic, even if the topic is encrypted.
func (s stack) allowTopic(role awsiam.IRole) {
	policy := awsiam.NewPolicy(s.scope, jsii.String("PublishAlerts"), &awsiam.PolicyProps{
		Roles: &[]awsiam.IRole{role},
		Statements: &[]awsiam.PolicyStatement{
			awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{Actions: jsii.Strings("sns:Publish"), Resources: &[]*string{s.topic.value}}),
			s.allowKey("sns", "topicArn", s.topic.value, "kms:GenerateDataKey*", "kms:Decrypt"),
		},
	})
	resource(policy).CfnOptions().SetCondition(s.topic.set)
}

// probeTopic gives the probe the observer's access to the user's topic. It also adds an alarm,
// because CloudWatch needs separate permission from the topic and its key. The alarm can only
// report OK, which does not page anyone.
func (s stack) probeTopic(role awsiam.IRole) {
	s.allowTopic(role)
	alarm := awscloudwatch.NewCfnAlarm(s.scope, jsii.String("Alarm"), &awscloudwatch.CfnAlarmProps{
		AlarmDescription: jsii.String("solotick install is testing this topic. No action is needed."),
		Namespace:        jsii.String("Solotick/probe"), MetricName: jsii.String("None"), Statistic: jsii.String("Sum"), Period: jsii.Number(60),
		ComparisonOperator: jsii.String("GreaterThanThreshold"), Threshold: jsii.Number(0), EvaluationPeriods: jsii.Number(1),
		TreatMissingData: jsii.String("notBreaching"), OkActions: &[]any{s.topic.value},
	})
	alarm.CfnOptions().SetCondition(s.topic.set)
	awscdk.NewCfnOutput(s.scope, jsii.String(installation.AlarmOutput), &awscdk.CfnOutputProps{Value: alarm.Ref(), Condition: s.topic.set})
}
