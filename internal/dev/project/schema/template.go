package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// JobSettings holds a template's settings for one job. Unspecified fields are zero.
type JobSettings struct {
	// Tables maps each environment variable that refers to a table to the table's local name.
	// Settings holds the variables that are safe to set locally, because their values come from
	// --parameter or cannot name a production resource.
	Tables, Settings map[string]string
	// Others holds the environment variables that are in neither Tables nor Settings. Each entry
	// describes the parameter, secret or other stack that supplies the value, if there is one.
	Others map[string]string
	// Withheld holds the template's values for the variables in Others, where known. These
	// values may name production resources, so they are used only with --template-env.
	Withheld map[string]string
	// Parameters has an entry for each variable in Others that refers to an unset template
	// parameter. The entry is the parameter's name.
	Parameters map[string]string
	Timeout    time.Duration
	MemoryMB   int
	Schedule   string
	TimeZone   string
	Event      map[string]any // fields to add to each tick event
	// Spec holds a non-Go function's settings from SOLOTICK_SPEC.
	Spec    job.Spec
	Wrapped *Wrapped // nil for a Go job
	// Adoption is set for an existing function that AWS invokes with the function's original
	// events instead of solotick's tick events. Schedule, TimeZone and Event are then unused.
	Adoption *Adoption
	Notes    []string // differences between a local run and the deployed function
}

type resource struct {
	Type       string
	Properties json.RawMessage
	Metadata   map[string]any
	Condition  any
}

const loopType = "Fn::ForEach"

// UnmarshalJSON also accepts the list that is the value of an Fn::ForEach key.
func (r *resource) UnmarshalJSON(text []byte) error {
	if text[0] == '[' {
		*r = resource{Type: loopType, Properties: slices.Clone(text)}
		return nil
	}
	type fields resource
	return json.Unmarshal(text, (*fields)(r))
}

// function holds a function's properties. Any value may be a CloudFormation expression.
type function struct {
	Description, Timeout, MemorySize, Runtime, Handler, Code any
	FunctionName, PackageType, FunctionURLConfig             any
	LoggingConfig                                            map[string]any
	EventInvokeConfig                                        any
	SnapStart, DurableConfig, CapacityProviderConfig         any
	Environment                                              environment
	CodeURI, ImageURI, InlineCode                            any            // SAM only
	Events                                                   map[string]any // SAM event sources, by name
}

type environment struct {
	Variables map[string]any
	If        any `json:"Fn::If"` // set if Environment is an Fn::If with an unresolved condition
}

type schedule struct {
	Description, ScheduleExpression, ScheduleExpressionTimezone any
	Target                                                      struct{ Arn, Input any }
}

// The CDK constructs put these prefixes before the job name in resource descriptions.
const (
	functionPrefix = "singleton job "
	schedulePrefix = "ticks of the singleton job "
)

// template is a synthesized or handwritten CloudFormation template.
type template struct {
	Resources  map[string]resource
	Parameters map[string]parameter
	Globals    map[string]json.RawMessage // SAM's shared properties
	Mappings   any
	Conditions map[string]any

	overrides map[string]string        // values of --parameter
	fallback  func(name string) string // resolves other references; may be nil or return ""
	budget    *budget
}

// schema extracts the template's jobs and tables.
func (t template) schema() (Schema, error) {
	functions, err := propertiesOf[function](t, "AWS::Lambda::Function", serverless+"Function")
	if err != nil {
		return Schema{}, err
	}
	schedules, err := propertiesOf[schedule](t, "AWS::Scheduler::Schedule")
	if err != nil {
		return Schema{}, err
	}
	tables, err := propertiesOf[table](t, "AWS::DynamoDB::Table", "AWS::DynamoDB::GlobalTable", serverless+"SimpleTable")
	if err != nil {
		return Schema{}, err
	}

	lockTables := map[string]bool{}
	for _, f := range functions { // the playground creates its own lock table
		if id := resourceID(f.Environment.Variables["SOLOTICK_LOCK_TABLE"]); id != "" {
			lockTables[id] = true
			delete(tables, id)
		}
	}
	names := tableNames(tables)

	// Saved data is stored under the local table names, so those names must not change with
	// --parameter. Resolve TableName only after the local names have been chosen.
	for id, table := range tables {
		table.TableName = t.simplify(table.TableName)
		tables[id] = table
	}

	s := Schema{Jobs: map[string]JobSettings{}}
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		table := tables[id].withPrimaryKey()
		if table.KeySchema == nil {
			return Schema{}, fmt.Errorf("table %s has no KeySchema", id)
		}
		if err := s.Add(Schema{Tables: []dynamodb.CreateTableInput{table.input(names[id])}}); err != nil {
			return Schema{}, err
		}
	}

	s.Variables = commonVariables(functions, tables, names)
	s.References = slices.Concat(slices.Sorted(maps.Keys(t.Parameters)), slices.Sorted(maps.Keys(t.Resources)))

	t.fallback = func(id string) string { return names[id] }
	tableName := func(value any) string { return tableOf(value, tables, names) }
	s.Jobs, s.Skipped, err = t.jobs(functions, schedules, tableName)
	if err != nil {
		return Schema{}, err
	}

	s.Functions = t.functions(functions, lockTables, tableName)
	return s, nil
}

