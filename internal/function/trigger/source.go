package trigger

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/events"
)

// manualID is the event ID prefix that marks a manual run. In all other respects, the event
// looks like one that AWS sends.
const manualID = "00000000-0000-4d41"

// Source is a rule or schedule that invokes a function.
type Source struct {
	ARN   string
	Input string            // empty if AWS sends its default event
	Paths map[string]string // if not nil, Input is the template of an input transformer
}

// Scheduler reports whether the source is an EventBridge Scheduler schedule.
func (s Source) Scheduler() bool { return strings.Contains(s.ARN, ":scheduler:") }

// Name returns "rule/NAME" or "schedule/GROUP/NAME".
func (s Source) Name() string { return s.ARN[strings.LastIndexByte(s.ARN, ':')+1:] }

// Event returns the payload that AWS sends to the function for a tick.
func (s Source) Event(due time.Time) ([]byte, error) { return s.event(due, "") }

func (s Source) event(due time.Time, idPrefix string) ([]byte, error) {
	sender, err := arn.Parse(s.ARN)
	if err != nil {
		return nil, fmt.Errorf("invalid trigger %q: %w", s.ARN, err)
	}

	at := due.UTC().Format(time.RFC3339) // AWS sends whole seconds, and handlers rely on that format
	sum := sha256.Sum256([]byte(s.ARN + at))
	id := idPrefix + fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])[len(idPrefix):]
	event := map[string]any{
		"version": "0", "id": id, "detail-type": "Scheduled Event", "source": "aws.events",
		"account": sender.AccountID, "time": at, "region": sender.Region, "resources": []any{s.ARN}, "detail": map[string]any{},
	}

	text := s.Input
	switch {
	case s.Scheduler() && text == "":
		event["source"] = "aws.scheduler"
		event["detail"] = "{}"
		return json.Marshal(event)
	case s.Scheduler():
		text = strings.NewReplacer("<aws.scheduler.scheduled-time>", at, "<aws.scheduler.schedule-arn>", s.ARN,
			"<aws.scheduler.execution-id>", id, "<aws.scheduler.attempt-number>", "1").Replace(text)
	case text == "":
		return json.Marshal(event)
	case s.Paths != nil:
		if text, err = s.transform(event); err != nil {
			return nil, err
		}
	}

	if !json.Valid([]byte(text)) {
		return nil, fmt.Errorf("invalid input %.200q: must be JSON", text)
	}
	return []byte(text), nil
}

// Payload returns an event that runs a tick under the same lock as the source's own events.
// The event of a forced tick or a continuation has a marker, which the function removes; see
// [Config.Receive].
//
// The zero Source stands for a function without a trigger, whose event has only a tick.
func (c Config) Payload(s Source, tick events.Tick) ([]byte, error) {
	prefix := ""
	if tick.Manual() {
		prefix = manualID
	}
	event, err := s.event(tick.Time, prefix)
	if s.ARN == "" {
		event, err = tickEvent(tick.Time, prefix), nil
	}
	continues := tick.Source == events.KindContinuation
	needsNoMarker := !tick.Force && !continues
	switch {
	case err != nil || needsNoMarker:
		return event, err
	case c.Classify(event).Guarantee == OncePerTick:
		return c.mark(event, tick)
	case continues:
		return nil, noTick("the input of "+s.Name(), []byte(s.Input))
	}
	return event, nil
}

func tickEvent(due time.Time, id string) []byte {
	event := map[string]any{"tick": due.UTC().Format(time.RFC3339)}
	if id != "" {
		event["execution_id"] = id
	}
	return encode(event)
}

