// Package coldstart adapts a job to an invocation whose timeout includes the function's
// initialization. Lambda initializes inside the invocation after a crash, and whenever
// initialization takes more than 10 seconds. The function cannot detect this.
package coldstart

import (
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Fit returns the settings for the first invocation of a process, given the time that is left
// and the duration of the initialization.
//
// If the initialization explains why a takeover no longer fits, Fit shortens ContendMargin and
// then Lease. An equally late invocation can therefore take over from this one, even if no
// invocation is ever warm. Otherwise Fit returns spec and false.
func Fit(spec job.Spec, left, initTime time.Duration) (_ job.Spec, shortened bool) {
	s := spec.WithDefaults()
	need := s.Overhead() + s.WorkTime
	if left.Round(time.Second) >= need || (left+initTime).Round(time.Second) < need {
		return spec, false
	}
	wait := (left - s.Reserve - s.WorkTime).Truncate(time.Millisecond)
	s.ContendMargin = min(s.ContendMargin, max(wait-s.Lease, job.MinMargin))
	if s.Lease = (wait - s.ContendMargin).Truncate(time.Millisecond); s.Lease < job.MinLease {
		return spec, false
	}
	return s, true
}
