package discovery

import (
	"cmp"
	"slices"
)

// unadoptedTrigger is an enabled trigger of a version that lacks solotick. A search does not return that version, so
// an adopted version of the same function holds the trigger.
type unadoptedTrigger struct {
	name, target string
	harmless     bool // it is outside its dates, or the version locks without the installation
}

// noteUnadopted records the enabled triggers of another version of the function, which lacks solotick.
func (f *Function) noteUnadopted(version *Function, triggers []Trigger) {
	for _, t := range triggers {
		if !t.Disabled || t.OutsideDates {
			f.unadopted = append(f.unadopted, unadoptedTrigger{name: t.Name(), target: version.Target(), harmless: t.OutsideDates || version.Managed})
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
		if i := slices.IndexFunc(f.unadopted, func(t unadoptedTrigger) bool { return matches(t.name) }); i >= 0 {
			t := f.unadopted[i]
			return t.name + " invokes " + t.target + ", which lacks solotick, so runs can overlap and ignore a pause", true
		}
		// The trigger has not been deleted if it only cannot be decrypted, or if it takes another lock.
		unreadable := slices.ContainsFunc(f.encrypted, matches)
		takesAnotherLock := func(t Trigger) bool { return t.Name() == triggerName && !t.Disabled && t.takesLock() }
		if unreadable || slices.ContainsFunc(f.Triggers, takesAnotherLock) {
			return "", false
		}
		// Continue, because another alias or version of the function can give a different result.
		reason = cmp.Or(triggerName, "its trigger") + " was deleted or no longer starts the job, so no new tick starts"
	}
	return reason, false
}
