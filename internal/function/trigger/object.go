package trigger

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
)

// This file edits single fields of an event and preserves all other bytes.

// field is a member of a JSON object.
type field struct {
	name  string
	value json.RawMessage
	end   int // offset of the byte after value
}

// splitObject returns an object's fields in order, including repeated names.
func splitObject(event []byte) (fields []field, ok bool) {
	d := json.NewDecoder(bytes.NewReader(event))
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return nil, false
	}
	for d.More() {
		var f field
		key, err := d.Token()
		if err != nil || d.Decode(&f.value) != nil {
			return nil, false
		}
		f.name, _ = key.(string)
		f.end = int(d.InputOffset())
		fields = append(fields, f)
	}
	_, err := d.Token()
	return fields, err == nil && !d.More()
}

// replace returns event with another value in f.
func (f field) replace(event, value []byte) []byte {
	return slices.Concat(event[:f.end-len(f.value)], value, event[f.end:])
}

// lastField returns the field that JSON decoders use if a name is repeated.
func lastField(event []byte, name string) (_ field, found bool) {
	fields, _ := splitObject(event)
	for _, f := range slices.Backward(fields) {
		if f.name == name {
			return f, true
		}
	}
	return field{}, false
}

// ForTick returns an adopted function's [OncePerTick] event as its trigger would have sent it
// for another tick. It also replaces copies of the time in other fields.
func ForTick(event []byte, tick time.Time) []byte {
	f, _ := lastField(event, keysOf(event).time)
	var due string
	if json.Unmarshal(f.value, &due) != nil || parseTime(due).Equal(tick) {
		return event
	}
	at := tick.UTC().Format(time.RFC3339Nano)
	others := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte(due), []byte(at)) }
	return slices.Concat(others(event[:f.end-len(f.value)]), encode(at), others(event[f.end:]))
}

// deliveryKeys names the fields that hold an event's due time and delivery ID.
type deliveryKeys struct{ time, id string }

func keysOf(event []byte) deliveryKeys {
	value, _ := decode(event)
	if fields, _ := value.(map[string]any); isEnvelope(fields) {
		return deliveryKeys{"time", "id"}
	}
	return deliveryKeys{"tick", "execution_id"}
}

// WithTick sets the tick field of a named job's event to the run's tick. The two
// ticks differ if the run resumes another tick's checkpoint.
func WithTick(event []byte, tick time.Time) []byte {
	fields, ok := splitObject(event)
	if !ok {
		return event
	}
	value := "null"
	if !tick.IsZero() {
		value = `"` + tick.UTC().Format(time.RFC3339Nano) + `"`
	}
	for _, f := range fields {
		if f.name != "tick" {
			continue
		}
		var delivered time.Time
		if json.Unmarshal(f.value, &delivered) == nil && delivered.Equal(tick) {
			return event
		}
		return f.replace(event, []byte(value))
	}
	if len(fields) > 0 {
		value += ","
	}
	_, others, _ := bytes.Cut(event, []byte("{"))
	return append([]byte(`{"tick":`+value), others...)
}

// TickFields returns event with only the fields that describe the tick, because events.Decode
// rejects custom fields. If event has no tick fields, TickFields returns it unchanged, so that
// Decode can report what is wrong with it.
func TickFields(event []byte) []byte {
	fields, ok := splitObject(event)
	names := []string{"tick", "execution_id", "attempt", events.ContinuationField}
	if !slices.ContainsFunc(fields, func(f field) bool { return f.name == "execution_id" }) {
		names = append(names, "force", "since", "solotick_rerun") // solotick reads these fields only in a manual run
	}
	var kept []string
	for _, f := range fields {
		if slices.Contains(names, f.name) {
			kept = append(kept, `"`+f.name+`":`+string(f.value))
		}
	}
	if !ok || len(kept) == 0 {
		return event
	}
	return []byte("{" + strings.Join(kept, ",") + "}")
}
