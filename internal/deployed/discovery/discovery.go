// Package discovery finds the scheduled Lambda functions in an account and Region, and derives
// the installation's jobs from them. The observer and the CLI share it. It only reads.
//
// It finds recurring EventBridge rules and schedules whose target is a function. It does not find
// one-time schedules, universal targets, or triggers in other services or accounts.
package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	ruletypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/deployed/wait"
)

// Query selects functions. The zero value selects all functions that are set up for solotick
// (adopted). It also selects scheduled functions that have the solotick layer but do not start
// the wrapper.
type Query struct {
	Names      []string // only these functions; a function that does not exist is omitted
	Candidates bool     // also select unadopted functions that have a schedule or are in Names
}

// RequestError is a failed AWS request.
type RequestError struct {
	Action string // the IAM action
	Err    error
}

// Error names the action and the cause.
func (e *RequestError) Error() string { return fmt.Sprintf("discover jobs: %s: %v", e.Action, e.Err) }

// Unwrap returns the SDK's error.
func (e *RequestError) Unwrap() error { return e.Err }

type finder struct {
	Query
	lambda    *lambda.Client
	rules     *eventbridge.Client
	scheduler *scheduler.Client
	functions map[string]*Function // by ARN and any qualifier; nil if the alias does not exist
}

// Find returns the selected functions with their triggers, sorted by name. If a request fails,
// Find returns an error instead of a partial list. The exception is a schedule that the caller
// cannot decrypt, which becomes a [Problem] of its function.
func Find(ctx context.Context, cfg aws.Config, q Query) ([]*Function, error) {
	f := &finder{
		Query: q, functions: map[string]*Function{}, lambda: lambda.NewFromConfig(paced(cfg, lambdaRate)),
		rules: eventbridge.NewFromConfig(paced(cfg, eventsRate)), scheduler: scheduler.NewFromConfig(paced(cfg, eventsRate)),
	}
	var rules []Trigger
	var summaries []schedulertypes.ScheduleSummary
	listings := []func() error{
		func() error { return f.listFunctions(ctx) },
		func() (err error) { rules, err = f.listRules(ctx); return err },
		func() (err error) { summaries, err = f.listSchedules(ctx); return err },
	}
	if err := cmp.Or(wait.Each(listings, len(listings), func(_ int, list func() error) error { return list() })...); err != nil {
		return nil, err
	}
	schedules, err := f.readSchedules(ctx, summaries)
	if err != nil {
		return nil, err
	}
	triggers := slices.Concat(rules, schedules)
	slices.SortStableFunc(triggers, func(a, b Trigger) int { return cmp.Compare(a.ARN, b.ARN) })
	for _, t := range triggers {
		function, ok, err := f.resolve(ctx, t.target)
		if err != nil {
			return nil, err
		}
		if ok && t.encrypted {
			function.encrypted = true
			function.warn("schedule", "cannot read "+t.Name()+", so commands and alerts ignore it: allow kms:Decrypt on its key")
		} else if ok {
			function.Triggers = append(function.Triggers, t)
		}
	}
	found := slices.DeleteFunc(slices.Collect(maps.Values(f.functions)), func(fn *Function) bool {
		return fn == nil || !fn.Adopted && (!q.Candidates && !fn.Incomplete || fn.Triggers == nil && !fn.encrypted && len(q.Names) == 0)
	})
	slices.SortFunc(found, func(a, b *Function) int { return cmp.Compare(a.Target(), b.Target()) })
	return found, nil
}

func (f *finder) listFunctions(ctx context.Context) error {
	for _, name := range f.Names {
		function, ok, err := f.readFunction(ctx, name, nil)
		if err != nil {
			return err
		}
		if ok {
			f.functions[function.ARN] = function
		}
	}
	if len(f.Names) > 0 {
		return nil
	}
	for pages := lambda.NewListFunctionsPaginator(f.lambda, &lambda.ListFunctionsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return &RequestError{"lambda:ListFunctions", err}
		}
		for _, c := range page.Functions {
			function := newFunction(c)
			f.functions[function.ARN] = function
		}
	}
	return nil
}

func (f *finder) readFunction(ctx context.Context, name string, qualifier *string) (_ *Function, exists bool, _ error) {
	c, err := f.lambda.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &name, Qualifier: qualifier})
	if _, missing := errors.AsType[*types.ResourceNotFoundException](err); missing {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, &RequestError{"lambda:GetFunctionConfiguration", err}
	}
	function := newFunction(types.FunctionConfiguration{
		FunctionName: c.FunctionName, FunctionArn: c.FunctionArn, Role: c.Role, Runtime: c.Runtime, Timeout: c.Timeout,
		Environment: c.Environment, Layers: c.Layers, LoggingConfig: c.LoggingConfig, VpcConfig: c.VpcConfig,
		SnapStart: c.SnapStart, DurableConfig: c.DurableConfig, CapacityProviderConfig: c.CapacityProviderConfig,
	})
	function.Qualifier = aws.ToString(qualifier)
	return function, true, nil
}

// resolve returns the function with the given target ARN, and whether the query selects that
// function. It reads an alias or version separately, because its layers and environment
// variables can differ from those of $LATEST.
func (f *finder) resolve(ctx context.Context, target string) (function *Function, selected bool, err error) {
	arn, qualifier := splitARN(target)
	function = f.functions[arn]
	if function != nil && qualifier != "" {
		if _, cached := f.functions[target]; !cached {
			f.functions[target], _, err = f.readFunction(ctx, function.Name, &qualifier)
			if published := f.functions[target]; published != nil && function.Adopted && !published.Adopted {
				function.reject("alias", "the triggers of "+published.Target()+" run without the lock, because that version is not set up for solotick: publish a new version and point the triggers to it")
			}
		}
		function = f.functions[target]
	}
	return function, function != nil && (function.Adopted || function.Incomplete || f.Candidates), err
}

