//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/lockkit"
)

// atRenewals selects the polling schedule of elections and job runs.
var atRenewals = lockhook.OnHeld(func(context.Context, lockhook.Sighting) bool { return false })

// TestShortWaits measures the wait for a lock that each caller holds for 30 ms, without any option.
func TestShortWaits(t *testing.T) {
	for _, lease := range transactionLeases {
		var second time.Duration
		for i := range scaled[uint64](100, 3) {
			second = max(second, callerWaits(t, *seed+i, lease, 2, 0)[1])
		}
		report(t, row{
			goalPolling, fmt.Sprintf("second of two callers, %s", lease), "max < 100ms",
			fmt.Sprintf("max %s (at renewals: %s)", second, callerWaits(t, *seed, lease, 2, 0, atRenewals)[1]), check(second < 100*time.Millisecond),
		})

		callers := scaled(3000, 10)
		p99 := func(opts ...lockkit.AcquireOption) time.Duration {
			return callerWaits(t, *seed, lease, callers, 100*time.Millisecond, opts...)[callers*99/100]
		}
		got := p99()
		report(t, row{
			goalPolling, fmt.Sprintf("ten callers a second, %s", lease), "p99 < 400ms",
			fmt.Sprintf("p99 %s (at renewals: %s)", got, p99(atRenewals)), check(got < 400*time.Millisecond),
		})
	}
}

// TestBusyLock measures the longest wait for a lock that keeps changing hands.
func TestBusyLock(t *testing.T) {
	for _, load := range []struct {
		what       string
		callers    int
		gap, limit time.Duration
	}{
		{what: "last of 100 simultaneous callers", callers: 100, limit: 4900 * time.Millisecond},
		{what: "longest wait at 23 callers a second", callers: 1000, gap: time.Second / 23, limit: 20 * time.Second},
	} {
		const maxRequests = 35
		callers := scaled(load.callers, 10)
		var longest []time.Duration
		var requests []int
		for i := range scaled[uint64](9, 1) {
			waits, sent := runCallers(t, *seed+i, 10*time.Second, callers, load.gap)
			longest = append(longest, slices.Max(waits))
			requests = append(requests, sent)
		}

		slices.Sort(longest)
		slices.Sort(requests)
		wait := longest[len(longest)/2]
		perCaller := float64(requests[len(requests)/2]) / float64(callers)
		report(t, row{
			goalPolling, load.what, fmt.Sprintf("median ≤ %s, with ≤ %d requests per caller", load.limit, maxRequests),
			fmt.Sprintf("%s, with %.1f requests", wait, perCaller), check(wait <= load.limit && perCaller <= maxRequests),
		})
	}
}

// callerWaits returns the sorted waits of callers that arrive at random, with the given average gap.
func callerWaits(t *testing.T, seed uint64, lease time.Duration, callers int, gap time.Duration, opts ...lockkit.AcquireOption) []time.Duration {
	t.Helper()
	waits, _ := runCallers(t, seed, lease, callers, gap, opts...)
	return waits
}

