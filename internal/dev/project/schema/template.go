package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Job is what a template says of a job's function. What it does not say is zero.
type Job struct {
	// Tables are the variables that lead to tables of the template, with their names, and
	// Settings those that are a number or a switch. Everything else in a function's environment
	// may lead to production.
	Tables, Settings map[string]string
	// Others are those with another value, and where it comes from if that is not the
	// template: a parameter, a secret, or another stack.
	Others   map[string]string
	Timeout  time.Duration
	MemoryMB int
	Schedule string
	TimeZone string
	Event    map[string]any // what the function finds in each event beside the tick
	// Spec has the numbers that a function in another language finds in its environment.
	Spec    job.Spec
	Wrapped *Wrapped // nil: it is a program that says itself what it is
}

type resource struct {
	Type       string
	Properties json.RawMessage
	Metadata   map[string]any
}

// function has values that may also be expressions, which only CloudFormation evaluates.
type function struct {
	Description, Timeout, MemorySize, Runtime, Handler, Code any
	FunctionName, PackageType                                any
	Environment                                              struct{ Variables map[string]any }
	CodeURI, ImageURI, InlineCode                            any            // of SAM, as the next one
	Events                                                   map[string]any // that invoke it, by their names
}

type schedule struct {
	Description, ScheduleExpression, ScheduleExpressionTimezone any
	Target                                                      struct{ Arn, Input any }
}

// The constructs describe a job's function and its schedule by these words and its name.
const (
	ofFunction = "singleton job "
	ofSchedule = "ticks of the singleton job "
)

// template is one of CloudFormation's: synthesised, or as people write it.
type template struct {
	Resources  map[string]resource
	Parameters map[string]parameter
	Globals    map[string]json.RawMessage // SAM's properties of all functions, and the like
}

// schema is what the template says of jobs and tables.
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
	for _, f := range functions { // the local runner makes the lock table itself
		delete(tables, resourceID(f.Environment.Variables["SOLOTICK_LOCK_TABLE"]))
	}
	names := tableNames(tables)
	s := Schema{Jobs: map[string]Job{}}
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		table := tables[id].withPrimaryKey()
		if table.KeySchema == nil {
			return Schema{}, fmt.Errorf("table %s has no KeySchema", id)
		}
		if err := s.Add(Schema{Tables: append(s.Tables[:0:0], table.input(names[id]))}); err != nil {
			return Schema{}, err
		}
	}
	jobs, jobNames := map[string]Job{}, map[string]string{} // by the function's id
	for id, f := range functions {
		j, err := f.wrapped(t.Resources[id])
		seconds, timeoutErr := t.number("Timeout", f.Timeout)
		memory, memoryErr := t.number("MemorySize", f.MemorySize)
		if err := errors.Join(err, timeoutErr, memoryErr); err != nil {
			return Schema{}, fmt.Errorf("function %s: %w", id, err)
		}
		j.Timeout, j.MemoryMB = time.Duration(seconds)*time.Second, memory
		if f.Timeout == nil && f.source() != "" {
			j.Timeout = unsetTimeout
		}
		jobs[id], jobNames[id] = j, cmp.Or(j.Spec.Name, jobName(f.Description, ofFunction))
	}
	for _, x := range schedules { // a function that was made elsewhere has a description of its own
		id := resourceID(x.Target.Arn)
		j := jobs[id]
		j.Schedule, j.TimeZone = t.text(x.ScheduleExpression), t.text(x.ScheduleExpressionTimezone)
		j.Event = ownFields(x.Target.Input)
		jobs[id], jobNames[id] = j, cmp.Or(j.Spec.Name, jobName(x.Description, ofSchedule), jobNames[id])
	}
	for id, j := range jobs {
		if jobNames[id] == "" {
			j, jobNames[id] = t.candidate(id, functions[id], j)
		}
		if jobNames[id] == "" {
			continue // no job's
		}
		j.Tables, j.Others = map[string]string{}, map[string]string{}
		for variable, value := range functions[id].Environment.Variables {
			switch table, setting := tableOf(value, tables, names), settingOf(value); {
			case table != "":
				j.Tables[variable] = table
			case strings.HasPrefix(variable, "SOLOTICK_"), variable == "AWS_LAMBDA_EXEC_WRAPPER":
			case setting != "":
				if j.Settings == nil {
					j.Settings = map[string]string{}
				}
				j.Settings[variable] = setting
			default:
				j.Others[variable] = t.source(value)
			}
		}
		s.Jobs[jobNames[id]] = j
	}
	s.Variables = commonVariables(functions, tables, names)
	return s, nil
}

