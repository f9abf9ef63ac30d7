package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Wrapped describes the code of a function that runs behind solotick's wrapper. Relative paths
// start in the template's directory.
type Wrapped struct {
	Runtime string // such as python3.12; empty for a container image
	Handler string
	Code    string  // directory; empty if the code is inline or not local
	Inline  string  // source of the module "index"
	Build   string  // SAM's BuildMethod
	Built   bool    // Code is the output of `sam build` instead of the template's directory
	Layers  []Layer // in the template's order
	Fence   string  // value of SOLOTICK_FENCE
	Err     error   // properties that cannot be resolved
}

// Layer is a layer whose content is a local directory.
type Layer struct {
	Dir   string
	Built bool // `sam build` moves the content into python/ or nodejs/
}

// Adoption describes an existing scheduled function that runs under solotick's wrapper. The
// function keeps its EventBridge rules and schedules, and receives their original events.
type Adoption struct {
	ID        string // the function's logical ID
	Triggers  []Trigger
	Installed bool // the template already adds the wrapper
	// Source is true if the template gives the function's source directory and the function does
	// not use a custom runtime.
	Source    bool
	Retries   int               // retry limit for a failed asynchronous invocation
	Variables map[string]string // the wrapper's settings
	Err       error             // settings that cannot be resolved
	OwnTable  bool              // the template sets SOLOTICK_LOCK_TABLE
	Untagged  bool              // the function lacks the tag that lets the installation's observer invoke it
	// EnvironmentSize is the [trigger.EnvironmentSize] of the template's variables, with an
	// estimate for each unresolved value.
	EnvironmentSize int
}

const (
	serverless = "AWS::Serverless::"
	// unsetTimeout is Lambda's default function timeout.
	unsetTimeout = 3 * time.Second
)

// serverlessDefaults holds SAM's defaults for properties that the resource and Globals omit.
var serverlessDefaults = map[string]json.RawMessage{
	"Function":    json.RawMessage(`{"CodeUri": "."}`),
	"SimpleTable": json.RawMessage(`{"PrimaryKey": {"Name": "id", "Type": "String"}}`),
}

// source returns the code directory relative to the template, or "" if the code is not local.
func (f function) source() string {
	if f.InlineCode != nil || f.ImageURI != nil || literal[string](f.PackageType) == "Image" {
		return ""
	}
	return cmp.Or(localPath(f.CodeURI), localPath(f.Code))
}

// localPath returns a code location, such as a CodeUri, if it is a local path. It returns ""
// for a URL, a .zip file or an unresolved expression.
func localPath(value any) string {
	name := literal[string](value)
	if strings.Contains(name, "://") || path.Ext(name) == ".zip" {
		return ""
	}
	return name
}

var assetKey = regexp.MustCompile(`(?:^|/|-)([0-9a-f]{4,})\.zip$`)

// asset returns the directory of a CDK asset, or "" if there is no asset.
func asset(r resource, location any) string {
	if dir := localPath(r.Metadata["aws:asset:path"]); dir != "" {
		return dir
	}
	if key := assetKey.FindStringSubmatch(literal[string](literal[map[string]any](location)["S3Key"])); key != nil {
		return "asset." + key[1]
	}
	return ""
}

// job reads a function's timeout and memory size. If the function's SOLOTICK_SPEC variable
// contains a job name, the result also has the job's settings and code location.
func (t template) job(id string, f function) (j JobSettings, err error) {
	if variables := f.Environment.Variables; variables[describe.WrapperVariable] == describe.WrapperPath && variables[describe.Spec] != nil {
		text, err := t.withJobNames().property(describe.Spec, variables[describe.Spec])
		if err != nil {
			return j, err
		}
		j.Spec, err = describe.ReadSpec(job.Spec{}, text)
		if err != nil {
			return j, err
		}
	}
	if j.Spec.Name != "" {
		t.wrap(&j, id, f)
		if j.Spec.FinishWithin > 0 && f.Environment.Variables[describe.Continuations] == nil {
			j.Notes = append(j.Notes, "warning: this function cannot start on AWS: "+trigger.ErrNoContinuations.Error())
		}
	}

	seconds, timeoutErr := t.number("Timeout", f.Timeout)
	if limit := int(job.LongestTimeout / time.Second); seconds < 0 || seconds > limit { // the conversion could overflow
		timeoutErr = fmt.Errorf("invalid Timeout %d: must be between 1 and %d seconds", seconds, limit)
		seconds = 0
	}
	j.Timeout = time.Duration(seconds) * time.Second
	if f.Timeout == nil && f.source() != "" {
		j.Timeout = unsetTimeout
	}

	memoryErr := t.readMemory(&j, f)
	return j, errors.Join(timeoutErr, memoryErr)
}

