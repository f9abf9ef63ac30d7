package lockkit

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ElectionError reports a permanent failure to acquire the lock, such as a missing table, a
// missing permission or an item that is not a lock. It never comes from the handler. An
// immediate retry will fail again, so exit or wait for an operator to fix the cause.
type ElectionError struct {
	Lock  string // name of the lock
	Table string // name of the table
	Err   error
}

// Error names the lock, the table and the failure.
func (e *ElectionError) Error() string {
	return fmt.Sprintf("lockkit: election on %q in table %q: %v", e.Lock, e.Table, e.Err)
}

// Unwrap returns the error that ended the election.
func (e *ElectionError) Unwrap() error { return e.Err }

// TermEnd is the reason that a leader's term ended.
type TermEnd string

// Reasons for the end of a term.
const (
	TermLeaseLost    TermEnd = "lease_lost"
	TermCancelled    TermEnd = "cancelled"
	TermWorkReturned TermEnd = "work_returned"
	TermWorkFailed   TermEnd = "work_failed" // the handler returned an error or panicked
)

// LeaderOption configures [LockTable.RunAsLeader].
type LeaderOption func(*election)

// OnLeading calls f each time this process becomes the leader, before the handler starts.
func OnLeading(f func(*Lease)) LeaderOption { return func(e *election) { e.onLeading = f } }

// OnNotLeading calls f at the end of each term, after the handler returns and before the lock
// is released. It calls f even if the handler or the OnLeading callback panics.
func OnNotLeading(f func(*Lease, TermEnd)) LeaderOption {
	return func(e *election) { e.onNotLeading = f }
}

// AcquireWith passes options to every acquire of the election. If an option such as
// [GiveUpWhenAlive] ends an acquire, the election waits and then contends again.
func AcquireWith(opts ...AcquireOption) LeaderOption {
	return func(e *election) { e.acquire = append(e.acquire, opts...) }
}

// RunAsLeader contends for the lock and calls the handler (the work argument) each time this
// process acquires the lock. The handler's context is canceled if ctx is canceled or the lease
// is lost, and [context.Cause] returns the reason. [LeaseFromContext] gives the handler its
// lease and fencing token.
//
// A term is one call of the handler. It ends in one of three ways:
//
//   - The lease is lost. RunAsLeader waits for the handler, ignores its result and contends
//     again.
//   - ctx is canceled. RunAsLeader waits for the handler, releases the lock and returns
//     ctx.Err().
//   - The handler returns or panics. RunAsLeader releases the lock and propagates the result
//     or panic, even if the handler has already released the lease.
//
// RunAsLeader never releases the lock while the handler runs.
//
// Transient acquire errors (see [IsTransient]) are retried after a third of the lease, up to ten
// seconds. They are logged at the first failure and then every ten minutes. Every retry is
// reported to the [Tracer], if one is set. Other acquire errors are returned as an
// [ElectionError].
func (t *LockTable) RunAsLeader(ctx context.Context, name string, lease time.Duration, work func(context.Context) error, opts ...LeaderOption) error {
	err := errors.Join(checkName(name), checkLease(name, lease))
	if work == nil {
		err = errors.Join(err, errors.New("work must not be nil: pass the leader's handler"))
	}
	if err != nil {
		return &ElectionError{Lock: name, Table: t.table, Err: err}
	}

	e := &election{t: t, name: name, lease: lease, work: work}
	for _, o := range opts {
		o(e)
	}

	for {
		l, err := e.contend(ctx)
		if err != nil {
			return err
		}
		if l.Err() != nil { // the lease expired before the response arrived
			e.release(ctx, l)
			continue
		}
		if done, err := e.term(ctx, l); done {
			return err
		}
	}
}

// election is the state of one RunAsLeader call.
type election struct {
	t     *LockTable
	name  string
	lease time.Duration
	work  func(context.Context) error

	onLeading    func(*Lease)
	onNotLeading func(*Lease, TermEnd)
	acquire      []AcquireOption
}

// outageLogInterval is the interval between log entries during an outage. Some transient errors persist
// until an operator fixes the cause, so the error must appear in recent logs.
const outageLogInterval = 10 * time.Minute

