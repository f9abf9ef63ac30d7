package lockkit_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// An acquire that is canceled at any point returns promptly and leaves the lock free.
func TestCancelDuringAcquireReleasesLock(t *testing.T) {
	lost := locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Count: 4}
	late := locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 2 * time.Second}
	for _, c := range []struct {
		name   string
		faults []locktest.Fault
		after  time.Duration
		opts   []lockkit.AcquireOption
	}{
		{"in a request that was applied", []locktest.Fault{late}, time.Second, nil},
		{"during backoff", []locktest.Fault{lost}, 20 * time.Millisecond, nil},
		{"during KeepTrying backoff", []locktest.Fault{lost}, time.Second, []lockkit.AcquireOption{lockkit.KeepTrying()}},
		{"during a KeepTrying read", []locktest.Fault{lost, {Operation: "GetItem", Kind: locktest.FaultBlackHole}}, 1500 * time.Millisecond, []lockkit.AcquireOption{lockkit.KeepTrying()}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				for _, f := range c.faults {
					w.db.Inject(f)
				}
				ctx, cancel := context.WithCancel(t.Context())
				time.AfterFunc(c.after, cancel)
				var err error
				if d := elapsed(func() { _, err = w.process().Acquire(ctx, name, lease, c.opts...) }); d < c.after || d > c.after+100*time.Millisecond {
					t.Errorf("returned after %s, want within 100ms of %s", d, c.after)
				}
				if !errors.Is(err, context.Canceled) {
					t.Errorf("returned %v, want context.Canceled", err)
				}
				if st, err := w.process().State(t.Context(), name); err != nil || !st.Exists || st.Held {
					t.Errorf("the lock is %+v, %v, want a released lock", st, err)
				}
			})
		})
	}
}

func TestAcquireReleasesLockAfterLostResponses(t *testing.T) {
	for _, fault := range []locktest.Fault{
		{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Count: 4},
		{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 2 * lease, Count: -1},
	} {
		t.Run(fault.Kind.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				stop := w.db.Inject(fault)
				if _, err := w.process().Acquire(t.Context(), name, lease); err == nil || !lockkit.IsTransient(err) {
					t.Fatalf("got %v, want a transient error", err)
				}
				stop()
				if st, err := w.process().State(t.Context(), name); err != nil || !st.Exists || st.Held {
					t.Errorf("the lock is %+v, %v, want a released lock", st, err)
				}
			})
		})
	}
}

// failingClient is a client wrapper that replaces a response with a custom error.
type failingClient struct {
	*dynamodb.Client
	lost bool
}

func (d *failingClient) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	out, err := d.Client.UpdateItem(ctx, in, o...)
	if !d.lost {
		d.lost = true
		return nil, errors.New("the proxy is gone")
	}
	return out, err
}

func TestAcquireReleasesLockAfterCustomClientError(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks, err := lockkit.New(&failingClient{Client: w.client}, table)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := locks.Acquire(t.Context(), name, lease); err == nil {
			t.Fatal("got nil, want the client's error")
		}
		if st, err := w.process().State(t.Context(), name); err != nil || !st.Exists || st.Held {
			t.Errorf("the lock is %+v, %v, want a released lock", st, err)
		}
	})
}

// If a retry shows that another process holds the lock, the earlier attempt left nothing to clean
// up. The acquire must not send a release.
func TestAcquireSkipsCleanupOfHeldLock(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.putItem(heldItem("other", "v", "7"))
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
		if _, err := w.process().TryAcquire(t.Context(), name, lease); !errors.Is(err, lockkit.ErrHeld) {
			t.Errorf("got %v, want held", err)
		}
		if got := w.counts(); got != (counts{rejected: 2}) {
			t.Errorf("got %+v, want one write and one retry", got)
		}
	})
}

func TestCanceledElectionReleasesLock(t *testing.T) {
	for _, c := range []struct {
		name  string
		fault locktest.Fault
		after time.Duration
	}{
		{"before the call", locktest.Fault{}, 0},
		{"in its first request", locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 10 * time.Second}, time.Second},
		{"during outage backoff", locktest.Fault{Kind: locktest.FaultFailBefore, Count: -1}, 5 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				stop := w.db.Inject(c.fault)
				ctx, cancel := context.WithCancel(t.Context())
				if c.after == 0 {
					cancel()
				} else {
					time.AfterFunc(c.after, cancel)
				}
				var err error
				if d := elapsed(func() {
					err = w.process().RunAsLeader(ctx, name, lease, func(context.Context) error { t.Error("a term began"); return nil })
				}); d > c.after+100*time.Millisecond {
					t.Errorf("returned after %s, want within 100ms of %s", d, c.after)
				}
				if !errors.Is(err, context.Canceled) {
					t.Errorf("returned %v, want context.Canceled", err)
				}
				stop()
				if st, err := w.process().State(t.Context(), name); err != nil || st.Held {
					t.Errorf("the lock is %+v, %v; want a free lock", st, err)
				}
			})
		})
	}
}

