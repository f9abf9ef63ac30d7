package status

import "testing"

func TestErrorEndKeepsCause(t *testing.T) {
	for text, want := range map[string]string{
		"0123456789":                   "0123456789",
		"read the orders: no table":    "…: no table",
		"lire les données: refusée":    "…s: refusée",
		"read the…denied: Query on…":   "… Query on…",
		"bad cursor: to repair it, r…": "bad cursor…",
	} {
		if got := errorEnd(text, 10); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