// jobs returns the jobs by name, and messages about the schedules that it skipped.
func (t template) jobs(functions map[string]function, schedules map[string]schedule, tableName func(any) string) (map[string]JobSettings, []string, error) {
	byID, names := map[string]JobSettings{}, map[string]string{}
	for id, f := range functions {
		j, err := t.job(id, f)
		if err != nil {
			return nil, nil, fmt.Errorf("function %s: %w", id, err)
		}
		byID[id] = j
		names[id] = cmp.Or(j.Spec.Name, jobName(f.Description, functionPrefix))
	}

	for _, scheduleID := range slices.Sorted(maps.Keys(schedules)) {
		x := schedules[scheduleID]
		id := cmp.Or(t.target(x.Target.Arn, functions), scheduleID) // the function may be in another stack
		j := byID[id]
		if name := cmp.Or(j.Spec.Name, jobName(x.Description, schedulePrefix), names[id]); name != "" {
			j.Schedule = literal[string](x.ScheduleExpression)
			j.TimeZone = literal[string](x.ScheduleExpressionTimezone)
			j.Event = ownFields(x.Target.Input)
			if _, err := t.property("input", x.Target.Input); err != nil {
				j.Notes = append(j.Notes, "receives only the tick: "+err.Error())
			}
			byID[id] = j
			names[id] = name
		}
	}

	callers, skipped := t.callers(functions)
	jobs := map[string]JobSettings{}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		j := byID[id]
		f := functions[id]
		name := names[id]
		if name == "" {
			if callers[id].triggers == nil && t.hasAfter(f) {
				callers[id].triggers = []Trigger{{Name: "after", Observer: true}}
			}
			if callers[id].triggers == nil {
				continue
			}

			t.adopt(&j, id, f, callers[id])
			name = literal[string](f.FunctionName)
			if _, taken := jobs[name]; taken || name == "" {
				name = id
				if f.FunctionName != nil {
					j.Notes = append(j.Notes, "the local job and function are named after the logical ID, because FunctionName is an expression or is used twice")
				}
			}
		}

		t.classifyVariables(&j, f, tableName)
		if j.Wrapped != nil { // in a Go job, solotick.Table accepts a name or an ARN
			j.Notes = append(j.Notes, variableNotes(f, j)...)
		}
		jobs[name] = j
	}

	t.localizeAfter(jobs, functions)

	if len(jobs) == 0 && len(functions) > 0 {
		skipped = append(skipped, "functions without a schedule: "+strings.Join(slices.Sorted(maps.Keys(functions)), ", "))
	}
	return jobs, append(skipped, t.unexpanded()...), nil
}

// unexpanded returns a warning for each Fn::ForEach loop, include and nested stack. solotick
// does not expand these constructs, so it misses any schedules that they contain.
func (t template) unexpanded() (messages []string) {
	for _, id := range slices.Sorted(maps.Keys(t.Resources)) {
		switch r := t.Resources[id]; {
		case id == "Fn::Transform", r.Type == loopType && strings.Contains(string(r.Properties), "Schedule"):
			messages = append(messages, id+" is not expanded: pass the output of `aws cloudformation get-template --stack-name STACK --template-stage Processed --query TemplateBody` to --schema")
		case r.Type == "AWS::CloudFormation::Stack", r.Type == serverless+"Application":
			file := localPath(first(t.properties(r.Properties), "TemplateURL", "Location"))
			messages = append(messages, fmt.Sprintf("nested stack %s is not loaded: add --schema %s", id, cmp.Or(file, "FILE")))
		}
	}
	return messages
}

// properties decodes a resource's properties and evaluates their expressions where possible.
// It does not evaluate TableName or FunctionName, because a resource whose name is an
// expression is named after its logical ID locally. It removes null values, except those of
// environment variables, which get a note.
func (t template) properties(text json.RawMessage) map[string]any {
	var written map[string]any
	if !t.budget.spend(len(text)) || decode(text, &written) != nil {
		return nil
	}
	simplified := literal[map[string]any](t.simplify(written))
	for _, name := range []string{"TableName", "FunctionName"} {
		if value := written[name]; value != nil {
			simplified[name] = value
		}
	}
	kept := variablesOf(simplified)
	for name, value := range variablesOf(written) {
		if value == nil && kept != nil {
			kept[name] = nil
		}
	}
	return simplified
}

// variablesOf returns the environment variables in a function's properties.
func variablesOf(properties map[string]any) map[string]any {
	return literal[map[string]any](literal[map[string]any](properties["Environment"])["Variables"])
}

// jobName extracts the job name that follows prefix in a resource's Description. It returns ""
// if the description does not start with prefix.
func jobName(description any, prefix string) string {
	if name, is := strings.CutPrefix(literal[string](description), prefix); is {
		return name
	}
	return ""
}

