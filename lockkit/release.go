package lockkit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
)

// Release stops the heartbeat and frees the lock if this lease still owns it. Stop the
// protected work first: another process may acquire the lock before Done is closed.
//
// Release works even if ctx is canceled or its deadline has passed. It takes at most five
// seconds, and also honors a deadline that is still in the future. To allow all five seconds, pass
// [context.WithoutCancel] of ctx. After Release has freed the lock or found it lost, repeated calls
// return the same result.
//
// Releasing an expired lease succeeds unless the lock was taken over or deleted, in which case
// the error is an [EndedError]. If the request times out, the lock becomes available after one
// lease.
//
// In a job, the runner can reject a release. Release then returns an error, and the lease continues.
func (l *Lease) Release(ctx context.Context) error {
	defer l.runReleaseHooks()

	timeout := readTimeout
	if deadline, ok := ctx.Deadline(); ok && ctx.Err() == nil && time.Until(deadline) > 0 {
		timeout = min(timeout, time.Until(deadline))
	}
	ctx = context.WithoutCancel(ctx)
	bounded, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
	defer cancel()

	l.stopHeartbeat() // cancel any renewal in flight, so that it frees l.writeSlot
	if err := l.writeSlot.take(bounded); err != nil {
		// The release timed out while waiting for a stalled transaction to finish. End the lease
		// locally, although the lock has not been freed.
		return l.abandonRelease(ctx, err)
	}
	defer l.writeSlot.free()

	// Stop the heartbeat again. A concurrent Release restarts it if the extension rejects that
	// release.
	l.stopHeartbeat()
	switch ended := l.endedError(); {
	case l.released:
		return l.releaseErr
	case ended != nil && ended.Reason != ReasonExpired && ended.Reason != ReasonReleased:
		return ended // the lock is already lost
	}

	traced := l.t.traceStart(bounded, TraceStart{Operation: OpRelease, Lock: l.name})
	result, err := l.sendRelease(traced, max(timeout/3, 100*time.Millisecond))
	l.t.traceEnd(context.WithoutCancel(traced), TraceEnd{Operation: OpRelease, Lock: l.name, Err: err, Benign: result == releaseRejected})

	switch result {
	case releaseUnknown:
		return l.abandonRelease(ctx, err)
	case releaseRejected:
		l.resumeHeartbeat()
	default:
		_ = l.end(ReasonReleased, "", nil)
		l.released = true
		l.releaseErr = err
	}
	return l.wrap("release", err)
}

// runReleaseHooks calls the hooks if the lease has ended. They call user code, so they run without mu.
func (l *Lease) runReleaseHooks() {
	if l.endedError() == nil {
		return
	}

	l.mu.Lock()
	hooks := l.releaseHooks
	l.mu.Unlock()

	for _, hook := range hooks {
		hook()
	}
}

// abandonRelease ends the lease locally and logs a warning. Release calls it if it cannot confirm
// that the lock was freed.
func (l *Lease) abandonRelease(ctx context.Context, err error) error {
	_ = l.end(ReasonReleased, "", nil)
	l.t.log(ctx, l.name, eventReleaseFailed, "error", err, "token", l.token)
	return l.wrap("release", fmt.Errorf("the lock may stay held until its lease expires: %w", err))
}

// stopHeartbeat suspends the heartbeat and cancels its request in flight.
func (l *Lease) stopHeartbeat() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.releasing = true
	l.cancelRenewal()
}

func (l *Lease) resumeHeartbeat() {
	now := l.t.clock.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.releasing = false
	l.schedule(now, l.untilRenewal(now))
}

func (l *Lease) isReleasing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.releasing
}

// endedError returns why the lease ended, or nil if it has not ended. Unlike Err, it does not
// check the clocks, so calling it cannot end an overdue lease.
func (l *Lease) endedError() *EndedError {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended
}

// releaseResult is the outcome of a release.
type releaseResult int

const (
	releaseUnknown  releaseResult = iota
	releaseFinal                  // the lock is free or has another holder
	releaseRejected               // the extension rejected the release
)

// sendRelease retries the release until it has a definite result or ctx is canceled. Every
// attempt sends the same write, so a retry can recognize the success of an earlier attempt.
func (l *Lease) sendRelease(ctx context.Context, attemptTimeout time.Duration) (releaseResult, error) {
	w := l.newWrite(lockhook.VerbRelease, l.t.clock.Now())
	in, err := l.buildRequest(&w, "")
	if err != nil {
		return releaseUnknown, err
	}

	for delay := backoff(0); ; {
		out, err := l.t.update(ctx, in, attemptTimeout, l.requests)
		if err == nil {
			l.wrote(&w, out.Attributes)
			return releaseFinal, nil
		}
		if conflict(err) {
			if !l.t.pauseAfterConflict(ctx) {
				return releaseUnknown, err
			}
			continue
		}
		if isTableNotFound(err) {
			return releaseFinal, l.end(ReasonTableNotFound, "the table no longer exists", err)
		}

		item, rejected := failedCondition(err)
		if rejected && len(item) == 0 {
			item, err = l.t.read(ctx, l.name, readTimeout, l.requests)
			rejected = err == nil
		}
		result := releaseUnknown
		if rejected {
			result, err = l.resolveRelease(&w, item)
		} else {
			l.releaseResponseLost = true
		}

		retry := result == releaseUnknown && (rejected || transient(err))
		if !retry || !delay.wait(ctx, l.t.clock, time.Second) {
			return result, err
		}
	}
}

// resolveRelease determines the outcome of a rejected release from the current item.
func (l *Lease) resolveRelease(w *lockhook.Write, item Item) (releaseResult, error) {
	r, err := lockitem.Decode(item)
	notOurs := err == nil && r.Exists && (r.Owner != l.owner || r.Token != l.token)
	if notOurs && l.alreadyReleased(w, item, &r) {
		l.wrote(w, item)
		return releaseFinal, nil
	}
	if _, ended := l.stillHeld(item); ended != nil {
		return releaseFinal, ended
	}
	if err := l.rejectionError(w, item); !errors.Is(err, errStillHeld) {
		return releaseRejected, err
	}
	return releaseUnknown, errStillHeld
}

// alreadyReleased reports whether the item proves that an earlier attempt released the lock.
// Without an extension, there are two such cases:
//
//   - The lock is free and still has this lease's token.
//   - A response was lost, and the token has increased although the lease has not expired. No
//     takeover was possible yet, so the next holder must have found the lock free.
func (l *Lease) alreadyReleased(w *lockhook.Write, item Item, r *record) bool {
	if l.ext != nil {
		return l.ext.Landed(*w, item)
	}
	if !r.Held() && r.Token == l.token {
		return true
	}
	ended := l.endedError()
	running := (ended == nil || ended.Reason == ReasonReleased) && l.remaining(l.t.clock.Now()) > 0
	return l.releaseResponseLost && running && r.Token > l.token
}
