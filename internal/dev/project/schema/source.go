package schema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// A template that people write, for SAM or `aws cloudformation package`, names the folder of a
// function's code, which a deployed one does not. Its scheduled functions are played as the
// jobs that they can become, so that this can be seen before anything is deployed.

const (
	serverless = "AWS::Serverless::"
	// unsetTimeout is what Lambda gives a function whose template names none.
	unsetTimeout = 3 * time.Second
)

// serverlessDefaults are properties that SAM adds where neither the resource nor the Globals
// have them.
var serverlessDefaults = map[string]json.RawMessage{
	"Function":    json.RawMessage(`{"CodeUri": "."}`),
	"SimpleTable": json.RawMessage(`{"PrimaryKey": {"Name": "id", "Type": "String"}}`),
}

// source is the folder with a function's code, from that of the template; "": the code is
// somewhere else.
func (f function) source() string {
	if f.InlineCode != nil || f.ImageURI != nil || literal[string](f.PackageType) == "Image" {
		return ""
	}
	for _, from := range []any{f.CodeURI, f.Code} {
		if folder := literal[string](from); folder != "" && !strings.Contains(folder, "://") && path.Ext(folder) != ".zip" {
			return folder
		}
	}
	return ""
}

// candidate returns the job that a scheduled function can become, and its name; "": none.
// known is what the template's other resources say of it.
func (t template) candidate(id string, f function, known Job) (Job, string) {
	runtime := t.text(f.Runtime)
	if f.source() == "" || strings.HasPrefix(runtime, "provided") { // in Go it is found as a program
		return known, ""
	}
	var all []Job
	if known.Schedule != "" {
		all = append(all, known)
	}
	all = append(all, t.scheduleEvents(f)...)
	all = append(all, t.rules(id)...)
	if all == nil {
		return known, ""
	}
	if known.Schedule, known.TimeZone, known.Event = "", "", nil; len(all) == 1 {
		known.Schedule, known.TimeZone, known.Event = all[0].Schedule, all[0].TimeZone, all[0].Event
	}
	known.Wrapped = &Wrapped{Runtime: runtime, Handler: t.text(f.Handler), Code: f.source(), Schedules: len(all)}
	return known, cmp.Or(literal[string](f.FunctionName), id)
}

// scheduleEvents are the schedules among the events that SAM has at a function.
func (t template) scheduleEvents(f function) (all []Job) {
	for _, event := range f.Events {
		fields := literal[map[string]any](event)
		properties := literal[map[string]any](fields["Properties"])
		switch literal[string](fields["Type"]) {
		case "Schedule":
			all = append(all, Job{Schedule: t.text(properties["Schedule"]), Event: ownFields(properties["Input"])})
		case "ScheduleV2":
			all = append(all, Job{
				Schedule: t.text(properties["ScheduleExpression"]), TimeZone: t.text(properties["ScheduleExpressionTimezone"]), Event: ownFields(properties["Input"]),
			})
		}
	}
	return all
}

// rules are those of EventBridge that invoke a function at certain times.
func (t template) rules(function string) (all []Job) {
	for _, r := range t.Resources {
		var rule struct{ ScheduleExpression, Targets any }
		if r.Type != "AWS::Events::Rule" || json.Unmarshal(r.Properties, &rule) != nil || rule.ScheduleExpression == nil {
			continue
		}
		for _, target := range literal[[]any](rule.Targets) {
			if fields := literal[map[string]any](target); resourceID(fields["Arn"]) == function {
				all = append(all, Job{Schedule: t.text(rule.ScheduleExpression), Event: ownFields(fields["Input"])})
			}
		}
	}
	return all
}

// ownFields are those that a function finds in each event beside the tick: the input of its
// schedule, without the fields that say which tick is due.
func ownFields(input any) (own map[string]any) {
	if json.Unmarshal([]byte(literal[string](input)), &own) != nil {
		return nil
	}
	for _, name := range []string{"tick", "execution_id", "attempt"} {
		delete(own, name)
	}
	if len(own) == 0 {
		return nil
	}
	return own
}

// text is a value that is text, or a parameter whose default is.
func (t template) text(value any) string { return literal[string](t.value(value)) }

// number is a property that is a number, also one in quotes, or a parameter whose default is.
// An expression is 0, because nobody evaluates it here.
func (t template) number(property string, value any) (int, error) {
	switch value := t.value(value).(type) {
	case float64:
		return int(value), nil
	case string:
		n, err := strconv.Atoi(strings.TrimSpace(value))
		if err != nil {
			return 0, fmt.Errorf("%s is %q: expected a whole number", property, value)
		}
		return n, nil
	}
	return 0, nil
}

// value is a value, or in the place of a parameter its default.
func (t template) value(value any) any {
	if p, is := t.Parameters[literal[string](literal[map[string]any](value)["Ref"])]; is && !p.isLookedUp() {
		return p.Default
	}
	return value
}

// withPrimaryKey has the key of a SimpleTable in the form of all others.
func (t table) withPrimaryKey() table {
	if key := t.PrimaryKey; key.Name != "" && key.Type != "" {
		t.AttributeDefinitions = []types.AttributeDefinition{{AttributeName: &key.Name, AttributeType: types.ScalarAttributeType(key.Type[:1])}}
		t.KeySchema = []types.KeySchemaElement{{AttributeName: &key.Name, KeyType: types.KeyTypeHash}}
	}
	return t
}
