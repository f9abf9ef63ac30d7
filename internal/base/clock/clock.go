// Package clock is the time source of locks and jobs.
//
// Deployed code uses [System]. Under `solotick up --debug`, [FromEnv] returns a clock that
// pauses while a debugger has stopped the job, so leases and deadlines survive a breakpoint.
package clock

import (
	"context"
	"os"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
)

// Clock measures time. Implementations are safe for concurrent use.
type Clock interface {
	Now() Instant
	// AfterFunc is [time.AfterFunc] on this clock.
	AfterFunc(d time.Duration, f func()) Timer
	// Sleep waits for d. It reports false if ctx is canceled first.
	Sleep(ctx context.Context, d time.Duration) bool
	// WithDeadlineCause is [context.WithDeadlineCause] on this clock.
	WithDeadlineCause(ctx context.Context, d time.Time, cause error) (context.Context, context.CancelFunc)
	// Adopt returns a context with the deadline of ctx, a Lambda invocation's context, but
	// measured on this clock. A debugger pause then extends the deadline.
	Adopt(ctx context.Context) (context.Context, context.CancelFunc)
}

// Timer has the methods of [time.Timer].
type Timer interface {
	Stop() bool
	Reset(d time.Duration) bool
}

// Instant is one reading of a Clock. It has both monotonic and wall time, because neither
// alone can measure a lease: monotonic time stops while a machine is suspended, and wall time
// can be set back.
type Instant struct {
	Mono   time.Duration // since an arbitrary start, without pauses; always positive
	Wall   time.Duration // since the Unix epoch
	Paused time.Duration // total time for which the clock has been paused
}

// Since returns the monotonic and wall time elapsed since an earlier reading, excluding
// debugger pauses.
func (i Instant) Since(earlier Instant) (mono, wall time.Duration) {
	return i.Mono - earlier.Mono, i.Wall - earlier.Wall - (i.Paused - earlier.Paused)
}

// Age returns the elapsed time, including debugger pauses. Use it for time limits that
// DynamoDB enforces, because DynamoDB's clock does not pause.
func (i Instant) Age(earlier Instant) time.Duration {
	mono, wall := i.Since(earlier)
	return max(mono, wall) + i.Paused - earlier.Paused
}

// FromEnv returns the system clock, or a pausable clock if [PauseFile] is set.
func FromEnv() Clock {
	if file := os.Getenv(PauseFile); file != "" {
		return newPausable(file)
	}
	return System()
}

// CanPause reports whether a debugger can pause c.
func CanPause(c Clock) bool {
	_, ok := c.(*pausable)
	return ok
}

// System returns the operating system's clock, which never pauses.
func System() Clock { return system{start: time.Now()} }

type system struct{ start time.Time }

func (s system) Now() Instant {
	now := time.Now()
	return Instant{Mono: now.Sub(s.start) + 1, Wall: time.Duration(now.UnixNano())}
}

func (system) AfterFunc(d time.Duration, f func()) Timer { return time.AfterFunc(d, f) }

func (system) Sleep(ctx context.Context, d time.Duration) bool { return wait.For(ctx, d) }

func (system) WithDeadlineCause(ctx context.Context, d time.Time, cause error) (context.Context, context.CancelFunc) {
	return context.WithDeadlineCause(ctx, d, cause)
}

func (system) Adopt(ctx context.Context) (context.Context, context.CancelFunc) { return ctx, func() {} }
