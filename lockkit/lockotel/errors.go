package lockotel

import (
	"context"
	"errors"
	"fmt"

	"github.com/solotick/solotick/lockkit"
)

// errorType returns a low-cardinality name for err. It never uses the message, which may
// contain a holder label.
func errorType(err error) string {
	if ended, ok := errors.AsType[*lockkit.EndedError](err); ok {
		return string(ended.Reason)
	}
	switch {
	case errors.Is(err, lockkit.ErrNotALock):
		return "not_a_lock"
	case errors.Is(err, lockkit.ErrHeld):
		return "held"
	}

	// Match API errors by interface to avoid importing the AWS SDK.
	if api, ok := errors.AsType[interface {
		error
		ErrorCode() string
	}](err); ok {
		return api.ErrorCode()
	}

	if timeout, ok := errors.AsType[interface {
		error
		Timeout() bool
	}](err); ok && timeout.Timeout() {
		return "timeout"
	}

	canceled, ok := errors.AsType[interface {
		error
		CanceledError() bool
	}](err)
	canceledInSDK := ok && canceled.CanceledError()
	if errors.Is(err, context.Canceled) || canceledInSDK {
		return "canceled"
	}

	return innermost(err)
}

// innermost returns the innermost error type in the chain, ignoring the generic types from
// packages errors and fmt.
func innermost(err error) string {
	kind := "_OTHER"
	for err != nil {
		switch name := fmt.Sprintf("%T", err); name {
		case "*errors.errorString", "*errors.joinError", "*fmt.wrapError", "*fmt.wrapErrors":
		default:
			kind = name
		}
		switch wrapper := err.(type) { //nolint:errorlint // this walks the chain itself
		case interface{ Unwrap() []error }:
			err = nil
			if len(wrapper.Unwrap()) > 0 {
				err = wrapper.Unwrap()[0]
			}
		default:
			err = errors.Unwrap(err)
		}
	}
	return kind
}