// listRules reads every scheduled rule on the default event bus, the only bus that can have
// them. It does not use ListRuleNamesByTarget, which would miss rules that target a function's
// alias.
func (f *finder) listRules(ctx context.Context) ([]Trigger, error) {
	var rules []ruletypes.Rule
	for in := (&eventbridge.ListRulesInput{Limit: aws.Int32(pageSize)}); ; {
		page, err := f.rules.ListRules(ctx, in)
		if err != nil {
			return nil, &RequestError{"events:ListRules", err}
		}
		rules = append(rules, page.Rules...)
		if in.NextToken = page.NextToken; aws.ToString(in.NextToken) == "" {
			break
		}
	}
	rules = slices.DeleteFunc(rules, func(r ruletypes.Rule) bool { return aws.ToString(r.ScheduleExpression) == "" })
	return readEach(ctx, rules, f.readRule)
}

func (f *finder) readRule(ctx context.Context, rule ruletypes.Rule) (all []Trigger, _ error) {
	for in := (&eventbridge.ListTargetsByRuleInput{Rule: rule.Name}); ; {
		page, err := f.rules.ListTargetsByRule(ctx, in)
		if _, deleted := errors.AsType[*ruletypes.ResourceNotFoundException](err); deleted {
			return nil, nil
		}
		if err != nil {
			return nil, &RequestError{"events:ListTargetsByRule", err}
		}
		for _, target := range page.Targets {
			s := trigger.Source{ARN: aws.ToString(rule.Arn), Input: aws.ToString(target.Input)}
			if path := aws.ToString(target.InputPath); path != "" {
				s.Input, s.Paths = "<path>", map[string]string{"path": path}
			}
			if t := target.InputTransformer; t != nil {
				s.Input, s.Paths = aws.ToString(t.InputTemplate), map[string]string{}
				maps.Copy(s.Paths, t.InputPathsMap)
			}
			all = append(all, Trigger{Source: s, Schedule: *rule.ScheduleExpression, Disabled: rule.State == ruletypes.RuleStateDisabled, target: aws.ToString(target.Arn)})
		}
		if in.NextToken = page.NextToken; aws.ToString(in.NextToken) == "" {
			return all, nil
		}
	}
}

func (f *finder) listSchedules(ctx context.Context) (all []schedulertypes.ScheduleSummary, _ error) {
	for pages := scheduler.NewListSchedulesPaginator(f.scheduler, &scheduler.ListSchedulesInput{MaxResults: aws.Int32(pageSize)}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, &RequestError{"scheduler:ListSchedules", err}
		}
		all = append(all, page.Schedules...)
	}
	return all, nil
}

// readSchedules calls GetSchedule only for the schedules that target a selected function,
// because an account can have thousands of schedules.
func (f *finder) readSchedules(ctx context.Context, all []schedulertypes.ScheduleSummary) ([]Trigger, error) {
	var selected []schedulertypes.ScheduleSummary
	for _, s := range all {
		_, ok, err := f.resolve(ctx, aws.ToString(cmp.Or(s.Target, &schedulertypes.TargetSummary{}).Arn))
		if err != nil {
			return nil, err
		}
		if ok {
			selected = append(selected, s)
		}
	}
	return readEach(ctx, selected, f.readSchedule)
}

func (f *finder) readSchedule(ctx context.Context, summary schedulertypes.ScheduleSummary) ([]Trigger, error) {
	s, err := f.scheduler.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: summary.Name, GroupName: summary.GroupName})
	if _, deleted := errors.AsType[*schedulertypes.ResourceNotFoundException](err); deleted {
		return nil, nil
	}
	if isKeyError(err) { // one inaccessible KMS key must not fail discovery for the whole account
		return []Trigger{{Source: trigger.Source{ARN: aws.ToString(summary.Arn)}, target: aws.ToString(summary.Target.Arn), encrypted: true}}, nil
	}
	if err != nil {
		return nil, &RequestError{"scheduler:GetSchedule", err}
	}
	if s.Target == nil || strings.HasPrefix(aws.ToString(s.ScheduleExpression), "at(") {
		return nil, nil
	}
	now := time.Now()
	t := Trigger{
		Source: trigger.Source{ARN: aws.ToString(s.Arn), Input: aws.ToString(s.Target.Input)}, target: aws.ToString(s.Target.Arn),
		Schedule: aws.ToString(s.ScheduleExpression), TimeZone: aws.ToString(s.ScheduleExpressionTimezone),
		Disabled: s.State == schedulertypes.ScheduleStateDisabled || aws.ToTime(s.StartDate).After(now) || s.EndDate != nil && s.EndDate.Before(now),
	}
	if w := s.FlexibleTimeWindow; w != nil {
		t.Window = time.Duration(aws.ToInt32(w.MaximumWindowInMinutes)) * time.Minute
	}
	return []Trigger{t}, nil
}

// isKeyError reports whether a request failed because KMS denied access to a key. It checks
// the error message, because the error code does not identify KMS.
func isKeyError(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && slices.Contains([]string{"AccessDeniedException", "ValidationException"}, api.ErrorCode()) &&
		(strings.Contains(api.ErrorMessage(), "kms:") || strings.Contains(api.ErrorMessage(), "KMS"))
}
