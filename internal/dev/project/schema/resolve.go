package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// pseudoParameters holds the local values of CloudFormation's pseudo parameters, such as
// AWS::Region.
var pseudoParameters = map[string]any{
	"AWS::AccountId": account, "AWS::Region": region, "AWS::Partition": "aws",
	"AWS::StackName": "local", "AWS::URLSuffix": "amazonaws.com", "AWS::NoValue": nil,
}

// UnresolvedError reports an expression whose value is not in the template.
type UnresolvedError struct {
	// References are parameters without a default, resources, and attributes such as Queue.Arn.
	References []string
	// Expression is an unsupported or invalid expression. It is empty if References is set.
	Expression string
}

func (e *UnresolvedError) Error() string {
	if e.Expression != "" {
		return "cannot resolve " + e.Expression + " locally"
	}
	return fmt.Sprintf("the template has no value for %s: add --parameter %s=VALUE",
		strings.Join(e.References, ", "), strings.Join(e.References, "=VALUE --parameter "))
}

// decode is json.Unmarshal that preserves every digit of a number.
func decode(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(into)
}

// intrinsic returns the name and argument of a CloudFormation intrinsic function, such as
// {"Ref": "Stock"}. The name is empty for any other value.
func intrinsic(value any) (name string, argument any) {
	if fields := literal[map[string]any](value); len(fields) == 1 {
		for name, argument := range fields {
			if name == "Ref" || strings.HasPrefix(name, "Fn::") {
				return name, argument
			}
		}
	}
	return "", nil
}

// simplify replaces the resolvable expressions in a value and keeps the others.
func (t template) simplify(value any) any {
	if name, argument := intrinsic(value); name != "" {
		if args := literal[[]any](argument); name == "Fn::If" && len(args) == 3 {
			if holds, err := t.condition(args[0]); err == nil {
				return t.simplify(branch(holds, args))
			}
		} else if resolved, err := t.resolve(value); err == nil {
			return resolved
		}
		return value
	}

	switch value := value.(type) {
	case []any:
		list := []any{}
		for _, item := range value {
			item = t.simplify(item)
			if item != nil {
				list = append(list, item)
			}
		}
		return list
	case map[string]any:
		fields := map[string]any{}
		for name, field := range value {
			field = t.simplify(field)
			if field != nil {
				fields[name] = field
			}
		}
		return fields
	}
	return value
}

func branch(holds bool, args []any) any {
	if holds {
		return args[1]
	}
	return args[2]
}

// resolve evaluates an expression. The error is an [*UnresolvedError] or an exceeded limit.
func (t template) resolve(value any) (any, error) {
	e := evaluation{template: t}
	value = e.value(value)
	return value, e.err()
}

// text evaluates a template value as a string. It returns "" for a nil value.
func (t template) text(value any) (string, error) {
	e := evaluation{template: t}
	text := e.text(value)
	if source := dynamicSource(text); source != "" {
		e.reject(source)
	}
	if err := e.err(); err != nil {
		return "", err
	}
	return text, nil
}

// condition evaluates the named entry of the Conditions section.
func (t template) condition(name any) (bool, error) {
	e := evaluation{template: t}
	holds := e.holds(map[string]any{"Condition": name})
	return holds, e.err()
}

// evaluation holds the state for evaluating one expression. It collects unresolved references
// instead of stopping at the first, so that one error can list them all.
type evaluation struct {
	template
	unresolved UnresolvedError
	conditions int
}

// maxConditions stops circular conditions.
const maxConditions = 1000

func (e *evaluation) err() error {
	resolved := e.unresolved.Expression == "" && e.unresolved.References == nil
	if resolved || e.budget.err != nil {
		return e.budget.err
	}
	return &e.unresolved
}

// reject records an expression that cannot be resolved. It does nothing after an earlier
// failure, which may be the real cause.
func (e *evaluation) reject(expression string) {
	if e.err() == nil {
		e.unresolved.Expression = expression
	}
}

func (e *evaluation) value(value any) any {
	name, argument := intrinsic(value)
	if name == "" {
		return value
	}
	if !e.budget.spend(stepSize) {
		return nil
	}
	result := e.call(name, argument)
	e.budget.spend(len(encode(result)) + stepSize*len(literal[[]any](result)))
	return result
}