// Predict returns the Guarantee and Trigger that the wrapper would assign to every event from
// s. The stuck result is true if every event contains the same tick. In that case, the wrapper
// would drop all events after the first as duplicates.
func (c Config) Predict(s Source) (e Event, stuck bool) {
	var deliveries [2]Event
	for i := range deliveries {
		event, _ := s.Event(time.Date(2030, 1, 1+i, 2, 3, 4, 0, time.UTC)) // after an error, Classify returns Unlocked
		deliveries[i] = c.Classify(event)
	}
	first, second := deliveries[0], deliveries[1]
	stuck = first.Guarantee == OncePerTick && first.Tick.Time.Equal(second.Tick.Time)
	if stuck || first.Trigger != second.Trigger {
		return Event{Guarantee: Unlocked}, stuck
	}
	if first.Tick.Force { // the input itself requests a rerun
		first.Guarantee = OneAtATime
	}
	return Event{Guarantee: first.Guarantee, Trigger: first.Trigger}, false
}

// VaryingField returns the name of the first field beside the input's tick that would give each event a different lock.
// It returns "" if there is none, or if the input has no tick.
func (s Source) VaryingField() string {
	var deliveries [2]map[string]string
	for i := range deliveries {
		payload, _ := s.Event(time.Date(2030, 1, 1+i, 2, 3, 4, 0, time.UTC))
		value, _ := decode(payload)
		fields, _ := value.(map[string]any)
		due, _ := fields["tick"].(string)
		if parseTime(due).IsZero() {
			return ""
		}

		takeTick(fields)
		deliveries[i] = map[string]string{}
		for name, field := range fields {
			deliveries[i][name] = strings.ReplaceAll(string(encode(field)), due, "")
		}
	}

	for _, name := range slices.Sorted(maps.Keys(deliveries[0])) {
		if deliveries[0][name] != deliveries[1][name] {
			return name
		}
	}
	return ""
}

// IgnoresTick reports whether the source's input has the scheduled time, but looks like a default
// event that a function sent to itself with extra fields. A duplicate delivery then runs again.
func (c Config) IgnoresTick(s Source) bool {
	var ticks [2]time.Time
	for i := range ticks {
		payload, _ := s.Event(time.Date(2030, 1, 1+i, 2, 3, 4, 0, time.UTC))
		value, _ := decode(payload)
		fields, _ := value.(map[string]any)
		if c.Classify(payload).Guarantee != OneAtATime || !isEnvelope(fields) {
			return false
		}
		delete(fields, "version")
		ticks[i] = c.Classify(encode(fields)).Tick.Time
	}
	return !ticks[0].Equal(ticks[1])
}

// transform applies the rule's EventBridge input transformer to event. If a placeholder such
// as <time> is inside a JSON string, its value is inserted without quotes.
func (s Source) transform(event map[string]any) (string, error) {
	// Compile the patterns here, because package variables would slow the wrapper's cold start.
	inputVariable := regexp.MustCompile(`<[\w.-]+>`)
	inputToken := regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + inputVariable.String())
	values := map[string]any{
		"aws.events.rule-arn": s.ARN, "aws.events.rule-name": path.Base(s.ARN),
		"aws.events.event.ingestion-time": event["time"], "aws.events.event.json": event,
	}
	for name, path := range s.Paths {
		values[name] = lookup(event, path)
		if values[name] == nil {
			return "", fmt.Errorf("invalid input path %q: must name a field of a scheduled event, such as $.time", path)
		}
	}
	return inputToken.ReplaceAllStringFunc(s.Input, func(token string) string {
		return inputVariable.ReplaceAllStringFunc(token, func(variable string) string {
			value, ok := values[strings.Trim(variable, "<>")]
			switch {
			case !ok:
				return variable
			case token == variable:
				return string(encode(value))
			}
			return strings.ReplaceAll(string(encode(value)), `"`, "")
		})
	}), nil
}

// lookup returns the value at a path such as $.resources[0], or nil.
func lookup(value any, path string) any {
	path, ok := strings.CutPrefix(path, "$")
	if !ok {
		return nil
	}
	for key := range strings.FieldsFuncSeq(path, func(r rune) bool { return strings.ContainsRune(".[]", r) }) {
		list, _ := value.([]any)
		if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(list) {
			value = list[i]
		} else {
			object, _ := value.(map[string]any)
			value = object[key]
		}
	}
	return value
}
