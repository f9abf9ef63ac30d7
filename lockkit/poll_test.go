package lockkit_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// contend acquires and releases the lock.
type contend func(*world, *lockkit.LockTable)

func callAcquire(w *world, locks *lockkit.LockTable) { w.release(w.acquire(locks)) }

func callRunAsLeader(w *world, locks *lockkit.LockTable) {
	if err := locks.RunAsLeader(w.t.Context(), name, lease, func(context.Context) error { return nil }); err != nil {
		w.t.Fatal(err)
	}
}

// waitForRelease returns the wait and the reads of a process whose lock is held for the given time.
func waitForRelease(t *testing.T, hold time.Duration, call contend, opts ...lockkit.Option) (waited time.Duration, reads int) {
	t.Helper()
	inWorld(t, func(w *world) {
		holder := w.acquire(w.process())
		defer background(func() {
			time.Sleep(hold)
			w.release(holder)
		})()

		waiter := w.process(opts...)
		lockkit.SetRandom(waiter, func() float64 { return 0.5 })
		waited = elapsed(func() { call(w, waiter) })
		reads = w.counts().reads
	})
	return waited, reads
}

func TestElectionPollsAdaptivelyOnlyOnRequest(t *testing.T) {
	if _, reads := waitForRelease(t, time.Second, callRunAsLeader); reads != 1 {
		t.Errorf("got %d reads by default, want 1", reads)
	}

	_, want := waitForRelease(t, time.Second, callAcquire)
	if _, reads := waitForRelease(t, time.Second, callRunAsLeader, lockkit.WithAdaptivePolling()); reads != want {
		t.Errorf("got %d reads with the option, want the %d of Acquire", reads, want)
	}
}

func TestAdaptivePollingWaitsInProportionToHold(t *testing.T) {
	for _, hold := range []time.Duration{30 * time.Millisecond, time.Second, 12 * time.Second} {
		waited, _ := waitForRelease(t, hold, callAcquire)
		if limit := hold + hold/4 + 20*time.Millisecond; waited > limit {
			t.Errorf("waited %s for a hold of %s, want at most %s", waited, hold, limit)
		}
	}
}

func TestAdaptivePollingSlowsToElectionSchedule(t *testing.T) {
	for _, hold := range []time.Duration{185 * time.Second, 905 * time.Second} {
		_, usual := waitForRelease(t, hold, callRunAsLeader)
		_, adaptive := waitForRelease(t, hold, callAcquire)
		if added := adaptive - usual; added > 60 {
			t.Errorf("got %d more reads in %s, want at most 60", added, hold)
		}
	}
}

func TestPollIntervalOverridesAdaptivePolling(t *testing.T) {
	fixed, adaptive := lockkit.WithPollInterval(time.Second), lockkit.WithAdaptivePolling()
	const want = 7 // every 750 ms

	for order, opts := range map[string][]lockkit.Option{"alone": {fixed}, "first": {fixed, adaptive}, "last": {adaptive, fixed}} {
		if _, got := waitForRelease(t, 5*time.Second, callAcquire, opts...); got != want {
			t.Errorf("interval %s: got %d reads, want %d", order, got, want)
		}
	}
}

func TestAdaptivePollingKeepsTakeoverTime(t *testing.T) {
	takeover := func(renewals int, call contend) (sinceRenewal time.Duration) {
		inWorld(t, func(w *world) {
			holder := w.acquire(w.process())
			lastRenewal := time.Now().Add(time.Duration(renewals) * lease / 3)
			time.AfterFunc(time.Until(lastRenewal)+time.Second, func() { w.crash(holder) })
			time.Sleep(2 * time.Second)

			waiter := w.process()
			lockkit.SetRandom(waiter, func() float64 { return 0.5 })
			call(w, waiter)
			sinceRenewal = time.Since(lastRenewal)
		})
		return sinceRenewal
	}

	for renewals := range 10 {
		usual, got := takeover(renewals, callRunAsLeader), takeover(renewals, callAcquire)
		if got < lease || got > usual {
			t.Errorf("after %d renewals: took over after %s, want between %s and %s", renewals, got, lease, usual)
		}
	}
}

// The deadline comes before the first planned poll, so only an extra poll can see the release.
func TestAdaptivePollingContinuesAfterThrottledPolls(t *testing.T) {
	inWorld(t, func(w *world) {
		holder := w.acquire(w.process())
		time.AfterFunc(300*time.Millisecond, func() { w.release(holder) })
		w.db.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultThrottle, Count: 12})

		sightings := 0
		countSightings := lockhook.OnHeld(func(context.Context, lockhook.Sighting) bool {
			sightings++
			return false
		})
		ctx, cancel := context.WithTimeout(w.t.Context(), 3*time.Second)
		defer cancel()
		l, err := w.process(lockkit.WithAdaptivePolling()).Acquire(ctx, name, lease, countSightings)
		if err != nil {
			w.t.Fatal(err)
		}
		w.release(l)

		if sightings != 1 {
			t.Errorf("got %d sightings, want 1, because a failed poll sees no holder", sightings)
		}
	})
}

func TestAdaptivePollingReportsFailedReads(t *testing.T) {
	for _, c := range []struct {
		code             string
		deadline, within time.Duration
	}{
		{code: "ThrottlingException", deadline: time.Hour, within: lease/3 + time.Second},
		{code: "ThrottlingException", deadline: 3 * time.Second, within: 3 * time.Second},
		{code: "AccessDeniedException", deadline: time.Hour, within: 30 * time.Millisecond},
	} {
		inWorld(t, func(w *world) {
			defer w.release(w.acquire(w.process()))
			w.db.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultError, Code: c.code, Count: -1})
			ctx, cancel := context.WithTimeout(w.t.Context(), c.deadline)
			defer cancel()

			began := time.Now()
			_, err := w.process().Acquire(ctx, name, lease)
			if !awserr.HasCode(err, c.code) {
				t.Errorf("%+v: got %v", c, err)
			}
			if waited := time.Since(began); waited > c.within {
				t.Errorf("%+v: waited %s", c, waited)
			}
		})
	}
}
