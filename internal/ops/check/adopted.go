package check

import (
	"context"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
)

// concurrentJobs is how many jobs are checked at a time. An account can have hundreds of jobs.
const concurrentJobs = 4

// Adopt adds the installation's jobs, and returns the checks that apply to them. solotick does
// not manage an adopted function's schedules, queues or logs, so it does not check them.
func (s *Stack) Adopt(jobs []catalog.Job) (checks []Check) {
	s.installation = true
	for _, j := range jobs {
		s.Jobs = append(s.Jobs, adoptedJob(j))
	}
	slots := make(chan struct{}, concurrentJobs)
	for _, c := range All() {
		if check := c.Job; check != nil {
			if !slices.Contains([]string{"lock-role", "least-role", "function"}, c.Name) {
				continue
			}
			c.Job = func(ctx context.Context, s *Stack, j *InspectedJob) Finding {
				slots <- struct{}{}
				defer func() { <-slots }()
				return check(ctx, s, j)
			}
		}
		checks = append(checks, c)
	}
	return checks
}

func adoptedJob(j catalog.Job) *InspectedJob {
	j.Logs = "" // its runs work without logs, and operators may lack access to them
	return &InspectedJob{Job: j, role: j.Found.Function.Role, scheduleErr: errNoSchedule}
}

// verifyAdopted returns a passing ([Held]) finding if the function is safe to invoke as a test. It
// is safe if the solotick wrapper will skip a completed tick without calling the handler.
func (s *Stack) verifyAdopted(ctx context.Context, j *discovery.AdoptedJob) Finding {
	var blocking, warnings []string
	for _, p := range append(j.Function.Problems(), ObserverProblems(ctx, s.AWS.config, j.Function)...) {
		if p.Warning {
			warnings = append(warnings, p.Text)
		} else {
			blocking = append(blocking, p.Text)
		}
	}
	switch {
	case blocking != nil:
		return broken("a supported configuration", "a problem: "+strings.Join(blocking, "; "))
	case !j.Function.Verified():
		return notTried("the function was not invoked, because its configuration does not prove that it would skip a completed tick: %s", strings.Join(warnings, "; "))
	case j.Guarantee != trigger.OncePerTick:
		return notTried("the configuration is valid%s, but the function was not invoked: its triggers send no tick, so a test event would run the handler instead of being skipped as a duplicate", acceptedRemark(j.Unlocked))
	}
	return held("the configuration is valid")
}

// acceptedRemark names a function's accepted triggers in parentheses after a space, or returns "".
func acceptedRemark(u discovery.Unlocked) string {
	if accepted := u.DescribeAccepted(); accepted != "" {
		return " (" + accepted + ")"
	}
	return ""
}

// installationNeeds returns the permissions needed to check the installation and its adopted
// functions. It fills in p.Jobs, which must be empty.
func (s *Stack) installationNeeds(p permission.Parts) permission.Policy {
	p.Schedules = ""
	for _, j := range s.Jobs {
		function := s.arn("lambda", "function:"+j.Function)
		p.Jobs = append(p.Jobs, permission.Job{Name: j.Spec.Name, Function: function, Role: j.role, Partitioned: j.Spec.Partitions > 0})
	}
	policy := permission.For(p)
	policy.Statement = append(policy.Statement, permission.Statement{
		Why: "discover the jobs", Effect: "Allow", Resource: []string{"*"},
		Action: []string{"lambda:ListFunctions", "lambda:GetFunctionConfiguration", "lambda:ListTags", "events:ListRules", "events:ListTargetsByRule", "scheduler:ListSchedules", "scheduler:GetSchedule"},
	})
	return policy
}
