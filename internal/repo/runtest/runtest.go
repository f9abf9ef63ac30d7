// Package runtest shortens the handlers of tests.
package runtest

import (
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// Since asks for the start of a run's interval, and returns zero for a run without a tick. It drops the error of
// an unknown start, because the run then cannot complete.
func Since(run *singleton.Run) time.Time {
	if run.Tick.IsZero() {
		return time.Time{}
	}
	since, _, _ := run.Interval()
	return since
}