// call evaluates an intrinsic function.
func (e *evaluation) call(name string, argument any) any {
	args := literal[[]any](argument)
	switch {
	case name == "Fn::GetAtt" && len(args) == 2:
		return e.reference(e.text(args[0]) + "." + e.text(args[1]))
	case name == "Ref", name == "Fn::GetAtt":
		return e.reference(e.text(argument))
	case name == "Fn::Sub" && len(args) == 2:
		return e.substitute(e.text(args[0]), literal[map[string]any](args[1]))
	case name == "Fn::Sub":
		return e.substitute(e.text(argument), nil)
	case name == "Fn::If" && len(args) == 3:
		return e.value(branch(e.holds(map[string]any{"Condition": args[0]}), args))
	case name == "Fn::Join" && len(args) == 2:
		if items, ok := e.value(args[1]).([]any); ok {
			return e.join(e.text(args[0]), items)
		}
	case name == "Fn::FindInMap" && len(args) >= 3:
		found := e.Mappings
		for _, key := range args[:3] {
			found = literal[map[string]any](found)[e.text(key)]
		}
		if found == nil && len(args) == 4 {
			found = e.value(literal[map[string]any](args[3])["DefaultValue"])
		}
		if found != nil {
			return found
		}
	}

	e.reject(name)
	return nil
}

func (e *evaluation) text(value any) string { return e.format(e.value(value)) }

func (e *evaluation) format(value any) string {
	switch value.(type) {
	case nil:
	case []any, map[string]any:
		e.reject("a list or an object as a string")
	default:
		if e.budget.err != nil {
			break
		}
		if text := fmt.Sprint(value); e.budget.allowsText(len(text)) && e.budget.spend(len(text)) {
			return text
		}
	}
	return ""
}

func (e *evaluation) join(separator string, items []any) string {
	var parts []string
	length := -len(separator)
	for _, item := range items {
		item = e.value(item)
		if item != nil {
			part := e.format(item)
			length += len(separator) + len(part)
			if !e.budget.allowsText(length) {
				return ""
			}
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, separator)
}

var placeholder = regexp.MustCompile(`\$\{[^}]*\}`)

func (e *evaluation) substitute(text string, variables map[string]any) string {
	values := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		values[name] = e.text(variables[name])
	}
	inserted := 0
	return placeholder.ReplaceAllStringFunc(text, func(match string) string {
		if escaped, ok := strings.CutPrefix(match, "${!"); ok {
			return "${" + escaped
		}
		name := strings.TrimSpace(match[2 : len(match)-1])
		value, ok := values[name]
		if !ok {
			value = e.text(map[string]any{"Ref": name})
		}
		inserted += len(value)
		if !e.budget.allowsText(inserted) {
			return ""
		}
		return value
	})
}

func (e *evaluation) reference(name string) any {
	p := e.Parameters[name]
	text, known := e.overrides[name]
	if !known && p.Default != nil && !p.isLookedUp() {
		text, known = e.format(p.Default), true
	}
	if known && strings.Contains(literal[string](p.Type), "List") {
		var items []any
		for item := range strings.SplitSeq(text, ",") {
			items = append(items, strings.TrimSpace(item))
		}
		return items
	}
	if known {
		return text
	}
	if value, ok := pseudoParameters[name]; ok {
		return value
	}
	if e.fallback != nil {
		if text := e.fallback(name); text != "" {
			return text
		}
	}
	if e.unresolved.Expression == "" && e.budget.spend(len(e.unresolved.References)) && !slices.Contains(e.unresolved.References, name) {
		e.unresolved.References = append(e.unresolved.References, name)
	}
	return nil
}

func (e *evaluation) holds(condition any) bool {
	name, argument := intrinsic(condition)
	args := literal[[]any](argument)
	named := literal[string](literal[map[string]any](condition)["Condition"])
	e.conditions++
	switch {
	case e.conditions > maxConditions, !e.budget.spend(stepSize):
	case named != "":
		return e.holds(e.Conditions[named])
	case name == "Fn::Equals" && len(args) == 2:
		return e.text(args[0]) == e.text(args[1])
	case name == "Fn::Not" && len(args) == 1:
		return !e.holds(args[0])
	case name == "Fn::Or":
		return slices.ContainsFunc(args, e.holds)
	case name == "Fn::And":
		return !slices.ContainsFunc(args, func(c any) bool { return !e.holds(c) })
	}
	e.reject("a condition")
	return false
}

// property evaluates a property's value as a string. It prefixes any error with the property
// name.
func (t template) property(name string, value any) (string, error) {
	text, err := t.text(value)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// deployed returns an error if the Condition of a resource is false or cannot be resolved.
func (t template) deployed(id string) error {
	name := literal[string](t.Resources[id].Condition)
	if name == "" {
		return nil
	}
	holds, err := t.condition(name)
	if err == nil && !holds {
		err = errors.New("evaluates to false: to change its parameters, add --parameter NAME=VALUE")
	}
	if err != nil {
		return fmt.Errorf("condition %s: %w", name, err)
	}
	return nil
}
