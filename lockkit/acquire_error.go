package lockkit

import (
	"context"
	"errors"
	"fmt"
	"time"
)

func (a *acquisition) heldError(alive bool) *HeldError {
	r := &a.seen.record
	return &HeldError{Lock: a.name, Table: a.t.table, Holder: r.Holder, Token: r.Token, Lease: r.Lease, Alive: alive}
}

func (a *acquisition) abandonedError() error {
	now := a.t.clock.Now()
	age := now.Wall - a.seen.Sent
	remaining := max(a.seen.expires(&a.t.cfg)-now.Mono, 0)
	return fmt.Errorf("%w: %s (token %d, lease %s) last renewed %s ago; to take over, pass WithClockExpiry, call Acquire, or retry on the same LockTable after %s",
		ErrAbandoned, formatHolder(a.seen.Holder), a.seen.Token, a.seen.Lease, age.Round(time.Second), remaining.Round(time.Millisecond))
}

// wrap adds the operation, lock and table to err. If ctx was canceled, wrap reports the
// context's error instead, followed by the last observed holder and request error.
func (a *acquisition) wrap(ctx context.Context, err error) error {
	if err == nil || errors.Is(err, ErrHeld) || errors.Is(err, ErrNotALock) {
		return err
	}

	if own, ok := errors.AsType[*extensionError](err); ok {
		err = own.err
	} else if ctx.Err() != nil {
		err = ctxError(ctx)
		// Describe the holder only if this call saw it. If a.item is nil, a.seen was cached by an
		// earlier call.
		if a.item != nil && a.seen.Held() {
			err = a.describeHolder(err)
		} else if a.unresolved && a.failure == nil {
			err = fmt.Errorf("%w before DynamoDB responded", err)
		}
		err = withLastAttempt(err, a.failure)
	}

	return a.t.wrap("acquire", a.name, err)
}

// describeHolder adds the last observed holder to the context's error. It also adds a hint if the
// deadline was shorter than the wait for a takeover, because a new process with such a deadline
// can replace a dead holder only with WithClockExpiry.
func (a *acquisition) describeHolder(err error) error {
	now := a.t.clock.Now().Mono
	err = fmt.Errorf("%w; last seen held by %s with token %d, no renewal seen for %s (lease %s)", err,
		formatHolder(a.seen.Holder), a.seen.Token, (now - a.seen.since).Round(time.Millisecond), a.seen.Lease)

	waited := now - a.began
	needed := add(a.seen.Lease, a.t.cfg.takeoverDelay)
	// The hint must also appear if the deadline equals the time needed for a takeover. The
	// context's timer fires slightly late, so subtract one second from the measured wait.
	if a.sawAlive || waited-time.Second > needed || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}

	err = fmt.Errorf("%w; a deadline of %s is too short to take over if that holder is dead: allow more than %s, or use a shorter lease", err, waited.Round(time.Millisecond), needed)
	switch {
	case a.seen.Sent == 0: // WithClockExpiry needs the holder's timestamp
		return err
	case a.t.cfg.clockExpiry:
		return fmt.Errorf("%w; WithClockExpiry lets a retry take over %s after the last renewal", err, add(needed, a.t.cfg.expirySkew))
	case a.Extension != nil: // most jobs cannot choose their LockTable's options
		return err
	default:
		return fmt.Errorf("%w; if your clocks are synchronized, WithClockExpiry takes over a long-dead lock without waiting", err)
	}
}
