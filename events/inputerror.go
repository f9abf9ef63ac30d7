package events

import (
	"encoding/json"
	"errors"

	"github.com/solotick/solotick/internal/base/cut"
)

// ErrInput matches every [InputError] with errors.Is.
var ErrInput = errors.New("events: not a tick")

// InputError reports invalid input and matches [ErrInput]. It quotes and truncates input text,
// so it is safe to print.
type InputError struct {
	Got  string // the invalid input
	Want string // what was expected
	Fix  string // the remedy
}

// Error combines Got, Want and Fix.
func (e *InputError) Error() string {
	return "events: " + e.Got + "; expected " + e.Want + "; to fix it: " + e.Fix
}

// Is matches [ErrInput].
func (e *InputError) Is(target error) bool { return target == ErrInput }

// maxShown limits the input bytes quoted in an error.
const maxShown = 80

// quote truncates and quotes input text, escaping control characters.
func quote(s string) string { return cut.Quote(s, maxShown) }

// truncateError truncates a JSON error, which can contain arbitrarily long input.
func truncateError(err error) string { return cut.Short(err.Error(), 2*maxShown+len(cut.Mark)) }

// describeValue describes a JSON value by its type and truncated contents. The value must have
// no surrounding whitespace.
func describeValue(raw json.RawMessage) string {
	text := string(raw)
	if text == "" {
		return "nothing"
	}
	switch text[0] {
	case '"':
		var s string
		if json.Unmarshal(raw, &s) == nil {
			return "the string " + quote(s)
		}
		return "the string " + quote(text)
	case '{':
		return "the object " + quote(text)
	case '[':
		return "the array " + quote(text)
	case 't', 'f', 'n':
		return text
	default:
		return "the number " + quote(text)
	}
}
