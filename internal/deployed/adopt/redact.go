package adopt

import (
	"errors"
	"regexp"
	"strings"

	"github.com/solotick/solotick/internal/describe"
)

// withoutValues removes the value of each variable except SOLOTICK_SPEC from an error about the
// settings. The error ends up in logs and dead letters, which more people can read than the function's
// configuration. `solotick scan` shows the values.
func withoutValues(err error, variables map[string]string) error {
	quoting := regexp.MustCompile(`(invalid (\w+)|fence exemption)(?:: job)? "(?:[^"\\]|\\.)*"…?`)
	text := quoting.ReplaceAllStringFunc(err.Error(), func(match string) string {
		parts := quoting.FindStringSubmatch(match)
		label := parts[1]
		name := parts[2]
		_, isSet := variables[name]
		isSpecField := !isSet && name != strings.ToUpper(name) // as in `invalid lease "3x"`
		if name == describe.Spec || isSpecField {
			return match
		}
		return label
	})
	if text == err.Error() {
		return err
	}
	return errors.Join(redactedError{text, err}) // Lambda reports the name of the type, which must not change
}

type redactedError struct {
	text  string
	cause error
}

func (e redactedError) Error() string { return e.text }
func (e redactedError) Unwrap() error { return e.cause }
