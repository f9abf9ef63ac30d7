package discovery

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/solotick/solotick/internal/function/trigger"
)

// listRules reads every scheduled rule on the default event bus, the only bus that can have
// them. It does not use ListRuleNamesByTarget, which would miss rules that target a function's
// alias.
//
// It returns one trigger for each target, sorted by ARN. If the search runs out of time, it returns
// the triggers that it has read and a nil error. [finder.mayLackTriggers] then reports true.
func (f *finder) listRules(ctx context.Context) ([]Trigger, error) {
	// List the rules, and then read the targets of each.
	rules := map[string]types.Rule{} // by name
	in := &eventbridge.ListRulesInput{Limit: aws.Int32(pageSize)}
	for {
		page, err := f.rules.ListRules(ctx, in)
		if err != nil {
			return nil, f.listingError(ctx, listRules, err)
		}

		for _, r := range page.Rules {
			if aws.ToString(r.ScheduleExpression) != "" && f.passesCanaryFilter(aws.ToString(r.Name)) {
				rules[aws.ToString(r.Name)] = r
			}
		}

		if aws.ToString(page.NextToken) == "" {
			break
		}
		in.NextToken = page.NextToken
	}

	var all []Trigger
	var failed error
	hasFailed := func() bool { return failed != nil }
	unread := readInRotation(ctx, f, "rules", rules, hasFailed, func(r types.Rule) {
		triggers, err := f.readRule(ctx, r)

		f.mu.Lock()
		defer f.mu.Unlock()
		all = append(all, triggers...)
		failed = cmp.Or(failed, err)
	})
	if len(unread) > 0 && failed == nil { // only a cancellation can have stopped the reads
		failed = f.listingError(ctx, listTargets, ctx.Err())
	}

	slices.SortStableFunc(all, func(a, b Trigger) int { return cmp.Compare(a.ARN, b.ARN) })
	return all, failed
}

// readRule returns one trigger for each target of a rule. It returns no triggers and no error if the rule
// was deleted, or if the search ran out of time; see [finder.listingError].
func (f *finder) readRule(ctx context.Context, rule types.Rule) (all []Trigger, _ error) {
	in := &eventbridge.ListTargetsByRuleInput{Rule: rule.Name}
	for {
		page, err := f.rules.ListTargetsByRule(ctx, in)
		if _, deleted := errors.AsType[*types.ResourceNotFoundException](err); deleted {
			return nil, nil
		}
		if err != nil {
			return nil, f.listingError(ctx, listTargets, err)
		}
		for _, target := range page.Targets {
			all = append(all, Trigger{
				Source:   sourceOf(rule, target),
				Schedule: *rule.ScheduleExpression,
				Disabled: rule.State == types.RuleStateDisabled,
				target:   aws.ToString(target.Arn),
			})
		}
		if aws.ToString(page.NextToken) == "" {
			return all, nil
		}
		in.NextToken = page.NextToken
	}
}

// sourceOf returns the rule's ARN and the input that it sends to a target: a constant input, an input path or an
// input transformer. The input is empty for the default event.
func sourceOf(rule types.Rule, target types.Target) trigger.Source {
	source := trigger.Source{ARN: aws.ToString(rule.Arn), Input: aws.ToString(target.Input)}
	if path := aws.ToString(target.InputPath); path != "" { // equivalent to a transformer with one path
		source.Input = "<path>"
		source.Paths = map[string]string{"path": path}
	}
	if transformer := target.InputTransformer; transformer != nil {
		source.Input = aws.ToString(transformer.InputTemplate)
		source.Paths = map[string]string{}
		maps.Copy(source.Paths, transformer.InputPathsMap)
	}
	return source
}
