package status

import "testing"

func TestShortErrorKeepsCause(t *testing.T) {
	for text, want := range map[string]string{
		"exactly twenty runes":                    "exactly twenty runes",
		"read the day's orders: no table":         "read the…rs: no table",
		"KeyError: 'id' dans la clé refusée":      "KeyError… clé refusée",
		"read the…denied: Query on …table/shop…":  "…denied: Query on …t…",
		"invalid cursor: to repair it, run solo…": "invalid cursor: to r…",
	} {
		if got := shortError(text, 20); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
