package lockkit_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// pastDeadlineContext is a context whose deadline has passed but whose timer has not fired, as after a
// process freeze.
type pastDeadlineContext struct{ context.Context }

func (pastDeadlineContext) Deadline() (time.Time, bool) { return time.Now().Add(-time.Minute), true }

func TestRelease(t *testing.T) {
	t.Run("twice, and from many goroutines", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.ResetRequests()
			var all sync.WaitGroup
			for range 20 {
				all.Go(func() {
					if err := l.Release(t.Context()); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
			if got := w.counts(); got != (counts{writes: 1}) {
				t.Errorf("%+v, want 1 write", got)
			}
		})
	})
	t.Run("expired lease", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			stop := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultFailBefore, Count: -1})
			<-l.Done()
			stop()
			w.release(l)
			if st, _ := w.process().State(t.Context(), name); st.Held {
				t.Error("still held")
			}
		})
	})
	t.Run("no response", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			stop := w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1})
			var err error
			if d := elapsed(func() { err = l.Release(t.Context()) }); err == nil || d > 5*time.Second {
				t.Errorf("returned %v after %s, want an error within 5 s", err, d)
			}
			if !errors.Is(l.Err(), lockkit.ErrReleased) {
				t.Errorf("Err is %v, want ErrReleased", l.Err())
			}
			stop()
			w.release(l) // a later call retries
			if st, _ := w.process().State(t.Context(), name); st.Held {
				t.Error("still held")
			}
		})
	})
	t.Run("retry after a lost response", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			stop := w.db.Inject(locktest.Fault{Kind: locktest.FaultDropAnswer, Wait: 5 * time.Second, Count: -1})
			if err := l.Release(t.Context()); err == nil {
				t.Fatal("got nil, want an error for the lost response")
			}
			stop()
			next := w.acquire(w.process())
			w.release(l) // the higher token proves that the first release succeeded
			w.release(next)
		})
	})
	t.Run("honors a future deadline", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1})
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if d := elapsed(func() { _ = l.Release(ctx) }); d > time.Second {
				t.Errorf("took %s, want at most 1s", d)
			}
		})
	})
	t.Run("ignores a past deadline", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			if err := l.Release(pastDeadlineContext{t.Context()}); err != nil {
				t.Error(err)
			}
		})
	})
	t.Run("with queued heartbeats", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l, err := w.process().Acquire(t.Context(), name, 3*time.Second)
			if err != nil {
				t.Fatal(err)
			}
			// Responses take more than a third of the lease, so two heartbeats become due while the
			// explicit renewals are in flight.
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 1100 * time.Millisecond})
			renewal := func(r locktest.FaultRequest) bool { return bytes.Contains(r.Body, []byte(`":lkv"`)) }
			w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1, Match: renewal})
			for range 2 {
				go func() { _ = l.Renew(t.Context()) }()
				time.Sleep(10 * time.Millisecond)
			}
			time.Sleep(1200 * time.Millisecond)
			w.db.ResetRequests()
			if d := elapsed(func() { w.release(l) }); d > time.Second {
				t.Errorf("waited %s, want to wait only for the call in flight", d)
			}
			if got := w.counts(); got != (counts{writes: 1}) {
				t.Errorf("%+v, want the release and no renewal before it", got)
			}
		})
	})
	t.Run("while a renewal hangs", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultBlackHole})
			time.Sleep(lease/3 + time.Millisecond)
			if d := elapsed(func() { w.release(l) }); d > 100*time.Millisecond {
				t.Errorf("waited %s for the renewal, want at most 100ms", d)
			}
		})
	})
}

func TestManyLostLeasesLeaveNoGoroutine(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		synctest.Wait()
		before := trial.Goroutines()
		for i := range 500 {
			l := w.acquire(locks)
			ctx, cancel := l.Context(t.Context())
			slow := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelay, Wait: 2 * lease / 3, Count: -1})
			switch i % 3 {
			case 0: // the lease is lost, and the release fails
				<-ctx.Done()
				if err := l.Release(t.Context()); err == nil {
					t.Fatalf("cycle %d: got nil, want an error for the lost response", i)
				}
				slow()
			case 1: // the lease is lost, and the release succeeds
				<-ctx.Done()
				slow()
				w.release(l)
			case 2: // the lease is released while a heartbeat hangs
				time.Sleep(lease/2 + time.Duration(i)*time.Millisecond)
				slow()
				w.release(l)
			}
			if i%2 == 0 {
				cancel() // optional: the context is also freed when the lease ends
			}
			_ = cancel
		}
		time.Sleep(lease) // let abandoned requests finish
		synctest.Wait()
		if after := trial.Goroutines(); after > before {
			t.Errorf("got %d goroutines, want at most %d", after, before)
		}
	})
}

