package lockkit

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/base/awserr"
)

// Sentinel errors for use with [errors.Is].
var (
	// ErrHeld means that another holder has the lock; see [HeldError].
	ErrHeld = errors.New("lockkit: lock is held")
	// ErrAbandoned means that [LockTable.TryAcquire] found a lease that expired over ten minutes
	// ago, but may not take over yet. The holder is probably dead, so do not skip the work. The error
	// is transient, and does not match [ErrHeld].
	ErrAbandoned = errors.New("lockkit: lock is abandoned")
	// ErrNotALock means that the item at the lock's key is not a valid lock; see
	// [NotALockError].
	ErrNotALock = errors.New("lockkit: not a lock")
	// ErrLeaseLost means that a lease ended before it was released; see [EndedError].
	ErrLeaseLost = errors.New("lockkit: lease lost")
	// ErrDeadlock means that the caller of Acquire already holds the lock and would wait forever.
	// Acquire detects this if its context carries a live lease on the same lock.
	ErrDeadlock = errors.New("lockkit: deadlock")
	// ErrReleased means that a lease ended because its holder released it.
	ErrReleased = errors.New("lockkit: lease released")
)

// HeldError reports that the lock is held. TryAcquire returns it, and so does Acquire if an option
// such as [GiveUpWhenAlive] ends the wait. It matches [ErrHeld].
type HeldError struct {
	Lock   string        // name of the lock
	Table  string        // name of the table
	Holder string        // the holder's label, if any
	Token  int64         // the holder's fencing token
	Lease  time.Duration // the holder's lease duration
	// Alive is true if Acquire saw a renewal or a new holder, or if the holder was on schedule
	// as defined by [GiveUpOnSchedule].
	Alive bool
}

// Error names the lock, the table and the holder.
func (e *HeldError) Error() string {
	state := ""
	if e.Alive {
		state = ", which is alive"
	}
	return fmt.Sprintf("lockkit: lock %q in table %q is held by %s%s (token %d, lease %s)", e.Lock, e.Table, formatHolder(e.Holder), state, e.Token, e.Lease)
}

// formatHolder formats a holder's label for an error message.
func formatHolder(holder string) string {
	if holder == "" {
		return "an unlabeled holder"
	}
	return strconv.Quote(holder)
}

// Is matches [ErrHeld].
func (e *HeldError) Is(target error) bool { return target == ErrHeld }

// NotALockError reports that the item at a lock's key is not a valid lock. The item is never
// overwritten. The error matches [ErrNotALock].
type NotALockError struct {
	Lock  string // name of the lock
	Table string // name of the table
	Why   string // which attribute is invalid, and why
}

// Error names the lock, the table and what is wrong with the item.
func (e *NotALockError) Error() string {
	return fmt.Sprintf("lockkit: the item at the key of lock %q in table %q is not a lock: %s; "+
		"if the item was never this lock, choose another lock name or move the item; otherwise follow "+
		"https://github.com/solotick/solotick/blob/main/docs/repairs.md#repair-a-lock", e.Lock, e.Table, e.Why)
}

// Is matches [ErrNotALock].
func (e *NotALockError) Is(target error) bool { return target == ErrNotALock }

// Reason identifies why a lease ended.
type Reason string

// Reasons for the end of a lease.
const (
	ReasonTakenOver     Reason = "taken_over"      // the lock has another owner, or another process freed it
	ReasonDeleted       Reason = "deleted"         // a renewal found no item
	ReasonExpired       Reason = "expired"         // no renewal succeeded in time
	ReasonTableNotFound Reason = "table_not_found" // the table is gone
	ReasonReleased      Reason = "released"        // the holder released it
)

// EndedError describes why a lease ended. [Lease.Err] returns it, and [Lease.Context] uses it
// as the cancellation cause. It matches [ErrReleased] after a release and [ErrLeaseLost]
// otherwise.
type EndedError struct {
	Lock   string // name of the lock
	Table  string // name of the table
	Token  int64  // the fencing token of the lease that ended
	Reason Reason
	Detail string // human-readable explanation
	Err    error  // the renewal error that ended the lease, if any
}

// Error names the lock, the reason and the last failure.
func (e *EndedError) Error() string {
	s := fmt.Sprintf("lockkit: lease on %q in table %q (token %d) has ended: %s", e.Lock, e.Table, e.Token, e.Reason)
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Is matches [ErrReleased] or [ErrLeaseLost].
func (e *EndedError) Is(target error) bool {
	if e.Reason == ReasonReleased {
		return target == ErrReleased
	}
	return target == ErrLeaseLost
}

// Unwrap returns the last renewal error.
func (e *EndedError) Unwrap() error { return e.Err }

// IsTransient reports whether a failed acquire may succeed later. Callers should wait before
// retrying.
//
// Throttling, network failures, outages, unavailable or expired credentials, and [ErrAbandoned] are
// transient. A missing table, permission or Region is permanent, as is an invalid endpoint or lock
// item. IsTransient returns false for nil.
func IsTransient(err error) bool {
	if err == nil {
		return false
	}
	if transient(err) || errors.Is(err, ErrAbandoned) {
		return true
	}
	if _, invalid := errors.AsType[*smithy.InvalidParamsError](err); invalid {
		return false
	}
	if api := apiError(err); api != nil {
		// DynamoDB reports expired credentials as ExpiredTokenException, and STS as ExpiredToken.
		return api.ErrorCode() == "ExpiredTokenException" || api.ErrorCode() == "ExpiredToken"
	}
	// Other SDK errors without a DynamoDB response may also be transient.
	_, sent := errors.AsType[*smithy.OperationError](err)
	return sent && !misconfigured(err)
}

// misconfigured reports whether the client's Region, endpoint or static credentials are
// missing or invalid. Most of these errors must be matched by their text, because the SDK has
// no types for them.
func misconfigured(err error) bool {
	if _, empty := errors.AsType[*credentials.StaticCredentialsEmptyError](err); empty {
		return true
	}
	text := err.Error()
	return slices.ContainsFunc([]string{"failed to resolve service endpoint", "failed to bind endpoint params", "unsupported protocol scheme", "no Host in request URL"},
		func(cause string) bool { return strings.Contains(text, cause) })
}

// transient reports whether a prompt retry may succeed.
func transient(err error) bool {
	if errors.Is(err, errTimeout) || conflict(err) {
		return true
	}
	if misconfigured(err) { // the SDK would treat a URL without a scheme as a retryable network error
		return false
	}
	// Retry a truncated or malformed response like a lost response. The SDK does not classify it
	// as retryable.
	if _, unreadable := errors.AsType[*smithy.DeserializationError](err); unreadable {
		return true
	}
	return retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err) == aws.TrueTernary ||
		retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err) == aws.TrueTernary
}

