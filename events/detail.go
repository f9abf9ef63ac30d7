package events

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
)

// These limits keep every event within EventBridge's request size limit.
const (
	MaxText   = 1024 // maximum bytes in a string; longer strings are truncated
	MaxCounts = 20   // maximum entries in Counts; the first 20 by name are kept

	MaxSkipped     = 50  // maximum entries in Skipped; the last 50 are kept
	MaxSkippedText = 256 // maximum bytes in a SkippedItem's key and reason
)

// EncodeDetail returns the JSON to publish for d. It sets the schema version and converts
// times to UTC. It truncates strings to [MaxText] at a rune boundary, marks the cut with "…" and replaces
// invalid UTF-8 with U+FFFD. It returns an error if d is nil or has no job or time.
func EncodeDetail(d Detail) ([]byte, error) {
	if d == nil {
		return nil, fmt.Errorf("events: detail must not be nil: pass an event of one of these types: %s", strings.Join([]string{TypeRunStarted, TypeRunEnded, TypeLockTakenOver, TypeControlChanged, TypeGap}, ", "))
	}
	switch h := d.About(); {
	case h.Job == "":
		return nil, fmt.Errorf("events: invalid %q event: Job is required", d.DetailType())
	case h.At.IsZero():
		return nil, fmt.Errorf("events: invalid %q event for job %q: At is required", d.DetailType(), h.Job)
	}
	original := reflect.Indirect(reflect.ValueOf(d))
	normalized := reflect.New(original.Type()).Elem()
	normalized.Set(original)
	normalize(normalized)
	normalized.FieldByName("Version").SetInt(SchemaVersion)
	b, err := json.Marshal(normalized.Interface())
	if err != nil { // a time beyond year 9999
		return nil, fmt.Errorf("events: encode %q event for job %q: %w", d.DetailType(), d.About().Job, err)
	}
	return b, nil
}

// normalize truncates strings and converts times to UTC. It copies maps, slices and pointed-to values
// before changing them.
func normalize(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(cut.Short(v.String(), MaxText))
	case reflect.Pointer:
		if !v.IsNil() {
			c := reflect.New(v.Type().Elem())
			c.Elem().Set(v.Elem())
			normalize(c.Elem())
			v.Set(c)
		}
	case reflect.Struct:
		if at, ok := reflect.TypeAssert[time.Time](v); ok {
			v.Set(reflect.ValueOf(at.UTC()))
			return
		}
		for _, field := range v.Fields() {
			normalize(field)
		}
	case reflect.Map:
		if all, ok := reflect.TypeAssert[map[string]int64](v); ok && all != nil {
			counts := map[string]int64{}
			for _, name := range slices.Sorted(maps.Keys(all))[:min(len(all), MaxCounts)] {
				counts[cut.Short(name, MaxText)] = all[name]
			}
			v.Set(reflect.ValueOf(counts))
		}
	case reflect.Slice:
		if all, ok := reflect.TypeAssert[[]SkippedItem](v); ok {
			all = slices.Clone(all[max(len(all)-MaxSkipped, 0):])
			for i, item := range all {
				all[i] = SkippedItem{
					Tick: item.Tick.UTC(), Partitions: item.Partitions,
					Key: cut.Short(item.Key, MaxSkippedText), Reason: cut.Short(item.Reason, MaxSkippedText),
				}
			}
			v.Set(reflect.ValueOf(all))
		}
	default: // numbers
	}
}

// ErrUnknownType means that an event's detail-type comes from a newer version of solotick.
// Consumers should ignore such events.
var ErrUnknownType = errors.New("events: unknown detail-type")

// Envelope is an event as EventBridge delivers it to a consumer.
type Envelope struct {
	// ID is assigned by EventBridge. If a publisher retries after a lost response, the same event
	// gets a second ID. To deduplicate, compare the type and the content of Detail instead.
	ID      string
	Time    time.Time
	Account string
	Region  string
	Detail  Detail
}

// DecodeOutbound parses a solotick event from its EventBridge envelope. It ignores unknown
// fields and does not retain input.
//
// It returns an [InputError] if the event has another source or lacks an ID, job or time. For
// an unknown detail-type, the error matches [ErrUnknownType].
func DecodeOutbound(input []byte) (Envelope, error) {
	var raw struct {
		ID         string          `json:"id"`
		Source     string          `json:"source"`
		DetailType string          `json:"detail-type"`
		Account    string          `json:"account"`
		Region     string          `json:"region"`
		Time       time.Time       `json:"time"`
		Detail     json.RawMessage `json:"detail"`
	}
	if err := json.Unmarshal(input, &raw); err != nil {
		return Envelope{}, &InputError{Got: "invalid EventBridge envelope (" + truncateError(err) + "): " + quote(string(input)), Want: wantEnvelope, Fix: fixEnvelope}
	}
	if raw.Source != Source {
		return Envelope{}, &InputError{Got: "an event with source " + quote(raw.Source), Want: wantEnvelope, Fix: fixEnvelope}
	}
	if raw.ID == "" {
		return Envelope{}, &InputError{Got: "an event without an id", Want: wantEnvelope, Fix: "publish the event through EventBridge, which assigns the id"}
	}
	detail, err := DecodeDetail(raw.DetailType, raw.Detail)
	if err != nil {
		return Envelope{}, err
	}
	return Envelope{ID: raw.ID, Time: raw.Time.UTC(), Account: raw.Account, Region: raw.Region, Detail: detail}, nil
}

const (
	wantEnvelope = `an EventBridge event with source "` + Source + `", an id, a detail-type and a detail`
	fixEnvelope  = `set the rule's event pattern to {"source": ["` + Source + `"]}`
)

// DecodeDetail parses a detail that has no envelope, for example from the history. It returns
// the same errors as [DecodeOutbound].
func DecodeDetail(kind string, raw json.RawMessage) (Detail, error) {
	switch kind {
	case TypeRunStarted:
		return decodeAs[RunStarted](kind, raw)
	case TypeRunEnded:
		return decodeAs[RunEnded](kind, raw)
	case TypeLockTakenOver:
		return decodeAs[LockTakenOver](kind, raw)
	case TypeControlChanged:
		return decodeAs[ControlChanged](kind, raw)
	case TypeGap:
		return decodeAs[Gap](kind, raw)
	default:
		return nil, fmt.Errorf("%w: %s", ErrUnknownType, quote(kind))
	}
}

func decodeAs[D Detail](kind string, raw json.RawMessage) (Detail, error) {
	bad := func(got string) (Detail, error) {
		return nil, &InputError{Got: "a " + quote(kind) + " event " + got, Want: "a detail object with version, job and at (see events/schema)", Fix: "correct the code that publishes the event"}
	}
	if len(raw) == 0 {
		return bad("without a detail")
	}
	var d D
	if err := json.Unmarshal(raw, &d); err != nil {
		return bad("with an invalid detail (" + truncateError(err) + ")")
	}
	switch h := d.About(); {
	case h.Version < 1:
		return bad(fmt.Sprintf("with invalid version %d", h.Version))
	case h.Job == "":
		return bad("without a job")
	case h.At.IsZero():
		return bad("without a time")
	}
	return d, nil
}
