package cdk

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambdadestinations"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsscheduler"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"
)

// checkFunction returns the settings of an existing function that conflict with the job's settings.
func (p *SingletonJobProps) checkFunction() error {
	var problems []error
	if actual := timeout(p.Function); actual != p.Spec.Timeout {
		problems = append(problems, fmt.Errorf("function timeout %s must equal Spec.Timeout %s", actual, p.Spec.Timeout))
	}

	if p.Function.Node().TryFindChild(jsii.String("EventInvokeConfig")) != nil {
		problems = append(problems, fmt.Errorf("function %s already has retry settings or destinations: "+
			"remove its RetryAttempts, MaxEventAge, OnFailure, OnSuccess and ConfigureAsyncInvoke, and set Spec.Retries and Spec.MaxAge instead; "+
			"the function must serve only this job, so also remove its own triggers", *p.Function.Node().Path()))
	}
	return errors.Join(problems...)
}

// configureFunction sets the variables, retries and failure destination of an existing
// function.
func (p *SingletonJobProps) configureFunction(failed awssqs.Queue) {
	env := p.environment(p.Function)
	for _, name := range slices.Sorted(maps.Keys(env)) { // sorted to keep synthesis deterministic
		p.Function.AddEnvironment(jsii.String(name), jsii.String(env[name]), nil)
	}

	p.Function.ConfigureAsyncInvoke(&awslambda.EventInvokeConfigOptions{
		MaxEventAge:   eventAge(p.Spec.MaxAge),
		RetryAttempts: jsii.Number(p.Spec.Retries),
		OnFailure:     awslambdadestinations.NewSqsDestination(failed),
	})
}

// convertedJobs holds the jobs that have an existing function, by the function's stack. They share one
// search, because each resource of the stack takes several requests to Node.js.
var convertedJobs = map[awscdk.Stack][]*SingletonJob{}

// reportOtherTriggers makes synthesis name each other trigger of the job's function.
//
// The search runs as a validation, when the app has finished. An aspect could run earlier, and the CDK
// may cache a rule's resolved targets, so that the template would lack a target that was added later.
func (j *SingletonJob) reportOtherTriggers() {
	stack := awscdk.Stack_Of(j.Function)
	if convertedJobs[stack] == nil {
		stack.Node().AddValidation(&validation{func() []string {
			nameOtherTriggers(resourcesOf(stack), convertedJobs[stack])
			return nil
		}})
	}
	convertedJobs[stack] = append(convertedJobs[stack], j)
}

// nameOtherTriggers adds an info for each enabled rule or schedule that invokes a job's function, except for
// the job's own schedule. A warning would fail `cdk deploy --strict` for an existing stack.
func nameOtherTriggers(resources []awscdk.CfnResource, jobs []*SingletonJob) {
	targets := make([][]any, len(resources))
	for i, r := range resources {
		targets[i] = enabledTargets(r)
	}

	for _, j := range jobs {
		arns := invocableARNs(j.Function, resources)
		invokesFunction := func(target any) bool {
			fields, _ := target.(map[string]any)
			return slices.ContainsFunc(arns, func(arn any) bool { return reflect.DeepEqual(fields["arn"], arn) })
		}

		for i, r := range resources {
			if r != awscdk.CfnResource(j.Schedule) && slices.ContainsFunc(targets[i], invokesFunction) {
				message := fmt.Sprintf("%s also invokes the function of job %q. The job can run for both triggers and repeat its work. Delete that trigger, or remove only this function if the rule has other targets.", *r.Node().Path(), j.Spec.Name)
				awscdk.Annotations_Of(j.Construct).AddInfoV2(jsii.String("solotick:"+j.Spec.Name+":trigger"), &message)
			}
		}
	}
}

// invocableARNs returns the resolved ARNs of a function, and of its aliases and versions among the resources.
func invocableARNs(f awslambda.Function, resources []awscdk.CfnResource) []any {
	stack := awscdk.Stack_Of(f)
	arn := stack.Resolve(f.FunctionArn())
	name := stack.Resolve(f.FunctionName())

	arns := []any{arn, stack.Resolve(*f.FunctionArn() + ":$LATEST")}
	for _, r := range resources {
		var owner any
		switch qualifier := r.(type) {
		case awslambda.CfnAlias:
			owner = stack.Resolve(qualifier.FunctionName())
		case awslambda.CfnVersion:
			owner = stack.Resolve(qualifier.FunctionName())
		}
		if reflect.DeepEqual(owner, name) || reflect.DeepEqual(owner, arn) {
			arns = append(arns, stack.Resolve(r.Ref()))
		}
	}
	return arns
}

// enabledTargets returns the resolved targets of an enabled rule or schedule, and nil for any other resource.
func enabledTargets(r awscdk.CfnResource) (targets []any) {
	// jsii panics for some valid targets, such as Fn::If. A hint must not fail the synthesis.
	defer func() { _ = recover() }()

	enabled := func(state *string) bool { return state == nil || *state != "DISABLED" }

	switch trigger := r.(type) {
	case awsevents.CfnRule:
		if enabled(trigger.State()) && trigger.Targets() != nil {
			targets, _ = r.Stack().Resolve(trigger.Targets()).([]any)
		}
	case awsscheduler.CfnSchedule:
		if enabled(trigger.State()) {
			targets = []any{r.Stack().Resolve(trigger.Target())}
		}
	}
	return targets
}
