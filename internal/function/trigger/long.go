package trigger

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
)

// CheckSource returns an error if the settings include FinishWithin, but the observer could not
// continue a run that s starts. The error shows an input that works.
func (c Config) CheckSource(s Source) error {
	if c.Settings.FinishWithin == 0 {
		return nil
	}
	if event, _ := c.Predict(s); event.Guarantee != OncePerTick {
		return noTick("the input of "+s.Name(), []byte(s.Input))
	}
	_, err := c.Payload(s, events.Tick{Time: time.Unix(1, 0), Source: events.KindContinuation})
	return err
}

// CheckEvent returns an error if a classified payload must not start a run.
func (c Config) CheckEvent(event Event, payload []byte) error {
	switch {
	case event.Guarantee == Unlocked:
		return unknownEvent(payload)
	case event.Guarantee == OneAtATime && c.Settings.FinishWithin > 0:
		sender := c.classifyAdopted(payload).Trigger // under solotick.Start, an event names no trigger
		isDefaultEvent := sender != "" && !strings.Contains(sender, inputPrefix)
		if isDefaultEvent { // only a sample, as in Lambda's console, lacks the time
			return errors.New("the event has no scheduled time: use `solotick run JOB --tick now`, because an edited sample event can get a new lock, without the job's pause or progress")
		}
		return noTick("the event", payload)
	}
	return nil
}

// unknownEvent explains why a function that calls solotick.Start rejects a payload. It does not quote the
// payload, which may be a request with credentials.
func unknownEvent(payload []byte) error {
	if bytes.Contains(payload, []byte("aws.scheduler.")) {
		return errors.New(`the event has a placeholder that Scheduler did not replace: check its spelling, and that ` + notEscaped)
	}
	return fmt.Errorf(`the event has no tick: remove the trigger's input, add a "tick" field with the scheduled time, or list a constant input in %s to run it without a tick; for a manual run, use "solotick run JOB"; to handle other events, use solotick.Wrap with "solotick install"`, InputsVariable)
}

// noTick explains how to add a tick to a constant input.
func noTick(what string, input []byte) error {
	value, _ := decode(input)
	fields, ok := value.(map[string]any)
	if !ok {
		fields = map[string]any{"input": value}
	}
	fields["tick"] = "<aws.scheduler.scheduled-time>"
	list := formatInputs([]any{fields})
	return fmt.Errorf(`finishWithin requires a tick, but %s has none: change the schedule's input to %.500s, or let a rule's input transformer set "tick" to $.time; then remove the input from %s`,
		what, list[1:len(list)-1], InputsVariable)
}
