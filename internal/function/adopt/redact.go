package adopt

import (
	"errors"

	"github.com/solotick/solotick/internal/function/redact"
)

// withoutValues removes the value of each variable except SOLOTICK_SPEC from an error about the
// settings, because the error ends up in logs and dead letters.
func withoutValues(err error) error {
	text := redact.Text(err)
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
