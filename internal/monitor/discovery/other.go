package discovery

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"
)

// Other is a recurring rule or schedule whose target is not a Lambda function in the same account
// and Region. Its JSON field names are stable.
type Other struct {
	Name     string `json:"name"`
	Schedule string `json:"schedule"`
	TimeZone string `json:"time_zone,omitempty"`
	Target   string `json:"target"` // ARN
	Disabled bool   `json:"disabled,omitempty"`
}

// FindOthers returns the recurring triggers that [Find] ignores, sorted by name. The list is
// partial if a schedule cannot be decrypted, or is skipped under the limits of Find. If a request fails,
// FindOthers returns only the error.
func FindOthers(ctx context.Context, cfg aws.Config) (others []Other, partial bool, _ error) {
	f := newFinder(ctx, cfg, Query{}, nil)
	ctx, cancel := f.requestContext(ctx)
	defer cancel()

	triggers, err := f.listRules(ctx)
	if err != nil {
		return nil, false, err
	}

	summaries, err := f.listSchedules(ctx)
	if err != nil {
		return nil, false, err
	}

	f.Cache.keepUnchanged(summaries)
	byTarget := schedulesOfOtherTargets(summaries)
	hasFailed := func() bool { return len(f.failures) > 0 }

	// Read each target's schedules, because only a full read shows whether a schedule is recurring.
	unread := readInRotation(ctx, f, "", byTarget, hasFailed, func(all []types.ScheduleSummary) {
		schedules, complete := f.readSchedules(ctx, "", all)

		f.mu.Lock()
		defer f.mu.Unlock()
		triggers = append(triggers, schedules...)
		partial = partial || !complete
	})
	if len(f.failures) > 0 {
		return nil, false, f.failures[0]
	}

	for _, t := range triggers {
		if t.encrypted {
			partial = true
		} else if !isLocalFunction(t.target, t.ARN) {
			others = append(others, Other{Name: t.Name(), Schedule: t.Schedule, TimeZone: t.TimeZone, Target: t.target, Disabled: t.Disabled})
		}
	}
	slices.SortStableFunc(others, func(a, b Other) int { return cmp.Compare(a.Name, b.Name) })

	return others, partial || len(unread) > 0 || f.mayLackTriggers(), nil
}

// schedulesOfOtherTargets groups schedules by the ARN of their target. It omits a schedule whose target is a
// function in the schedule's account and Region.
func schedulesOfOtherTargets(summaries []types.ScheduleSummary) map[string][]types.ScheduleSummary {
	byTarget := map[string][]types.ScheduleSummary{}
	for _, summary := range summaries {
		target := targetOf(summary)
		if !isLocalFunction(target, aws.ToString(summary.Arn)) {
			byTarget[target] = append(byTarget[target], summary)
		}
	}
	return byTarget
}

// isLocalFunction reports whether target is a function in the account and Region of source.
func isLocalFunction(target, source string) bool {
	function, _ := splitARN(target) // "" for another kind of target, which then fails to parse
	to, toErr := arn.Parse(function)
	from, fromErr := arn.Parse(source)
	return toErr == nil && fromErr == nil && to.AccountID == from.AccountID && to.Region == from.Region
}
