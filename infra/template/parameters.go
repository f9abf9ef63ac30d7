package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Template parameter names.
const (
	functionName       = "FunctionName"
	roleName           = "RoleName"
	logGroupName       = "LogGroupName"
	jobName            = "JobName"
	scheduleExpression = "Schedule"
	timeZone           = "TimeZone"
	policy             = "Policy"
	lease              = "Lease"
	timeout            = "Timeout"
	retries            = "Retries"
	maxAge             = "MaxAge"
	disabled           = "Disabled"
	event              = "Event"
	alarmTopic         = "AlarmTopic"
	codeBucket         = "CodeBucket"
	observerKey        = "ObserverKey"
	layerKey           = "LayerKey"
)

// Template condition names.
const (
	withLogGroup = "WithLogGroup"
	withTopic    = "WithTopic"
	withCode     = "WithCode"
	withEvent    = "WithEvent"
	isDisabled   = "IsDisabled"
)

// declareParameters adds the parameters and conditions. Parameters that are inserted into JSON
// strings allow only characters that need no escaping.
func declareParameters(stack awscdk.Stack) {
	text := func(name, description, pattern string, defaultValue *string) {
		awscdk.NewCfnParameter(stack, jsii.String(name), &awscdk.CfnParameterProps{
			Description: jsii.String(description), AllowedPattern: jsii.String(pattern), Default: defaultValue,
		})
	}
	number := func(name, description string, minValue, maxValue float64, defaultValue any) {
		awscdk.NewCfnParameter(stack, jsii.String(name), &awscdk.CfnParameterProps{
			Type: jsii.String("Number"), Description: jsii.String(description), MinValue: &minValue, MaxValue: &maxValue, Default: defaultValue,
		})
	}
	choice := func(name, description string, values ...string) {
		awscdk.NewCfnParameter(stack, jsii.String(name), &awscdk.CfnParameterProps{
			Description: jsii.String(description), AllowedValues: jsii.Strings(values...), Default: values[0],
		})
	}
	none := jsii.String("")
	text(functionName, "Name of the existing function", `[A-Za-z0-9_-]{1,64}`, nil)
	text(roleName, "Name of the function's role, without the path. The stack attaches a policy to it", `[A-Za-z0-9_+=,.@-]{1,64}`, nil)
	text(logGroupName, "Existing log group of the function. Defaults to /aws/lambda/ plus the function name", `[A-Za-z0-9_/.#-]*`, none)
	text(jobName, "Name of the job and its lock. Renaming the job resets its completed ticks", `[A-Za-z0-9_.-]{1,200}`, nil)
	text(scheduleExpression, "When the job is due: rate(1 hour), cron(0 2 * * ? *) or at(2026-12-01T02:00:00)", `(rate|cron|at)\([A-Za-z0-9 *?,/#:-]+\)`, nil)
	text(timeZone, "IANA name of the schedule's time zone, such as Europe/Berlin", `[A-Za-z0-9_+/-]+`, jsii.String("UTC"))
	choice(policy, "What a run does if another run holds the lock", string(job.SkipWhenAlive), string(job.SkipAtOnce), string(job.Wait), string(job.Supersede))
	number(lease, "Seconds without a heartbeat before another run can take the lock", job.MinLease.Seconds(), job.MaxTimeout.Seconds(), job.DefaultLease.Seconds())
	number(timeout, "The function's timeout in seconds. Must exceed 4/3 of the lease", job.MinTimeout.Seconds(), job.MaxTimeout.Seconds(), nil)
	number(retries, "Number of times Lambda retries a failed run", 0, job.MaxRetries, 0.0)
	number(maxAge, "Seconds after which a tick expires", job.MinAge.Seconds(), job.MaxAge.Seconds(), job.MaxAge.Seconds())
	choice(disabled, "Disables the schedule. Keep it true until the function has its layer and variables", "true", "false")
	// The event is stored in Parameter Store as part of the manifest, and Parameter Store
	// rejects double braces.
	text(event, `Constant event fields, as JSON without the outer braces: "report": "daily". Write an opening double brace as {\u007b`, `(?!.*\{\{.*\}\})("[^"]+" *:.+)?`, none)
	text(alarmTopic, "ARN of the SNS topic for alarms. If empty, alarms notify no one", `(arn:.+)?`, none)
	text(codeBucket, "Bucket in this Region with the layer and observer. If empty, the stack has no layer, history or overdue alarm", `[a-z0-9.-]*`, none)
	text(observerKey, "Key of observer.zip in the bucket", `.+`, jsii.String("solotick/observer.zip"))
	text(layerKey, "Key of the layer in the bucket, for the function's architecture", `.+`, jsii.String("solotick/layer-amd64.zip"))

	for name, parameter := range map[string]string{withLogGroup: logGroupName, withEvent: event, withTopic: alarmTopic, withCode: codeBucket} {
		given := awscdk.Fn_ConditionNot(awscdk.Fn_ConditionEquals(ref(parameter), jsii.String("")))
		awscdk.NewCfnCondition(stack, jsii.String(name), &awscdk.CfnConditionProps{Expression: given})
	}
	awscdk.NewCfnCondition(stack, jsii.String(isDisabled), &awscdk.CfnConditionProps{Expression: awscdk.Fn_ConditionEquals(ref(disabled), jsii.String("true"))})
}

// ref returns a reference to a parameter.
func ref(name string) map[string]any { return map[string]any{"Ref": name} }

// choose returns an Fn::If expression.
func choose(condition string, then, otherwise any) map[string]any {
	return map[string]any{"Fn::If": []any{condition, then, otherwise}}
}
