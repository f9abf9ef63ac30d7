package logfilter

import "testing"

func TestPatterns(t *testing.T) {
	line, err := Read([]byte(`{"message":"run ended","outcome":"completed","waited_ms":0,"takeover":{"token":7},"marked":true}`))
	if err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string]bool{
		`{ $.message = "run ended" }`: true,
		`{ $.message = "run" }`:       false,
		`{ $.message = "run*" }`:      true,
		`{ $.outcome = "*" }`:         true,
		`{ $.error = "*" }`:           false,
		`{ $.waited_ms >= 0 }`:        true,
		`{ $.waited_ms > 0 }`:         false,
		`{ $.waited >= 0 }`:           false,
		`{ $.takeover.token = 7 }`:    true,
		`{ $.takeover.token.x = 7 }`:  false,
		`{ $.message = "no" && $.outcome = "no" || $.waited_ms = 0 }`:                      true, // && has higher precedence
		`{ $.message = "no" && ($.outcome = "no" || $.waited_ms = 0) }`:                    false,
		`{ ($.outcome = "paused" || $.outcome = "completed") && $.message = "run ended" }`: true,
	} {
		f, err := Parse(pattern)
		if err != nil {
			t.Error(err)
			continue
		}
		if f(line) != want {
			t.Errorf("%s: got %t, want %t", pattern, !want, want)
		}
	}
}

func TestParseRejectsInvalidPatterns(t *testing.T) {
	for _, pattern := range []string{
		"", "{", "{ }", `$.a = 1`, `{ $.a }`, `{ $.a = 1`, `{ $.a = 1 } }`, `{ $.a != 1 }`, `{ $.a > "b" }`, `{ a = 1 }`, `{ $ = 1 }`,
		`{ ($.a = 1 }`, `{ $.a && 1 }`, `{ $.a = $.b }`, `{ $.a = 1 && }`, `[a, b]`,
	} {
		if _, err := Parse(pattern); err == nil {
			t.Errorf("Parse(%s): got nil, want an error", pattern)
		}
	}
	if _, err := Read([]byte("START RequestId")); err == nil {
		t.Error("Read of plain text: got nil, want an error")
	}
}