// readMemory sets j.MemoryMB. It lowers a size that only Lambda Managed Instances allow, which is
// harmless because local runs enforce no memory limit.
func (t template) readMemory(j *JobSettings, f function) error {
	const apiLimit = 32768

	size, err := t.number("MemorySize", f.MemorySize)
	if err != nil {
		return err
	}
	if size > apiLimit {
		return fmt.Errorf("invalid MemorySize %d: must be between %d and %d MB", size, job.MinMemoryMB, apiLimit)
	}

	j.MemoryMB = min(size, job.MaxMemoryMB)
	if size > job.MaxMemoryMB && f.CapacityProviderConfig == nil {
		j.Notes = append(j.Notes, fmt.Sprintf("warning: on AWS, MemorySize %d needs Lambda Managed Instances; other functions can have %d MB", size, job.MaxMemoryMB))
	}
	return nil
}

// code returns a function's runtime, handler and code, without its layers.
func (t template) code(id string, f function) *Wrapped {
	inline := f.InlineCode
	if inline == nil {
		inline = literal[map[string]any](f.Code)["ZipFile"]
	}
	r := t.Resources[id]
	w := &Wrapped{Code: cmp.Or(f.source(), asset(r, f.Code)), Build: literal[string](r.Metadata["BuildMethod"])}

	var errs [4]error
	w.Runtime, errs[0] = t.property("Runtime", f.Runtime)
	w.Handler, errs[1] = t.property("Handler", f.Handler)
	w.Inline, errs[2] = t.property("inline code", inline)
	w.Fence, errs[3] = t.property("SOLOTICK_FENCE", f.Environment.Variables["SOLOTICK_FENCE"])
	w.Err = errors.Join(errs[:]...)
	return w
}

// wrap stores a non-Go function's runtime, handler, code and layers in j.Wrapped. It adds a
// note to j.Notes for each property that cannot be applied locally.
func (t template) wrap(j *JobSettings, id string, f function) {
	w := t.code(id, f)
	j.Wrapped = w

	if _, err := t.property("Timeout", f.Timeout); err != nil {
		j.Notes = append(j.Notes, fmt.Sprintf("the local timeout defaults to %s: %v", describe.FormatDuration(job.DefaultTimeout), err))
	}
	if name, _ := intrinsic(f.Environment.Variables); name != "" || f.Environment.If != nil {
		j.Notes = append(j.Notes, "cannot resolve the function's Environment property: set its variables with --env NAME=VALUE")
	}

	for _, reference := range t.list(t.Resources[id], "Layers") {
		layer := t.Resources[resourceID(reference)]
		content := first(t.properties(layer.Properties), "ContentUri", "Content")
		if dir := cmp.Or(localPath(content), asset(layer, content)); dir != "" {
			w.Layers = append(w.Layers, Layer{Dir: dir, Built: layer.Metadata["BuildMethod"] != nil})
		} else if name := cmp.Or(resourceID(reference), string(encode(reference))); !strings.Contains(strings.ToLower(name), "solotick") {
			j.Notes = append(j.Notes, fmt.Sprintf("layer %s is not loaded, because its content is not local: install any packages that the handler imports from it", name))
		}
	}
}

// list returns the elements of a function's property. SAM appends them to those in Globals.
func (t template) list(r resource, property string) (all []any) {
	sources := []json.RawMessage{r.Properties}
	if strings.HasPrefix(r.Type, serverless) {
		sources = slices.Insert(sources, 0, t.Globals["Function"])
	}
	for _, source := range sources {
		switch value := t.properties(source)[property].(type) {
		case nil:
		case []any:
			all = append(all, value...)
		default:
			all = append(all, value)
		}
	}
	return all
}

