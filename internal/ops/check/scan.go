package check

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Scanned is the preflight result for a function. Its JSON field names are stable.
type Scanned struct {
	Function string              `json:"function" doc:"function name, including any alias or version"`
	Runtime  string              `json:"runtime,omitempty" doc:"Lambda runtime; absent for a container image"`
	State    string              `json:"state" doc:"job, broken, ready, blocked or managed"`
	Triggers []ScannedTrigger    `json:"triggers,omitempty" doc:"the function's schedules, each with the fields name, schedule, guarantee and disabled"`
	Problems []discovery.Problem `json:"problems,omitempty" doc:"problems found, each with the fields code, text and warning"`
	// Inputs is separate from Problems because inputs may be sensitive, and problems also appear
	// in the check reports that users share.
	Inputs string `json:"suggested_inputs,omitempty" doc:"SOLOTICK_INPUTS value to set so that the function's constant inputs run under the lock"`
}

// ScannedTrigger is a trigger and the guarantee that the wrapper gives its events.
type ScannedTrigger struct {
	Name      string            `json:"name"`
	Schedule  string            `json:"schedule"`
	Guarantee trigger.Guarantee `json:"guarantee,omitempty"`
	Disabled  bool              `json:"disabled,omitempty"`
}

// Scan evaluates functions without changing or invoking them. It simulates the role of each
// adopted function.
func Scan(ctx context.Context, services Services, functions []*discovery.Function) []Scanned {
	// Omit a healthy $LATEST if only the function's aliases are scheduled.
	listed := slices.DeleteFunc(slices.Clone(functions), func(f *discovery.Function) bool {
		return f.Triggers == nil && len(f.Problems()) == 0 && slices.ContainsFunc(functions, func(alias *discovery.Function) bool { return alias != f && alias.Name == f.Name })
	})
	return wait.Each(listed, concurrentJobs, func(_ int, f *discovery.Function) Scanned {
		s := Scanned{Function: f.Target(), Runtime: f.Runtime, Problems: append(f.Problems(), policyProblems(ctx, services, f)...)}
		var sources []trigger.Source
		for _, t := range f.Triggers {
			var event trigger.Event
			if !f.Managed {
				event, _ = f.Config.Predict(t.Source)
				sources = append(sources, t.Source)
			}
			s.Triggers = append(s.Triggers, ScannedTrigger{Name: t.Name(), Schedule: t.Schedule, Guarantee: event.Guarantee, Disabled: t.Disabled})
		}
		s.Inputs = f.Config.SuggestInputs(sources...)
		switch blocked := slices.ContainsFunc(s.Problems, func(p discovery.Problem) bool { return !p.Warning }); {
		case f.Managed:
			s.State = "managed"
		case f.Adopted && blocked, f.Incomplete:
			s.State = Broken
		case f.Adopted:
			s.State = "job"
		case blocked:
			s.State = "blocked"
		default:
			s.State = "ready"
		}
		return s
	})
}

// policyProblems tests access to the function's first lock.
func policyProblems(ctx context.Context, services Services, f *discovery.Function) []discovery.Problem {
	jobs := discovery.Jobs([]*discovery.Function{f})
	account, err := arn.Parse(f.ARN)
	if len(jobs) == 0 || err != nil {
		return nil
	}
	s := &Stack{AWS: services, account: account, Manifest: manifest.Manifest{Table: manifest.Table{Name: installation.Name}}}
	switch finding := checkLockRole(ctx, s, adoptedJob(jobs[0])); finding.Result {
	case NotTried:
		return []discovery.Problem{{Code: "policy", Text: "cannot verify its policy: " + finding.Reason, Warning: true}}
	case Held:
		return nil
	case Broken:
	}
	remedy := "attach the policy " + installation.Policy(account.Region)
	if f.Config.Name != "" {
		remedy = "a custom " + trigger.NameVariable + " needs a custom policy"
	}
	return []discovery.Problem{{Code: "policy", Text: "role " + lastPart(f.Role) + " cannot take the lock, so every run fails: " + remedy}}
}
