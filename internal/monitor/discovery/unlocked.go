package discovery

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
)

// UnlockedSuffix follows a function's ARN in [Unlocked.Key], and its name in the command that accepts its unlocked
// triggers. No lock of an adopted function has that suffix.
const UnlockedSuffix = "#unlocked"

// Unlocked holds the enabled triggers that take no lock, of an adopted function and all its aliases and versions.
// They belong to no job, so the function has a separate incident for them.
type Unlocked struct {
	Function string // unqualified
	// Key takes the place of a lock's name in the items of that incident. It is stored; do not change it.
	Key      string
	Triggers []UnlockedTrigger
}

// UnlockedTrigger is an enabled trigger that takes no lock.
type UnlockedTrigger struct {
	Name string
	// Problem gives the cause and the remedy. It quotes no value of a variable or input, so it is safe for alerts and logs.
	Problem string
	// Doubtful is set if the function's variables are unreadable, because they may list the trigger's input.
	Doubtful bool
	// Accepted is set only after [Accept].
	Accepted bool
}

// IsUnlockedKey reports whether a stored name is an [Unlocked.Key] instead of the name of a lock.
func IsUnlockedKey(name string) bool {
	return arn.IsARN(name) && strings.HasSuffix(name, UnlockedSuffix)
}

// FindUnlocked returns an entry for each adopted function, by name, even if all its triggers take a lock.
func FindUnlocked(functions []*Function) map[string]Unlocked {
	all := map[string]Unlocked{}
	for _, f := range functions {
		if f.Adopted {
			triggers := slices.Concat(all[f.Name].Triggers, f.unlockedTriggers())
			all[f.Name] = Unlocked{Function: f.Name, Key: f.ARN + UnlockedSuffix, Triggers: triggers}
		}
	}
	return all
}

func (f *Function) unlockedTriggers() (all []UnlockedTrigger) {
	for _, t := range f.unadopted {
		if !t.harmless {
			all = append(all, UnlockedTrigger{Name: t.name, Problem: unadoptedVersion(t.target)})
		}
	}

	for _, t := range f.Triggers {
		if !t.Disabled && !t.takesLock() {
			all = append(all, f.explainUnlocked(t))
		}
	}

	for i, t := range all {
		all[i].Accepted = slices.Contains(f.accepted, t.Name)
	}
	return all
}

func (f *Function) explainUnlocked(t Trigger) UnlockedTrigger {
	if i := slices.IndexFunc(f.problems, func(p Problem) bool { return p.Code == "environment" }); i >= 0 {
		return UnlockedTrigger{Name: t.Name(), Problem: f.problems[i].Text, Doubtful: true}
	}
	if text, rejected := f.continuationProblem(t); rejected {
		return UnlockedTrigger{Name: t.Name(), Problem: text}
	}

	return UnlockedTrigger{Name: t.Name(), Problem: f.unlockedInput(t).Text}
}

// Names returns the names of the triggers, sorted and each once.
func (u Unlocked) Names() (names []string) {
	for _, t := range u.Triggers {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Without returns a copy that lacks the named triggers.
func (u Unlocked) Without(names []string) Unlocked {
	u.Triggers = slices.DeleteFunc(slices.Clone(u.Triggers), func(t UnlockedTrigger) bool { return slices.Contains(names, t.Name) })
	return u
}

// Proven reports whether any of the triggers is known to take no lock.
func (u Unlocked) Proven() bool {
	return slices.ContainsFunc(u.Triggers, func(t UnlockedTrigger) bool { return !t.Doubtful })
}

// unadoptedVersion describes the problem of a scheduled alias or version that lacks solotick.
func unadoptedVersion(target string) string {
	if !strings.Contains(target, ":") {
		return "the triggers of " + target + " run without the lock, because $LATEST is not set up for solotick: set it up, or point the triggers to an alias"
	}
	return "the triggers of " + target + " run without the lock, because that version is not set up for solotick: publish a new version and point the triggers to it"
}
