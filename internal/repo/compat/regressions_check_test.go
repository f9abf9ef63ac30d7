//go:build compat

package compat

import (
	"slices"
	"testing"
)

func TestRegressionsIgnoresAdditions(t *testing.T) {
	recorded := map[string]any{"a": "x", "list": []any{"p", "q"}, "runs": []any{map[string]any{"n": 1}}, "text": "It failed."}
	for name, test := range map[string]struct {
		current map[string]any
		want    []string
	}{
		"more":              {current: map[string]any{"a": "x", "b": 1, "list": []any{"q", "r", "p"}, "runs": []any{map[string]any{"n": 1, "m": 2}, nil}, "text": "It has failed."}},
		"gone":              {current: map[string]any{"list": []any{"q"}, "runs": []any{}, "text": ""}, want: []string{`v.a is missing, want "x"`, `v.list no longer contains "p"`, `v.runs[0] is missing, want {"n":1}`}},
		"other":             {current: map[string]any{"a": 1, "list": "p", "runs": []any{map[string]any{"n": 2}}, "text": "x"}, want: []string{`v.a = 1, want "x"`, `v.list = "p", want ["p","q"]`, `v.runs[0].n = 2, want 1`}},
		"text changes type": {current: map[string]any{"a": "x", "list": recorded["list"], "runs": recorded["runs"], "text": 1}, want: []string{`v.text = 1, want "It failed."`}},
	} {
		if got := regressions("v", recorded, test.current); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
