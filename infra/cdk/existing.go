package cdk

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambdadestinations"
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
