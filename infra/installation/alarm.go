package main

import (
	"fmt"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/installation"
)

// addTableAlarm reports an outage of the lock table. It counts lines in the observer's log, because
// the observer's own alerts need the table.
func addTableAlarm(m *cdk.Monitoring, observer *cdk.Observer) {
	filter := awslogs.NewMetricFilter(observer.Construct, jsii.String(installation.TableMetric), &awslogs.MetricFilterProps{
		LogGroup: observer.Logs, MetricNamespace: jsii.String(installation.Namespace), MetricName: jsii.String(installation.TableMetric),
		FilterPattern: awslogs.FilterPattern_Literal(jsii.String(fmt.Sprintf(`{ $.message = %q }`, installation.TableFailure))),
	})
	m.Add("table", cdk.Alarm{
		What: "Requests to the lock table " + installation.Name + " are failing, so jobs cannot start. After the table has recovered, the command runs the ticks that were dropped.",
		Type: "run --due", Heading: "Lock table outage",
		Metric:  filter.Metric(&awscloudwatch.MetricOptions{Statistic: jsii.String("Sum"), Period: awscdk.Duration_Minutes(jsii.Number(1))}),
		Periods: 5, // an intermittent outage is one incident
	})
}
