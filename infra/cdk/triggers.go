package cdk

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsscheduler"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"
)

// reportOtherTriggers reports any other rule or schedule of the job's function in that function's stack.
// It adds an info, because a warning would fail `cdk deploy --strict` for an existing stack.
//
// Call it during validation. Until then the app can add a trigger, and the CDK caches resolved targets.
func (j *SingletonJob) reportOtherTriggers() {
	stack := awscdk.Stack_Of(j.Function)
	function := stack.Resolve(j.Function.FunctionArn())
	invokesFunction := func(target any) bool {
		fields, _ := target.(map[string]any)
		return reflect.DeepEqual(fields["arn"], function)
	}

	for _, c := range *stack.Node().FindAll(constructs.ConstructOrder_PREORDER) {
		if c == constructs.IConstruct(j.Schedule) || !slices.ContainsFunc(scheduledTargets(stack, c), invokesFunction) {
			continue
		}
		message := fmt.Sprintf("%s also invokes the function of job %q, so the job runs for both triggers. Delete that trigger.", *c.Node().Path(), j.Spec.Name)
		awscdk.Annotations_Of(j.Construct).AddInfoV2(jsii.String("solotick:"+j.Spec.Name+":trigger"), &message)
	}
}

// scheduledTargets returns the resolved targets of an enabled rule or schedule in the stack.
func scheduledTargets(stack awscdk.Stack, c constructs.IConstruct) []any {
	enabled := func(state *string) bool { return state == nil || *state != "DISABLED" }
	switch trigger := c.(type) {
	case awsevents.CfnRule:
		if trigger.ScheduleExpression() != nil && enabled(trigger.State()) && trigger.Stack() == stack {
			targets, _ := stack.Resolve(trigger.Targets()).([]any)
			return targets
		}
	case awsscheduler.CfnSchedule:
		if enabled(trigger.State()) && trigger.Stack() == stack {
			return []any{stack.Resolve(trigger.Target())}
		}
	}
	return nil
}
