package events

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Shared parts of error messages.
const (
	wantFormats  = `an EventBridge Scheduler event with the input ` + ScheduleInput + `, an EventBridge rule's "Scheduled Event", or a manual input such as {}, {"tick": "2026-12-01T02:00:00Z"} or {"tick": "2026-12-01T02:00:00Z", "force": true}`
	fixFormats   = `set the schedule's input as shown, or invoke the function manually with {}`
	fixSchedule  = `set the schedule's input to ` + ScheduleInput
	wantTime     = `an RFC 3339 time with a zone, such as "2026-12-01T02:00:00Z"`
	fixTime      = `pass the time as a string in UTC, such as "2026-12-01T02:00:00Z"`
	wantSchedule = "the fields tick, execution_id and attempt from EventBridge Scheduler"
)

type fields = map[string]json.RawMessage

// Decode parses a tick from an invocation's input. It rejects a tick more than [MaxAhead]
// ahead of the now argument, which is the caller's current time. Every error is an [InputError].
// Decode does not retain input.
func Decode(input []byte, now time.Time) (Tick, error) {
	f, err := object(input)
	if err != nil {
		return Tick{}, err
	}
	if has(f, "detail-type") || has(f, "source") {
		return decodeRule(f, now)
	}
	if err := checkSubstituted(input); err != nil {
		return Tick{}, err
	}
	if has(f, ContinuationField) {
		return decodeContinuation(f, now)
	}
	if has(f, "execution_id") || has(f, "attempt") {
		return decodeSchedule(f, now)
	}
	return decodeManual(f, now)
}

// checkSubstituted rejects input that still contains a placeholder such as
// <aws.scheduler.scheduled-time>. EventBridge Scheduler does not replace a placeholder if, for
// example, a JSON encoder has escaped its "<".
func checkSubstituted(text []byte) error {
	first := len(text)
	for _, open := range []string{"<", `\u003c`, `\u003C`} {
		if at := bytes.Index(text, []byte(open+"aws.scheduler")); at >= 0 {
			first = min(first, at)
		}
	}
	if first == len(text) {
		return nil
	}
	keyword := string(text[first:])
	if end := strings.IndexAny(keyword, `>" `); end >= 0 {
		keyword = keyword[:end+1]
	}
	return &InputError{
		Got:  "the input contains the unsubstituted keyword " + quote(keyword),
		Want: "the value substituted by EventBridge Scheduler",
		Fix:  "check the keyword's spelling and that \"<\" is not written as an escape; outside a schedule, send " + `{} or {"tick": "2026-12-01T02:00:00Z"}`,
	}
}

// object splits the input into fields. Unlike a struct, a map has case-sensitive keys and
// distinguishes absent from null.
func object(input []byte) (fields, error) {
	text := bytes.Trim(input, " \t\r\n") // bytes.TrimSpace would also trim invalid JSON whitespace
	bad := &InputError{Want: "a JSON object: " + wantFormats, Fix: fixFormats}
	switch err := json.Unmarshal(text, new(json.RawMessage)); {
	case len(text) == 0:
		bad.Got = "the input is empty"
	case err != nil:
		bad.Got = "the input is not JSON (" + err.Error() + "): " + quote(string(text))
	case text[0] == '{':
		return distinctFields(text)
	default:
		bad.Got = "the input is " + describeValue(text)
		if numeric(text[0]) {
			bad.Fix = `send {"tick": "2026-12-01T02:00:00Z"}, because a number could be seconds or milliseconds`
		}
	}
	return nil, bad
}

// distinctFields parses a JSON object and rejects duplicate names, even escaped ones. Package
// json would silently keep the last value.
func distinctFields(object []byte) (fields, error) {
	dec := json.NewDecoder(bytes.NewReader(object))
	_, err := dec.Token() // the opening brace
	f := fields{}
	for err == nil && dec.More() {
		var key json.Token
		var value json.RawMessage
		if key, err = dec.Token(); err != nil {
			break
		}
		name, _ := key.(string)
		if has(f, name) {
			return nil, &InputError{Got: "the field " + quote(name) + " appears more than once", Want: "unique field names", Fix: "remove the duplicate"}
		}
		err = dec.Decode(&value)
		f[name] = value
	}
	if err != nil { // unreachable: the object was validated
		return nil, &InputError{Got: "the input is not JSON (" + err.Error() + ")", Want: wantFormats, Fix: fixFormats}
	}
	return f, nil
}

func decodeSchedule(f fields, now time.Time) (Tick, error) {
	if err := rejectUnknown(f, "tick", "execution_id", "attempt"); err != nil {
		return Tick{}, err
	}
	for _, name := range []string{"tick", "execution_id", "attempt"} {
		if !has(f, name) {
			return Tick{}, &InputError{Got: "the field " + name + " is missing from an input with " + listFields(f), Want: wantSchedule, Fix: fixSchedule}
		}
	}
	t, err := decodeDelivery(f, "tick", "execution_id", now)
	if err != nil {
		return Tick{}, err
	}
	attempt, ok := stringValue(f["attempt"])
	n, err := strconv.Atoi(attempt)
	if !ok || err != nil || n < 1 || attempt != strconv.Itoa(n) {
		return Tick{}, &InputError{Got: "attempt is " + describeValue(f["attempt"]), Want: `a positive integer in a string, such as "1"`, Fix: fixSchedule}
	}
	t.Source = KindSchedule
	t.Attempt = n
	return t, nil
}

