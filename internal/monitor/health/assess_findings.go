package health

import (
	"time"

	"github.com/solotick/solotick/internal/runner/control"
)

// This file adds what a caller learns after [Assess], because no other package may write a field of a [Report].

// Unassessed returns a report that has only the job's lock item.
func Unassessed(lock control.State) Report { return Report{Lock: lock} }

// WithReadError sets [Report.Unread], for a [Lookup].
func (r Report) WithReadError(err error) Report {
	r.Unread = err
	return r
}

// WithMissingHistory qualifies the cause of an overdue job without a lock item, after a failed read of its history.
func (r Report) WithMissingHistory() Report {
	if r.Cause != "" && r.Failure == "" && !r.Lock.Exists {
		r.Cause = "its lock item is missing and its history could not be read, so the tick may have completed before the item was deleted"
	}
	return r
}

// WithFailedInvocation makes a job failing because the observer could not continue it. It reports false and changes
// nothing if the job is already failing or overdue.
func (r Report) WithFailedInvocation(cause string) (_ Report, changed bool) {
	if r.Failure != "" || !r.Overdue.IsZero() {
		return r, false
	}

	r.Failure = cause
	return r, true
}

// WithoutUndelivered clears [Report.Undelivered], so that the observer does not start that tick.
func (r Report) WithoutUndelivered() Report {
	r.Undelivered = time.Time{}
	return r
}

// WithClosureList replaces [Report.Closures], which a healthy job's report lacks to save a read. The new list hides
// entries, unproven ticks and failed reruns. Unlike [Input.Evidence], it does not change Failure, Overdue or Missed.
func (r Report) WithClosureList(all Closures) Report {
	r.Closures = all
	return r
}