// settingOf is the text of a number or a switch, which leads nowhere; "": it is something else.
func settingOf(value any) string {
	text := fmt.Sprint(value)
	if number, is := value.(float64); is {
		text = strconv.FormatFloat(number, 'f', -1, 64)
	}
	return settings.FindString(text)
}

// settings have fewer digits than the number of an account.
var settings = regexp.MustCompile(`^(-?[0-9]{1,9}(\.[0-9]{1,9})?|true|false)$`)

// jobName is what a description has behind the words of the constructs; "": it is another one.
func jobName(description any, words string) string {
	if name, is := strings.CutPrefix(literal[string](description), words); is {
		return name
	}
	return ""
}

// commonVariables are the variables that lead to one table, whichever function has them: a function
// that no construct of ours has made does not say which job it runs.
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

// propertiesOf are the properties of the resources of some types, by their ids.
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
		for _, fields := range from { // the later ones win
			if fields == nil {
				continue
			}
			if err := json.Unmarshal(fields, &properties); err != nil {
				return nil, fmt.Errorf("%s %s: %s, and no expression, because nobody evaluates it here", r.Type, id, formFault(err))
			}
		}
		found[id] = properties
	}
	return found, nil
}

// formFault says which field has another form than AWS wants.
func formFault(err error) string {
	wrong, is := errors.AsType[*json.UnmarshalTypeError](err)
	if !is {
		return err.Error()
	}
	wants := "a plain value"
	switch wrong.Type.Kind() {
	case reflect.Map, reflect.Struct:
		wants = "an object"
	case reflect.Slice:
		wants = "a list"
	default:
	}
	return fmt.Sprintf("%s is of the type %s: expected %s", cmp.Or(wrong.Field, "it"), wrong.Value, wants)
}

// hash is what the CDK puts at the end of a logical id.
var hash = regexp.MustCompile(`[0-9A-F]{8}$`)

// tableNames are the tables' own names, or their ids without the hash, where that is a valid
// and unique name.
func tableNames(tables map[string]table) map[string]string {
	const shortest = 3 // that DynamoDB takes
	names, uses := map[string]string{}, map[string]int{}
	for id, t := range tables {
		names[id] = cmp.Or(literal[string](t.TableName), hash.ReplaceAllString(id, ""))
		uses[names[id]]++
	}
	for id, t := range tables {
		if name := names[id]; literal[string](t.TableName) == "" && (len(name) < shortest || uses[name] > 1) {
			names[id] = id
		}
	}
	return names
}

// tableOf is the name of the table that a value leads to, by a reference or because the table
// is named by the same text or expression; "": it leads to none.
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

// literal is a value that is no expression, or else zero.
func literal[T any](value any) T {
	v, _ := value.(T)
	return v
}

// resourceID is that of the resource whose name or ARN a value is; "" for any other value.
func resourceID(value any) string {
	expression := literal[map[string]any](value)
	if at := literal[[]any](expression["Fn::GetAtt"]); len(at) == 2 && at[1] == "Arn" {
		return literal[string](at[0])
	}
	if id, is := strings.CutSuffix(literal[string](expression["Fn::GetAtt"]), ".Arn"); is { // in YAML
		return id
	}
	if only := substituted.FindStringSubmatch(literal[string](expression["Fn::Sub"])); only != nil {
		return only[1]
	}
	return literal[string](expression["Ref"])
}

// substituted is a text that is one reference and nothing else.
var substituted = regexp.MustCompile(`^\$\{([A-Za-z0-9]+)(?:\.Arn)?\}$`)

// Wrapped is a job's function in another language than Go: Lambda starts its runtime behind
// solotick's wrapper.
type Wrapped struct {
	Runtime string // as Lambda calls it, such as python3.12; "": a container image, or unknown
	Handler string
	// Code is the folder with the function's files, from that of the template unless it is
	// absolute; "": the template does not name one.
	Code  string
	Fence string // the value of SOLOTICK_FENCE
	// Schedules is how many a function has that is no job yet, which may have one.
	Schedules int
}