// contend acquires the lock, retrying transient errors.
func (e *election) contend(ctx context.Context) (*Lease, error) {
	// Cap the pause between attempts. Otherwise, with a long lease, the lock could stay free for a
	// long time before this process tries again.
	pause := min(e.lease/3, maxPollInterval)

	var firstFailure, lastLogged time.Duration
	retries := 0
	logRecovery := func() {
		if retries > 0 {
			e.t.log(ctx, e.name, eventContendRecovered, "after", e.t.clock.Now().Mono-firstFailure, "retries", retries)
			retries = 0
		}
	}

	// With KeepTrying, Acquire would retry internally and the errors would never be logged.
	// Disable the option and retry here at the same rate.
	returnFailures := func(o *acquireOptions) {
		if o.KeepTrying {
			pause = min(pause, time.Second)
		}
		o.KeepTrying = false
		o.OnResponse = logRecovery
	}
	pollAtRenewals := func(o *acquireOptions) { o.AtRenewals = true }

	for {
		l, err := e.t.Acquire(ctx, e.name, e.lease, append(e.acquire, pollAtRenewals, returnFailures)...)
		if err == nil {
			return l, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}

		switch {
		case errors.Is(err, ErrHeld): // an option such as GiveUpWhenAlive ended the wait; retry
		case !IsTransient(err):
			return nil, &ElectionError{Lock: e.name, Table: e.t.table, Err: err}
		default:
			now := e.t.clock.Now().Mono
			retries++
			if retries == 1 {
				firstFailure = now
			}
			if retries == 1 || now-lastLogged >= outageLogInterval {
				lastLogged = now
				attrs := []any{"error", err, "again_in", pause}
				if retries > 1 {
					attrs = append(attrs, "after", now-firstFailure, "retries", retries)
				}
				e.t.log(ctx, e.name, eventContendFailed, attrs...)
			}
			if e.t.cfg.tracer != nil {
				e.t.cfg.tracer.TraceContentionRetry(ctx, ContentionRetry{Lock: e.name, Table: e.t.table, Err: err})
			}
		}

		if !e.t.clock.Sleep(ctx, pause) {
			return nil, ctx.Err()
		}
	}
}

// term runs the handler under a lease and reports whether the election is over.
func (e *election) term(ctx context.Context, l *Lease) (done bool, err error) {
	t := e.t
	// Release the lock even if the handler panics. Otherwise the heartbeat would renew it forever.
	defer e.release(ctx, l)

	end := TermWorkFailed // keeps this value if the handler panics
	defer func() {
		t.log(ctx, e.name, eventNotLeading, "reason", string(end), "token", l.token, "holder", l.label)
		if e.onNotLeading != nil {
			e.onNotLeading(l, end)
		}
	}()

	t.log(ctx, e.name, eventLeading, "token", l.token, "holder", l.label)
	if e.onLeading != nil {
		e.onLeading(l)
	}

	work, cancel := l.Context(ctx)
	defer cancel()
	err = e.work(work)

	switch {
	case ctx.Err() != nil:
		end = TermCancelled
		if err != nil && !errors.Is(err, ctx.Err()) {
			t.log(ctx, e.name, eventWorkErrorAfterCancel, "error_type", fmt.Sprintf("%T", err))
		}
		return true, ctx.Err()
	case errors.Is(l.Err(), ErrLeaseLost): // false if the handler released the lease
		end = TermLeaseLost
		if err != nil && !errors.Is(err, context.Canceled) {
			t.log(ctx, e.name, eventWorkErrorAfterLoss, "error_type", fmt.Sprintf("%T", err))
		}
		return false, nil
	case err != nil:
		return true, err
	default:
		end = TermWorkReturned
		return true, nil
	}
}

// release frees the lock at the end of a term. It ignores the deadline of ctx, which might leave
// too little time for the request. It also ignores the error, which Lease.Release logs.
func (*election) release(ctx context.Context, l *Lease) { _ = l.Release(context.WithoutCancel(ctx)) }