// A release and a waiting acquire in the same process do not block each other.
func TestReleaseWithConcurrentWaiter(t *testing.T) {
	const long = 60 * time.Second
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		first, err := locks.Acquire(t.Context(), name, long)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var next *lockkit.Lease
		waitNext := background(func() { next, _ = locks.Acquire(t.Context(), name, long) })
		var canceledErr error
		waitCanceled := background(func() { _, canceledErr = locks.Acquire(ctx, name, long) })
		time.Sleep(3 * time.Second)
		cancel()
		if d := elapsed(waitCanceled); d != 0 || !errors.Is(canceledErr, context.Canceled) {
			t.Errorf("the canceled waiter returned %v after %s, want context.Canceled immediately", canceledErr, d)
		}
		if d := elapsed(func() { w.release(first) }); d != 0 {
			t.Errorf("the release took %s, want 0s", d)
		}
		waitNext()
		if next == nil || next.Err() != nil || next.Token() != first.Token()+1 {
			t.Fatalf("the other waiter got %+v, want a live lease with the next token", next)
		}
		w.release(next)
	})
}

// Calls that are queued behind a hung transaction return when their contexts are canceled.
func TestWriteSlotWaitHonorsContext(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultBlackHole, Count: -1})
		txCtx, stop := context.WithCancel(t.Context())
		defer stop()
		wait := background(func() { _ = l.Transact(txCtx, increment()) })
		time.Sleep(time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		var err error
		if d := elapsed(func() { err = l.Renew(ctx) }); d > 100*time.Millisecond || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("renew behind a hung transaction: got %v after %s, want DeadlineExceeded within 100ms", err, d)
		}
		if d := elapsed(func() { err = l.Transact(ctx, increment()) }); d > 100*time.Millisecond || !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, lockkit.ErrUnknownOutcome) {
			t.Errorf("transact behind a hung transaction: got %v after %s, want DeadlineExceeded within 100ms and a known outcome", err, d)
		}
		stop()
		if d := elapsed(wait); d > 100*time.Millisecond {
			t.Errorf("the hung transaction ran for %s, want at most 100ms", d)
		}
		w.release(l)
	})
}

func TestAcquireDetectsDeadlock(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		began := time.Now()
		err := w.process().RunAsLeader(t.Context(), name, lease, func(ctx context.Context) error {
			other := w.process() // a second LockTable in the same process
			inner, err := other.Acquire(ctx, "another lock", lease)
			if err != nil {
				return err
			}
			defer w.release(inner) //nolint:contextcheck // release uses the test's context
			nested, cancel := inner.Context(ctx)
			defer cancel()
			if _, err := other.Acquire(nested, name, lease); !errors.Is(err, lockkit.ErrDeadlock) || errors.Is(err, lockkit.ErrHeld) || lockkit.IsTransient(err) {
				t.Errorf("acquire: got %v, want only ErrDeadlock", err)
			}
			if _, err := other.Acquire(ctx, name, lease, lockkit.GiveUpWhenAlive()); !errors.Is(err, lockkit.ErrHeld) {
				t.Errorf("acquire that gives up: got %v, want ErrHeld", err)
			}
			again := other.RunAsLeader(ctx, name, lease, func(context.Context) error { return nil })
			if _, ended := errors.AsType[*lockkit.ElectionError](again); !ended || !errors.Is(again, lockkit.ErrDeadlock) {
				t.Errorf("election: got %v, want an ElectionError that wraps ErrDeadlock", again)
			}
			return nil
		})
		if err != nil || time.Since(began) > time.Second {
			t.Errorf("after %s: got %v, want nil within 1s", time.Since(began), err)
		}
	})
}

// Acquire reports a deadlock only if the context carries a live lease on the lock.
func TestAcquireWaitsIfContextLeaseHasEnded(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.acquire(w.process())
		ctx, cancel := l.Context(context.WithoutCancel(w.t.Context()))
		defer cancel()
		w.release(l)
		next := w.acquire(w.process())
		time.AfterFunc(time.Second, func() { w.release(next) })
		late, err := w.process().Acquire(context.WithoutCancel(ctx), name, lease)
		if err != nil {
			w.t.Fatal(err)
		}
		w.release(late)
	})
}
