package lockkit

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/solotick/solotick/internal/base/lockhook"
)

// extend merges an extension's addition into a write's expression and values.
func (e *expression) extend(add lockhook.Addition, values Item) error {
	if err := checkAddition(add); err != nil {
		return err
	}
	e.set, e.remove = join(e.set, add.Set...), join(e.remove, add.Remove...)
	maps.Copy(e.names, add.Names)
	maps.Copy(values, add.Values)
	if add.Condition != "" {
		e.condition = "(" + e.condition + ") AND (" + add.Condition + ")"
	}
	return nil
}

// extensionError wraps an error from Extension.Refuse, so that the tracer receives the error with
// TraceEnd.Benign set.
type extensionError struct{ err error }

func (e *extensionError) Error() string { return e.err.Error() }
func (e *extensionError) Unwrap() error { return e.err }

func rejectedByExtension(err error) bool {
	_, ok := errors.AsType[*extensionError](err)
	return ok
}

// checkAddition validates aliases and placeholders. A name that collides with one of lockkit's would
// silently replace it. DynamoDB rejects other invalid names, but its error would not mention
// the extension.
func checkAddition(a lockhook.Addition) error {
	for alias, name := range a.Names {
		if !strings.HasPrefix(alias, "#") || strings.HasPrefix(alias, "#lk") {
			return fmt.Errorf("lockkit: invalid extension alias %q for attribute %q: must start with \"#\" but not \"#lk\"", alias, name)
		}
	}
	for alias := range a.Values {
		if !strings.HasPrefix(alias, ":") || strings.HasPrefix(alias, ":lk") {
			return fmt.Errorf("lockkit: invalid extension placeholder %q: must start with \":\" but not \":lk\"", alias)
		}
	}
	return nil
}
