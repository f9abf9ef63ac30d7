package conformance

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// recorder is a testing.TB that records errors and log messages.
type recorder struct {
	testing.TB
	errors, logs []string
}

func (*recorder) Helper() {}

func (r *recorder) Error(args ...any) { r.errors = append(r.errors, fmt.Sprint(args...)) }

func (r *recorder) Errorf(format string, args ...any) {
	r.errors = append(r.errors, fmt.Sprintf(format, args...))
}

func (r *recorder) Logf(format string, args ...any) {
	r.logs = append(r.logs, fmt.Sprintf(format, args...))
}

// A known failure is only logged. An unexpected failure or an unexpected pass fails the test.
func TestKnown(t *testing.T) {
	found := errors.New("the old image is missing")
	for _, c := range []struct {
		found     error
		known     string
		errs, log string
	}{
		{nil, "", "", ""},
		{found, "", "the old image is missing", ""},
		{found, "emulator bug", "", "known: emulator bug: the old image is missing"},
		{nil, "emulator bug", "check passed but is listed as a known failure: emulator bug", ""},
	} {
		var r recorder
		report(&r, c.found, c.known)
		if strings.Join(r.errors, ";") != c.errs || strings.Join(r.logs, ";") != c.log {
			t.Errorf("got %v, known %q: errors %q, log %q; want %q and %q", c.found, c.known, r.errors, r.logs, c.errs, c.log)
		}
	}
}

func TestKnownNames(t *testing.T) {
	c := config{known: map[string]string{}}
	for _, o := range []Option{Known("old image", "x"), Known("old picture", "x"), OnVirtualTime()} {
		o(&c)
	}
	if got := c.unknown(endpointChecks()); len(got) != 1 || got[0] != "old picture" || !c.bubble {
		t.Errorf("unknown: %q, bubble: %t", got, c.bubble)
	}
	if got := c.unknown(lockChecks()); len(got) != 2 {
		t.Errorf("unknown lock checks: %q, want 2", got)
	}
}
