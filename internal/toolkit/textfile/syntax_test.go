package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/solotick/solotick/internal/repo/golden"
)

func TestExplainJSONError(t *testing.T) {
	for _, text := range []string{
		"{\n\"a\": 1,\n}",
		"[1,\n2,]",
		"{\n// old\n\"a\": 1}",
		"{\"a\": 1 /* old */}",
		"# old\n{}",
		"```json\n{}\n```",
		"{“a”: 1}",
		"{'a': 1}",
		"{\"a\":\u00a01}",
		"{\u200b\"a\": 1}",
		"{\"a\": 1\n\"b\": 2}",
		"[{} {}]",
		"{\n\"a\": NaN}",
		`{"a": nan}`,
		`{"a": True}`,
		`{a: 1}`,
		"{\"a\": \"x\ny\"}",
		`{"a": "C:\Users"}`,
		"{\n\"a\": [1\n",
		"{\"a\": \"b",
		`{"a" = 1}`,
		`{"a": "C:\users"}`,
		`{"a\"": "\é"}`,
		"[\"\\u\"\n\n]",
		"[\"\x01\"]",
		`[1. ]`,
		"{\"a\": 1,, \"b\": 1}",
		"{\"a\": \u20ac5}",
		"{} {}",
		"{\"a\": 1, \"b\" \n \"x\" }",
		"{\"a\": 1, \"b\": \"x\" \"y}",
	} {
		err := json.Unmarshal([]byte(text), new(any))
		want := ExplainJSONError(text, err)
		golden.Error(t, want, text)
		if text == "{} {}" {
			continue // A Decoder accepts consecutive values.
		}
		d := json.NewDecoder(bytes.NewReader([]byte("{}\n" + text)))
		var value any
		if err = d.Decode(&value); err == nil {
			err = d.Decode(&value)
		}
		_, reason, _ := strings.Cut(want.Error(), ":")
		if got := ExplainJSONError("{}\n"+text, err); !strings.Contains(got.Error(), reason) {
			t.Errorf("%s\nafter another value got %v\nwant %s", text, got, want)
		}
	}
	if other := errors.New("other"); ExplainJSONError("{}", other) != other { //nolint:errorlint // checks identity
		t.Error("an unrelated error was modified")
	}
}

func TestExplainYAMLError(t *testing.T) {
	for _, text := range []string{
		"a:\n  b:\n\tc: 1\n",
		"a:\n\tb: 1\n",
		"a: 1\nb:\u00a01\nc: 2\n",
		"a:\n  b:\u30001\n  c: 1\n",
		"```yaml\na: 1\n```\n",
		"a: 1\nb: c: d\n",
		"%a: 1\n",
	} {
		err := yaml.Unmarshal([]byte(text), new(yaml.Node))
		if err == nil {
			t.Errorf("%q: got nil, want a syntax error", text)
		} else {
			golden.Error(t, ExplainYAMLError(text, err), text)
		}
	}
}
