package redact

import (
	"errors"
	"fmt"
	"testing"
)

func TestTextOmitsValuesAtAnyDepth(t *testing.T) {
	inner := &ValueError{Subject: "any wording", Value: " <private>", Problem: errors.New("too long")}
	outer := Invalid("A", "private\n", fmt.Errorf("%w; remove it", inner))
	err := fmt.Errorf("start: %w", errors.Join(outer, errors.New(`invalid lease "3x"`), inner))

	full := "start: invalid A \"private\\n\": any wording <private>: too long; remove it\ninvalid lease \"3x\"\nany wording <private>: too long"
	if got := err.Error(); got != full {
		t.Errorf("Error() = %q, want %q", got, full)
	}
	redacted := "start: invalid A: any wording: too long; remove it\ninvalid lease \"3x\"\nany wording: too long"
	if got := Text(err); got != redacted {
		t.Errorf("Text() = %q, want %q", got, redacted)
	}
}
