package lockkit_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestLeaseLossReasons(t *testing.T) {
	for _, c := range []struct {
		want lockkit.Reason
		do   func(w *world, l *lockkit.Lease)
	}{
		{lockkit.ReasonTakenOver, func(w *world, _ *lockkit.Lease) { w.putItem(heldItem("other", "v", "99")) }},
		{lockkit.ReasonTakenOver, func(w *world, l *lockkit.Lease) { // released by another process
			item := w.item()
			delete(item, "owner")
			w.putItem(item)
		}},
		{lockkit.ReasonTakenOver, func(w *world, l *lockkit.Lease) { // same owner, other token
			w.putItem(with(w.item(), "fence", n("5")))
		}},
		{lockkit.ReasonDeleted, func(w *world, _ *lockkit.Lease) { _ = w.db.Delete(table, key()) }},
		{lockkit.ReasonTableNotFound, func(w *world, _ *lockkit.Lease) {
			w.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "ResourceNotFoundException", Count: -1})
		}},
		{lockkit.ReasonExpired, func(w *world, l *lockkit.Lease) { w.crash(l) }},
		{lockkit.ReasonExpired, func(w *world, _ *lockkit.Lease) { // reads work, writes do not
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1})
		}},
		{lockkit.ReasonReleased, func(w *world, l *lockkit.Lease) { w.release(l) }},
	} {
		t.Run(string(c.want), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				ctx, cancel := l.Context(t.Context())
				defer cancel()
				c.do(w, l)
				waited := elapsed(func() { <-ctx.Done() })
				if waited > lease {
					t.Errorf("signaled after %s, want within the lease", waited)
				}
				cause, ok := errors.AsType[*lockkit.EndedError](context.Cause(ctx))
				if !ok || cause.Reason != c.want || cause.Lock != name || cause.Token != l.Token() {
					t.Errorf("cause %v, want %s", context.Cause(ctx), c.want)
				}
				if !errors.Is(l.Err(), cause) {
					t.Errorf("Err is %v, want %v", l.Err(), cause)
				}
				if lost := errors.Is(cause, lockkit.ErrLeaseLost); lost == (c.want == lockkit.ReasonReleased) || lost == errors.Is(cause, lockkit.ErrReleased) {
					t.Errorf("%v matches the wrong sentinel", cause)
				}
				<-l.Done()
				if c.want == lockkit.ReasonDeleted && w.item() != nil {
					t.Error("the deleted item is back")
				}
			})
		})
	}
}

func TestLeaseSurvivesTransientErrors(t *testing.T) {
	for _, code := range []string{
		"ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded", "InternalServerError",
		"TransactionConflictException", "ReplicatedWriteConflictException", "AccessDeniedException", "UnrecognizedClientException",
	} {
		t.Run(code, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: code, Count: 6})
				time.Sleep(3*lease + time.Second)
				if err := l.Err(); err != nil {
					t.Error(err)
				}
				w.release(l)
			})
		})
	}
}

func TestHeartbeatTimeoutLeavesTimeForRetry(t *testing.T) {
	for _, d := range []time.Duration{time.Second, 3 * time.Second, lease, 24 * time.Hour} {
		inWorld(t, func(w *world) {
			w.survivesTimeout(d, func(*lockkit.Lease) {}) // the heartbeat sends the renewal
		})
	}
}

func TestRenewTimeoutLeavesTimeForRetry(t *testing.T) {
	for _, d := range []time.Duration{time.Second, 3 * time.Second, 7 * time.Second, lease} {
		inWorld(t, func(w *world) {
			w.survivesTimeout(d, func(l *lockkit.Lease) {
				if err := l.Renew(w.t.Context()); err == nil || errors.Is(err, lockkit.ErrLeaseLost) {
					w.t.Errorf("lease of %s: Renew without a response returned %v, want an error that does not end the lease", d, err)
				}
			})
		})
	}
}

