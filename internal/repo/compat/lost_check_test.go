//go:build compat

package compat

import (
	"slices"
	"testing"
)

func TestLostReportsChangesButNotAdditions(t *testing.T) {
	was := map[string]any{"a": "x", "list": []any{"p", "q"}, "runs": []any{map[string]any{"n": 1}}, "text": "It failed."}
	for name, test := range map[string]struct {
		is   map[string]any
		want []string
	}{
		"more":              {is: map[string]any{"a": "x", "b": 1, "list": []any{"q", "r", "p"}, "runs": []any{map[string]any{"n": 1, "m": 2}, nil}, "text": "It has failed."}},
		"gone":              {is: map[string]any{"list": []any{"q"}, "runs": []any{}, "text": ""}, want: []string{`v.a is gone, it was "x"`, `v.list no longer contains "p"`, `v.runs[0] is gone, it was {"n":1}`}},
		"other":             {is: map[string]any{"a": 1, "list": "p", "runs": []any{map[string]any{"n": 2}}, "text": "x"}, want: []string{`v.a is 1, it was "x"`, `v.list is "p", it was ["p","q"]`, `v.runs[0].n is 2, it was 1`}},
		"text changes type": {is: map[string]any{"a": "x", "list": was["list"], "runs": was["runs"], "text": 1}, want: []string{`v.text is 1, it was "It failed."`}},
	} {
		if got := lost("v", was, test.is); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, expected %q", name, got, test.want)
		}
	}
}
