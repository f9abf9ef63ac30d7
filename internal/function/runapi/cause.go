package runapi

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/errtext"
)

// functionFailure describes the exception of a loop's function. It includes the chained causes, which
// Lambda's runtimes for Python and Node.js omit.
type functionFailure struct {
	Message string
	Causes  []string // from the outermost, each as "Type: message"
}

// quoted returns the message for use in another error. Masking comes first, because it may miss a cut URL.
func (f functionFailure) quoted() string {
	const maxQuoted = 500
	return cut.Short(errtext.Mask(f.Message), maxQuoted)
}

// appearsIn reports whether a handler's error is this exception, or quotes it.
func (f functionFailure) appearsIn(err error) bool {
	return strings.Contains(err.Error(), f.Message) || strings.Contains(err.Error(), f.quoted())
}

// withCauses appends the masked causes that an error does not quote yet.
func (f functionFailure) withCauses(err error) error {
	for _, cause := range f.Causes {
		_, message, _ := strings.Cut(cause, ": ")
		if repeated := message != "" && strings.Contains(err.Error(), message); !repeated {
			err = fmt.Errorf("%w: %w", err, errors.New(errtext.Mask(cause))) // a shortened message keeps the last error of a chain
		}
	}
	return err
}

// abandonedError is the error of a loop that its client left after reporting a failure.
type abandonedError struct {
	error
	failure functionFailure
	retried bool // the handler then tried to start another loop
}

func (e *abandonedError) Unwrap() error { return e.error }

// RunError returns the error of a run, given the handler's error and the result of ending the run's
// requests. If the handler failed with the exception of a loop's function, RunError adds its causes.
// It also adds the exception if a retry wrapper has replaced it, as tenacity does with its RetryError.
// If the client has ended its process, the client's reason replaces the exit status.
func RunError(handler, requests error) error {
	if exit, is := errors.AsType[*exitError](requests); is {
		return exit
	}

	abandoned, is := errors.AsType[*abandonedError](requests)
	if handler == nil || !is {
		return cmp.Or(handler, requests)
	}

	if !abandoned.failure.appearsIn(handler) {
		if !abandoned.retried {
			return handler
		}
		handler = fmt.Errorf("%w: %w", handler, errors.New(abandoned.failure.quoted()))
	}
	return abandoned.failure.withCauses(handler)
}
