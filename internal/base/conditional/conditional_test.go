package conditional

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

func TestRetryRepeatsOnlyConflicts(t *testing.T) {
	conflict := &ConflictError{}
	wrapped := fmt.Errorf("write: %w", conflict)
	other := errors.New("throttled")
	for name, results := range map[string][]error{
		"success":                  {nil},
		"other error":              {other},
		"success after a conflict": {wrapped, nil},
		"error after a conflict":   {wrapped, other},
		"attempts used up":         {wrapped, wrapped, wrapped},
	} {
		var passed []*ConflictError
		err := Retry(3, func(previous *ConflictError) error {
			passed = append(passed, previous)
			return results[len(passed)-1]
		})
		if want := []*ConflictError{nil, conflict, conflict}[:len(results)]; !slices.Equal(passed, want) {
			t.Errorf("%s: the calls got %v, want %v", name, passed, want)
		}
		if want := results[len(results)-1]; !errors.Is(err, want) || Failed(err) != errors.Is(want, conflict) {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}
