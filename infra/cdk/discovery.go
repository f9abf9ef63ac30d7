package cdk

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/permission"
)

// Discovery needs more memory than the default, because it lists every function and schedule in the Region.
const discoveryMemoryMB = 256

// discover lets the observer find the functions that use solotick, and continue their unfinished
// ticks. It can invoke only functions that have the tag.
func (o *Observer) discover(layer string) {
	o.Lambda.AddEnvironment(jsii.String(installation.LayerVariable), &layer, nil)

	o.locks.grant(o.Lambda, "ForAllValues:StringLike", []string{"LOCK#*"}, "dynamodb:GetItem", "dynamodb:UpdateItem")
	o.locks.grant(o.Lambda, "ForAllValues:StringLike", []string{"JOB#*"}, "dynamodb:PutItem", "dynamodb:DeleteItem", "dynamodb:Query")
	allowRecursion(o.Lambda)

	stack := awscdk.Stack_Of(o.Construct)
	o.Lambda.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions:    jsii.Strings("lambda:InvokeFunction"),
		Resources:  jsii.Strings(permission.ARN(*stack.Partition(), "lambda", *stack.Region(), *stack.Account(), "function:*")),
		Conditions: &map[string]any{"StringEquals": map[string]any{"aws:ResourceTag/" + installation.ContinueTag: installation.ContinueTagValue}},
	}))
	o.Lambda.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions: jsii.Strings("lambda:ListFunctions", "lambda:GetFunctionConfiguration",
			"events:ListRules", "events:ListTargetsByRule", "scheduler:ListSchedules", "scheduler:GetSchedule"),
		Resources: jsii.Strings("*"),
	}))
}
