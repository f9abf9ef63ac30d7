package discovery

import (
	"slices"
	"strings"
)

// AcceptedCode is the [Problem.Code] of the warning that replaces the problem of an accepted trigger.
const AcceptedCode = "accepted"

// Accept records the names of the triggers that an operator has accepted without a lock, given by function name. Call it
// before [Jobs]. It skips a function that rejects the events of its job, because that job still cannot run.
func Accept(functions []*Function, names map[string][]string) {
	rejectsEvents := map[string]bool{}
	for _, j := range Jobs(functions) {
		if !j.hasTrigger() && j.triggerProblem() != "" {
			rejectsEvents[j.Function.Name] = true
		}
	}

	for _, f := range functions {
		if f.Adopted && !rejectsEvents[f.Name] {
			f.accepted = names[f.Name]
		}
	}
}

// DescribeAccepted names the accepted triggers, or returns "" if there are none.
func (u Unlocked) DescribeAccepted() string {
	u.Triggers = slices.DeleteFunc(slices.Clone(u.Triggers), func(t UnlockedTrigger) bool { return !t.Accepted })
	if len(u.Triggers) == 0 {
		return ""
	}
	return describeAccepted(u.Names()...)
}

func describeAccepted(names ...string) string {
	return "accepted without a lock: " + strings.Join(names, ", ")
}

func acceptedProblem(names ...string) Problem {
	return Problem{Code: AcceptedCode, Text: describeAccepted(names...), Warning: true}
}

func (f *Function) accepts(t Trigger) bool {
	return slices.Contains(f.accepted, t.Name()) && !t.takesLock()
}

// acceptAlias replaces the problem of an alias or version without solotick, if all its triggers are accepted. It returns
// any other problem unchanged.
func (f *Function) acceptAlias(p Problem) Problem {
	var names []string
	for _, t := range f.unadopted {
		if t.harmless || p.Text != unadoptedVersion(t.target) {
			continue
		}
		if !slices.Contains(f.accepted, t.name) {
			return p
		}
		names = append(names, t.name)
	}

	if len(names) == 0 {
		return p
	}
	return acceptedProblem(names...)
}
