// Package logline reads the log lines of functions, whatever logger wrote them, and shortens
// them for people.
package logline

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// Line is what is read of a line that a function logged as JSON.
type Line struct {
	Message   string // whatever its logger calls it
	RequestID string // also from "request_id"
	Level     string // in capitals; "": it does not say
	Details   string // what else it says, as key=value
	Blocks    string // what has several lines, such as a stack, each behind its key

	// Result is that of the run, in the one line that has it.
	Result *Result
}

// Result is what a run logs of its result. Without an outcome it was refused before it began.
type Result struct {
	singleton.Result
	Stack string `json:"stack"` // of a work that panicked
}

// ended is the message of the line with a run's result.
const ended = "run ended"

// Read reads a line, and reports false for one that is no JSON object.
func Read(raw string) (Line, bool) {
	all, is := fields(raw)
	if !is {
		return Line{}, false
	}
	l := Line{
		Message: all.take("message", "msg", "event", "@m"), RequestID: all.take("requestId", "request_id"),
		Level: level(all.take("level", "severity", "@l")),
	}
	all.take("time", "timestamp", "@timestamp", "@t", "ts") // whoever shows the line knows when it came
	l.Details, l.Blocks = all.rest()
	if l.Message == ended {
		l.Result = &Result{}
		_ = json.Unmarshal([]byte(raw), l.Result) // a line of somebody else's that is called so has what it has
	}
	return l, true
}

// object is a JSON object with its fields in their order.
type object []field

type field struct {
	name  string
	value json.RawMessage
}

func fields(raw string) (all object, is bool) {
	if raw = strings.TrimSpace(raw); !strings.HasPrefix(raw, "{") || !json.Valid([]byte(raw)) {
		return nil, false
	}
	d := json.NewDecoder(strings.NewReader(raw))
	_, _ = d.Token() // the brace
	for d.More() {   // without errors: it is valid
		name, _ := d.Token()
		f := field{name: fmt.Sprint(name)}
		_ = d.Decode(&f.value)
		all = append(all, f)
	}
	return all, true
}

// take returns the value of the first of these names that there is, and leaves out all of
// them.
func (o *object) take(names ...string) (value string) {
	for _, name := range names {
		if i := slices.IndexFunc(*o, func(f field) bool { return f.name == name }); i >= 0 && value == "" {
			value = text((*o)[i].value)
		}
	}
	*o = slices.DeleteFunc(*o, func(f field) bool { return slices.Contains(names, f.name) })
	return value
}

func (o *object) rest() (details, blocks string) {
	var parts []string
	for _, f := range *o {
		if said := text(f.value); strings.Contains(said, "\n") && f.value[0] == '"' {
			blocks += "\n" + f.name + ":\n" + strings.Trim(said, "\n")
			continue
		}
		parts = append(parts, f.name+"="+plain(f.value))
	}
	return strings.Join(parts, " "), strings.TrimPrefix(blocks, "\n")
}

// text is a value that may be a string.
func text(value json.RawMessage) string {
	var said string
	if json.Unmarshal(value, &said) == nil {
		return said
	}
	return string(value)
}

// level is how serious a line is. Some loggers of Node write 30 for INFO.
func level(said string) string {
	names := map[string]string{"10": "TRACE", "20": "DEBUG", "30": "INFO", "40": "WARN", "50": "ERROR", "60": "FATAL"}
	return cmp.Or(names[said], strings.ToUpper(said))
}

// plain is a value without the quotes that it does not need.
func plain(value json.RawMessage) string {
	if said := text(value); said != "" && !strings.ContainsAny(said, " =\"\n") {
		return said
	}
	return string(value)
}

// maxSummary is how much of a line is shown, in bytes.
const maxSummary = 500

// Summary shortens a line of a function's log; "" for one that repeats another.
func Summary(raw string) string {
	l, _ := Read(raw)
	switch {
	case RepeatsError(raw):
		return ""
	case l.Message == "":
		return truncate(raw)
	case l.Result != nil:
		return l.Result.text()
	case l.Details != "":
		return truncate(l.Message + " " + l.Details)
	default:
		return truncate(l.Message)
	}
}

// RepeatsError reports whether a line repeats the error that a handler returned, which is in
// the run's result.
func RepeatsError(raw string) bool {
	l, _ := Read(raw)
	return l.Message == "" && strings.Contains(raw, `{"errorMessage":`)
}

// Full formats all of a line but its time and its request. It may return several lines.
func Full(raw string) (level, text string) {
	l, structured := Read(raw)
	switch {
	case !structured:
		return "", raw
	case l.Result != nil:
		return l.Level, l.Result.text()
	}
	text = strings.TrimSpace(l.Message + " " + l.Details)
	if l.Blocks != "" {
		text = strings.TrimSpace(text + "\n" + l.Blocks)
	}
	return l.Level, text
}

func truncate(text string) string {
	if text = strings.TrimSpace(text); len(text) > maxSummary {
		return strings.ToValidUTF8(text[:maxSummary], "") + "…"
	}
	return text
}

// text is the sentence of a run's result.
func (r *Result) text() string {
	if r.Outcome == "" {
		return "refused: " + r.Error
	}
	var b strings.Builder
	b.WriteString(strings.ToUpper(string(r.Outcome)))
	if r.Takeover != nil {
		fmt.Fprintf(&b, ", taken over from the run of %s that held token %d", clock(r.Takeover.Tick), r.Takeover.Token)
	}
	if !r.DoneTick.IsZero() {
		fmt.Fprintf(&b, ", %s is done", r.DoneTick.Format(time.TimeOnly))
	}
	fmt.Fprintf(&b, "; waited %d ms, worked %d ms, lock requests: %d", r.WaitedMS, r.WorkedMS, r.Requests)
	if r.Error != "" {
		b.WriteString("; " + r.Error)
	}
	return b.String()
}

func clock(t time.Time) string {
	if t.IsZero() {
		return "(none)"
	}
	return t.Format(time.TimeOnly)
}
