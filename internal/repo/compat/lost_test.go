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

// lost reports the parts of a recorded value that are now missing or different. New object
// keys and new list members are allowed.
func lost(at string, was, is any) []string {
	switch was := was.(type) {
	case map[string]any:
		is, ok := is.(map[string]any)
		if !ok {
			break
		}
		var faults []string
		for _, key := range slices.Sorted(maps.Keys(was)) {
			now, there := is[key]
			switch {
			case !there:
				faults = append(faults, fmt.Sprintf("%s.%s is missing, want %s", at, key, show(was[key])))
			case !slices.Contains(messageKeys, key) || reflect.TypeOf(was[key]) != reflect.TypeOf(now):
				faults = append(faults, lost(at+"."+key, was[key], now)...)
			}
		}
		return faults
	case []any:
		is, ok := is.([]any)
		if !ok {
			break
		}
		var faults []string
		for i, v := range was {
			if _, name := v.(string); name {
				if !slices.Contains(is, v) {
					faults = append(faults, fmt.Sprintf("%s no longer contains %s", at, show(v)))
				}
			} else if i >= len(is) {
				faults = append(faults, fmt.Sprintf("%s[%d] is missing, want %s", at, i, show(v)))
			} else {
				faults = append(faults, lost(fmt.Sprintf("%s[%d]", at, i), v, is[i])...)
			}
		}
		return faults
	}
	if !reflect.DeepEqual(was, is) {
		return []string{fmt.Sprintf("%s = %s, want %s", at, show(is), show(was))}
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

// seen returns the nonzero exported fields of v, keyed by their Go names.
func seen(v any) any { return fields(reflect.ValueOf(v)) }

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
