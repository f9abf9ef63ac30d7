package playground

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton"
)

// commandTarget returns the function name, including any alias, that commands such as
// `solotick run` invoke for this job.
func (j *deployedJob) commandTarget() string {
	a := j.Adopted()
	if a == nil {
		return j.function
	}
	if event, _ := a.Config.Predict(a.Trigger.Source()); event.Guarantee == trigger.OneAtATime {
		return j.function + trigger.LocalTicklessAlias
	}
	return j.function + trigger.LocalAlias
}

// runsUnlocked reports whether the job's schedule runs the handler without the lock.
func (j *deployedJob) runsUnlocked() bool {
	a := j.Adopted()
	if a == nil || a.Trigger.Observer || a.Trigger.InputErr != nil || a.Config.CallsStart() {
		return false
	}
	event, constantTime := a.Config.Predict(a.Trigger.Source())
	return event.Guarantee == trigger.Unlocked && !constantTime
}

// functions serves the Lambda API of the local account.
type functions struct{ *Playground }

func (f functions) DeadLetters(function string) []lambda.DeadLetter {
	function, _ = trigger.CutLocalAlias(function)
	return f.Lambda.DeadLetters(function)
}

// receiver returns the name of the emulated function that should receive a payload. A template
// function with several schedules is emulated as one function per schedule. receiver selects
// the schedule whose input matches the payload, and defaults to the first schedule. It returns
// any other function name unchanged.
func (f functions) receiver(function string, payload []byte) string {
	var first string
	for _, j := range f.jobs().current {
		if a := j.Adopted(); a != nil && a.Function == function {
			if a.Config.Classify(payload).Trigger == a.Env[trigger.PrimaryVariable] {
				return j.function
			}
			first = cmp.Or(first, j.function)
		}
	}
	return cmp.Or(first, function)
}

func (f functions) Invoke(ctx context.Context, function string, payload []byte) (lambda.Result, error) {
	function, aliased := trigger.CutLocalAlias(function)
	j := f.job(f.jobs().jobOf[function])
	if !aliased || j == nil {
		return f.Lambda.Invoke(ctx, f.receiver(function, payload), payload)
	}

	tick, err := events.Decode(payload, time.Now().AddDate(200, 0, 0)) // accept future ticks here; the wrapper validates them
	if err != nil || tick.Source == events.KindRule {
		return f.Lambda.Invoke(ctx, function, payload)
	}

	event, err := j.Input(payload)
	if err != nil {
		return lambda.Result{}, err
	}
	result, err := f.Lambda.Invoke(ctx, function, event)
	if err != nil || result.FunctionError != "" {
		return result, err
	}

	run, err := f.Board.Await(ctx, func(r board.Run) bool { return r.Request == result.RequestID && r.Ended != 0 })
	if err != nil {
		return result, err
	}

	var response struct {
		singleton.Result
		Response json.RawMessage `json:"response,omitempty"`
	}
	response.Job = j.Spec.Name
	response.Outcome = singleton.Completed // a run without the lock logs no result
	if run.Result != nil {
		response.Result = run.Result.Result
	}
	if response.Outcome == singleton.Completed && json.Valid(result.Payload) {
		response.Response = result.Payload
	}

	result.Payload, err = json.Marshal(response)
	return result, err
}
