package locktest_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// closed waits until all goroutines are blocked, then reports whether c is closed.
func closed(c <-chan struct{}) bool {
	synctest.Wait()
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// The channel from WaitForRefusal is closed whether a write or a read finds the lock held. A later
// call returns a new channel, which stays open until the lock is found held again.
func TestWaitForRefusal(t *testing.T) {
	onLocks(t, func(w *locksWorld) {
		w.holder("another-pod")
		watcher := locktest.NewWatcher(w.client)
		locks := w.process(watcher)
		other := watcher.WaitForRefusal("another-lock")

		// The first attempt is a write. The second is a read, because the LockTable remembers that
		// the lock is held.
		for range 2 {
			rejected := watcher.WaitForRefusal(lockName)
			if closed(rejected) {
				w.t.Fatal("channel closed before any attempt")
			}
			if _, err := locks.TryAcquire(w.t.Context(), lockName, lease); !errors.Is(err, lockkit.ErrHeld) {
				w.t.Fatal(err)
			}
			if !closed(rejected) {
				w.t.Error("channel still open after a rejected TryAcquire")
			}
		}
		// While RunAsLeader waits for the lock, each of its polls closes all open WaitForRefusal
		// channels.
		ctx, cancel := context.WithCancel(w.t.Context())
		defer cancel()
		done := make(chan error, 1)
		go func() {
			done <- locks.RunAsLeader(ctx, lockName, lease, func(context.Context) error { return nil })
		}()
		for range 2 {
			one, two := watcher.WaitForRefusal(lockName), watcher.WaitForRefusal(lockName)
			<-one
			<-two
		}
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			w.t.Error(err)
		}
		if closed(other) {
			w.t.Error("the channel for another lock was closed")
		}
	})
}

// If DynamoDB rejects an acquire without returning the item, lockkit reads the item. That read
// must close the WaitForRefusal channel.
func TestWaitForRefusalWithoutReturnedItem(t *testing.T) {
	onLocks(t, func(w *locksWorld) {
		w.holder("")
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: "ConditionalCheckFailedException"})
		watcher := locktest.NewWatcher(w.client)
		rejected := watcher.WaitForRefusal(lockName)
		_, _ = w.process(watcher).TryAcquire(w.t.Context(), lockName, lease)
		if !closed(rejected) {
			w.t.Error("not closed")
		}
	})
}

// Successful acquisitions leave the WaitForRefusal channel open, even if they needed a retry.
// Renewals and releases also leave it open, even if they fail.
func TestWaitForRefusalIgnoresOtherRequests(t *testing.T) {
	onLocks(t, func(w *locksWorld) {
		watcher := locktest.NewWatcher(w.client)
		locks := w.process(watcher)
		rejected := watcher.WaitForRefusal(lockName)
		l := w.acquire(locks)
		time.Sleep(lease)
		if err := l.Release(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
		// The response is lost, so the retry finds the item from the first attempt. The second
		// case omits the item from the error, which forces a read.
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
		l = w.acquire(locks)
		_ = l.Release(w.t.Context())
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: "ConditionalCheckFailedException"})
		l = w.acquire(locks)
		if closed(rejected) {
			w.t.Fatal("channel closed without a rejected attempt")
		}
		w.holder("another-pod")
		wantReason(w.t, l.Renew(w.t.Context()), lockkit.ReasonTakenOver)
		if err := l.Release(w.t.Context()); err == nil {
			w.t.Error("released")
		}
		if closed(rejected) {
			w.t.Error("closed by a renewal or a release")
		}
	})
}

// One process may hold a lock and contend for it too.
func TestWaitForRefusalInSameProcess(t *testing.T) {
	onLocks(t, func(w *locksWorld) {
		watcher := locktest.NewWatcher(w.client)
		locks := w.process(watcher)
		l := w.acquire(locks)
		for range 2 {
			rejected := watcher.WaitForRefusal(lockName)
			_, _ = locks.TryAcquire(w.t.Context(), lockName, lease)
			if !closed(rejected) {
				w.t.Error("not closed")
			}
		}
		_ = l.Release(w.t.Context())
	})
}
