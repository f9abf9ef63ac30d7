package lockkit_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestGiveUpWhenAlive(t *testing.T) {
	for _, c := range []struct {
		name       string
		timestamps bool
		reads      int
	}{{"with timestamps", true, 1}, {"without", false, 2}} {
		t.Run(c.name, func(t *testing.T) {
			for phase := range 20 {
				if !c.timestamps && phase%4 != 0 {
					continue // test fewer phases, because the case without timestamps is slow
				}
				inWorld(t, func(w *world) {
					t := w.t
					l := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
					defer w.release(l)
					if !c.timestamps {
						stop := w.dropTimestamps()
						defer stop()
					}
					time.Sleep(lease + time.Duration(phase)*lease/60 + time.Millisecond)
					w.db.ResetRequests()
					var err error
					waited := elapsed(func() {
						_, err = w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpWhenAlive(), lockkit.PollAtRenewals())
					})
					held, ok := errors.AsType[*lockkit.HeldError](err)
					if !ok || !held.Alive || held.Holder != "pod-1" || held.Token != l.Token() || held.Lease != lease {
						t.Fatalf("got %v (%+v), want a live holder", err, held)
					}
					got, limit := w.counts(), 0.40
					if !c.timestamps {
						limit = 0.70
					}
					if got.rejected != 1 || got.reads > c.reads || got.reads < 1 {
						t.Errorf("phase %d: %+v, want 1 rejected write and at most %d reads", phase, got, c.reads)
					}
					if part := float64(waited) / float64(lease); part > limit {
						t.Errorf("phase %d: waited %.2f of the lease, want at most %.2f", phase, part, limit)
					}
				})
			}
		})
	}
}

// dropTimestamps continually removes the item's timestamp, to imitate a client that writes none.
func (w *world) dropTimestamps() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	wait := background(func() {
		for ctx.Err() == nil {
			item := w.item()
			if _, ok := item["at"]; ok {
				delete(item, "at")
				w.putItem(item)
			}
			select {
			case <-ctx.Done():
			case <-time.After(5 * time.Millisecond):
			}
		}
	})
	return func() { cancel(); wait() }
}

func TestGiveUpOnSchedule(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.Sleep(time.Second)
		w.db.ResetRequests()
		var err error
		waited := elapsed(func() {
			_, err = w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule())
		})
		if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive || waited != 0 || w.counts() != (counts{rejected: 1}) {
			t.Errorf("got %v after %s with %+v, want a live holder immediately with 1 rejected write", err, waited, w.counts())
		}
		w.release(l)

		// GiveUpOnSchedule treats a dead holder as alive while its last write is less than half a
		// lease old. Once the write is older, the contender waits and takes over.
		dead := w.acquire(w.process())
		w.crash(dead)
		time.Sleep(lease / 4)
		if _, err := w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule()); !errors.Is(err, lockkit.ErrHeld) {
			t.Errorf("got %v, want held", err)
		}
		time.Sleep(lease / 3)
		next, err := w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule())
		if err != nil {
			t.Fatal(err)
		}
		w.release(next)
		<-dead.Done()
	})
}

func TestOnHeldRunsOnEachPoll(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
		defer w.release(l)
		time.Sleep(time.Second)
		w.db.ResetRequests()
		var seen []lockhook.Sighting
		_, err := w.process().Acquire(t.Context(), name, lease, lockhook.OnHeld(func(ctx context.Context, s lockhook.Sighting) bool {
			if ctx.Err() != nil {
				t.Error("the callback's context is canceled")
			}
			seen = append(seen, s)
			time.Sleep(time.Second) // simulates a request
			return len(seen) == 3
		}))
		if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive || held.Token != l.Token() {
			t.Fatalf("got %v, want held by a live holder", err)
		}
		if got := w.counts(); got.rejected != 1 || got.reads != 2 || len(seen) != 3 {
			t.Errorf("%+v with %d calls, want one call for the rejected write and for each of two reads", got, len(seen))
		}
		for i, s := range seen {
			if s.Owner != l.Owner() || s.Holder != "pod-1" || s.Token != l.Token() || s.Lease != lease || s.Item[lockitem.AttrOwner] == nil || s.Alive != (i > 0) || !s.OnSchedule {
				t.Errorf("poll %d: got %+v, want pod-1's lease, on schedule, and alive after the first poll", i, s)
			}
		}
	})
}

// A slow callback must not shorten the wait for a takeover.
func TestOnHeldPreservesTakeoverTime(t *testing.T) {
	for _, pause := range []time.Duration{0, lease / 2, 2 * lease} {
		inWorld(t, func(w *world) {
			t := w.t
			dead := w.acquire(w.process())
			w.crash(dead)
			polls := 0
			var next *lockkit.Lease
			waited := elapsed(func() {
				var err error
				next, err = w.process().Acquire(t.Context(), name, lease, lockhook.OnHeld(func(_ context.Context, s lockhook.Sighting) bool {
					if s.Alive {
						t.Error("a dead holder is reported as alive")
					}
					if polls++; polls == 1 {
						time.Sleep(pause)
					}
					return false
				}))
				if err != nil {
					t.Fatal(err)
				}
			})
			if want := max(pause, lease); waited < want || waited > want+lease/10 {
				t.Errorf("took over after %s, want %s", waited, want)
			}
			w.release(next)
			<-dead.Done()
		})
	}
}

func TestCanceledAcquireLeavesLockFree(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: time.Second})
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(10*time.Millisecond, cancel)
		var err error
		if d := elapsed(func() { _, err = w.process().Acquire(ctx, name, lease) }); d > 110*time.Millisecond || !errors.Is(err, context.Canceled) {
			t.Errorf("returned %v after %s, want context.Canceled within 110ms", err, d)
		}
		if st, _ := w.process().State(t.Context(), name); st.Held || !st.Exists {
			t.Errorf("the lock is %+v, want free", st)
		}
		if err := ctx.Err(); err == nil {
			t.Error("not cancelled")
		}
		before := len(w.db.Requests())
		if _, err := w.process().TryAcquire(ctx, name, lease); !errors.Is(err, context.Canceled) || len(w.db.Requests()) != before {
			t.Errorf("TryAcquire with a canceled context: got %v, want context.Canceled without a request", err)
		}
	})
}
