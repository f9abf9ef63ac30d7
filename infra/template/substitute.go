package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// render returns the template with its placeholders replaced by parameters.
func render(spec job.Spec) ([]byte, error) {
	synthesized, err := synth(spec)
	if err != nil {
		return nil, err
	}
	var template map[string]any
	var typed struct {
		Resources map[string]struct {
			Properties struct {
				Environment struct{ Variables map[string]any }
			}
		}
	}
	if err := errors.Join(json.Unmarshal(synthesized, &template), json.Unmarshal(synthesized, &typed)); err != nil {
		return nil, err
	}
	resources, _ := template["Resources"].(map[string]any)
	for _, id := range []string{function, role, logGroup} {
		if resources[id] == nil {
			return nil, fmt.Errorf("the template has no placeholder %s", id)
		}
		delete(resources, id)
	}
	outputs, _ := template["Outputs"].(map[string]any)
	outputs["Variables"] = map[string]any{
		"Description": "environment variables to add to the function, as JSON", "Value": object(typed.Resources[function].Properties.Environment.Variables),
	}
	s := newSubstitution(spec)
	template["Resources"], template["Outputs"] = s.value(resources), s.value(outputs)
	for _, t := range s.texts {
		if !s.used[t[0]] {
			return nil, fmt.Errorf("placeholder %s is missing from the template, so %s would have no effect", t[0], t[1])
		}
	}
	return json.MarshalIndent(template, "", " ")
}

// object returns an expression that builds a JSON object from deploy-time values.
func object(values map[string]any) map[string]any {
	parts := []any{}
	separator := "{"
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text, known := values[name].(string)
		if known {
			parts = append(parts, separator+quoted(name)+":"+quoted(text))
		} else { // table and bus names need no escaping
			parts = append(parts, separator+quoted(name)+`:"`, values[name], `"`)
		}
		separator = ","
	}
	return map[string]any{"Fn::Join": []any{"", append(parts, "}")}}
}

func quoted(text string) string {
	q, _ := json.Marshal(text) //nolint:errchkjson // encoding a string cannot fail
	return string(q)
}

// substitution replaces placeholders with parameters.
type substitution struct {
	ids   map[string]any // replacements for Ref
	arns  map[string]any // replacements for Fn::GetAtt
	texts [][2]string    // pairs of placeholder and Fn::Sub replacement
	used  map[string]bool
}

func newSubstitution(spec job.Spec) *substitution {
	sub := func(text string) any { return map[string]any{"Fn::Sub": text} }
	s := &substitution{
		ids: map[string]any{
			function: ref(functionName), role: ref(roleName),
			logGroup: choose(withLogGroup, ref(logGroupName), sub("/aws/lambda/${"+functionName+"}")),
		},
		arns: map[string]any{function: sub("arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${" + functionName + "}")},
		texts: [][2]string{
			{stackName, "${AWS::StackName}"},
			{spec.Name, "${" + jobName + "}"},
			{spec.Schedule, "${" + scheduleExpression + "}"},
			{spec.TimeZone, "${" + timeZone + "}"},
			{`"language":"Python"`, `"language":"not Go"`},
			{`"event":{"` + event + `":""}`, `"event":{${` + event + `}},"disabled":${` + disabled + `}`},
			{fmt.Sprintf(`"takes_s":%v`, overdue.Takes(spec, 0).Seconds()), `"timeout_s":${` + timeout + `},"retries":${` + retries + `},"max_age_s":${` + maxAge + `},"disabled":${` + disabled + `}`},
		},
		used: map[string]bool{},
	}
	// Settings appear in two forms: as Go's JSON encoding in the manifest, and as escaped JSON
	// with readable durations in SOLOTICK_SPEC.
	for name, d := range map[string]time.Duration{lease: spec.Lease, timeout: spec.Timeout, maxAge: spec.MaxAge} {
		s.texts = append(s.texts, [2]string{strconv.FormatInt(d.Nanoseconds(), 10), "${" + name + "}000000000"}, [2]string{d.String(), "${" + name + "}s"})
	}
	for _, form := range []string{`"Retries":%v`, `\"retries\": %v`} {
		s.texts = append(s.texts, [2]string{fmt.Sprintf(form, spec.Retries), fmt.Sprintf(form, "${"+retries+"}")})
	}
	for _, form := range []string{`"Policy":"%v"`, `\"policy\": \"%v\"`} {
		s.texts = append(s.texts, [2]string{fmt.Sprintf(form, spec.Policy), fmt.Sprintf(form, "${"+policy+"}")})
	}
	return s
}

// value returns the given part of the template with its placeholders replaced, at any depth.
func (s *substitution) value(part any) any {
	switch part := part.(type) {
	case string:
		return s.text(part)
	case []any:
		out := make([]any, len(part))
		for i := range part {
			out[i] = s.value(part[i])
		}
		return out
	case map[string]any:
		return s.object(part)
	default:
		return part
	}
}

func (s *substitution) object(part map[string]any) any {
	if id, ok := part["Ref"].(string); ok {
		if parameter := s.ids[id]; parameter != nil {
			return parameter
		}
		return part
	}
	if args, ok := part["Fn::GetAtt"].([]any); ok {
		if id, _ := args[0].(string); s.arns[id] != nil {
			return s.arns[id]
		}
		return part
	}
	out := map[string]any{}
	for key, v := range part {
		switch key {
		case "DependsOn", "Fn::Sub", "Fn::If": // these hold logical IDs or parameters
			out[key] = v
		default:
			out[key] = s.value(v)
		}
	}
	return out
}

// text returns an Fn::Sub expression if the string contains placeholders.
func (s *substitution) text(text string) any {
	found := false
	for _, t := range s.texts {
		if strings.Contains(text, t[0]) {
			s.used[t[0]], found = true, true
		}
	}
	if !found {
		return text
	}
	pairs := []string{"${", "${!"}
	for _, t := range s.texts {
		pairs = append(pairs, t[0], t[1])
	}
	return map[string]any{"Fn::Sub": strings.NewReplacer(pairs...).Replace(text)}
}
