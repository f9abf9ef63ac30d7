package lockkit

import (
	"errors"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go/middleware"
	"github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/base/lockhook"
)

// AcquireOption configures one Acquire or TryAcquire call.
type AcquireOption func(*acquireOptions)

// acquireOptions holds the options of one call. It is declared in package lockhook, which has more
// options for the job runner.
type acquireOptions = lockhook.Options

// GiveUpWhenAlive makes Acquire return a [HeldError] with Alive set as soon as it observes a
// renewal or a new holder. Acquire still takes over from a holder that does not renew for a
// whole lease. The option has no effect on TryAcquire.
//
// If the holder releases the lock before Acquire observes a renewal, Acquire gets the lock. The
// caller must then check whether the holder has already done the work.
//
// Observing a renewal can take a third of the lease, or 20 minutes for a one-hour lease. Use
// [GiveUpOnSchedule] to return sooner.
func GiveUpWhenAlive() AcquireOption { return func(o *acquireOptions) { o.GiveUpWhenAlive = true } }

// GiveUpOnSchedule is like [GiveUpWhenAlive], but also returns immediately if the holder is on
// schedule. A holder is on schedule if the timestamp of its latest write is less than half a
// lease old and not in the future.
//
// A holder that has just crashed is still on schedule, so a prompt retry of its work also gives up.
// Clock skew can make a dead holder appear on schedule for longer. That delays the takeover,
// but never affects safety.
func GiveUpOnSchedule() AcquireOption {
	return func(o *acquireOptions) { o.GiveUpWhenAlive, o.GiveUpOnSchedule = true, true }
}

// WithoutTTL keeps the lock item from expiring. The lease's writes remove the [WithTTL]
// attribute instead of setting it.
func WithoutTTL() AcquireOption { return func(o *acquireOptions) { o.NoTTL = true } }

// KeepTrying makes Acquire retry transient errors (see [IsTransient]) until ctx is canceled,
// so ctx should have a deadline. Acquire waits up to one second between attempts. The option
// has no effect on TryAcquire.
func KeepTrying() AcquireOption { return func(o *acquireOptions) { o.KeepTrying = true } }

// Labelled overrides [WithHolderLabel] for one lease, to distinguish holders within a process. The
// label can have up to 256 characters.
func Labelled(label string) AcquireOption { return func(o *acquireOptions) { o.Label = label } }

// dateOf returns the Date header of a successful or failed response.
func dateOf(metadata middleware.Metadata, err error) (date time.Time, known bool) {
	if responseErr, ok := errors.AsType[*http.ResponseError](err); ok && responseErr.Response != nil { // the SDK returns no metadata with an error
		date, err = http.ParseTime(responseErr.Response.Header.Get("Date"))
		return date, err == nil
	}
	return awsmiddleware.GetServerTime(metadata)
}
