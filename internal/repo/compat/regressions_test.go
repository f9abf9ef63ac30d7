//go:build compat

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"
)

// messageKeys lists the keys of human-readable messages, whose wording may change.
var messageKeys = []string{"description", "error", "Error", "Err", "text", "title", "warning", "Warning"}

// regressions reports the parts of a recorded value that are now missing or different. New object
// keys and new list members are allowed.
func regressions(at string, recorded, current any) []string {
	switch recorded := recorded.(type) {
	case map[string]any:
		current, ok := current.(map[string]any)
		if !ok {
			break
		}
		var problems []string
		for _, key := range slices.Sorted(maps.Keys(recorded)) {
			now, exists := current[key]
			switch {
			case !exists:
				problems = append(problems, fmt.Sprintf("%s.%s is missing, want %s", at, key, show(recorded[key])))
			case !slices.Contains(messageKeys, key) || reflect.TypeOf(recorded[key]) != reflect.TypeOf(now):
				problems = append(problems, regressions(at+"."+key, recorded[key], now)...)
			}
		}
		return problems
	case []any:
		current, ok := current.([]any)
		if !ok {
			break
		}
		var problems []string
		for i, v := range recorded {
			if _, name := v.(string); name {
				if !slices.Contains(current, v) {
					problems = append(problems, fmt.Sprintf("%s no longer contains %s", at, show(v)))
				}
			} else if i >= len(current) {
				problems = append(problems, fmt.Sprintf("%s[%d] is missing, want %s", at, i, show(v)))
			} else {
				problems = append(problems, regressions(fmt.Sprintf("%s[%d]", at, i), v, current[i])...)
			}
		}
		return problems
	}
	if !reflect.DeepEqual(recorded, current) {
		return []string{fmt.Sprintf("%s = %s, want %s", at, show(current), show(recorded))}
	}
	return nil
}

func show(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// plain converts v to generic JSON values without losing numeric precision.
func plain(t *testing.T, v any) any {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var out any
	if err := d.Decode(&out); err != nil {
		t.Fatal(err)
	}
	return out
}

// exportedFields returns the nonzero exported fields of v, keyed by their Go names.
func exportedFields(v any) any { return fields(reflect.ValueOf(v)) }

func fields(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return nil
		}
		return fields(v.Elem())
	case reflect.Struct:
		if at, ok := reflect.TypeAssert[time.Time](v); ok {
			return at.UTC().Format(time.RFC3339Nano)
		}
		all := map[string]any{}
		for f, value := range v.Fields() {
			if f.IsExported() && !value.IsZero() {
				all[f.Name] = fields(value)
			}
		}
		return all
	case reflect.Slice:
		all := []any{}
		for i := range v.Len() {
			all = append(all, fields(v.Index(i)))
		}
		return all
	case reflect.Map:
		all := map[string]any{}
		for key, value := range v.Seq2() {
			all[fmt.Sprint(key)] = fields(value)
		}
		return all
	default:
		return v.Interface()
	}
}
