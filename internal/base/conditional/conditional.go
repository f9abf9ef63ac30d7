// Package conditional handles DynamoDB writes whose condition can fail.
package conditional

import (
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// Conflict is the error of a write whose condition has failed. It has the stored item only if the
// write asked for that item.
type Conflict = types.ConditionalCheckFailedException

// Failed reports whether err is a [Conflict].
func Failed(err error) bool {
	_, failed := errors.AsType[*Conflict](err)
	return failed
}

// Retry calls write again while it returns a [Conflict], and returns the last call's error. It makes
// at most the given number of attempts, without a delay. Each call gets the previous call's conflict,
// which is nil in the first call.
func Retry(attempts int, write func(previous *Conflict) error) error {
	var previous *Conflict
	for attempt := 1; ; attempt++ {
		err := write(previous)
		conflict, failed := errors.AsType[*Conflict](err)
		if !failed || attempt >= attempts {
			return err
		}
		previous = conflict
	}
}
