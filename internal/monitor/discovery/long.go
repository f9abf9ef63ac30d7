package discovery

import (
	"github.com/solotick/solotick/internal/function/trigger"
)

// continuationProblem explains why the observer could not continue a run that t starts, and reports
// whether there is such a problem. Unlike the function's own error, it does not quote the input, which
// can be secret. A function that is not a long job has no such problem.
func (f *Function) continuationProblem(t Trigger) (string, bool) {
	err := f.Config.CheckSource(t.Source) // fails if a long job cannot use the trigger's input
	if err == nil {
		return "", false
	}
	if t.EscapesTick() {
		return f.escapedTick(t, "lacks the tick that finishWithin requires"), true
	}

	hasTick := t.event.Guarantee == trigger.OncePerTick
	if hasTick { // the error has another cause
		return t.Name() + ": " + err.Error(), true
	}
	change := `use an input transformer that sets "tick" to $.time`
	if t.Scheduler() {
		change = `add "tick": "<aws.scheduler.scheduled-time>"`
	}
	return "finishWithin requires a tick, but the input of " + t.Name() + " has none: " + change + ", and remove the input from " + trigger.InputsVariable, true
}
