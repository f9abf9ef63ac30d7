package textfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/solotick/solotick/internal/repo/golden"
)

func TestJSONErrorGivesLine(t *testing.T) {
	for text, line := range map[string]int{
		"":                     1,
		"{“a”: 1}":             1,
		"{\n// old\n\"a\": 1}": 2,
		"{\"a\": 1\n\"b\": 2}": 2,
		"{\n\"a\": \"x\ny\"}":  2,
		"{\n\"a\": [1\n":       2,
		"[\n1,\n\nNaN]\n\n":    4,
	} {
		want := fmt.Sprintf("line %d: ", line)
		if got := ExplainJSONError(text, json.Unmarshal([]byte(text), new(any))); !strings.HasPrefix(got.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, got, want)
		}
		if text == "" {
			continue // a Decoder reports only the end of its input
		}

		d := json.NewDecoder(strings.NewReader("{}" + text))
		err := errors.Join(d.Decode(new(any)), d.Decode(new(any)))
		if got := ExplainJSONError("{}"+text, err); !strings.HasPrefix(got.Error(), want) {
			t.Errorf("%q after another value: got %v, want %s", text, got, want)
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
