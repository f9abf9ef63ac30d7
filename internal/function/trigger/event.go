package trigger

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
)

// Guarantee is the protection that the wrapper gives an event.
type Guarantee string

// The guarantees, from weakest to strongest.
const (
	Unlocked    Guarantee = "unlocked"      // the event passes through without the lock or the fence
	OneAtATime  Guarantee = "one at a time" // runs do not overlap, but a repeated event runs again
	OncePerTick Guarantee = "once per tick" // runs do not overlap, and a completed tick does not run again
)

// Event describes whether an invocation's payload takes a lock, and for which trigger and
// tick.
type Event struct {
	Guarantee Guarantee
	// Trigger identifies the sender: "rule/NAME", "schedule/GROUP/NAME" or "input/HASH". It is
	// empty for an event that has only a tick.
	Trigger string
	// Tick is zero unless Guarantee is OncePerTick.
	Tick events.Tick
}

// Classify decides how the wrapper handles a payload, as delivered to the function. Key order
// and white space do not matter. A payload that it does not recognize is [Unlocked].
func (c Config) Classify(payload []byte) Event {
	event, _ := c.Receive(payload)
	return event
}

// Receive is like [Config.Classify], and also returns the handler's event. That event is the
// payload itself, unless the payload has the marker of a forced run or a continuation.
func (c Config) Receive(payload []byte) (event Event, usual []byte) {
	if usual, marked, found := cutMarker(payload); found {
		event = c.classify(usual)
		if event.Guarantee == OncePerTick {
			if marked.Force {
				marked.Since = cmp.Or(marked.Since, event.Tick.Since)
			}
			marked.Time = cmp.Or(marked.Time, event.Tick.Time)
			event.Tick = marked
			return event, usual
		}
	}
	return c.classify(payload), payload
}

// maxScheduled is the size limit of a scheduled event. Larger payloads, such as queue batches,
// are not decoded, because decoding them would use the function's memory.
const maxScheduled = 1 << 20

func (c Config) classify(payload []byte) Event {
	event := c.classifyAdopted(payload)
	if !c.callsStart {
		return event
	}
	event.Trigger = ""
	if event.Guarantee == OncePerTick { // only solotick's own events can name a rerun or a partition
		if own, err := events.Decode(payload, event.Tick.Time); err == nil && (own.Force || own.Source == events.KindContinuation) {
			event.Tick = own
		}
	}
	return event
}

func (c Config) classifyAdopted(payload []byte) Event {
	if len(payload) > maxScheduled {
		return Event{Guarantee: Unlocked}
	}
	value, ok := decode(payload)
	if !ok {
		return Event{Guarantee: Unlocked}
	}
	event := classifyFields(value)
	for _, input := range c.inputs {
		// Ignore any timestamp in a declared constant input. The timestamp never changes, so
		// treating it as the tick would make every delivery after the first a duplicate.
		if matches(input, value) && (event.Guarantee == Unlocked || classifyFields(input).Guarantee != Unlocked) {
			return Event{Guarantee: OneAtATime, Trigger: inputName(encode(input))}
		}
	}
	if name, declared := c.declaresHash(value); declared {
		return Event{Guarantee: OneAtATime, Trigger: name}
	}
	if name, mentioned := c.mentions(value); mentioned && event.Guarantee == Unlocked {
		return Event{Guarantee: OneAtATime, Trigger: name}
	}
	return event
}

// classifyFields classifies a decoded event. It removes the fields that describe the delivery,
// such as the ID and time, and hashes the remaining fields into the trigger name. Events that
// differ in those fields request different work, so they get different locks.
func classifyFields(value any) Event {
	fields, _ := value.(map[string]any)
	fields = maps.Clone(fields)

	event := Event{Guarantee: OncePerTick}
	var due string
	var complete bool // the event has every field of a default event
	if isEnvelope(fields) {
		due, _ = fields["time"].(string)
		complete = fields["detail"] != nil && !slices.ContainsFunc(envelopeKeys(), func(key string) bool { return fields[key] == nil })
		event.Trigger, event.Tick = takeEnvelope(fields)
	} else {
		due, _ = fields["tick"].(string)
		if parseTime(due).IsZero() {
			return Event{Guarantee: Unlocked}
		}
		event.Tick = takeTick(fields)
	}

	event.Tick.Time = parseTime(due)
	if event.Tick.Time.IsZero() { // no usable time, as in the Lambda console's sample event
		return Event{Guarantee: OneAtATime, Trigger: event.Trigger}
	}
	if strings.HasPrefix(event.Tick.ID, manualID) {
		event.Tick = events.Tick{Time: event.Tick.Time, Source: events.KindManual}
	}

	if len(fields) > 0 {
		input := inputName(bytes.ReplaceAll(encode(fields), []byte(due), nil))
		event.Trigger = strings.TrimPrefix(event.Trigger+"/"+input, "/")
		if complete && !event.Tick.Force {
			// A schedule does not add fields to its default event, but a function that invokes itself
			// does. It can send the same event several times, and each invocation must run.
			return Event{Guarantee: OneAtATime, Trigger: event.Trigger}
		}
	}

	return event
}

