package cdk_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambdadestinations"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsscheduler"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-cdk-go/awscdk/v2/cloudformationinclude"
	"github.com/aws/aws-cdk-go/awscdk/v2/interfaces/interfacesawsevents"
	"github.com/aws/constructs-go/constructs/v10"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// goFunction adds a function that can become the job of spec.
func (w *world) goFunction(id string, props awslambda.FunctionProps) awslambda.Function {
	props.Runtime = awslambda.Runtime_PROVIDED_AL2023()
	props.Handler = new("bootstrap")
	props.Code = awslambda.Code_FromAsset(&w.code, nil)
	props.Timeout = awscdk.Duration_Seconds(new(spec.Timeout.Seconds()))
	return awslambda.NewFunction(w.stack, &id, &props)
}

// functionTarget replaces the CDK's targets package, which imports dozens of services.
type functionTarget struct{ function awslambda.IFunction }

func (t *functionTarget) Bind(interfacesawsevents.IRuleRef, *string) *awsevents.RuleTargetConfig {
	return &awsevents.RuleTargetConfig{Arn: t.function.FunctionArn()}
}

func addRule(scope constructs.Construct, id string, props awsevents.RuleProps, functions ...awslambda.IFunction) awsevents.Rule {
	rule := awsevents.NewRule(scope, &id, &props)
	for _, f := range functions {
		rule.AddTarget(&functionTarget{f})
	}
	return rule
}

func addSchedule(scope constructs.Construct, id string, state *string, f awslambda.IFunction) {
	awsscheduler.NewCfnSchedule(scope, &id, &awsscheduler.CfnScheduleProps{
		ScheduleExpression: new("rate(1 hour)"), State: state,
		FlexibleTimeWindow: &awsscheduler.CfnSchedule_FlexibleTimeWindowProperty{Mode: new("OFF")},
		Target:             &awsscheduler.CfnSchedule_TargetProperty{Arn: f.FunctionArn(), RoleArn: new("arn:aws:iam::123456789012:role/old")},
	})
}

func hourlyRule() awsevents.RuleProps {
	return awsevents.RuleProps{Schedule: awsevents.Schedule_Expression(new("rate(1 hour)"))}
}

// synthesizedInfos returns the infos in the stack's cloud assembly, which the CDK's CLI prints.
func (w *world) synthesizedInfos() (infos []string) {
	for _, m := range *assertions.Annotations_FromStack(w.stack).FindInfo(new("*"), assertions.Match_AnyValue()) {
		infos = append(infos, fmt.Sprint(m.Entry.Data)) //nolint:staticcheck // FindInfo returns only this deprecated type
	}
	return infos
}

func TestSynthesisNamesOtherTriggersOfFunction(t *testing.T) {
	w := newWorld(t)
	mine := w.goFunction("Mine", awslambda.FunctionProps{})
	other := w.goFunction("Other", awslambda.FunctionProps{})
	addRule(w.stack, "Before", hourlyRule(), mine)
	w.job(cdk.SingletonJobProps{Spec: job.Spec{Name: "refill", Schedule: "rate(1 hour)"}, Function: mine})

	addRule(w.stack, "After", hourlyRule(), other, mine)
	addRule(w.stack, "Alias", hourlyRule(), mine.AddAlias(new("live"), nil))
	addRule(w.stack, "Version", hourlyRule(), mine.CurrentVersion())
	addRule(w.stack, "Latest", hourlyRule(), mine.LatestVersion())
	addRule(w.stack, "Pattern", awsevents.RuleProps{EventPattern: &awsevents.EventPattern{Source: &[]*string{new("shop")}}}, mine)
	addSchedule(w.stack, "Schedule", nil, mine)

	// These triggers do not invoke the function.
	disabled := hourlyRule()
	disabled.Enabled = new(false)
	addRule(w.stack, "DisabledRule", disabled, mine)
	addSchedule(w.stack, "DisabledSchedule", new("DISABLED"), mine)
	addRule(w.stack, "OtherFunction", hourlyRule(), other, other.AddAlias(new("live"), nil))
	addRule(w.stack, "NoTargets", hourlyRule())
	awsevents.NewCfnRule(w.stack, new("NoList"), &awsevents.CfnRuleProps{ScheduleExpression: new("rate(1 hour)")})

	var named []string
	for _, info := range w.synthesizedInfos() {
		named = append(named, strings.Fields(info)[0])
	}
	want := []string{
		"stack/Before/Resource", "stack/After/Resource", "stack/Alias/Resource", "stack/Version/Resource",
		"stack/Latest/Resource", "stack/Pattern/Resource", "stack/Schedule",
	}
	if !slices.Equal(named, want) {
		t.Errorf("named %q, want %q", named, want)
	}
	if warnings := annotations(w.stack, "warning"); warnings != nil {
		t.Errorf("cdk deploy --strict would fail: %q", warnings)
	}
}

func TestTriggerSearchSkipsUnreadableResources(t *testing.T) {
	w := newWorld(t)
	cloudformationinclude.NewCfnInclude(w.stack, new("Included"), &cloudformationinclude.CfnIncludeProps{TemplateFile: new("testdata/conditional.yaml")})
	w.convertWithOldRule("refill")
	w.convertWithOldRule("report")

	if infos := w.synthesizedInfos(); len(infos) != 2 {
		t.Errorf("got the infos %q, want one for each job", infos)
	}
}