// runCallers is like callerWaits, but also counts the requests of all callers.
func runCallers(t *testing.T, seed uint64, lease time.Duration, callers int, gap time.Duration, opts ...lockkit.AcquireOption) (waits []time.Duration, requests int) {
	t.Helper()
	waits = make([]time.Duration, callers)
	synctest.Test(t, func(t *testing.T) {
		m := conflicts.New(t, 0, seed)
		m.DB.ResetRequests()
		arrivals := rand.New(rand.NewPCG(seed, 1))

		var running sync.WaitGroup
		for i := range waits {
			time.Sleep(time.Duration(arrivals.ExpFloat64() * float64(gap)))
			locks := m.Process()
			running.Go(func() {
				began := time.Now()
				l, err := locks.Acquire(t.Context(), lockName, lease, opts...)
				if err != nil {
					t.Error(err)
					return
				}
				waits[i] = time.Since(began).Round(time.Millisecond)

				time.Sleep(30 * time.Millisecond)
				if err := l.Release(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
		requests = len(m.DB.Requests())
	})

	slices.Sort(waits)
	return waits, requests
}

// TestShortWaitReads counts the reads of a process whose lock is released after one second.
func TestShortWaitReads(t *testing.T) {
	reads := func(opts ...lockkit.AcquireOption) int {
		waiter := &process{}
		withLatency(t, conflicts.RoundTrip/2, conflicts.RoundTrip*3/2, func(w *world) {
			holder := w.acquire(w.locks(&process{}), lockName, 30*time.Second)
			time.AfterFunc(time.Second, func() { w.release(holder) })
			w.release(w.acquire(w.locks(waiter), lockName, 30*time.Second, opts...))
		})
		return waiter.since(time.Time{}).reads
	}

	result := fmt.Sprintf("%d (at renewals: %d)", reads(), reads(atRenewals))
	report(t, row{goalPolling, "reads for a hold of one second", "", result, control})
}

// TestFollowerReads counts the reads of a process that waits for an hour.
func TestFollowerReads(t *testing.T) {
	for _, lease := range transactionLeases {
		reads := func(opts ...lockkit.AcquireOption) int {
			follower := &process{}
			withLatency(t, conflicts.RoundTrip/2, conflicts.RoundTrip*3/2, func(w *world) {
				defer w.release(w.acquire(w.locks(&process{}), lockName, lease))
				ctx, cancel := context.WithTimeout(w.t.Context(), scaled(time.Hour, time.Minute))
				defer cancel()

				if _, err := w.locks(follower).Acquire(ctx, lockName, lease, opts...); !errors.Is(err, context.DeadlineExceeded) {
					w.t.Errorf("got %v, want a deadline error", err)
				}
			})
			return follower.since(time.Time{}).reads
		}

		usual, adaptive := reads(atRenewals), reads()
		report(t, row{
			goalPolling, fmt.Sprintf("a waiter's reads in an hour, %s", lease), "≤ 1.20 x at renewals",
			fmt.Sprintf("%d (at renewals: %d)", adaptive, usual), check(adaptive <= usual*6/5),
		})
	}
}

// TestAdaptiveTakeover compares takeovers with and without adaptive polling. The comparison
// allows 1% of the lease for the jitter of the polls.
func TestAdaptiveTakeover(t *testing.T) {
	for _, config := range waiters() {
		if config.control {
			continue
		}
		for _, lease := range transactionLeases {
			usual := summary(earlyTakeovers(t, config, lease, atRenewals))
			after := earlyTakeovers(t, config, lease)

			earliest, got := slices.Min(after), summary(after)
			report(t, row{
				goalTakeover, fmt.Sprintf("adaptive polling, %s, %s", lease, config.what), "min ≥ 1, and no later than at renewals",
				fmt.Sprintf("min %.3f, %s (at renewals: %s)", earliest, got, usual),
				check(earliest >= 1 && got.within(stats{usual.median + 0.01, usual.max + 0.01})),
			})
		}
	}
}

// earlyTakeovers returns the times from the last renewal to the takeover, in lease durations. Each
// holder dies within four leases of the waiter's arrival, while adaptive polling still adds polls.
func earlyTakeovers(t *testing.T, config waiter, lease time.Duration, opts ...lockkit.AcquireOption) []float64 {
	t.Helper()
	after := make([]float64, scaled(100, 3))
	typicalLatency(t, func(w *world) {
		for i := range after {
			holder := &process{}
			w.acquire(w.locks(holder), lockName, lease)
			time.Sleep(w.between(0, lease))
			time.AfterFunc(lease/3+w.spread(i, len(after), lease*11/3), func() { holder.dead.Store(true) })

			l := w.acquire(w.locks(&process{ahead: config.ahead(w), noHints: config.noHints}), lockName, lease, opts...)
			after[i] = ratio(time.Since(holder.lastWrite()), lease)
			w.release(l)
		}
	})
	return after
}
