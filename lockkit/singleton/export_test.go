package singleton

import (
	"time"

	"github.com/solotick/solotick/internal/deployed/clock"
)

// OfSeveral makes a run one of those that Lambda gives a process at a time.
func OfSeveral() Option { return func(r *runner) { r.concurrent = true } }

// WithClock gives a run a clock of its own: in a bubble all processes have one.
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
	ErrAfterCommit  = errAfterCommit
	ErrAppliedLate  = errAppliedLate
	ErrExiting      = errExiting
	ErrPublishing   = errPublishing
	ErrSecondCommit = errSecondCommit
	ErrStillWorking = errStillWorking
	ErrUnresolved   = errUnresolved
)
