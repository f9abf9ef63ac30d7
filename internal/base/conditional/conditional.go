// Package conditional handles DynamoDB writes whose condition can fail.
package conditional

import (
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// ConflictError is the error of a write whose condition has failed. It has the stored item only if the
// write asked for that item.
type ConflictError = types.ConditionalCheckFailedException

// Failed reports whether err is a [ConflictError].
func Failed(err error) bool {
	_, failed := errors.AsType[*ConflictError](err)
	return failed
}

// Retry calls write again while it returns a [ConflictError], and returns the last call's error. It makes
// at most the given number of attempts, without a delay. Each call gets the previous call's conflict,
// which is nil in the first call.
func Retry(attempts int, write func(previous *ConflictError) error) error {
	var previous *ConflictError
	for attempt := 1; ; attempt++ {
		err := write(previous)
		conflict, failed := errors.AsType[*ConflictError](err)
		if !failed || attempt >= attempts {
			return err
		}
		previous = conflict
	}
}
