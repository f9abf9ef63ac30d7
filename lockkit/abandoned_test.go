package lockkit_test

import (
	"errors"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// wantTry checks that TryAcquire returns want without waiting, and no other sentinel. It releases an acquired lock.
func (w *world) wantTry(locks *lockkit.LockTable, want error) {
	w.t.Helper()
	began := time.Now()
	l, err := locks.TryAcquire(w.t.Context(), name, lease)
	if waited := time.Since(began); waited != 0 {
		w.t.Errorf("TryAcquire waited %s", waited)
	}

	if err == nil {
		w.release(l)
	}
	if !errors.Is(err, want) {
		w.t.Errorf("got %v, want %v", err, want)
	}
	if errors.Is(err, lockkit.ErrHeld) && errors.Is(err, lockkit.ErrAbandoned) {
		w.t.Errorf("the error matches both sentinels: %v", err)
	}
}

// renewWithClock writes a new record version, as a holder whose clock is behind by lag.
func (w *world) renewWithClock(owner string, lag time.Duration) {
	w.t.Helper()
	item := heldItem(owner, time.Now().String(), "7")
	item[lockitem.AttrAt] = timestamp(owner, time.Now().Add(-lag).UnixMilli())
	w.putItem(item)
}

func TestTryAcquireReportsAbandonedLockToEveryNewProcess(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crashedAgo(lease + 10*time.Minute)
		w.wantTry(w.process(), lockkit.ErrHeld)

		time.Sleep(time.Second)
		for range 3 {
			w.wantTry(w.process(), lockkit.ErrAbandoned)
			time.Sleep(24 * time.Hour)
		}
		w.wantTry(w.process(clockExpiry), nil)
	})
}

func TestAbandonedErrorIsTransientAndNamesRemedy(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crashedAgo(time.Hour)

		_, err := w.process().TryAcquire(w.t.Context(), name, lease)
		if !lockkit.IsTransient(err) {
			w.t.Fatalf("not transient: %v", err)
		}
		for _, want := range []string{name, "1h0m0s ago", "WithClockExpiry", "after " + lease.String()} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("the error lacks %q: %v", want, err)
			}
		}
		if got, want := w.counts(), (counts{rejected: 1}); got != want {
			t.Errorf("sent %+v, want %+v", got, want)
		}
	})
}

func TestTryAcquireRepeatsAbandonedUntilTakeover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crashedAgo(time.Hour)
		locks := w.process()

		for range lease / time.Second {
			var callers sync.WaitGroup
			for range 3 {
				callers.Go(func() { w.wantTry(locks, lockkit.ErrAbandoned) })
			}
			callers.Wait()
			time.Sleep(time.Second)
		}
		w.wantTry(locks, nil)

		defer w.release(w.acquire(w.process()))
		w.wantTry(locks, lockkit.ErrHeld)
	})
}

func TestTryAcquireReportsHeldAfterAnotherProcessTakesOver(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crashedAgo(time.Hour)
		locks := w.process()
		w.wantTry(locks, lockkit.ErrAbandoned)

		defer w.release(w.acquire(w.process(clockExpiry)))
		w.wantTry(locks, lockkit.ErrHeld)
	})
}

func TestTryAcquireNeverReplacesLiveHolderWithSlowClock(t *testing.T) {
	inWorld(t, func(w *world) {
		locks := w.process()
		w.renewWithClock("slow", time.Hour)
		w.wantTry(locks, lockkit.ErrAbandoned)

		for _, pause := range []time.Duration{lease / 3, lease / 3, 24 * time.Hour, 24 * time.Hour} {
			time.Sleep(pause)
			w.renewWithClock("slow", time.Hour)
			w.wantTry(locks, lockkit.ErrHeld)
			w.wantTry(locks, lockkit.ErrHeld)
		}
	})
}

func TestTryAcquirePollerTakesOverWithoutAbandoned(t *testing.T) {
	inWorld(t, func(w *world) {
		locks := w.process(lockkit.WithTakeoverDelay(20 * time.Minute))
		w.crashedAgo(time.Second)

		for range 5 {
			w.wantTry(locks, lockkit.ErrHeld)
			time.Sleep(5 * time.Minute)
		}
		w.wantTry(locks, nil)
	})
}

// A daily caller must not skip a day's work only because it saw the holder alive on the day before.
func TestTryAcquireReportsLockAbandonedSinceLastCall(t *testing.T) {
	inWorld(t, func(w *world) {
		locks := w.process()
		holder := w.acquire(w.process())
		w.wantTry(locks, lockkit.ErrHeld)

		time.Sleep(lease)
		w.crash(holder)
		time.Sleep(24 * time.Hour)
		w.wantTry(locks, lockkit.ErrAbandoned)
	})
}

func TestTryAcquireWithinClockExpirySkewReportsHeld(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crashedAgo(time.Hour)
		w.wantTry(w.process(lockkit.WithClockExpiry(2*time.Hour)), lockkit.ErrHeld)
	})
}

func TestTryAcquireReportsHeldWithoutUsableTimestamp(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, at := range []types.AttributeValue{
			nil, timestamp("earlier", 1), timestamp("other", int64(math.MaxInt64/time.Millisecond)), timestamp("other", -1),
		} {
			item := heldItem("other", "v1", "7")
			if at != nil {
				item[lockitem.AttrAt] = at
			}
			w.putItem(item)
			w.wantTry(w.process(), lockkit.ErrHeld)
		}
	})
}
