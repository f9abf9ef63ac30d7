// Package redact keeps the values of environment variables out of logs and dead letters, which more
// people can read than a function's configuration.
//
// An error that quotes a value must be a [ValueError], and other errors must wrap it with %w. Its Error
// method shows the value, as `solotick scan` does. [Text] omits the value.
package redact

import (
	"fmt"
	"strings"
)

// ValueError reports an invalid value of a variable. Its text has the form `SUBJECT "VALUE": PROBLEM`.
type ValueError struct {
	Subject string // such as "invalid SOLOTICK_INPUTS"
	Value   string // the part that [Text] omits: a separator and the quoted value
	Problem error  // may contain the value only in another ValueError
}

// Invalid returns the error `invalid NAME "VALUE": PROBLEM`.
func Invalid(name, value string, problem error) error {
	return &ValueError{Subject: "invalid " + name, Value: fmt.Sprintf(" %q", value), Problem: problem}
}

// Error returns the text with the value.
func (e *ValueError) Error() string { return e.Subject + e.Value + ": " + e.Problem.Error() }

// Unwrap returns the problem.
func (e *ValueError) Unwrap() error { return e.Problem }

// Text returns an error's text without the value of any [ValueError] that it wraps.
func Text(err error) string {
	var causes []error
	switch e := err.(type) { //nolint:errorlint // each level of wrapping adds its own text
	case *ValueError:
		return e.Subject + ": " + Text(e.Problem)
	case interface{ Unwrap() error }:
		causes = []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = e.Unwrap()
	}
	text := err.Error()
	for _, cause := range causes {
		if cause != nil {
			text = strings.ReplaceAll(text, cause.Error(), Text(cause))
		}
	}
	return text
}
