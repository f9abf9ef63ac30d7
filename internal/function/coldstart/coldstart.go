// Package coldstart adjusts a job's settings if initialization has used part of the timeout.
//
// Lambda normally initializes a function before the timeout starts. After a crash, or if
// initialization takes more than 10 seconds, the initialization time counts against the
// timeout. Lambda does not tell the function whether this has happened.
package coldstart

import (
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Fit returns the settings for the first invocation of a process. The left argument is the time
// until the deadline, and initTime is the duration of the initialization.
//
// An invocation needs time to wait for a crashed holder's lease and then run the handler. If
// the remaining time is too short only because of initTime, Fit shortens ContendMargin and then
// Lease. The shorter lease lets a retry take over even if it initializes just as slowly.
//
// In all other cases, or if the lease would fall below [job.MinLease], Fit returns spec and
// false.
func Fit(spec job.Spec, left, initTime time.Duration) (_ job.Spec, shortened bool) {
	s := spec.WithDefaults()
	need := s.Overhead() + s.WorkTime
	if left.Round(time.Second) >= need || (left+initTime).Round(time.Second) < need {
		return spec, false
	}
	wait := (left - s.Reserve - s.WorkTime).Truncate(time.Millisecond)
	s.ContendMargin = min(s.ContendMargin, max(wait-s.Lease, job.MinMargin))
	s.Lease = (wait - s.ContendMargin).Truncate(time.Millisecond)
	if s.Lease < job.MinLease {
		return spec, false
	}
	return s, true
}
