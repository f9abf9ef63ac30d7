package lockkit

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ElectionError is an error of the election and not of the work: an acquire
// failed in a way that does not pass by itself, such as a missing table, a role
// without permission or an item that is not a lock. Contending again at once
// changes nothing: pause until somebody may have mended it, or stop.
type ElectionError struct {
	Lock  string // name of the lock
	Table string // name of the table
	Err   error
}

// Error names the lock, the table and the failure.
func (e *ElectionError) Error() string {
	return fmt.Sprintf("lockkit: election on %q in table %q: %v", e.Lock, e.Table, e.Err)
}

// Unwrap returns the failure.
func (e *ElectionError) Unwrap() error { return e.Err }

// TermEnd says why a term of a leader ended.
type TermEnd string

// The ends of a term.
const (
	TermLeaseLost    TermEnd = "lease_lost"
	TermCancelled    TermEnd = "cancelled"
	TermWorkReturned TermEnd = "work_returned"
	TermWorkFailed   TermEnd = "work_failed" // it returned an error or panicked
)

// LeaderOption changes one election.
type LeaderOption func(*election)

// OnLeading calls f when a term begins, before the work.
func OnLeading(f func(*Lease)) LeaderOption { return func(e *election) { e.onLeading = f } }

// OnNotLeading calls f when a term has ended, after the work has returned and
// before the lock is released. It is called once for each call of OnLeading,
// also when that or the work panics.
func OnNotLeading(f func(*Lease, TermEnd)) LeaderOption {
	return func(e *election) { e.onNotLeading = f }
}

// AcquireWith passes options to every acquire of the election. One that makes an acquire
// give up on a holder does not end the election, which contends again after a pause.
func AcquireWith(opts ...AcquireOption) LeaderOption {
	return func(e *election) { e.acquire = append(e.acquire, opts...) }
}

// RunAsLeader contends for the lock until the work ends or ctx does, and runs
// the work while this process holds it. The work's context ends when ctx does or
// when the lease is lost, with the reason as its cause. The work gets at its lease, and
// so at the token that each of its writes should carry, by [LeaseFromContext].
//
// A term ends in one of three ways. The lease is lost: whatever the work
// returns, the election waits for it and contends again. ctx ends: the election
// waits for the work, releases the lock and returns the ctx error. The work
// returns or panics by itself: the lock is released, and RunAsLeader returns its
// error unchanged, or panics on. It is the same where the work has released its lease
// itself, which it need not do: the election never releases the lock while the work runs.
//
// An acquire that fails with an error that may pass, such as throttling, a
// network failure or credentials that are not there yet, is tried again after a
// third of the lease, and after ten seconds at most. The log is told of it at the first
// try and every ten minutes while it lasts, the tracer of every try. Any other error is
// returned as an [ElectionError].
func (t *LockTable) RunAsLeader(ctx context.Context, name string, lease time.Duration, work func(context.Context) error, opts ...LeaderOption) error {
	err := errors.Join(checkName(name), checkLease(name, lease))
	if work == nil {
		err = errors.Join(err, errors.New("the work is nil: pass the function that the leader runs"))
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
		if l.Err() != nil { // its acquire answered too late: no term, but give it back
			e.release(ctx, l)
			continue
		}
		if over, err := e.term(ctx, l); over {
			return err
		}
	}
}

// election is one RunAsLeader.
type election struct {
	t     *LockTable
	name  string
	lease time.Duration
	work  func(context.Context) error

	onLeading    func(*Lease)
	onNotLeading func(*Lease, TermEnd)
	acquire      []AcquireOption
}

// reminder is how long after an outage was logged it is logged again if it lasts: what
// may pass may also be a mistake that somebody has to mend, and whoever looks at the
// newest lines of the log should meet it.
const reminder = 10 * time.Minute

// contend acquires the lock, through outages.
func (e *election) contend(ctx context.Context) (*Lease, error) {
	// With a long lease the lock must not stand free for a third of it.
	pause := min(e.lease/3, maxPause)
	var failed, told time.Duration
	retries := 0
	answered := func() {
		if retries > 0 {
			e.t.log(ctx, e.name, eventContendRecovered, "after", e.t.clock.Now().Mono-failed, "retries", retries)
			retries = 0
		}
	}
	// An acquire that keeps trying would tell nobody: the election does it, as quickly.
	returnFailures := func(o *acquireOptions) {
		if o.keepTrying {
			pause = min(pause, time.Second)
		}
		o.keepTrying, o.onAnswer = false, answered
	}
	for {
		l, err := e.t.Acquire(ctx, e.name, e.lease, append(e.acquire, returnFailures)...)
		if err == nil {
			return l, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		switch {
		case errors.Is(err, ErrHeld): // it was told to give up on a live holder, which is no failure
		case !IsTransient(err):
			return nil, &ElectionError{Lock: e.name, Table: e.t.table, Err: err}
		default:
			now := e.t.clock.Now().Mono
			if retries++; retries == 1 {
				failed = now
			}
			if retries == 1 || now-told >= reminder {
				told = now
				attrs := []any{"error", err, "again_in", pause}
				if retries > 1 {
					attrs = append(attrs, "after", now-failed, "retries", retries)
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

// term runs the work under a lease. over is false when the election goes on.
func (e *election) term(ctx context.Context, l *Lease) (over bool, err error) {
	t := e.t
	defer e.release(ctx, l) // whatever panics, or the lease would be renewed for ever
	end := TermWorkFailed   // what a panic leaves behind
	defer func() {
		t.log(ctx, e.name, eventNotLeading, "reason", string(end), "token", l.token, "holder", t.cfg.label)
		if e.onNotLeading != nil {
			e.onNotLeading(l, end)
		}
	}()
	t.log(ctx, e.name, eventLeading, "token", l.token, "holder", t.cfg.label)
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
	case errors.Is(l.Err(), ErrLeaseLost): // not one that the work has released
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

// release gives a term's lock back. It has logged what went wrong; the term's end
// does not depend on it. It knows no deadline of ctx's: one that is near would leave
// it less time than one that has passed.
func (*election) release(ctx context.Context, l *Lease) { _ = l.Release(context.WithoutCancel(ctx)) }
