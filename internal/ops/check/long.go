package check

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	ruletypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func hasFinishWithin(j *InspectedJob) bool { return j.Spec.FinishWithin > 0 }

// lockAccess returns the requests to simulate for the job's lock and, if it has partitions, for the
// lowest and highest possible partition locks. It uses job.MaxPartitions, because an unfinished
// tick may have started before a deployment reduced Partitions.
func (s *Stack) lockAccess(j *InspectedJob, actions ...string) (all []access) {
	names := []string{j.Spec.Name}
	if j.Spec.Partitions > 0 {
		names = append(names, job.PartitionLock(j.Spec.Name, 0), job.PartitionLock(j.Spec.Name, job.MaxPartitions-1))
	}
	for _, name := range names {
		all = append(all, access{actions: actions, resource: s.tableARN(), context: leadingKeys("LOCK#" + name), label: "LOCK#" + name})
	}
	return all
}

// checkContinues verifies the settings and permissions that the observer needs to invoke the
// job again.
func checkContinues(ctx context.Context, s *Stack, j *InspectedJob) Finding {
	o := j.observer
	switch {
	case isPlayground(j.functionErr):
		return notTried("`solotick up` has a built-in observer: check a deployed stack")
	case o == nil || j.ObserverRule == "":
		return broken("an observer that continues the job", "none")
	case o.functionErr != nil:
		return readFailed("the observer "+o.Function, o.functionErr, "lambda:GetFunctionConfiguration")
	}
	var d differences
	for _, f := range []*InspectedJob{j, o} {
		out, err := s.AWS.Lambda.GetFunctionRecursionConfig(ctx, &lambda.GetFunctionRecursionConfigInput{FunctionName: &f.Function})
		if err != nil {
			return d.or(readFailed("the function "+f.Function, err, "lambda:GetFunctionRecursionConfig"))
		}
		d.compare("RecursiveLoop of "+f.Function+" to be", string(types.RecursiveLoopAllow), string(out.RecursiveLoop))
	}
	env := cmp.Or(o.function.Environment, &types.EnvironmentResponse{})
	if env.Error != nil {
		return d.or(notTried("cannot read the observer's environment variables, which may require kms:Decrypt: %s", aws.ToString(env.Error.Message)))
	}
	d.compare("the observer's "+describe.Manifest, manifest.Path(s.Name), env.Variables[describe.Manifest])
	d.compare("the observer's SOLOTICK_LOCK_TABLE", s.Manifest.Table.Name, lastPart(env.Variables["SOLOTICK_LOCK_TABLE"]))

	invoke := func(j *InspectedJob) access {
		return access{actions: []string{"lambda:InvokeFunction"}, resource: s.arn("lambda", "function:"+j.Function), label: j.Function}
	}
	readManifest := access{actions: []string{"ssm:GetParametersByPath"}, resource: s.arn("ssm", "parameter"+manifest.Path(s.Name)), label: "the manifest"}
	needed := append(s.lockAccess(j, "dynamodb:UpdateItem", "dynamodb:GetItem"), invoke(j), readManifest)
	allowed := s.simulate(ctx, o, needed, true)
	// To detect a wildcard permission, test a function that the observer must not invoke: a job
	// without FinishWithin, or else the observer itself.
	forbidden := o
	for _, other := range s.Jobs {
		if !hasFinishWithin(other) {
			forbidden = other
		}
	}
	periodic := s.observerSchedule(ctx, j)
	result := held("the observer %s can invoke the job's function, and both functions allow recursive invocations", o.Function)
	denied := s.simulate(ctx, o, []access{invoke(forbidden)}, false)
	rule := s.observerRule(ctx, j)
	for _, f := range []Finding{allowed, denied, rule, periodic} {
		switch f.Result {
		case Broken:
			d.add("for the observer, "+f.Expected, f.Got)
		case NotTried:
			result = f
		}
	}
	return d.or(result)
}

// observerRule verifies the EventBridge rule that triggers the observer as soon as a run ends with
// work remaining.
func (s *Stack) observerRule(ctx context.Context, j *InspectedJob) Finding {
	name := lastPart(j.ObserverRule)
	bus := &s.Manifest.Bus
	if *bus == "" {
		return notTried("the manifest has no bus, so the observer's rule cannot be read: set ManifestProps.Bus")
	}
	rule, err := s.AWS.Rules.DescribeRule(ctx, &eventbridge.DescribeRuleInput{Name: &name, EventBusName: bus})
	if err != nil {
		return readFailed("the rule "+name, err, "events:DescribeRule")
	}
	var d differences
	d.compare("the rule "+name+" to be", string(ruletypes.RuleStateEnabled), string(rule.State))
	want := `{"source":["` + events.Source + `"]}`
	if got := aws.ToString(rule.EventPattern); !sameJSON([]byte(want), []byte(got)) {
		d.add("the event pattern "+want, orNone(got))
	}
	out, err := s.AWS.Rules.ListTargetsByRule(ctx, &eventbridge.ListTargetsByRuleInput{Rule: &name, EventBusName: bus})
	if err != nil {
		return d.or(requestFailed(err, "events:ListTargetsByRule"))
	}
	isObserver := func(t ruletypes.Target) bool {
		return aws.ToString(t.Arn) == aws.ToString(j.observer.function.FunctionArn)
	}
	if !slices.ContainsFunc(out.Targets, isObserver) {
		d.add("the rule "+name+" to target "+j.Observer, "no such target")
	}
	return d.or(Finding{Result: Held})
}

// observerSchedule verifies the observer's periodic schedule, which lets it resume an unfinished
// tick after a failed run or a lost event. It also verifies that the observer can read the job's
// schedule.
func (s *Stack) observerSchedule(ctx context.Context, j *InspectedJob) Finding {
	what := "the schedule " + j.ObserverSchedule
	out, err := s.AWS.Scheduler.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &j.ObserverSchedule})
	if err != nil {
		return readFailed(what, err, "scheduler:GetSchedule")
	}
	var d differences
	d.compare(what+" to be", string(schedulertypes.ScheduleStateEnabled), string(out.State))
	target := cmp.Or(out.Target, &schedulertypes.Target{})
	s.compareARN(&d, what+" to target", s.arn("lambda", "function:"+j.Observer), aws.ToString(target.Arn))
	var in overdue.Input
	if input := aws.ToString(target.Input); json.Unmarshal([]byte(input), &in) != nil {
		d.add("a list of jobs in the input of "+what, orNone(input))
	}
	d.compare(what+" to have the expression", "rate(1 minute)", aws.ToString(out.ScheduleExpression))
	if !hasTrigger(j) {
		return d.or(held(""))
	}
	d.compare("the job's schedule in the input of "+what, j.Schedule, in.Schedules[j.Spec.Name])
	getSchedule := access{actions: []string{"scheduler:GetSchedule"}, resource: s.arn("scheduler", "schedule/default/"+j.Schedule), label: "the job's schedule"}
	return d.or(s.simulate(ctx, j.observer, []access{getSchedule}, true))
}

// hasTrigger reports false for a job with After, which only the observer starts.
func hasTrigger(j *InspectedJob) bool { return j.Spec.After == "" }