// convertWithOldRule adds a job whose function keeps its rule.
func (w *world) convertWithOldRule(name string) *cdk.SingletonJob {
	f := w.goFunction(name+"Function", awslambda.FunctionProps{})
	addRule(w.stack, name+"Rule", hourlyRule(), f)
	return w.job(cdk.SingletonJobProps{Spec: job.Spec{Name: name, Schedule: "rate(1 hour)"}, Function: f})
}

func TestTriggerSearchCoversEachStack(t *testing.T) {
	w := newWorld(t)
	app := awscdk.Stage_Of(w.stack)
	stacks := map[string]awscdk.Stack{
		"parent":  w.stack,
		"nested":  awscdk.NewNestedStack(w.stack, new("nested"), nil),
		"sibling": awscdk.NewStack(app, new("sibling"), nil),
	}

	jobs := map[string]*cdk.SingletonJob{}
	for name, stack := range stacks {
		w.stack = stack
		jobs[name] = w.convertWithOldRule(name)
	}
	app.Synth(nil)

	for name, j := range jobs {
		if infos := annotations(j.Construct, "info"); len(infos) != 1 || !strings.Contains(infos[0], name+"Rule") {
			t.Errorf("%s: got the infos %q, want only its rule", name, infos)
		}
	}
}

// countedARN is a lazy value that counts how often it is resolved.
type countedARN struct{ reads int }

func (c *countedARN) Produce(awscdk.IResolveContext) *string {
	c.reads++
	return new("arn:aws:lambda:us-east-1:123456789012:function:other")
}

func TestTriggerSearchDoesNotRereadResourcesForEachJob(t *testing.T) {
	reads := func(jobs ...string) int {
		w := newWorld(t)
		counted := &countedARN{}
		arn := awscdk.Lazy_UncachedString(counted, nil)
		awslambda.NewCfnVersion(w.stack, new("Version"), &awslambda.CfnVersionProps{FunctionName: arn})
		awsevents.NewCfnRule(w.stack, new("Rule"), &awsevents.CfnRuleProps{
			ScheduleExpression: new("rate(1 hour)"),
			Targets:            []any{&awsevents.CfnRule_TargetProperty{Id: new("other"), Arn: arn}},
		})

		for _, name := range jobs {
			w.convertWithOldRule(name)
		}
		w.template()
		return counted.reads
	}

	if one, three := reads("a"), reads("a", "b", "c"); one != three {
		t.Errorf("got %d reads with three jobs, want %d as with one job", three, one)
	}
}

// targetAdder is an aspect that adds a target to a rule, when it visits a later construct.
type targetAdder struct {
	rule     awsevents.Rule
	function awslambda.IFunction
}

func (a *targetAdder) Visit(constructs.IConstruct) { a.rule.AddTarget(&functionTarget{a.function}) }

func TestTriggerSearchKeepsTargetsThatAspectsAdd(t *testing.T) {
	w := newWorld(t)
	mine := w.goFunction("Mine", awslambda.FunctionProps{})
	rule := addRule(w.stack, "Old", hourlyRule(), w.goFunction("Other", awslambda.FunctionProps{}))
	w.job(cdk.SingletonJobProps{Function: mine})
	awscdk.Aspects_Of(constructs.NewConstruct(w.stack, new("Last"))).Add(&targetAdder{rule, mine}, nil)

	golden.Text(t, strings.Join(w.synthesizedInfos(), "\n"))
	w.has("AWS::Events::Rule", map[string]any{"Targets": []any{assertions.Match_AnyValue(), assertions.Match_AnyValue()}})
}

func TestJobRejectsFunctionWithRetrySettings(t *testing.T) {
	w := newWorld(t)
	destination := awslambdadestinations.NewSqsDestination(awssqs.NewQueue(w.stack, new("Results"), nil))
	configured := w.goFunction("ConfigureAsyncInvoke", awslambda.FunctionProps{})
	configured.ConfigureAsyncInvoke(&awslambda.EventInvokeConfigOptions{RetryAttempts: new(1.0)})

	for _, f := range []awslambda.Function{
		configured,
		w.goFunction("RetryAttempts", awslambda.FunctionProps{RetryAttempts: new(0.0)}),
		w.goFunction("MaxEventAge", awslambda.FunctionProps{MaxEventAge: awscdk.Duration_Hours(new(1.0))}),
		w.goFunction("OnFailure", awslambda.FunctionProps{OnFailure: destination}),
		w.goFunction("OnSuccess", awslambda.FunctionProps{OnSuccess: destination}),
	} {
		_, err := cdk.NewSingletonJob(w.stack, "Job", &cdk.SingletonJobProps{Spec: spec, Locks: w.locks, Function: f})
		setting := *f.Node().Id()
		if _, remedy, _ := strings.Cut(fmt.Sprint(err), "remove its"); !strings.Contains(remedy, setting) {
			t.Errorf("got %v, want the advice to remove %s", err, setting)
		}
		if f == configured {
			golden.Error(t, err)
		}
	}
}
