// Package lockhook has the parts of the lock's API that only solotick's own packages use. Its options
// can be passed to LockTable.Acquire and LockTable.TryAcquire, like those of package lockkit.
package lockhook

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
)

// Options holds the options of one acquire. Zero values mean unset.
type Options struct {
	// Package lockkit sets these fields.
	Label            string
	NoTTL            bool
	KeepTrying       bool
	GiveUpWhenAlive  bool
	GiveUpOnSchedule bool
	AtRenewals       bool   // omits the quick polls; set by elections and by OnHeld
	OnResponse       func() // notifies an election of each DynamoDB response

	// This package sets these fields.
	Extension Extension
	Transact  *Transact
	Floor     int64
	Requests  *atomic.Int64
	OnHeld    func(context.Context, Sighting) bool
	LookEarly func(Sighting) time.Duration // cleared after the first call
	OnDate    func(time.Time)              // cleared after the first call
}

// Option is assignable to lockkit.AcquireOption.
type Option = func(*Options)

// Extend applies ext to every write of the lease.
func Extend(ext Extension) Option { return func(o *Options) { o.Extension = ext } }

// Transact sends a commit or a checkpoint. It is like Lease.Write, but the first action renews the
// lease and includes the extension's additions.
//
// After a lost response, it resends the transaction with the same request token. After a conflict,
// it sends a new transaction. It retries until ctx is canceled or the lease ends. The error then
// wraps lockkit.ErrUnknownOutcome or the conflict.
//
// If the extension rejects the transaction, Transact returns the extension's error. Other errors,
// limits and costs are the same as for Write.
type Transact func(ctx context.Context, items ...types.TransactWriteItem) error

// GetTransact makes a successful acquire store its lease's [Transact] function. A handler can find
// the lease in its context, but cannot get this function, so it cannot bypass the runner's sequence.
func GetTransact(into *Transact) Option { return func(o *Options) { o.Transact = into } }

// TokenAbove makes the lease's fencing token greater than floor, which orders the tokens of a job and
// its partitions. The floor must be between 0 and math.MaxInt64-1. Raising an existing lock's token
// costs one extra write.
func TokenAbove(floor int64) Option { return func(o *Options) { o.Floor = floor } }

// CountRequests increments n for every DynamoDB request of the acquire and its lease, including
// retries. Transactions sent by Lease.Write are not counted.
func CountRequests(n *atomic.Int64) Option { return func(o *Options) { o.Requests = n } }

// Sighting is the state of a held lock, as Acquire observed it in a poll or a rejected write.
type Sighting struct {
	Item   lockitem.Item // the lock item, as DynamoDB returned it
	Owner  string        // the holder's owner id
	Holder string        // the holder's label, if any
	Token  int64         // the holder's fencing token
	Lease  time.Duration // the holder's lease duration
	// Alive is true if the lock was renewed or got a new holder since this call last saw it.
	Alive bool
	// OnSchedule is true if the holder is on schedule as defined by lockkit.GiveUpOnSchedule. It
	// compares two wall clocks, so it is only a hint.
	OnSchedule bool
}

// OnHeld makes Acquire call giveUp each time Acquire finds the lock held. If giveUp returns true,
// Acquire returns a HeldError. The option has no effect on TryAcquire.
//
// The callback runs on Acquire's goroutine and should honor ctx. It may block and send
// requests, which delays the next poll but never shortens the wait for a takeover. It must not
// acquire the same lock.
//
// With this option, Acquire polls only after each expected renewal, unless the table has
// lockkit.WithAdaptivePolling or lockkit.WithPollInterval.
func OnHeld(giveUp func(ctx context.Context, s Sighting) bool) Option {
	return func(o *Options) {
		o.OnHeld = giveUp
		o.AtRenewals = true
	}
}

// LookEarly makes Acquire poll once ahead of its normal schedule. Use it if the lock item can show
// that the holder is about to finish. Acquire calls the delay function the first time it finds the
// lock held, and polls again after the returned duration. Zero keeps the normal schedule. The poll
// costs one read and never makes a takeover earlier.
func LookEarly(delay func(s Sighting) time.Duration) Option {
	return func(o *Options) { o.LookEarly = delay }
}

// OnDate reports DynamoDB's time, in whole seconds, to callers that cannot trust the local clock. It
// calls f for the first acquire response that has a Date header, if any. The call runs on the
// acquire's goroutine, before the extension or [OnHeld] sees the response. It must not block.
func OnDate(f func(date time.Time)) Option { return func(o *Options) { o.OnDate = f } }