// wrapper is what the variable AWS_LAMBDA_EXEC_WRAPPER has then.
const wrapper = "/opt/solotick"

// wrapped returns what a function says of its job if it is behind the wrapper, or else zero.
func (f function) wrapped(r resource) (Job, error) {
	variable := func(name string) string { return literal[string](f.Environment.Variables[name]) }
	if variable("AWS_LAMBDA_EXEC_WRAPPER") != wrapper || f.Environment.Variables[describe.Spec] == nil {
		return Job{}, nil
	}
	spec, err := describe.ReadSpec(job.Spec{}, variable(describe.Spec))
	return Job{Spec: spec, Wrapped: &Wrapped{
		Runtime: literal[string](f.Runtime), Handler: literal[string](f.Handler), Code: f.folder(r), Fence: variable("SOLOTICK_FENCE"),
	}}, err
}

// folder is where the files of a function are: where its template says, where the CDK has put
// them, or where it has found them if it was told not to copy any.
func (f function) folder(r resource) string {
	if from := f.source(); from != "" {
		return from
	}
	if from := literal[string](r.Metadata["aws:asset:path"]); from != "" {
		return from
	}
	if key := literal[string](literal[map[string]any](f.Code)["S3Key"]); key != "" {
		return "asset." + strings.TrimSuffix(path.Base(key), path.Ext(key))
	}
	return ""
}

// parameter is one that a template is deployed with.
type parameter struct{ Type, Default any }

// isLookedUp reports whether the default is a name in Parameter Store, and no value.
func (p parameter) isLookedUp() bool {
	return strings.HasPrefix(literal[string](p.Type), "AWS::SSM::Parameter::Value<")
}

// dynamic is a reference that CloudFormation resolves when it deploys.
var dynamic = regexp.MustCompile(`\{\{resolve:(ssm|ssm-secure|secretsmanager):([^}]*)`)

// source says where a value, or a part of it, comes from; "" is the template itself.
func (t template) source(value any) string {
	switch value := value.(type) {
	case string:
		return t.sourceOfText(value)
	case []any:
		for _, part := range value {
			if from := t.source(part); from != "" {
				return from
			}
		}
	case map[string]any:
		return t.sourceOfExpression(value)
	}
	return ""
}

func (t template) sourceOfExpression(fields map[string]any) string {
	if from, is := fields["Fn::ImportValue"]; is {
		return strings.TrimSpace("another stack " + literal[string](from))
	}
	if id := literal[string](fields["Ref"]); id != "" {
		return t.sourceOfParameter(id)
	}
	if at := literal[[]any](fields["Fn::GetAtt"]); len(at) == 2 && t.Resources[literal[string](at[0])].Type == "Custom::CrossRegionExportReader" {
		return "another stack " + literal[string](at[1])
	}
	if joined := literal[[]any](fields["Fn::Join"]); len(joined) == 2 { // a reference may be made of parts
		var text strings.Builder
		for _, part := range literal[[]any](joined[1]) {
			if _, is := part.(string); !is {
				part = "…"
			}
			text.WriteString(literal[string](part))
		}
		if from := t.sourceOfText(text.String()); from != "" {
			return from
		}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if from := t.source(fields[name]); from != "" {
			return from
		}
	}
	return ""
}

func (t template) sourceOfText(text string) string {
	if found := dynamic.FindStringSubmatch(text); found != nil {
		return services[found[1]] + " " + found[2]
	}
	for id := range t.Parameters { // as Fn::Sub has them
		if strings.Contains(text, "${"+id+"}") {
			if from := t.sourceOfParameter(id); from != "" {
				return from
			}
		}
	}
	return ""
}

var services = map[string]string{"ssm": "Parameter Store", "ssm-secure": "Parameter Store", "secretsmanager": "Secrets Manager"}

func (t template) sourceOfParameter(id string) string {
	p := t.Parameters[id]
	if !p.isLookedUp() {
		return ""
	}
	return strings.TrimSpace("Parameter Store " + literal[string](p.Default))
}