// commonVariables returns the variables that refer to the same table in every function that
// sets them. They apply even if a function cannot be matched to a job.
func commonVariables(functions map[string]function, tables map[string]table, names map[string]string) map[string]string {
	all := map[string]string{}
	for _, f := range functions {
		for variable, value := range f.Environment.Variables {
			table := tableOf(value, tables, names)
			if before, known := all[variable]; known && before != table {
				table = ""
			}
			all[variable] = table
		}
	}
	maps.DeleteFunc(all, func(_, table string) bool { return table == "" })
	return all
}

// propertiesOf returns the properties of all resources of the given types, by logical ID.
func propertiesOf[T any](t template, kinds ...string) (map[string]T, error) {
	found := map[string]T{}
	for id, r := range t.Resources {
		if !slices.Contains(kinds, r.Type) {
			continue
		}
		var properties T
		from := []json.RawMessage{r.Properties}
		if kind, is := strings.CutPrefix(r.Type, serverless); is {
			from = []json.RawMessage{serverlessDefaults[kind], t.Globals[kind], r.Properties}
		}
		for _, fields := range from { // later sources take precedence
			if fields == nil {
				continue
			}
			simplified := t.properties(fields)
			if err := t.budget.err; err != nil {
				return nil, fmt.Errorf("%s %s: %w", r.Type, id, err)
			}
			if simplified != nil {
				fields = encode(simplified)
			}
			if err := decode(fields, &properties); err != nil {
				return nil, fmt.Errorf("%s %s: %s; if this is an unresolved expression, set missing values with --parameter NAME=VALUE", r.Type, id, describeTypeError(err))
			}
		}
		found[id] = properties
	}
	return found, nil
}

// describeTypeError names the field that has the wrong JSON type.
func describeTypeError(err error) string {
	typeErr, is := errors.AsType[*json.UnmarshalTypeError](err)
	if !is {
		return err.Error()
	}
	wants := "a string, number or boolean"
	switch typeErr.Type.Kind() {
	case reflect.Map, reflect.Struct:
		wants = "an object"
	case reflect.Slice:
		wants = "a list"
	default:
	}

	// Since Go 1.27, the path also has list indexes, which would read like values.
	isIndex := func(name string) bool { return strings.Trim(name, "0123456789") == "" }
	names := slices.DeleteFunc(strings.Split(typeErr.Field, "."), isIndex)
	return fmt.Sprintf("%s has type %s, but must be %s", cmp.Or(strings.Join(names, "."), "the value"), typeErr.Value, wants)
}

// hash matches the suffix that the CDK adds to a logical ID.
var hash = regexp.MustCompile(`[0-9A-F]{8}$`)

// tableNames returns each table's local name, by logical ID. A table without a literal
// TableName is named after its logical ID. The CDK's hash suffix is removed from the ID unless
// that would make the name too short or ambiguous. An ID that is itself too short gets a suffix.
func tableNames(tables map[string]table) map[string]string {
	const shortest = 3 // DynamoDB's minimum name length
	names, uses := map[string]string{}, map[string]int{}
	for id, t := range tables {
		names[id] = cmp.Or(literal[string](t.TableName), hash.ReplaceAllString(id, ""))
		uses[names[id]]++
	}
	for id, t := range tables {
		if name := names[id]; literal[string](t.TableName) == "" && (len(name) < shortest || uses[name] > 1) {
			names[id] = id
			if len(id) < shortest {
				names[id] += "-table"
			}
		}
	}
	return names
}

// tableOf returns the table that a value refers to, or "" if there is none. The value can be a
// reference or a copy of the table's TableName expression.
func tableOf(value any, tables map[string]table, names map[string]string) string {
	if name := names[resourceID(value)]; name != "" {
		return name
	}
	for id, t := range tables {
		if t.TableName != nil && reflect.DeepEqual(t.TableName, value) {
			return names[id]
		}
	}
	return ""
}

// literal returns value as a T, or the zero value if it has another type.
func literal[T any](value any) T {
	v, _ := value.(T)
	return v
}

// resourceID returns the logical ID in a reference to a resource's name or ARN, or "" for any
// other value.
func resourceID(value any) string {
	expression := literal[map[string]any](value)
	if at := literal[[]any](expression["Fn::GetAtt"]); len(at) == 2 && at[1] == "Arn" {
		return literal[string](at[0])
	}
	if id, is := strings.CutSuffix(literal[string](expression["Fn::GetAtt"]), ".Arn"); is { // YAML's short form, as in !GetAtt Table.Arn
		return id
	}
	if only := substituted.FindStringSubmatch(literal[string](expression["Fn::Sub"])); only != nil {
		return only[1]
	}
	return literal[string](expression["Ref"])
}

// substituted matches an Fn::Sub string that consists of one reference.
var substituted = regexp.MustCompile(`^\$\{([A-Za-z0-9]+)(?:\.Arn)?\}$`)
