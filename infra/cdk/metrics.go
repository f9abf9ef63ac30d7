package cdk

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"
)

// Namespace returns the CloudWatch namespace of scope's stack. Each stack has a separate
// namespace, so a working observer cannot mask a stopped observer in another stack.
func Namespace(scope constructs.Construct) string {
	return "Solotick/" + *awscdk.Stack_Of(scope).StackName()
}

// MetricLooks is the name of the metric that counts the observer's checks for missed ticks. It has no dimensions.
const MetricLooks = "Looks"

// countChecks derives [MetricLooks] from the line that ends each check. A log's message is in either
// "message" (Lambda libraries) or "msg" (slog).
func (o *Observer) countChecks() {
	awslogs.NewMetricFilter(o.Construct, jsii.String(MetricLooks), &awslogs.MetricFilterProps{
		LogGroup: o.Logs, MetricNamespace: jsii.String(Namespace(o.Construct)), MetricName: jsii.String(MetricLooks),
		FilterPattern: awslogs.FilterPattern_Literal(jsii.String(`{ $.message = "jobs looked after" || $.msg = "jobs looked after" }`)),
		MetricValue:   jsii.String("1"), Unit: awscloudwatch.Unit_COUNT,
	})
}
