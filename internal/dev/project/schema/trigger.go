package schema

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Trigger is an EventBridge rule or a Scheduler schedule that invokes a function.
type Trigger struct {
	Name      string // logical ID or SAM event name, unique for the function
	Resource  string // name of the rule or schedule, as it appears in the ARN
	Scheduler bool   // true for EventBridge Scheduler, false for an EventBridge rule
	Observer  bool   // the function has After and no trigger, so the observer sends its ticks
	SAM       bool   // an entry in a SAM function's Events
	Schedule  string // empty if it cannot be resolved
	TimeZone  string
	Off       error // why the schedule does not fire locally, or nil if it fires

	Input    string            // empty for the default event
	Paths    map[string]string // if not nil, Input is the template of an input transformer
	InputErr error             // why the input is unknown, or nil if it is known
}

// ErrDisabled is the [Trigger.Off] of a schedule that the template disables.
var ErrDisabled = errors.New("its schedule is disabled in the template")

const (
	ruleType     = "AWS::Events::Rule"
	scheduleType = "AWS::Scheduler::Schedule"
)

// callers are the event sources of one function.
type callers struct {
	triggers []Trigger
	others   []string // names of the sources that are not schedules
	retries  int
	repeats  map[string]int // last number that add appended to each name
}

// setRetries reads the retry limit from a function's EventInvokeConfig.
func (c *callers) setRetries(config any) {
	if n, err := strconv.Atoi(fmt.Sprint(literal[map[string]any](config)["MaximumRetryAttempts"])); err == nil {
		c.retries = n
	}
}

func (c *callers) add(t Trigger) {
	for name := t.Name; slices.ContainsFunc(c.triggers, func(other Trigger) bool { return other.Name == t.Name }); {
		c.repeats[name] = max(c.repeats[name]+1, 2)
		t.Name = fmt.Sprint(name, "-", c.repeats[name])
	}
	c.triggers = append(c.triggers, t)
}

// callers returns each function's event sources, by logical ID. It also returns a message for
// each schedule whose target is not a function in the template.
func (t template) callers(functions map[string]function) (all map[string]*callers, skipped []string) {
	all = map[string]*callers{}
	for id, f := range functions {
		all[id] = t.samEvents(id, f)
	}
	for _, id := range slices.Sorted(maps.Keys(t.Resources)) {
		switch r := t.Resources[id]; r.Type {
		case ruleType, scheduleType:
			if !t.addTargets(id, functions, all) {
				skipped = append(skipped, fmt.Sprintf("schedule %s: skipped a target that does not resolve to a function in this template", id))
			}
		case "AWS::Lambda::EventInvokeConfig":
			p := t.properties(r.Properties)
			if c := all[t.target(p["FunctionName"], functions)]; c != nil {
				c.setRetries(p)
			}
		case "AWS::Lambda::EventSourceMapping", "AWS::Lambda::Permission", "AWS::Lambda::Url":
			p := t.properties(r.Properties)
			service, _, _ := strings.Cut(literal[string](p["Principal"]), ".")
			if c := all[t.target(first(p, "FunctionName", "TargetFunctionArn"), functions)]; c != nil && service != "events" && service != "scheduler" {
				c.others = append(c.others, id)
			}
		}
	}
	return all, skipped
}

// addTargets records the rule or schedule with the given ID as an event source of each
// function that it targets. It reports false if a schedule has a target that is not among the
// functions.
func (t template) addTargets(id string, functions map[string]function, all map[string]*callers) bool {
	r := t.Resources[id]
	p := t.properties(r.Properties)
	targets, ok := p["Targets"].([]any)
	if !ok {
		targets = []any{p["Target"]}
	}
	scheduled, complete := p["ScheduleExpression"] != nil, true
	for _, target := range targets {
		fields := literal[map[string]any](target)
		switch c := all[t.target(fields["Arn"], functions)]; {
		case c != nil && scheduled:
			trigger := t.trigger(Trigger{Name: id, Resource: id, Scheduler: r.Type == scheduleType}, p, fields)
			trigger.Off = cmp.Or(t.deployed(id), trigger.Off)
			c.add(trigger)
		case c != nil:
			c.others = append(c.others, id)
		case scheduled:
			complete = false
		}
	}
	return complete
}

// first returns the first of the named properties that is set.
func first(properties map[string]any, names ...string) any {
	for _, name := range names {
		if value := properties[name]; value != nil {
			return value
		}
	}
	return nil
}