// A failed release does not affect other locks. Only the failed release is resent.
func TestReleasesAreIndependent(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		var leases []*lockkit.Lease
		for i := range 3 {
			l, err := locks.Acquire(t.Context(), fmt.Sprint("lock ", i+1), lease)
			if err != nil {
				t.Fatal(err)
			}
			leases = append(leases, l)
		}
		stop := w.db.Inject(locktest.Fault{
			Operation: "UpdateItem", Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1,
			Match: func(r locktest.FaultRequest) bool { return sentBy(r, leases[1]) },
		})
		releaseAll := func() error {
			var errs []error
			for _, l := range leases {
				errs = append(errs, l.Release(t.Context()))
			}
			return errors.Join(errs...)
		}
		if err := releaseAll(); err == nil || !strings.Contains(err.Error(), `"lock 2"`) || strings.Contains(err.Error(), `"lock 1"`) || strings.Contains(err.Error(), `"lock 3"`) {
			t.Errorf("released with %v, want an error about lock 2 alone", err)
		}
		for i, l := range leases {
			if st, err := locks.State(t.Context(), l.Name()); err != nil || st.Held != (i == 1) {
				t.Errorf("%s is %+v, %v; want only lock 2 to be held", l.Name(), st, err)
			}
			if !errors.Is(l.Err(), lockkit.ErrReleased) {
				t.Errorf("the lease on %s is %v, want ErrReleased", l.Name(), l.Err())
			}
		}
		stop()
		w.db.ResetRequests()
		for range 2 { // the failed release is resent only once
			if err := releaseAll(); err != nil {
				t.Error(err)
			}
		}
		if got := w.counts(); got != (counts{writes: 1}) {
			t.Errorf("further releases took %+v, want one write", got)
		}
	})
}

// This test calls all lease methods concurrently with the heartbeat. Run it with the race
// detector.
func TestLeaseConcurrentUse(t *testing.T) {
	slow.SkipIfShort(t)
	firstSeed := seed.First(t)
	for round := range 20 {
		inWorld(t, func(w *world) {
			t := w.t
			rng := rand.New(rand.NewPCG(firstSeed, uint64(round)))
			l, err := w.process().Acquire(t.Context(), name, lockkit.MinLease)
			if err != nil {
				t.Fatal(err)
			}
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultThrottle, Skip: 2, Count: 1})
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 7 * time.Millisecond, Count: -1})
			w.db.ResetRequests()
			var all sync.WaitGroup
			for range 4 {
				all.Go(func() {
					for l.Err() == nil {
						ctx, cancel := l.Context(t.Context())
						_, _ = l.Token(), l.Owner()
						_, _ = l.Takeover()
						_ = l.ConditionCheck()
						select {
						case <-l.Done():
						case <-ctx.Done():
						case <-time.After(3 * time.Millisecond):
						}
						cancel()
					}
				})
			}
			// Two goroutines call Renew, with pauses long enough that the heartbeat also renews.
			for range 2 {
				pause := time.Duration(300+rng.IntN(500)) * time.Millisecond
				all.Go(func() {
					for l.Err() == nil {
						time.Sleep(pause)
						_ = l.Renew(t.Context())
					}
				})
			}
			all.Go(func() { _ = l.Transact(t.Context(), increment()) })
			time.Sleep(2*time.Second + time.Duration(rng.IntN(1000))*time.Millisecond)
			if err := l.Err(); err != nil {
				t.Error(err)
			}
			if n := len(w.db.Requests()); n < 6 {
				t.Errorf("%d requests: the heartbeat did not run", n)
			}
			for range 3 {
				all.Go(func() { w.releaseNonFatal(l) })
			}
			all.Wait()
			if st, err := w.process().State(context.WithoutCancel(t.Context()), name); err != nil || st.Held || st.Token != l.Token() {
				t.Errorf("the lock is left as %+v, %v; want a free lock with the same token", st, err)
			}
		})
	}
}

// releaseNonFatal is like release, but is safe to call from any goroutine.
func (w *world) releaseNonFatal(l *lockkit.Lease) {
	if err := l.Release(w.t.Context()); err != nil {
		w.t.Error(err)
	}
}

func TestReleaseTimesOutAfterUnexplainedRejection(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		w.db.Inject(locktest.Fault{Operation: "GetItem", Count: -1, Kind: locktest.FaultBlackHole})
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if took := elapsed(func() { _ = l.Release(ctx) }); took > 3*time.Second {
			t.Errorf("Release took %s with a 3s deadline", took)
		}
	})
}
