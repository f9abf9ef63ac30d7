package trigger

import "testing"

// A function and its observer can be built with different Go versions, and must agree on the lock.
// The expected names come from Go 1.26. Never change them.
func TestLockNameIsFrozen(t *testing.T) {
	for _, c := range []struct{ name, input, want string }{
		{"non-ASCII", "\"é日本\U0001fae9\ufffd\"", "input/0aa783569569a628"},
		{"escapes", `"<>&\u2028\u007f\b\f\/\u0000"`, "input/0a2db302597f177e"},
		{"invalid UTF-8", "{\"\xff\": \"\xe2\x82 \xed\xa0\x80\"}", "input/b7b5b2a4b67d327b"},
		{"lone surrogates", `"\udc00\ud800\u0041"`, "input/bd0f12fa0abadc07"},
		{"key order", `{"😀": 1, "\uffff": 2, "é": 3, "Z": 4, "<": 5}`, "input/8e39107470da6c95"},
		{"repeated key", `{"a": {"x": 1}, "a": {"y": 2}}`, "input/f12a2ff7d2039c34"},
		{"numbers", `[1.0, -0, 1E+2, 1e999, 12345678901234567890123]`, "input/94de37fcc2f6fcbc"},
	} {
		event := `{"tick": "2026-01-01T00:00:00Z", "input": ` + c.input + `}`
		if got := new(Config).Classify([]byte(event)).Trigger; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// Any other attempt field gives each attempt a separate lock. Ignoring that field too would rename the
// locks of deployed jobs, which would lose their progress.
func TestLockNameIgnoresOnlyQuotedAttemptWithExecutionID(t *testing.T) {
	lock := func(fields string) string {
		event := `{"tick": "2026-01-01T00:00:00Z", ` + fields + `}`
		return new(Config).Classify([]byte(event)).Trigger
	}

	for _, c := range []struct {
		name, first, retry string
		wantSame           bool
	}{
		{"both fields", `"execution_id": "a", "attempt": "1"`, `"execution_id": "b", "attempt": "2"`, true},
		{"no execution_id", `"attempt": "1"`, `"attempt": "2"`, false},
		{"unquoted attempt", `"execution_id": "a", "attempt": 1`, `"execution_id": "b", "attempt": 2`, false},
	} {
		first, retry := lock(c.first), lock(c.retry)
		if same := first == retry; same != c.wantSame {
			t.Errorf("%s: got the locks %q and %q, want the same lock: %t", c.name, first, retry, c.wantSame)
		}
	}
}
