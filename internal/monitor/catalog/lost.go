package catalog

import (
	"slices"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/discovery"
)

// LostKey is the partition key of the item in which the installation's observer lists its [Lost] jobs
// for the commands. It is one item, because operators may lack dynamodb:Query.
const LostKey = "ALERT#" + installation.Observer + "#lost"

// Lost is a job of the installation that has lost its trigger or its lock. Fields may be added but
// never changed.
type Lost struct {
	Entry    overdue.JobEntry `json:"entry"`
	Reason   string           `json:"reason"`
	Bypassed bool             `json:"bypassed,omitempty"`
}

// FromLost describes a lost job. Its language is known only if its function is one of the discovered functions.
func FromLost(l Lost, functions []*discovery.Function) Job {
	j, _ := FromEntry(l.Entry) // an invalid schedule only hides the due times
	j.Function = discovery.FunctionName(l.Entry.Label)
	j.Language = languageOf(j.Function, functions)
	j.Unlocked = discovery.FindUnlocked(functions)[j.Function]
	j.Lost = l.Reason
	j.Bypassed = l.Bypassed
	j.Disabled = true
	j.Problem = ""
	return j
}

// languageOf returns the language of the named function. It tries each version, because an alias can point to one
// without solotick, whose configuration does not show that it uses Go.
func languageOf(name string, functions []*discovery.Function) string {
	for _, f := range functions {
		if f.Name == name && language(f) != UnknownLanguage {
			return language(f)
		}
	}
	return UnknownLanguage
}

// Matches reports whether a name refers to the job: its label, its lock or its function.
func (l Lost) Matches(name string) bool {
	return slices.Contains([]string{l.Entry.Label, l.Entry.Name, discovery.FunctionName(l.Entry.Label)}, name)
}

// HasTrigger reports whether a rule, a schedule or an upstream job starts a discovered job. Discovery
// also returns a job for a function that has none, because another service may send it ticks.
func (j Job) HasTrigger() bool { return j.Trigger.ARN != "" || j.Spec.After != "" }