func (t template) samEvents(id string, f function) *callers {
	c := &callers{retries: job.MaxRetries, repeats: map[string]int{}}
	c.setRetries(f.EventInvokeConfig)
	for _, name := range slices.Sorted(maps.Keys(f.Events)) {
		event := literal[map[string]any](f.Events[name])
		p := literal[map[string]any](event["Properties"])
		switch kind := literal[string](event["Type"]); kind {
		case "Schedule", "ScheduleV2":
			c.add(t.trigger(Trigger{Name: name, Resource: id + name, SAM: true, Scheduler: kind == "ScheduleV2"}, p, p))
		case "":
			err := fmt.Errorf("event %s: %w", name, &UnresolvedError{Expression: "its Type"})
			c.add(Trigger{Name: name, InputErr: err})
		default:
			if first(p, "Schedule", "ScheduleExpression") != nil {
				misspelled := t.trigger(Trigger{Name: name, Resource: id + name}, p, p)
				misspelled.InputErr = fmt.Errorf("event %s: invalid Type %q: must be Schedule or ScheduleV2", name, kind)
				c.add(misspelled)
				continue
			}
			c.others = append(c.others, name)
		}
	}
	if f.FunctionURLConfig != nil {
		c.others = append(c.others, "its function URL")
	}
	return c
}

// trigger returns the given Trigger with its schedule expression, time zone, state and input
// filled in from the template's properties.
func (t template) trigger(trigger Trigger, schedule, target map[string]any) Trigger {
	expression, expressionErr := t.property("schedule", first(schedule, "ScheduleExpression", "Schedule"))
	zone, zoneErr := t.property("time zone", schedule["ScheduleExpressionTimezone"])
	if zoneErr == nil {
		trigger.Schedule = strings.TrimSpace(expression)
		trigger.TimeZone = zone
	}

	state, stateErr := t.property("state", first(schedule, "State", "Enabled"))
	if slices.Contains([]string{"disabled", "false", "no", "off"}, strings.ToLower(state)) {
		stateErr = ErrDisabled
	}

	trigger.Resource = cmp.Or(literal[string](schedule["Name"]), trigger.Resource)
	input := target["Input"]
	if path := target["InputPath"]; path != nil {
		input = "<path>"
		trigger.Paths = map[string]string{"path": literal[string](path)}
	}
	if transformer := literal[map[string]any](target["InputTransformer"]); transformer != nil {
		input = transformer["InputTemplate"]
		trigger.Paths = map[string]string{}
		if input == nil {
			input = transformer // an unresolved expression, which is reported below
		}
		for name, path := range literal[map[string]any](transformer["InputPathsMap"]) {
			trigger.Paths[name] = literal[string](path)
		}
	}

	trigger.Input, trigger.InputErr = t.property("input", input)
	if name, _ := intrinsic(input); name == "" && literal[map[string]any](input) != nil {
		trigger.InputErr = fmt.Errorf("invalid input %s: must be a string, so put the JSON in single quotes", encode(input))
	}

	if trigger.Scheduler || trigger.Paths != nil { // a <placeholder> can expand to the whole default event
		const eventSize = 512 // without the trigger's name
		if !t.budget.spend(strings.Count(trigger.Input, "<") * (eventSize + len(trigger.Resource))) {
			return trigger
		}
	}

	_, trigger.InputErr = trigger.Event(time.Time{})
	trigger.Off = errors.Join(expressionErr, zoneErr, stateErr)
	return trigger
}

// target returns the ID of the function that a name or an ARN refers to, or "". An alias or a
// version stands for its function.
func (t template) target(value any, functions map[string]function) string {
	t.fallback = func(name string) string {
		id, _, _ := strings.Cut(name, ".")
		return id
	}

	for range 3 { // follow at most three references: alias, version, function
		name, _ := t.text(value)
		if _, rest, ok := strings.Cut(name, ":function:"); ok {
			name = rest
		}
		name, _, _ = strings.Cut(name, ":")
		if name == "" {
			return ""
		}

		if _, ok := functions[name]; ok {
			return name
		}
		r, isResource := t.Resources[name]
		if r.Type == "AWS::Lambda::Alias" || r.Type == "AWS::Lambda::Version" {
			value = t.properties(r.Properties)["FunctionName"]
			continue
		}

		for _, id := range slices.Sorted(maps.Keys(functions)) {
			// SAM generates the logical ID <function>Alias<name>.
			isAlias := !isResource && strings.HasPrefix(name, id+"Alias")
			if own, _ := t.text(functions[id].FunctionName); own == name || isAlias {
				return id
			}
		}
		break
	}

	return ""
}
