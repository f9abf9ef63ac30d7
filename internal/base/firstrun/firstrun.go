// Package firstrun stops a job that has lost its progress from processing its old data again.
//
// A function's entry point passes the setting to the runner in the context. The runner does not read the
// environment, so the setting never affects exec, the test kits or a direct call of package singleton.
package firstrun

import (
	"context"
	"errors"
	"strings"
	"time"
)

// Variable holds the last UTC date on which a job may run without progress.
const Variable = "SOLOTICK_FIRST_RUN_BY"

// noProgress starts both errors. Do not change it, because commands look for it in the lock item.
const noProgress = "the lock has no progress"

// Each error fits in the 120 bytes that a lock item keeps. Alerts quote the errors, so they omit the variable's value.
var (
	errLate    = errors.New(noProgress + ": undo the change or copy the progress; for a new job, set a later " + Variable)
	errInvalid = errors.New(noProgress + ", and " + Variable + " is invalid: use YYYY-MM-DD")
)

// key includes the lock, because a handler can pass its context to another job.
type key struct{ lock string }

// With returns a context with the value of [Variable] for a lock.
func With(ctx context.Context, lock, value string) context.Context {
	return context.WithValue(ctx, key{lock}, value)
}

// Check returns an error if the lock's job may no longer run without progress. It compares the clock and not the
// tick, because a first run of an old tick also covers all earlier data.
func Check(ctx context.Context, lock string, now time.Time) error {
	value, _ := ctx.Value(key{lock}).(string)
	if value == "" {
		return nil
	}

	lastDay, err := time.Parse(time.DateOnly, value)
	if err != nil {
		return errInvalid
	}
	if !now.Before(lastDay.AddDate(0, 0, 1)) {
		return errLate
	}
	return nil
}

// IsRejection reports whether a run's recorded error came from [Check].
func IsRejection(message string) bool {
	return strings.HasPrefix(message, noProgress) && strings.Contains(message, Variable)
}
