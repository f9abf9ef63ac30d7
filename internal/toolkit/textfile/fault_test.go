package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestJSONFault(t *testing.T) {
	for text, want := range map[string]string{
		"{\n\"a\": 1,\n}":              "line 3: remove the comma before }",
		"[1,\n2,]":                     "line 2: remove the comma before ]",
		"{\n// old\n\"a\": 1}":         "line 2: JSON does not allow comments",
		"{\"a\": 1 /* old */}":         "line 1: JSON does not allow comments",
		"# old\n{}":                    "line 1: JSON does not allow comments",
		"```json\n{}\n```":             "line 1: ``` is a Markdown code fence",
		"{“a”: 1}":                     "line 1: invalid quote character “",
		"{'a': 1}":                     "line 1: invalid quote character '",
		"{\"a\":\u00a01}":              "line 1: invisible character U+00A0",
		"{\u200b\"a\": 1}":             "line 1: invisible character U+200B",
		"{\"a\": 1\n\"b\": 2}":         `line 2: a comma or a bracket is missing before "b"`,
		"[{} {}]":                      "line 1: a comma or a bracket is missing before {}]",
		"{\n\"a\": NaN}":               "line 2: NaN is not quoted",
		`{"a": nan}`:                   "line 1: nan is not quoted: ",
		`{"a": True}`:                  "line 1: True is not quoted: ",
		`{a: 1}`:                       "line 1: a is not quoted: ",
		"{\"a\": \"x\ny\"}":            `line 1: a control character in a string must be escaped as \n`,
		`{"a": "C:\Users"}`:            `line 1: a backslash in a string must be escaped as \\`,
		"{\n\"a\": [1\n":               "line 2: unexpected end of input",
		"{\"a\": \"b":                  "line 1: unexpected end of input",
		`{"a" = 1}`:                    "line 1: = is not expected here (invalid character '=' after object key)",
		"{\"a\": 1,, \"b\": 1}":        "line 1: , is not expected here",
		"{\"a\": \u20ac5}":             "line 1: €5} is not expected here",
		"{} {}":                        "line 1: {} is not expected here (invalid character '{' after top-level value)",
		"{\"a\": 1, \"b\" \n \"x\" }":  `line 2: "x" is not expected here`,
		"{\"a\": 1, \"b\": \"x\" \"y}": `line 1: a comma or a bracket is missing before "y}`,
	} {
		err := json.Unmarshal([]byte(text), new(any))
		if got := JSONFault(text, err); err == nil || !strings.HasPrefix(got.Error(), want) {
			t.Errorf("%s\ngot      %v\nexpected %s", text, got, want)
		}
		if strings.Contains(want, "top-level") {
			continue // A Decoder accepts consecutive values.
		}
		d := json.NewDecoder(bytes.NewReader([]byte("{}\n" + text)))
		var value any
		if err = d.Decode(&value); err == nil {
			err = d.Decode(&value)
		}
		_, behind, _ := strings.Cut(want, ":")
		if got := JSONFault("{}\n"+text, err); !strings.Contains(got.Error(), behind) {
			t.Errorf("%s\nafter another value got %v\nexpected %s", text, got, want)
		}
	}
	if other := errors.New("other"); JSONFault("{}", other) != other { //nolint:errorlint // checks identity
		t.Error("an unrelated error was modified")
	}
}

func TestYAMLFault(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n  b:\n\tc: 1\n":        "line 3: indented with a tab",
		"a:\n\tb: 1\n":              "line 2: indented with a tab",
		"a: 1\nb:\u00a01\nc: 2\n":   "line 2: invisible character U+00A0",
		"a:\n  b:\u30001\n  c: 1\n": "line 2: invisible character U+3000",
		"```yaml\na: 1\n```\n":      "line 1: ``` is a Markdown code fence",
		"a: 1\nb: c: d\n":           "line 2: mapping values are not allowed in this context",
		"%a: 1\n":                   "line 1: ",
	} {
		err := yaml.Unmarshal([]byte(text), new(yaml.Node))
		if err == nil {
			t.Errorf("%q is YAML", text)
		} else if got := YAMLFault(text, err); !strings.HasPrefix(got.Error(), want) {
			t.Errorf("%q\ngot      %v\nexpected %s", text, got, want)
		}
	}
}