// decodeRule parses an EventBridge envelope. It ignores unknown fields, because AWS may add
// some.
func decodeRule(f fields, now time.Time) (Tick, error) {
	source, _ := stringValue(f["source"])
	kind, _ := stringValue(f["detail-type"])
	if source != "aws.events" || kind != "Scheduled Event" {
		bad := &InputError{
			Got:  "an EventBridge event whose source is " + describeField(f, "source") + " and whose detail-type is " + describeField(f, "detail-type"),
			Want: `source "aws.events" and detail-type "Scheduled Event", which a rule with a schedule expression sends`,
			Fix:  "remove this function from the rule's targets: only scheduled events have a due time",
		}
		if source == "aws.scheduler" {
			bad.Fix = fixSchedule + " (the schedule has no input now)"
		}
		return Tick{}, bad
	}
	for _, name := range []string{"time", "id"} {
		if err := checkSubstituted(f[name]); err != nil {
			return Tick{}, err
		}
	}
	t, err := decodeDelivery(f, "time", "id", now)
	if err != nil {
		return Tick{}, err
	}
	t.Source = KindRule
	return t, nil
}

// decodeDelivery parses a delivery's due time and ID.
func decodeDelivery(f fields, at, id string, now time.Time) (t Tick, err error) {
	t.Time, err = decodeTime(f, at, now)
	if err != nil {
		return Tick{}, err
	}
	s, ok := stringValue(f[id])
	if !ok || s == "" || len(s) > maxID {
		return Tick{}, &InputError{Got: id + " is " + describeField(f, id), Want: "a string of 1 to " + strconv.Itoa(maxID) + " bytes", Fix: "forward the event unchanged"}
	}
	t.ID = s
	return t, nil
}

func decodeManual(f fields, now time.Time) (Tick, error) {
	if err := rejectUnknown(f, "tick", "force", "since", rerunField); err != nil {
		return Tick{}, err
	}

	t := Tick{Source: KindManual}
	if raw, ok := f["force"]; ok {
		switch string(raw) {
		case "true":
			t.Force = true
		case "false":
		default:
			return Tick{}, &InputError{Got: "force is " + describeValue(raw), Want: "true or false", Fix: "use an unquoted JSON boolean"}
		}
	}

	if raw, ok := f[rerunField]; ok {
		t.Rerun, _ = stringValue(raw)
		if t.Rerun == "" {
			return Tick{}, &InputError{Got: rerunField + " is " + describeValue(raw), Want: "a non-empty string", Fix: "correct or omit " + rerunField}
		}
	}
	t.Force = t.Force || t.retriesSkipped() // see Encode

	var err error
	if has(f, "tick") {
		t.Time, err = decodeTime(f, "tick", now)
	}
	if err == nil && has(f, "since") {
		t.Since, err = decodeTime(f, "since", now)
	}
	if err == nil {
		err = t.Check(now)
	}
	if err != nil {
		return Tick{}, err
	}

	return t, nil
}

func decodeTime(f fields, name string, now time.Time) (time.Time, error) {
	bad := &InputError{Got: name + " is " + describeField(f, name), Want: wantTime, Fix: fixTime}
	s, ok := stringValue(f[name])
	if !ok {
		if raw := f[name]; len(raw) > 0 && numeric(raw[0]) {
			bad.Fix = fixTime + ", because a number could be seconds or milliseconds"
		}
		return time.Time{}, bad
	}
	at, err := time.Parse(time.RFC3339, s)
	// time.Parse accepts a one-digit hour and a decimal comma, but RFC 3339 does not.
	if err != nil || s[len("2026-12-01T02")] != ':' || strings.Contains(s, ",") {
		return time.Time{}, bad
	}
	return at.UTC(), checkTime(name, at, now)
}

// rejectUnknown rejects unexpected fields, so that a misspelled "force" or "tick" is not
// ignored.
func rejectUnknown(f fields, known ...string) error {
	unknown := fields{}
	for name := range f {
		if !slices.Contains(known, name) {
			unknown[name] = nil
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	bad := &InputError{Got: "unknown fields " + listFields(unknown), Want: wantFormats, Fix: fixFormats}
	switch {
	case has(f, "requestContext"), has(f, "httpMethod"), has(f, "rawPath"):
		bad.Got = "an HTTP request (fields " + listFields(f) + ")"
		bad.Fix = "remove the API or function URL trigger; to run the job manually, invoke it with {}"
	case has(f, "Records"):
		bad.Got = "a batch of records (fields " + listFields(f) + ") from a source such as S3, SNS, SQS or a stream"
		bad.Fix = "remove the event source: records have no due time"
	}
	return bad
}

func numeric(c byte) bool { return c == '-' || (c >= '0' && c <= '9') }

func has(f fields, name string) bool { _, ok := f[name]; return ok }

func describeField(f fields, name string) string {
	if !has(f, name) {
		return "missing"
	}
	return describeValue(f[name])
}

// listFields lists the first few field names in sorted order.
func listFields(f fields) string {
	all := slices.Sorted(maps.Keys(f))
	const limit = 6
	out := make([]string, 0, limit+1)
	for i, name := range all {
		if i == limit {
			out = append(out, "and "+strconv.Itoa(len(all)-limit)+" more")
			break
		}
		out = append(out, quote(name))
	}
	return strings.Join(out, ", ")
}

func stringValue(raw json.RawMessage) (string, bool) {
	var s string
	if len(raw) == 0 || raw[0] != '"' || json.Unmarshal(raw, &s) != nil {
		return "", false
	}
	return s, true
}
