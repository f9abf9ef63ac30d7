package wrapper

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
)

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

// withTick sets the event's tick field to the run's tick and preserves all other bytes. The two
// ticks differ if the run resumes another tick's checkpoint.
func withTick(event []byte, tick time.Time) []byte {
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
		return slices.Concat(event[:f.end-len(f.value)], []byte(value), event[f.end:])
	}
	if len(fields) > 0 {
		value += ","
	}
	_, others, _ := bytes.Cut(event, []byte("{"))
	return append([]byte(`{"tick":`+value), others...)
}

// tickFields returns event with only the fields that describe the tick, because events.Decode
// rejects custom fields. If event has no tick fields, tickFields returns it unchanged, so that
// Decode can report what is wrong with it.
func tickFields(event []byte) []byte {
	fields, ok := splitObject(event)
	names := []string{"tick", "execution_id", "attempt", events.ContinuationField}
	if !slices.ContainsFunc(fields, func(f field) bool { return f.name == "execution_id" }) {
		names = append(names, "force", "since") // solotick reads these two fields only in a manual run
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
