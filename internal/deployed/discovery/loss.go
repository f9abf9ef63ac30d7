package discovery

import (
	"cmp"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/internal/deployed/trigger"
)

// unlockedTrigger is an enabled trigger of an alias or version that lacks solotick.
type unlockedTrigger struct{ name, target string }

// noteUnlocked adds the enabled triggers of an alias or version without solotick to t.function.unlocked. They are
// stored on the unqualified function, because a search does not return such an alias.
func (t *targeted) noteUnlocked(alias *Function) {
	add := func(source trigger.Source) {
		t.function.unlocked = append(t.function.unlocked, unlockedTrigger{name: source.Name(), target: alias.Target()})
	}
	for _, rule := range t.rules[alias.Qualifier] {
		if !rule.Disabled {
			add(rule.Source)
		}
	}
	for _, s := range t.schedules[alias.Qualifier] {
		if s.State != types.ScheduleStateDisabled {
			add(trigger.Source{ARN: aws.ToString(s.Arn)})
		}
	}
}

// Loss explains a job that no longer has a trigger, given its last Name and the name of its last
// trigger. An empty trigger name matches any trigger.
//
// If the trigger invokes a version without solotick, the reason says so and bypassed is true. Otherwise
// the reason says that the trigger was deleted. It is empty if nothing suggests an accident: the
// function is gone or no longer adopted, or the trigger cannot be decrypted or now takes another lock.
func Loss(functions []*Function, name, triggerName string) (reason string, bypassed bool) {
	matches := func(other string) bool { return triggerName == "" || other == triggerName }
	for _, f := range functions {
		if f.Name != FunctionName(name) || !f.Adopted {
			continue
		}
		// f.unlocked holds the enabled triggers of the function's aliases and versions that lack solotick.
		if i := slices.IndexFunc(f.unlocked, func(t unlockedTrigger) bool { return matches(t.name) }); i >= 0 {
			t := f.unlocked[i]
			return t.name + " invokes " + t.target + ", which lacks solotick, so runs can overlap and ignore a pause", true
		}
		// The trigger has not been deleted if it only cannot be decrypted, or if it takes another lock.
		unreadable := slices.ContainsFunc(f.encrypted, matches)
		takesAnotherLock := func(t Trigger) bool { return t.Name() == triggerName && !t.Disabled && f.takesLock(t) }
		if unreadable || slices.ContainsFunc(f.Triggers, takesAnotherLock) {
			return "", false
		}
		// Continue, because another alias or version of the function can give a different result.
		reason = cmp.Or(triggerName, "its trigger") + " was deleted or no longer starts the job, so no new tick starts"
	}
	return reason, false
}
