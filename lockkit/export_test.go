package lockkit

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/clock"
)

// Unexported errors that tests match with errors.Is.
var (
	ErrStillHeld          = errStillHeld
	ErrTimeout            = errTimeout
	ErrTooManyUnconfirmed = errTooManyUnconfirmed
)

// Transact lets this package's tests call [lockhook.Transact] on any lease.
func (l *Lease) Transact(ctx context.Context, items ...types.TransactWriteItem) error {
	return l.renewAndWrite(ctx, items...)
}

// Clock lets the simulation control a process's time.
type Clock struct {
	Now       func() (mono, wall time.Time)
	AfterFunc func(time.Duration, func()) Timer
	Sleep     func(context.Context, time.Duration) bool
	Random    func() float64
}

// Timer is what a Clock's AfterFunc returns.
type Timer = clock.Timer

// SetClock replaces the clock. Call it before using the LockTable.
func SetClock(t *LockTable, c Clock) {
	t.clock, t.random = simulatedClock{Clock: clock.System(), sim: c}, c.Random
}

type simulatedClock struct {
	clock.Clock
	sim Clock
}

func (c simulatedClock) Now() clock.Instant {
	mono, wall := c.sim.Now()
	return clock.Instant{Mono: time.Duration(mono.UnixNano()), Wall: time.Duration(wall.UnixNano())}
}

func (c simulatedClock) AfterFunc(d time.Duration, f func()) Timer { return c.sim.AfterFunc(d, f) }

func (c simulatedClock) Sleep(ctx context.Context, d time.Duration) bool { return c.sim.Sleep(ctx, d) }

// AppearsHeld reports whether Err would return nil. Err ends an overdue lease as a side effect.
// AppearsHeld does not, so the simulation can call it without changing the outcome.
func AppearsHeld(l *Lease) bool {
	now := l.t.clock.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended == nil && l.remainingLocked(now) > 0
}

// CacheObservation adds a held lock to t's cache, as if an acquire had observed it. The after
// argument moves the time of the observation into the future.
func CacheObservation(t *LockTable, name, holder string, lease, after time.Duration) {
	now := t.clock.Now()
	now.Mono += after
	r := record{Owner: rand.Text(), Version: rand.Text(), Holder: holder, Token: now.Mono.Milliseconds(), Lease: lease}
	t.cache.observe(name, lease, &r, &observation{}, now)
}

// IsCached reports whether the lock is in the observation cache.
func IsCached(t *LockTable, name string) bool { return t.cache.entries[name].Owner != "" }

// PollAtRenewals selects the polling schedule of elections and job runs.
func PollAtRenewals() AcquireOption { return func(o *acquireOptions) { o.AtRenewals = true } }

// SetRandom replaces the source of poll jitter.
func SetRandom(t *LockTable, random func() float64) { t.random = random }
