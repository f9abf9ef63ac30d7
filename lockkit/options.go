package lockkit

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go/middleware"
	"github.com/aws/smithy-go/transport/http"
)

// AcquireOption configures one Acquire or TryAcquire call.
type AcquireOption func(*acquireOptions)

// acquireOptions holds the options of one call. Zero values mean unset.
type acquireOptions struct {
	ext      Extension
	noTTL    bool
	floor    int64 // set by TokenAbove
	label    string
	requests *atomic.Int64

	keepTrying       bool
	giveUpWhenAlive  bool
	giveUpOnSchedule bool
	atRenewals       bool // omits the quick polls; set by OnHeld and by elections
	onHeld           func(context.Context, Sighting) bool
	lookEarly        func(Sighting) time.Duration // set by LookEarly; cleared after the first call
	onDate           func(time.Time)              // set by OnDate; cleared after the first call
	onResponse       func()                       // notifies an election of each DynamoDB response
}

// GiveUpWhenAlive makes Acquire return a [HeldError] with Alive set as soon as it observes a
// renewal or a new holder. Acquire still takes over from a holder that does not renew for a
// whole lease. The option has no effect on TryAcquire.
//
// If the holder releases the lock before Acquire observes a renewal, Acquire gets the lock. The
// caller must then check whether the holder has already done the work.
//
// Observing a renewal can take a third of the lease, or 20 minutes for a one-hour lease. Use
// [GiveUpOnSchedule] to return sooner.
func GiveUpWhenAlive() AcquireOption { return func(o *acquireOptions) { o.giveUpWhenAlive = true } }

// GiveUpOnSchedule is like [GiveUpWhenAlive], but also returns immediately if the holder is on
// schedule. A holder is on schedule if the timestamp of its latest write is less than half a
// lease old and not in the future.
//
// A holder that has just crashed is still on schedule, so a prompt retry of its work also gives up.
// Clock skew can make a dead holder appear on schedule for longer. That delays the takeover,
// but never affects safety.
func GiveUpOnSchedule() AcquireOption {
	return func(o *acquireOptions) { o.giveUpWhenAlive, o.giveUpOnSchedule = true, true }
}

// Extend is a hook for the job runner. It applies ext to every write of the lease.
func Extend(ext Extension) AcquireOption { return func(o *acquireOptions) { o.ext = ext } }

// TokenAbove is a hook for the job runner, which uses it to order the tokens of a job and its
// partitions. It makes the lease's fencing token greater than the given floor. You can also use it
// if a resource moves from one lock to another: pass the last token of the old lock. The floor
// must be between 0 and math.MaxInt64-1. Raising an existing lock's token costs one extra write.
func TokenAbove(floor int64) AcquireOption { return func(o *acquireOptions) { o.floor = floor } }

// WithoutTTL keeps the lock item from expiring. The lease's writes remove the [WithTTL]
// attribute instead of setting it.
func WithoutTTL() AcquireOption { return func(o *acquireOptions) { o.noTTL = true } }

// KeepTrying makes Acquire retry transient errors (see [IsTransient]) until ctx is canceled,
// so ctx should have a deadline. Acquire waits up to one second between attempts. The option
// has no effect on TryAcquire.
func KeepTrying() AcquireOption { return func(o *acquireOptions) { o.keepTrying = true } }

// CountRequests is a hook for the job runner. It increments n for every DynamoDB request of the
// acquire and its lease, including retries. Transactions sent by [Lease.Write] are not counted.
func CountRequests(n *atomic.Int64) AcquireOption { return func(o *acquireOptions) { o.requests = n } }

// Labelled overrides [WithHolderLabel] for one lease, to distinguish holders within a process. The
// label can have up to 256 characters.
func Labelled(label string) AcquireOption { return func(o *acquireOptions) { o.label = label } }

// Sighting is part of a hook for the job runner. It is the state of a held lock, as Acquire
// observed it in a poll or a rejected write.
type Sighting struct {
	Item   Item          // the lock item, as DynamoDB returned it
	Owner  string        // the holder's owner id
	Holder string        // the holder's label, if any
	Token  int64         // the holder's fencing token
	Lease  time.Duration // the holder's lease duration
	// Alive is true if the lock was renewed or got a new holder since this call last saw it.
	Alive bool
	// OnSchedule is true if the holder is on schedule as defined by [GiveUpOnSchedule]. It
	// compares two wall clocks, so it is only a hint.
	OnSchedule bool
}

// OnHeld is a hook for the job runner. It makes Acquire call giveUp each time Acquire finds the
// lock held. If giveUp returns true, Acquire returns a [HeldError]. Use OnHeld if the decision
// depends on the item's contents. The option has no effect on TryAcquire.
//
// The callback runs on Acquire's goroutine and should honor ctx. It may block and send
// requests, which delays the next poll but never shortens the wait for a takeover. It must not
// acquire the same lock.
//
// With this option, Acquire polls only after each expected renewal, unless the table has
// [WithAdaptivePolling] or [WithPollInterval].
func OnHeld(giveUp func(ctx context.Context, s Sighting) bool) AcquireOption {
	return func(o *acquireOptions) {
		o.onHeld = giveUp
		o.atRenewals = true
	}
}

// LookEarly is a hook for the job runner. It makes Acquire poll once ahead of its normal schedule.
// Use it if the lock item can show that the holder is about to finish. Acquire calls the delay
// function the first time it finds the lock held, and polls again after the returned duration. Zero
// keeps the normal schedule. The poll costs one read and never makes a takeover earlier.
func LookEarly(delay func(s Sighting) time.Duration) AcquireOption {
	return func(o *acquireOptions) { o.lookEarly = delay }
}

// OnDate is a hook for the job runner. It reports DynamoDB's time, in whole seconds, to callers
// that cannot trust the local clock. It calls f for the first acquire response that has a Date
// header, if any. The call runs on the acquire's goroutine, before the extension or [OnHeld] sees
// the response. It must not block.
func OnDate(f func(date time.Time)) AcquireOption {
	return func(o *acquireOptions) { o.onDate = f }
}

// dateOf returns the Date header of a successful or failed response.
func dateOf(metadata middleware.Metadata, err error) (date time.Time, known bool) {
	if responseErr, ok := errors.AsType[*http.ResponseError](err); ok && responseErr.Response != nil { // the SDK returns no metadata with an error
		date, err = http.ParseTime(responseErr.Response.Header.Get("Date"))
		return date, err == nil
	}
	return awsmiddleware.GetServerTime(metadata)
}
