package schema

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	account = "000000000000"
	region  = "us-east-1"
)

// Event returns the payload that AWS sends to the function for a tick.
func (t Trigger) Event(due time.Time) ([]byte, error) {
	if t.InputErr != nil {
		return nil, t.InputErr
	}
	at := due.UTC().Format(time.RFC3339Nano) // has a fraction only in accelerated or manual runs
	sum := sha256.Sum256([]byte(t.Name + at))
	id := fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
	event := map[string]any{
		"version": "0", "id": id, "detail-type": "Scheduled Event", "source": "aws.events",
		"account": account, "time": at, "region": region, "resources": []any{t.arn()}, "detail": map[string]any{},
	}
	text := t.Input
	switch {
	case t.Scheduler && text == "":
		event["source"], event["detail"] = "aws.scheduler", "{}"
		return json.Marshal(event)
	case t.Scheduler:
		text = strings.NewReplacer("<aws.scheduler.scheduled-time>", at, "<aws.scheduler.schedule-arn>", t.arn(),
			"<aws.scheduler.execution-id>", id, "<aws.scheduler.attempt-number>", "1").Replace(text)
	case text == "":
		return json.Marshal(event)
	case t.Paths != nil:
		var err error
		if text, err = t.transform(event); err != nil {
			return nil, err
		}
	}
	if !json.Valid([]byte(text)) {
		return nil, fmt.Errorf("invalid input %.200q: must be JSON", text)
	}
	return []byte(text), nil
}

func (t Trigger) arn() string {
	if t.Scheduler {
		return "arn:aws:scheduler:" + region + ":" + account + ":schedule/default/" + t.Resource
	}
	return "arn:aws:events:" + region + ":" + account + ":rule/" + t.Resource
}

var (
	inputVariable = regexp.MustCompile(`<[\w.-]+>`)
	inputToken    = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + inputVariable.String())
)

// transform applies an input transformer. A variable inside a JSON string loses its quotes.
func (t Trigger) transform(event map[string]any) (string, error) {
	values := map[string]any{
		"aws.events.rule-arn": t.arn(), "aws.events.rule-name": t.Resource,
		"aws.events.event.ingestion-time": event["time"], "aws.events.event.json": event,
	}
	for name, path := range t.Paths {
		if values[name] = lookup(event, path); values[name] == nil {
			return "", fmt.Errorf("invalid input path %q: must name a field of a scheduled event, such as $.time", path)
		}
	}
	return inputToken.ReplaceAllStringFunc(t.Input, func(token string) string {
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
		list := literal[[]any](value)
		if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(list) {
			value = list[i]
		} else {
			value = literal[map[string]any](value)[key]
		}
	}
	return value
}

// Fields returns the fields that the input adds to a tick event. It reports false if the input
// is neither absent nor a constant object.
func (t Trigger) Fields() (fields map[string]any, ok bool) {
	isObject := t.Input == "" || strings.HasPrefix(strings.TrimSpace(t.Input), "{")
	return ownFields(t.Input), isObject && t.Paths == nil && t.InputErr == nil
}