// isEnvelope reports whether an event has the format of EventBridge's default event.
func isEnvelope(fields map[string]any) bool {
	source := fields["source"]
	return fields["detail-type"] == "Scheduled Event" && (source == "aws.events" || source == "aws.scheduler")
}

// envelopeKeys returns the fields of a default event, except for "detail".
func envelopeKeys() []string {
	return []string{"version", "id", "detail-type", "source", "account", "time", "region", "resources"}
}

// takeEnvelope reads the trigger name and delivery ID from EventBridge's default event, which
// a rule or schedule without a custom input sends. It removes the envelope's keys from fields.
func takeEnvelope(fields map[string]any) (trigger string, tick events.Tick) {
	tick.Source = events.KindRule
	if fields["source"] == "aws.scheduler" {
		tick.Source = events.KindSchedule
	}
	tick.ID, _ = fields["id"].(string)
	if resources, _ := fields["resources"].([]any); len(resources) > 0 {
		arn, _ := resources[0].(string)
		trigger = arn[strings.LastIndexByte(arn, ':')+1:]
	}
	for _, name := range envelopeKeys() {
		delete(fields, name)
	}
	if detail := string(encode(fields["detail"])); detail == `{}` || detail == `"{}"` { // Scheduler sends the empty detail as a string
		delete(fields, "detail")
	}
	return trigger, takeForce(fields, tick)
}

// takeTick reads the delivery ID, attempt and force flag from an event in the format of
// [events.ScheduleInput] or of a manual run. It removes those keys and "tick" from fields.
func takeTick(fields map[string]any) events.Tick {
	delete(fields, "tick")
	tick := events.Tick{Source: events.KindSchedule}
	tick.ID, _ = fields["execution_id"].(string)
	if tick.ID == "" {
		return takeForce(fields, tick)
	}
	delete(fields, "execution_id")
	attempt, _ := fields["attempt"].(string)
	if n, err := strconv.Atoi(attempt); err == nil && n > 0 {
		tick.Attempt = n
		delete(fields, "attempt")
	}
	return takeForce(fields, tick)
}

// takeForce turns tick into a forced manual tick if fields contains "force": true. In that
// case it removes "force" and a valid "since" from fields.
func takeForce(fields map[string]any, tick events.Tick) events.Tick {
	if force, _ := fields["force"].(bool); !force {
		return tick
	}
	delete(fields, "force")
	since, _ := fields["since"].(string)
	tick = events.Tick{Source: events.KindManual, Force: true, Since: parseTime(since)}
	if !tick.Since.IsZero() {
		delete(fields, "since")
	}
	return tick
}

// parseTime returns the zero time unless text is an RFC 3339 time after the Unix epoch.
func parseTime(text string) time.Time {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil || t.UnixMilli() <= 0 {
		return time.Time{}
	}
	return t.UTC().Truncate(time.Millisecond)
}

// decode parses one JSON value without rounding its numbers.
func decode(data []byte) (value any, ok bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	ok = json.Valid(data) && d.Decode(&value) == nil
	return value, ok
}

// encode returns value as compact JSON with sorted keys. The format must not change, because
// deployed lock names contain a hash of it.
func encode(value any) []byte {
	data, _ := json.Marshal(value) // the value was decoded from JSON
	return data
}

const inputPrefix = "input/"

func inputName(canonical []byte) string {
	return fmt.Sprintf("%s%.8x", inputPrefix, sha256.Sum256(canonical))
}
