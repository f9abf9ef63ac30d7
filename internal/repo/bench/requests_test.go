//go:build bench

package bench

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	operators "github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestRequests counts the requests for each lock operation.
func TestRequests(t *testing.T) {
	typicalLatency(t, func(w *world) {
		p := &process{}
		l := w.acquire(w.locks(p), lockName, lockLease)
		acquired := p.since(time.Time{})
		if err := l.Renew(w.t.Context()); err != nil {
			t.Fatal(err)
		}
		renewed := p.since(time.Time{})
		w.release(l)
		released := p.since(time.Time{})
		ok := acquired == counts{writes: 1} && renewed == counts{writes: 2} && released == counts{writes: 3}
		report(t, row{
			goalRequests, "requests: free acquire / renewal / release", "1 / 1 / 1",
			fmt.Sprintf("%d / %d / %d", acquired.all(), renewed.all()-acquired.all(), released.all()-renewed.all()), check(ok),
		})
	})
}

// TestRenewals counts the renewals of a long-held lease.
func TestRenewals(t *testing.T) {
	const many = 200
	for _, lease := range leases {
		typicalLatency(t, func(w *world) {
			p := &process{}
			l := w.acquire(w.locks(p), lockName, lease)
			time.Sleep(many*lease + lease/6)
			n := p.since(time.Time{})
			w.release(l)
			report(t, row{
				goalRequests, fmt.Sprintf("renewals per lease, %s, over %d leases", lease, many), "3",
				fmt.Sprintf("%.3f", float64(n.writes-1)/many), check(n == counts{writes: 1 + 3*many}),
			})
		})
	}
}

// TestTick counts the DynamoDB requests of a scheduled run whose handler writes nothing.
func TestTick(t *testing.T) {
	typicalLatency(t, func(w *world) {
		locks := w.locks(&process{})
		due := time.Now().UTC()
		first := w.run(locks, due, singleton.Completed) // leaves a released lock behind
		time.Sleep(time.Minute)
		due = due.Add(time.Minute)
		second := w.run(locks, due, singleton.Completed)
		again := w.run(locks, due, singleton.Duplicate)
		if _, err := operators.New(locks).Pause(w.t.Context(), lockName, operators.Pause{By: "bench", Why: "to count"}); err != nil {
			t.Fatal(err)
		}
		paused := w.run(locks, due.Add(time.Second), singleton.Paused)
		report(t, row{
			goalRequests, "requests per tick: run / duplicate / paused", "2 / 1 / 1",
			fmt.Sprintf("%d / %d / %d", second, again, paused), check(second == 2 && again == 1 && paused == 1),
		})
		report(t, row{goalRequests, "  first tick, which creates the lock item", "", fmt.Sprint(first), control})
	})
}

// run runs an empty job for the given tick and returns the number of requests.
func (w *world) run(locks *lockkit.LockTable, due time.Time, want singleton.Outcome) int {
	w.t.Helper()
	tick := events.Tick{Time: due, Source: events.KindSchedule, ID: "e1", Attempt: 1}
	w.db.ResetRequests()
	res, err := singleton.Do(w.t.Context(), locks, job.Spec{Name: lockName, Lease: lockLease, Timeout: 5 * time.Minute}, tick,
		func(context.Context, *singleton.Run) error { return nil })
	if err != nil || res.Outcome != want {
		w.t.Fatalf("tick %s: %q, %v, want %q", due, res.Outcome, err, want)
	}
	return len(w.db.Requests())
}