// survivesTimeout checks that a lease survives a renewal that gets no response.
func (w *world) survivesTimeout(d time.Duration, renew func(*lockkit.Lease)) {
	w.t.Helper()
	l, err := w.process().Acquire(w.t.Context(), name, d)
	if err != nil {
		w.t.Fatal(err)
	}
	w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultBlackHole})
	renew(l)
	time.Sleep(2 * d)
	if err := l.Err(); err != nil {
		w.t.Errorf("lease of %s: %v", d, err)
	}
	w.release(l)
}

func TestFailedConditionWithoutItem(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		plain := w.processWithoutItems()
		w.putItem(heldItem("dead", "v", "7"))
		w.db.ResetRequests()
		l := w.acquire(plain)
		if got := w.counts(); got.rejected != 1 || got.writes != 1 {
			t.Errorf("took over with %+v, want 1 rejected and 1 successful write", got)
		}
		w.release(l)
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		l = w.acquire(plain)
		w.putItem(heldItem("other", "v", "99"))
		if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("Renew returned %v, want ErrLeaseLost", err)
		}
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		l = w.acquire(plain)
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		err := l.Renew(t.Context())
		if ended, ok := errors.AsType[*lockkit.EndedError](err); !ok || ended.Reason != lockkit.ReasonDeleted {
			t.Errorf("Renew returned %v, want deleted", err)
		}
	})
}

func TestLeasesRenewIndependently(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		w.release(w.acquire(locks))
		l := w.acquire(locks)
		ctx, cancel := context.WithTimeout(t.Context(), 3*lease)
		defer cancel()
		if _, err := w.process().Acquire(ctx, name, lease); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the contender got %v, want to wait until its deadline", err)
		}
		w.release(l)
	})
}

func TestRenewAfterLeaseEnds(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			stop := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultFailBefore, Count: -1})
			time.Sleep(lease)
			stop()
			if deleted {
				_ = w.db.Delete(table, key())
			}
			if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) {
				t.Errorf("Renew returned %v, want ErrLeaseLost", err)
			}
			if deleted && w.item() != nil {
				t.Error("the deleted item is back")
			}
		})
	}
}

func TestRenewReturnsOtherErrors(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultThrottle})
		if err := l.Renew(t.Context()); err == nil || errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("got %v, want the throttling", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := l.Renew(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the ctx error", err)
		}
		time.Sleep(2*lease + time.Second)
		if err := l.Err(); err != nil {
			t.Error(err)
		}
		w.release(l)
	})
}

func TestLeaseContext(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		parent, stop := context.WithCancel(t.Context())
		child, cancel := l.Context(parent)
		stop()
		if <-child.Done(); l.Err() != nil || !errors.Is(context.Cause(child), context.Canceled) {
			t.Errorf("after canceling the parent: cause %v, lease %v; want context.Canceled and a live lease", context.Cause(child), l.Err())
		}
		cancel()
		cancel()
		open, cancelOpen := l.Context(t.Context())
		cancelOpen()
		<-open.Done()
		w.release(l)
	})
}

func TestIdleLeaseHasNoGoroutine(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		before := trial.Goroutines()
		var leases []*lockkit.Lease
		for i := range 100 {
			l, err := locks.Acquire(t.Context(), "lock-"+string(rune('a'+i%26))+string(rune('a'+i/26)), lease)
			if err != nil {
				t.Fatal(err)
			}
			leases = append(leases, l)
		}
		synctest.Wait()
		if after := trial.Goroutines(); after > before {
			t.Errorf("got %d goroutines with 100 leases, want at most %d", after, before)
		}
		for _, l := range leases {
			w.release(l)
		}
	})
}

func TestParallelUse(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelay, Wait: 7 * time.Millisecond, Count: -1})
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				for range 20 {
					ctx, cancel := l.Context(t.Context())
					_ = l.Err()
					_ = l.Token()
					_ = l.Renew(ctx)
					_ = l.ConditionCheck()
					cancel()
				}
			})
		}
		all.Go(func() { time.Sleep(700 * time.Millisecond); _ = l.Release(t.Context()) })
		all.Wait()
		<-l.Done()
		if st, _ := w.process().State(t.Context(), name); st.Held {
			t.Error("still held")
		}
	})
}
