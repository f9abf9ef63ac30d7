// Package latestop lets solotick's own handlers keep the lock after their work has ended, without
// a late stop request changing the run's outcome.
package latestop

import "fmt"

// FinishedError is returned by a handler whose work ended before any stop request. The run treats Err,
// which may be nil, as the handler's result. A lost lease still overrides that result.
type FinishedError struct{ Err error }

func (e *FinishedError) Error() string {
	return fmt.Sprintf("the work finished with the result %v", e.Err)
}
