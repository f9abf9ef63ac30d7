package discovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Problem describes a setting that prevents or weakens locking for a function. Its JSON field
// names are stable.
type Problem struct {
	Code    string `json:"code"`
	Text    string `json:"text"`
	Warning bool   `json:"warning,omitempty"` // the function may work anyway

	untilLocked bool
	mayRun      bool // the configuration is not supported, but does not prove that ticks fail
}

// UntilLocked reports whether the problem is a doubt that ends when a run acquires the lock.
func (p Problem) UntilLocked() bool { return p.untilLocked }

// reject records a problem that the user must fix. Use warn if the function may work anyway.
func (f *Function) reject(code, text string) {
	f.problems = append(f.problems, Problem{Code: code, Text: text})
}

// warn records a problem with which the function may work anyway.
func (f *Function) warn(code, text string) {
	f.problems = append(f.problems, Problem{Code: code, Text: text, Warning: true})
}

// lastProblem returns the problem of the latest call of reject or warn.
func (f *Function) lastProblem() *Problem { return &f.problems[len(f.problems)-1] }

// Problems returns everything in the function's configuration and triggers that prevents or
// weakens locking. A problem's text can quote the value of a solotick environment variable, so the
// observer uses [AdoptedJob.Problem] instead. A managed function has at most a warning that it is not monitored.
func (f *Function) Problems() []Problem {
	if f.unmonitored() {
		return []Problem{{Code: "settings", Text: unmonitoredWarning, Warning: true}}
	}
	if f.Managed {
		return nil
	}
	all := slices.Clone(f.problems)
	for i, p := range all {
		all[i] = f.acceptAlias(p)
	}
	if f.Adopted && f.withoutBus {
		all = append(all, Problem{Code: "settings", Text: noHistoryWarning, Warning: true})
	}
	if f.Partial {
		all = append(all, Problem{Code: "schedule", Warning: true, Text: "some of its schedules were not read, because there are too many: pass the function's name to read them all"})
	}
	for _, t := range f.Triggers {
		all = append(all, f.triggerProblems(t)...)
	}
	return append(all, f.scheduleWarnings()...)
}

// triggerProblems returns the problems of one trigger, in this order: an input that a long job rejects, that takes
// no lock or whose tick is escaped, a lock name that is too long, an input whose tick is ignored, and a schedule
// that cannot be parsed.
func (f *Function) triggerProblems(t Trigger) (problems []Problem) {
	if f.accepts(t) {
		problems = append(problems, acceptedProblem(t.Name()))
	} else if text, found := f.continuationProblem(t); found {
		problems = append(problems, Problem{Code: "input", Text: text, Warning: t.Disabled})
	} else if !t.takesLock() {
		problems = append(problems, f.unlockedInput(t))
	} else if t.EscapesTick() { // the input takes a lock only because it is listed
		text := f.escapedTick(t, "lets a duplicate delivery run again")
		problems = append(problems, Problem{Code: "input", Text: text, Warning: true})
	}
	_, validName := f.checkedLock(t.event.Trigger)
	alreadyReported := slices.Contains(f.badVariables, trigger.NameVariable)
	if !validName && !alreadyReported { // the name is valid alone, so the suffix makes it too long
		text := fmt.Sprintf("%s is too long: with the suffix for %s, the lock's name exceeds %d bytes", trigger.NameVariable, t.Name(), job.MaxName)
		problems = append(problems, Problem{Code: "settings", Text: text})
	}
	if f.Config.IgnoresTick(t.Source) {
		problems = append(problems, ignoredTick(t))
	}
	if _, err := schedule.Parse(t.Schedule, t.TimeZone); err != nil {
		text := fmt.Sprintf("missed ticks of %s cannot be detected: %v", t.Name(), err)
		problems = append(problems, Problem{Code: "schedule", Text: text, Warning: true})
	}
	return problems
}

// ignoredTick returns the warning about a default event with extra fields. Zappa adds the field kwargs to every
// rule, and its users cannot change that input.
func ignoredTick(t Trigger) Problem {
	advice := `to run once per tick, remove "version" from the input`
	if t.Paths != nil && strings.Contains(t.Input, `"kwargs"`) {
		advice = "Zappa always sends this input, so make the handler idempotent"
	}

	text := fmt.Sprintf("the input of %s is a default event with extra fields, so the current layer runs a duplicate delivery again: %s", t.Name(), advice)
	return Problem{Code: "input", Text: text, Warning: true}
}

// unlockedInput returns the problem of a trigger whose input takes no lock, or has the same time in every event.
// It is only a warning if the trigger is disabled, or if the function's variables are unreadable
// and so may list the input.
func (f *Function) unlockedInput(t Trigger) Problem {
	risk := "bypasses the lock, even during a pause"
	if f.Config.CallsStart() {
		risk = "is rejected by solotick.Start"
	}
	if t.constantTime {
		risk = "has a constant time, so it runs only once"
	}
	text := fmt.Sprintf("the input of %s %s: %s", t.Name(), risk, inputRemedy(t))
	if t.EscapesTick() {
		text = f.escapedTick(t, risk)
	}

	variablesUnreadable := slices.ContainsFunc(f.problems, func(p Problem) bool { return p.Code == "environment" })
	return Problem{Code: "input", Text: text, Warning: variablesUnreadable || t.Disabled}
}

// inputRemedy says how to make a trigger's input take a lock.
func inputRemedy(t Trigger) string {
	if t.constantTime && t.Scheduler() {
		return "replace that time with <aws.scheduler.scheduled-time>"
	}
	if t.constantTime {
		return "replace that time with the event's $.time, by using an input transformer"
	}
	if field := t.VaryingField(); field != "" {
		return fmt.Sprintf(`remove the field %.40q, which changes with every event; the fields beside "tick" must be constant`, field)
	}
	return "add the input to " + trigger.InputsVariable + ` (solotick scan prints the value), or add a "tick" field with the scheduled time and keep the other fields constant`
}

// escapedTick describes an input that [trigger.Source.EscapesTick], given its effect.
func (f *Function) escapedTick(t Trigger, effect string) string {
	text := fmt.Sprintf("the input of %s %s, because %s", t.Name(), effect, trigger.EscapedTickAdvice)
	if f.Config.Lists([]byte(t.Input)) {
		text += ", and remove it from " + trigger.InputsVariable
	}
	return text
}
