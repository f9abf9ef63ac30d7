package check

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	ruletypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func (a *account) GetFunctionRecursionConfig(_ context.Context, in *lambda.GetFunctionRecursionConfigInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionRecursionConfigOutput, error) {
	if *in.FunctionName == a.detectsLoops {
		return &lambda.GetFunctionRecursionConfigOutput{RecursiveLoop: types.RecursiveLoopTerminate}, nil
	}
	return &lambda.GetFunctionRecursionConfigOutput{RecursiveLoop: types.RecursiveLoopAllow}, nil
}

type rule struct{ name, state, pattern, target string }

func (r *rule) DescribeRule(_ context.Context, in *eventbridge.DescribeRuleInput, _ ...func(*eventbridge.Options)) (*eventbridge.DescribeRuleOutput, error) {
	if *in.EventBusName+"/"+*in.Name != r.name {
		return nil, apiError("ResourceNotFoundException")
	}
	return &eventbridge.DescribeRuleOutput{State: ruletypes.RuleState(r.state), EventPattern: &r.pattern}, nil
}

func (r *rule) ListTargetsByRule(context.Context, *eventbridge.ListTargetsByRuleInput, ...func(*eventbridge.Options)) (*eventbridge.ListTargetsByRuleOutput, error) {
	return &eventbridge.ListTargetsByRuleOutput{Targets: []ruletypes.Target{{Arn: &r.target}}}, nil
}

// addPartitioned deploys the job "split" and its observer.
func (a *account) addPartitioned() {
	a.add(job.Spec{Name: "split", Schedule: "rate(1 day)", Timeout: time.Minute, FinishWithin: time.Hour, Partitions: 3})
	j, observer := &a.manifest.Jobs[2], arnOf("lambda", "function:f-observer")
	j.Observer, j.ObserverRule, j.ObserverSchedule = "f-observer", arnOf("events", "rule/bus/r-observer"), "s-observer"
	a.rule = rule{"bus/r-observer", "ENABLED", `{"source": ["solotick"]}`, observer}
	a.schedules["s-observer"] = &scheduler.GetScheduleOutput{
		State: "ENABLED", ScheduleExpression: new("rate(1 minute)"),
		Target: &schedulertypes.Target{Arn: &observer, Input: new(fmt.Sprintf(`{"overdue": [], "schedules": {"split": %q}}`, j.Schedule))},
	}
	a.functions["f-observer"] = &lambda.GetFunctionConfigurationOutput{
		FunctionArn: &observer,
		Role:        new(arnOf("iam", "role/observer")),
		Environment: &types.EnvironmentResponse{Variables: map[string]string{"SOLOTICK_LOCK_TABLE": lockTable, describe.Manifest: manifest.Path(stack)}},
	}
	a.statements["split"] = strings.NewReplacer("StringEquals", "StringLike", `"LOCK#split"`, `"LOCK#split", "LOCK#split#p??"`).Replace(a.statements["split"])
	a.statements["observer"] = strings.Replace(a.statements["split"], "[", fmt.Sprintf(`[
		{"Effect": "Allow", "Action": "lambda:InvokeFunction", "Resource": %q},
		{"Effect": "Allow", "Action": "scheduler:GetSchedule", "Resource": %q},
		{"Effect": "Allow", "Action": "ssm:GetParametersByPath", "Resource": %q},`,
		arnOf("lambda", "function:f-split"), arnOf("scheduler", "schedule/default/"+j.Schedule), arnOf("ssm", "parameter"+manifest.Path(stack))), 1)
	a.change("split", "", "")
	a.change("observer", "", "")
}

func TestContinuesChecksOnlyLongJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.addPartitioned()
		if found := a.check("continues"); len(found) != 1 || found[0].Job != "split" || found[0].Result != Held {
			t.Errorf("%+v", found)
		}
	})
}

func TestLongJobFaultsAreDetected(t *testing.T) {
	slow.SkipIfShort(t)
	for _, test := range []struct {
		check, word string
		inject      func(*account)
	}{
		{"continues", "observer", func(a *account) { a.manifest.Jobs[2].Observer = "" }},
		{"continues", "f-observer", func(a *account) { delete(a.functions, "f-observer") }},
		{"continues", "RecursiveLoop of f-split", func(a *account) { a.detectsLoops = "f-split" }},
		{"continues", "RecursiveLoop of f-observer", func(a *account) { a.detectsLoops = "f-observer" }},
		{"continues", describe.Manifest, func(a *account) { delete(a.functions["f-observer"].Environment.Variables, describe.Manifest) }},
		{"continues", "lambda:InvokeFunction", func(a *account) { a.change("observer", "f-split", "f-old") }},
		{"continues", "f-sweeper", func(a *account) { a.change("observer", "f-split", "*") }},
		{"continues", "ssm:GetParametersByPath", func(a *account) { a.change("observer", "ByPath", "") }},
		{"continues", "LOCK#split#p00", func(a *account) { a.change("observer", "#p??", "") }},
		{"continues", "r-observer", func(a *account) { a.rule.name = "" }},
		{"continues", "DISABLED", func(a *account) { a.rule.state = "DISABLED" }},
		{"continues", "shop", func(a *account) { a.rule.pattern = `{"source": ["shop"]}` }},
		{"continues", "target", func(a *account) { a.rule.target += "-2" }},
		{"continues", "s-observer", func(a *account) { delete(a.schedules, "s-observer") }},
		{"continues", "DISABLED", func(a *account) { a.schedules["s-observer"].State = "DISABLED" }},
		{"continues", "target", func(a *account) { a.schedules["s-observer"].Target = nil }},
		{"continues", "scheduler:GetSchedule", func(a *account) { a.change("observer", "GetSchedule", "ListSchedules") }},
		{"continues", "rate(1 hour)", func(a *account) { a.schedules["s-observer"].ScheduleExpression = new("rate(1 hour)") }},
		{"continues", "not JSON", func(a *account) { a.schedules["s-observer"].Target.Input = new("not JSON") }},
		{"continues", "input", func(a *account) { a.schedules["s-observer"].Target.Input = new(`{"schedules": {}}`) }},
		{"lock-role", "LOCK#split#p99", func(a *account) { a.change("split", "#p??", "#p0?") }},
		{"function", "SOLOTICK_EVENT_BUS", func(a *account) { delete(a.functions["f-split"].Environment.Variables, "SOLOTICK_EVENT_BUS") }},
		{"function", "Partitions", func(a *account) { a.functions["f-split"].Environment.Variables[describe.Spec] = `{"partitions": 0}` }},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newAccount(t)
			a.addPartitioned()
			test.inject(a)
			a.want(test.check, "split", test.word)
		})
	}
}

func TestRunDoesNotDisturbOpenTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.addPartitioned()
		a.manifest.Jobs[2].Spec.Partitions = 0
		a.complete("split")
		time.Sleep(time.Hour)
		a.manifest.Jobs[2].Spec.Partitions = 3
		if r, err := a.run(t.Context(), "f-split", fmt.Appendf(nil, `{"tick": %q}`, time.Now().Format(time.RFC3339))); err != nil || r.Partitions != 3 {
			t.Fatal(r, err)
		}
		time.Sleep(time.Minute)
		before := a.items()
		for _, f := range a.check("function", "fires") {
			if f.Result != Held {
				t.Errorf("%s of %q: %s", f.Check, f.Job, f.Text())
			}
		}
		if after := a.items(); !reflect.DeepEqual(before, after) {
			t.Errorf("the table went from %v to %v", before, after)
		}
	})
}