// untagged reports whether a function lacks [installation.ContinueTag]. It returns false if the tag's
// value cannot be resolved.
func (t template) untagged(r resource) bool {
	var value any
	for _, entry := range t.list(r, "Tags") {
		tags := literal[map[string]any](entry)
		if !strings.HasPrefix(r.Type, serverless) {
			tags = map[string]any{literal[string](tags["Key"]): tags["Value"]}
		}
		for key := range tags {
			if strings.EqualFold(key, installation.ContinueTag) { // IAM ignores the key's case
				value = tags[key]
			}
		}
	}
	text, err := t.text(value)
	hasOtherValue := err == nil && text != installation.ContinueTagValue
	return value == nil || hasOtherValue
}

// adopt fills in j.Wrapped and j.Adoption for a function that is invoked by its existing rules
// or schedules.
func (t template) adopt(j *JobSettings, id string, f function, c *callers) {
	t.wrap(j, id, f)
	variables := f.Environment.Variables
	a := &Adoption{
		ID: id, Triggers: c.triggers, Installed: variables[describe.WrapperVariable] == describe.WrapperPath, Variables: map[string]string{},
		Source: f.source() != "" && !strings.HasPrefix(j.Wrapped.Runtime, "provided"),
	}
	a.OwnTable = variables[trigger.TableVariable] != nil
	a.Untagged = t.untagged(t.Resources[id])
	j.Adoption = a
	a.Retries = c.retries
	a.EnvironmentSize = t.environmentSize(variables)
	for _, name := range []string{describe.Spec, trigger.InputsVariable} {
		value, err := t.withJobNames().property(name, variables[name])
		a.Variables[name] = value
		a.Err = errors.Join(a.Err, err)
	}
	for i := range a.Triggers {
		a.Triggers[i].Off = cmp.Or(t.deployed(id), a.Triggers[i].Off)
	}
	if f.Timeout == nil {
		j.Timeout = unsetTimeout
	}
	if c.others != nil {
		j.Notes = append(j.Notes, fmt.Sprintf("events from %s pass through without the lock; send one with `solotick invoke JOB EVENT`", strings.Join(c.others, ", ")))
	}
	j.Notes = append(j.Notes, f.deployWarnings()...)
}

// deployWarnings lists the properties that conflict with the wrapper on AWS.
func (f function) deployWarnings() (warnings []string) {
	const unsupported = "the wrapper does not support %s: remove it before you deploy"
	if f.SnapStart != nil && literal[map[string]any](f.SnapStart)["ApplyOn"] != "None" {
		warnings = append(warnings, fmt.Sprintf(unsupported, "SnapStart"))
	}
	if f.DurableConfig != nil {
		warnings = append(warnings, fmt.Sprintf(unsupported, "DurableConfig"))
	}
	if f.CapacityProviderConfig != nil {
		warnings = append(warnings, fmt.Sprintf(unsupported, "CapacityProviderConfig with concurrent events"))
	}

	first, second := f.Environment.Variables[describe.WrapperVariable], f.Environment.Variables["SOLOTICK_WRAPPER"]
	switch {
	case first == describe.WebAdapterPath || second == describe.WebAdapterPath:
		warnings = append(warnings, "on AWS, Lambda Web Adapter ("+describe.WebAdapterPath+") starts the function without the lock: move the scheduled work to a separate function")
	case first != nil && first != describe.WrapperPath:
		warnings = append(warnings, fmt.Sprintf("%s %s does not run locally: move it to SOLOTICK_WRAPPER before you deploy", describe.WrapperVariable, encode(first)))
	}
	return warnings
}

// ownFields returns the user's fields in a schedule's input, without the fields that solotick
// defines for a tick event.
func ownFields(input any) (own map[string]any) {
	if decode([]byte(literal[string](input)), &own) != nil {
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

// number resolves an integer property. It returns 0 if the property is absent or unresolved.
func (t template) number(property string, value any) (int, error) {
	text, _ := t.text(value)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(text), ".0"))
	if err != nil {
		return 0, fmt.Errorf("invalid %s %q: must be an integer", property, text)
	}
	return n, nil
}

// withPrimaryKey converts a SimpleTable's PrimaryKey to a regular key schema.
func (t table) withPrimaryKey() table {
	if key := t.PrimaryKey; key.Name != "" && key.Type != "" {
		t.AttributeDefinitions = []types.AttributeDefinition{{AttributeName: &key.Name, AttributeType: types.ScalarAttributeType(key.Type[:1])}}
		t.KeySchema = []types.KeySchemaElement{{AttributeName: &key.Name, KeyType: types.KeyTypeHash}}
	}
	return t
}
