package singleton

import (
	"time"

	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/lockkit/singleton/internal/txn"
)

// WithConcurrency simulates a process that serves concurrent invocations.
func WithConcurrency() Option { return func(r *runner) { r.concurrent = true } }

// WithClock overrides a run's wall clock. By default, all runs in a synctest bubble share one
// clock.
func WithClock(now func() time.Time) Option {
	return func(r *runner) { r.clock = skewedClock{r.clock, now} }
}

type skewedClock struct {
	clock.Clock
	wall func() time.Time
}

func (c skewedClock) Now() clock.Instant {
	now := c.Clock.Now()
	now.Wall = time.Duration(c.wall().UnixNano())
	return now
}

// Unexported errors that tests match.
var (
	ErrAfterCommit  = txn.ErrAfterCommit
	ErrAppliedLate  = txn.ErrAppliedLate
	ErrExiting      = errExiting
	ErrPublishing   = errPublishing
	ErrSecondCommit = txn.ErrSecondCommit
	ErrStillWorking = errStillWorking
	ErrUnresolved   = txn.ErrUnresolved
)
