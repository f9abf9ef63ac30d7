package permission

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
)

func grants(policies ...Policy) (all []string) {
	for _, p := range policies {
		for _, s := range p.Statement {
			for _, r := range s.Resource {
				all = append(all, fmt.Sprint(p.Version, s.Effect, s.Action, r, s.Condition))
			}
		}
	}
	slices.Sort(all)
	return all
}

// IAM allows 6,144 characters per managed policy and, by default, 10 policies per role.
func TestSplitFitsIAMLimits(t *testing.T) {
	parts := Parts{Parameters: "parameters", Table: "table", Scratch: "scratch", Schedules: "schedules"}
	for n := 1; n <= 20; n++ {
		arn := func(kind string) string { return fmt.Sprintf("%s%0150d", kind, n) }
		parts.Jobs = append(parts.Jobs, Job{fmt.Sprintf("%0200d", n), arn("a"), arn("b"), arn("c"), arn("d"), arn("e"), arn("f"), arn("g"), arn("h"), arn("i"), "rule", "schedule", true})
		policies := For(parts).Split()
		if len(policies) > 10 || !slices.Equal(grants(policies...), grants(For(parts))) {
			t.Errorf("%d jobs: %d policies, or different permissions", n, len(policies))
		}
		for _, p := range policies {
			if raw, err := json.Marshal(p); err != nil || len(raw) > 6144 || len(p.Statement) == 0 {
				t.Errorf("%d jobs: policy has %d characters: %v", n, len(raw), err)
			}
		}
	}
}

func TestPolicyWithoutJobsHasNoEmptyCondition(t *testing.T) {
	for _, s := range For(Parts{Table: "table"}).Statement {
		for operator, keys := range s.Condition {
			if len(keys["dynamodb:LeadingKeys"]) == 0 {
				t.Errorf("%v has no value for %s", s.Action, operator)
			}
		}
	}
}
