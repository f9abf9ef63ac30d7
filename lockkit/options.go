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

// AcquireOption changes one acquire.
type AcquireOption func(*acquireOptions)

// acquireOptions are what one acquire was asked for besides its lock and lease.
type acquireOptions struct {
	ext      Extension // nil: none
	noTTL    bool
	until    time.Time     // when this process is certainly gone; zero: it does not say
	label    string        // "": none
	requests *atomic.Int64 // counts every request; nil: nobody counts

	keepTrying       bool
	giveUpWhenAlive  bool
	giveUpOnSchedule bool
	onHeld           func(context.Context, Sighting) bool // nil: nobody asks
	lookEarly        func(Sighting) time.Duration         // nil: nobody asks, or it has been asked
	onDate           func(time.Time)                      // nil after its only call
	onAnswer         func()                               // of an election, at each answer of DynamoDB; nil: nobody asks
}

// GiveUpWhenAlive makes Acquire return a [HeldError] with Alive set as soon as a
// look sees the record version change: the holder has proved that it lives. A
// short-lived process stops waiting then, and still takes over from a holder
// that stays silent for a whole lease. A live holder renews every third of its
// lease, so the proof can take that long: 20 minutes for a lease of an hour. Where
// that is too long, use [GiveUpOnSchedule]. It changes nothing for TryAcquire.
func GiveUpWhenAlive() AcquireOption { return func(o *acquireOptions) { o.giveUpWhenAlive = true } }

// GiveUpOnSchedule is GiveUpWhenAlive that does not even watch a holder whose
// newest write, by its own stamp, is younger than half its lease and not in the
// future: for a holder that renews in time, Acquire returns at once. Giving up is
// always safe; a clock that is wrong costs liveness until that stamp is half a
// lease old, and then the contender watches.
func GiveUpOnSchedule() AcquireOption {
	return func(o *acquireOptions) { o.giveUpWhenAlive, o.giveUpOnSchedule = true, true }
}

// Extend has ext take part in every write of the lease.
func Extend(ext Extension) AcquireOption { return func(o *acquireOptions) { o.ext = ext } }

// WithoutTTL makes the writes of this lease remove the attribute of [WithTTL]
// instead of setting it, for an item that must not go away.
func WithoutTTL() AcquireOption { return func(o *acquireOptions) { o.noTTL = true } }

// KeepTrying makes Acquire go on through failures that may pass (see
// [IsTransient]), with a pause of up to a second between tries, until ctx ends.
// Give ctx a deadline then. It changes nothing for TryAcquire.
func KeepTrying() AcquireOption { return func(o *acquireOptions) { o.keepTrying = true } }

// CountRequests adds to n every request to DynamoDB that the acquire and then its
// lease send for the lock, each try counted. The transactions of [Lease.Write] are
// the caller's own, and do not count.
func CountRequests(n *atomic.Int64) AcquireOption { return func(o *acquireOptions) { o.requests = n } }

// Until says when this process is certainly gone: the end of an invocation, say,
// that the platform enforces. It is written to the item, the lease ends there at
// the latest by this process's wall clock, and a contender with
// [WithMaxClockSkew] takes over then without waiting. It must be at least one
// lease away. It is never taken from a context's deadline, which a process can
// outlive.
func Until(t time.Time) AcquireOption { return func(o *acquireOptions) { o.until = t.Round(0) } }

// Labelled puts another label on the item than that of [WithHolderLabel], where a process has
// several holders that operators tell apart. The same rules apply to it.
func Labelled(label string) AcquireOption { return func(o *acquireOptions) { o.label = label } }

// Sighting is what one look of an Acquire showed of a lock that somebody else
// holds; the refused write that a wait begins with is a look too.
type Sighting struct {
	Item   Item          // as DynamoDB returned it
	Owner  string        // the holder's owner id
	Holder string        // its label, "" without one
	Token  int64         // its fencing token
	Lease  time.Duration // its lease, as it stands on the item
	// Alive: the record version is not that of the look before in this Acquire,
	// so somebody has written meanwhile as the holder.
	Alive bool
	// OnSchedule: the holder's newest write is young enough by the rule of
	// [GiveUpOnSchedule]. It compares two wall clocks, and so proves nothing.
	OnSchedule bool
}

// OnHeld has judge called at each look of Acquire that shows the lock as held by
// somebody else, and makes Acquire give up, with a [HeldError], when it returns
// true. It is for runners that decide by what is on the item; GiveUpWhenAlive and
// GiveUpOnSchedule are the two decisions that need nothing else.
//
// judge is called on the goroutine of Acquire and with its ctx, which it should
// obey. It may take its time and send requests: that delays the next look, and
// never shortens what a takeover has to wait. It must not acquire the same lock.
// It changes nothing for TryAcquire.
func OnHeld(judge func(ctx context.Context, s Sighting) (giveUp bool)) AcquireOption {
	return func(o *acquireOptions) { o.onHeld = judge }
}

// LookEarly has soon asked once, with the first look of Acquire that shows the lock as
// held, and makes the next look come so long after it, instead of after the holder's
// next renewal; 0 leaves that as it is. It is for runners that can tell from the item
// that the holder may be gone soon, and costs them a read. It hastens no takeover.
func LookEarly(soon func(s Sighting) time.Duration) AcquireOption {
	return func(o *acquireOptions) { o.lookEarly = soon }
}

// OnDate has told called once, with the time at DynamoDB in whole seconds, when the
// first answer to the acquire has come that has a Date: for a runner that must not
// rely on its own clock. It is called before anything is made of that answer, by the
// extension or by [OnHeld] either, on the goroutine of the acquire, and never where
// answers have no Date. It must not block.
func OnDate(told func(date time.Time)) AcquireOption {
	return func(o *acquireOptions) { o.onDate = told }
}

// dateOf returns the Date of an answer, whether it is a refusal or not.
func dateOf(answer middleware.Metadata, err error) (date time.Time, known bool) {
	if refusal, ok := errors.AsType[*http.ResponseError](err); ok && refusal.Response != nil { // the SDK returns no metadata beside an error
		date, err = http.ParseTime(refusal.Response.Header.Get("Date"))
		return date, err == nil
	}
	return awsmiddleware.GetServerTime(answer)
}
