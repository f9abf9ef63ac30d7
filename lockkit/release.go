package lockkit

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Release gives the lock back. It stops the heartbeat and waits for it first,
// then sends one conditional write that frees the lock if it is still this
// lease's and touches no successor's. It works when ctx has been cancelled: only
// a deadline that still lies ahead bounds it, and so do five seconds. It is
// idempotent: a call after one that was answered returns that answer.
//
// Stop what the lock protects before: Done and the lease's contexts end with the
// answer, and by then somebody else may have the lock.
//
// A lease that had ended, but that nobody has taken over, is freed as well, so
// that nobody waits out a lock that nobody uses; that is a success. When the
// lock was taken over or deleted meanwhile, the error is the [EndedError]. When
// no answer came in time, the error says why; the lock is then free after one
// lease. When an extension refuses the release, the error is its own, and the
// lease goes on.
func (l *Lease) Release(ctx context.Context) error {
	timeout := readTimeout
	if deadline, ok := ctx.Deadline(); ok && ctx.Err() == nil && time.Until(deadline) > 0 {
		timeout = min(timeout, time.Until(deadline))
	}
	ctx = context.WithoutCancel(ctx)
	bounded, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
	defer cancel()

	l.stopHeartbeat() // before the write slot, to get a renewal under way out of it
	if err := l.writeSlot.take(bounded); err != nil {
		// A transaction of this lease hangs in the slot. The holder is done all the
		// same, and nothing renews the lease any more.
		return l.unreleased(ctx, err)
	}
	defer l.writeSlot.free()
	l.stopHeartbeat() // another release may have let it go on
	switch ended := l.endedError(); {
	case l.released:
		return l.releaseErr
	case ended != nil && ended.Reason != ReasonExpired && ended.Reason != ReasonReleased:
		return ended // not ours any more: nothing to give back
	}
	traced := l.t.traceStart(bounded, TraceStart{Operation: OpRelease, Lock: l.name})
	result, err := l.sendRelease(traced, max(timeout/3, 100*time.Millisecond))
	l.t.traceEnd(context.WithoutCancel(traced), TraceEnd{Operation: OpRelease, Lock: l.name, Err: err, Benign: result == releaseRefused})
	switch result {
	case releaseUnanswered:
		return l.unreleased(ctx, err)
	case releaseRefused:
		l.resumeHeartbeat()
	default:
		_ = l.end(ReasonReleased, "", nil)
		l.released, l.releaseErr = true, err
	}
	return l.wrap("release", err)
}

// unreleased ends a lease whose release had no answer.
func (l *Lease) unreleased(ctx context.Context, err error) error {
	_ = l.end(ReasonReleased, "", nil)
	l.t.log(ctx, l.name, eventReleaseFailed, "error", err, "token", l.token)
	return l.wrap("release", fmt.Errorf("the lock is free once its lease is over: %w", err))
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

// endedError returns why the lease ended, or nil. Unlike Err, it never expires the lease.
func (l *Lease) endedError() *EndedError {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended
}

// releaseResult is what became of a release.
type releaseResult int

const (
	releaseUnanswered releaseResult = iota
	releaseAnswered                 // for good: the lock is free, or another's
	releaseRefused                  // by the extension
)

// sendRelease retries the release until it has a definite result or ctx is canceled. Every
// attempt sends the same write, so a retry can recognize the success of an earlier attempt.
func (l *Lease) sendRelease(ctx context.Context, attemptTimeout time.Duration) (releaseResult, error) {
	w := l.newWrite(VerbRelease, l.t.clock.Now())
	in, err := l.compose(&w, "")
	if err != nil {
		return releaseUnanswered, err
	}
	for delay := backoff(0); ; {
		out, err := l.t.update(ctx, in, attemptTimeout, l.requests)
		if err == nil {
			l.wrote(&w, out.Attributes)
			return releaseAnswered, nil
		}
		if noTable(err) {
			return releaseAnswered, l.end(ReasonTableNotFound, "the table is gone", err)
		}
		item, refused := refusedBy(err)
		if refused && len(item) == 0 {
			item, err = l.t.read(ctx, l.name, readTimeout, l.requests)
			refused = err == nil
		}
		result := releaseUnanswered
		if refused {
			result, err = l.resolveRelease(&w, item)
		} else {
			l.releaseLost = true
		}
		retry := result == releaseUnanswered && (refused || transient(err))
		if !retry || !delay.wait(ctx, l.t.clock, time.Second) {
			return result, err
		}
	}
}

// resolveRelease decides what a refused release means from the item in its way.
func (l *Lease) resolveRelease(w *Write, item Item) (releaseResult, error) {
	r, err := decode(item)
	if err == nil && r.exists && (r.owner != l.owner || r.token != l.token) && l.freedBefore(w, item, &r) {
		l.wrote(w, item)
		return releaseAnswered, nil
	}
	if _, ended := l.stillHeld(item); ended != nil {
		return releaseAnswered, ended
	}
	if err := l.refused(w, item); !errors.Is(err, errStillHeld) {
		return releaseRefused, err
	}
	return releaseUnanswered, errStillHeld
}

// freedBefore reports whether the item proves that this release was applied. Without
// an extension the release carried nothing of its own: then a free lock with our
// token was freed by us. So was one with a later token, if an earlier send had no
// answer and the lease would still run: nobody may take over a lease that runs.
func (l *Lease) freedBefore(w *Write, item Item, r *record) bool {
	if l.ext != nil {
		return l.ext.Landed(*w, item)
	}
	if !r.held() && r.token == l.token {
		return true
	}
	ended := l.endedError()
	running := (ended == nil || ended.Reason == ReasonReleased) && l.remaining(l.t.clock.Now()) > 0
	return l.releaseLost && running && r.token > l.token
}