// apiError returns the AWS service error in err, or nil.
func apiError(err error) smithy.APIError {
	var api smithy.APIError
	errors.As(err, &api)
	return api
}

func conflict(err error) bool {
	return awserr.HasCode(err, "TransactionConflictException", "ReplicatedWriteConflictException")
}

// mayBeApplied reports whether a failed write may have been applied. It returns false if
// DynamoDB rejected the write or it was never sent.
func mayBeApplied(err error) bool {
	if _, inProgress := errors.AsType[*types.TransactionInProgressException](err); inProgress {
		return true
	}
	if network, ok := errors.AsType[*net.OpError](err); ok && network.Op == "dial" {
		return false // never connected
	}

	response, hasResponse := errors.AsType[*http.ResponseError](err)
	if api := apiError(err); api != nil {
		serverError := hasResponse && response.HTTPStatusCode() >= 500
		// Also check the API error itself, because errors from fake clients have no HTTP status.
		return serverError || api.ErrorFault() == smithy.FaultServer
	}
	if _, sdk := errors.AsType[*smithy.OperationError](err); !sdk || hasResponse {
		// The outcome is unknown after a timeout, an unreadable response or a client wrapper's
		// error.
		return true
	}

	_, sent := errors.AsType[*http.RequestSendError](err)
	_, canceled := errors.AsType[*smithy.CanceledError](err)
	return sent || canceled
}

// failedCondition reports whether err is a ConditionalCheckFailedException, and returns the
// item attached to the error. The item is empty if it does not exist or the endpoint omits it.
func failedCondition(err error) (item Item, rejected bool) {
	if failed, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		return failed.Item, true
	}
	return nil, false
}

func isTableNotFound(err error) bool {
	_, ok := errors.AsType[*types.ResourceNotFoundException](err)
	return ok
}

// wrap adds the operation, lock and table to err.
func (t *LockTable) wrap(operation, lock string, err error) error {
	return fmt.Errorf("lockkit: %s %q in table %q: %w", operation, lock, t.table, err)
}

// withLastAttempt appends the last attempt's failure, if any, to err.
func withLastAttempt(err, failure error) error {
	if failure == nil {
		return err
	}
	return fmt.Errorf("%w; last attempt: %w", err, failure)
}

// Cancellation classifies why DynamoDB canceled a transaction. A canceled transaction writes
// nothing.
type Cancellation int

// Cancellation reasons. If several apply, the first in this list takes precedence.
const (
	// NotCancelled means that the error is nil or is not a transaction cancellation.
	NotCancelled Cancellation = iota
	// CancelledLeaseLost means that the lease condition check failed. Stop working, because no
	// later write under this lease can succeed.
	CancelledLeaseLost
	// CancelledByCondition means that one of the caller's conditions failed.
	CancelledByCondition
	// CancelledOther means a permanent failure, such as an expression that is invalid for the
	// item. The error contains DynamoDB's message.
	CancelledOther
	// CancelledByThrottling means that the table or partition was throttled. Retry with backoff.
	CancelledByThrottling
	// CancelledByConflict means that another write to one of the items was in flight. Retry the
	// transaction.
	CancelledByConflict
)

// String returns a short lowercase description.
func (c Cancellation) String() string {
	names := [...]string{"not cancelled", "lease lost", "condition", "other", "throttling", "conflict"}
	if c < 0 || int(c) >= len(names) {
		return fmt.Sprintf("cancellation(%d)", int(c))
	}
	return names[c]
}

// WhyCancelled classifies an error from TransactWriteItems. The error may be wrapped or nil.
//
// The check argument is the index of [Lease.ConditionCheck] in the transaction. Use 0 for errors
// from [Lease.Write]. If there is no lease check, use an index that is out of range, such as -1.
//
// Write can detect a lost lease without sending a request, so also test its errors for
// [ErrLeaseLost].
func WhyCancelled(err error, check int) Cancellation {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok {
		return NotCancelled
	}

	why := NotCancelled
	for i, r := range cancelled.CancellationReasons {
		c := classifyCode(aws.ToString(r.Code))
		if c == CancelledByCondition && i == check {
			c = CancelledLeaseLost
		}
		if c != NotCancelled && (why == NotCancelled || c < why) {
			why = c
		}
	}

	if why == NotCancelled {
		return CancelledOther // the endpoint returned no reasons
	}
	return why
}

// classifyCode classifies the cancellation code of one action.
func classifyCode(code string) Cancellation {
	switch code {
	case "", "None":
		return NotCancelled
	case "ConditionalCheckFailed":
		return CancelledByCondition
	case "TransactionConflict":
		return CancelledByConflict
	case "ThrottlingError", "ProvisionedThroughputExceeded":
		return CancelledByThrottling
	default:
		return CancelledOther
	}
}
