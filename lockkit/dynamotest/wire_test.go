package dynamotest

import (
	"encoding/json"
	"testing"
)

func FuzzAppendText(f *testing.F) {
	for _, text := range []string{"", "plain <&> ~", `a"b`, `a\b`, "\x1f", "\x7f", "é\u2028", "\xff"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want := string([]rune(text)) // JSON replaces each invalid byte
		var got string
		if err := json.Unmarshal(appendText(nil, text), &got); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	})
}
