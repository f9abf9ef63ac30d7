//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestContention measures how long 100 contenders need to acquire the same lock once each,
// over loopback in real time. Alternating rounds compare the defaults with a fixed poll
// interval.
func TestContention(t *testing.T) {
	const lease = 3 * time.Second
	contenders := scaled(100, 3)
	const defaults, polling = "defaults", "WithPollInterval(1s)"
	options := map[string][]lockkit.Option{polling: {lockkit.WithPollInterval(time.Second)}}
	_, env := newService(t)
	w := &world{t: t, sdk: loopbackClient(env["DYNAMODB_ENDPOINT"])}
	requests := map[string][]float64{}
	names := []string{defaults, polling}
	times := samples(scaled(7, 1), names, func(name string) time.Duration {
		p, start := &process{}, time.Now()
		tables := make([]*lockkit.LockTable, contenders)
		for i := range tables {
			tables[i] = w.locks(p, options[name]...)
		}
		inParallel(contenders, contenders, func(i int) {
			if err := acquireAndRelease(t.Context(), tables[i], lease); err != nil {
				t.Error(err)
			}
		})
		requests[name] = append(requests[name], float64(p.since(time.Time{}).all())/float64(contenders))
		return time.Since(start)
	})
	slower := median(times[defaults]) / median(times[polling])
	report(t, row{
		goalContention, fmt.Sprintf("%d contenders, %s lease: %s / %s", contenders, lease, defaults, polling),
		"≤ 1.50", fmt.Sprintf("%.2f", slower), check(slower <= 1.5),
	})
	for _, name := range names {
		f := summary(times[name])
		report(t, row{goalContention, "  " + name, "", fmt.Sprintf("median %.2f s, max %.2f s, %.1f requests each", f.median/1e9, f.max/1e9, median(requests[name])), control})
	}
}

// TestGiveUpWhenAlive measures how long a short-lived process waits to see the holder's
// heartbeat. Processes arrive at random times.
func TestGiveUpWhenAlive(t *testing.T) {
	runs := scaled(200, 3)
	for _, c := range []struct {
		what     string
		noHints  bool
		limit    stats
		requests int
	}{
		{"with the hint", false, stats{0.20, 0.40}, 2},
		{"without the hint", true, stats{0.40, 0.70}, 3},
	} {
		for _, lease := range leases {
			var waits []float64
			most, over := 0, 0
			typicalLatency(t, func(w *world) {
				for i := range runs {
					d, n := w.giveUp(i, runs, lease, c.noHints, lockkit.GiveUpWhenAlive())
					waits, most = append(waits, ratio(d, lease)), max(most, n)
					if n > c.requests {
						over++
					}
				}
			})
			f := summary(waits)
			report(t, row{
				goalWait, fmt.Sprintf("GiveUpWhenAlive, %s, %s", lease, c.what),
				fmt.Sprintf("median ≤ %.2f, max ≤ %.2f, requests ≤ %d", c.limit.median, c.limit.max, c.requests),
				fmt.Sprintf("%s, requests ≤ %d in %d of %d (most %d)", f, c.requests, runs-over, runs, most),
				check(f.within(c.limit) && over == 0),
			})
		}
	}
}

// TestGiveUpAtOnce checks that GiveUpOnSchedule and SkipAtOnce do not wait for a holder that
// is renewing on time.
func TestGiveUpAtOnce(t *testing.T) {
	runs := scaled(200, 3)
	for _, lease := range leases {
		for _, c := range []struct {
			what string
			come func(w *world, i int) (time.Duration, int)
		}{
			{"GiveUpOnSchedule, holder on schedule", func(w *world, i int) (time.Duration, int) {
				return w.giveUp(i, runs, lease, false, lockkit.GiveUpOnSchedule())
			}},
			{"a job's run with SkipAtOnce, holder on schedule", func(w *world, i int) (time.Duration, int) {
				return w.skipAtOnce(i, runs, lease)
			}},
		} {
			more, most := 0, time.Duration(0)
			typicalLatency(t, func(w *world) {
				for i := range runs {
					d, n := c.come(w, i)
					if n != 1 {
						more++
					}
					most = max(most, d)
				}
			})
			report(t, row{
				goalWait, fmt.Sprintf("%s, %s", c.what, lease), "0 x waited, 1 request",
				fmt.Sprintf("1 request in %d of %d, longest %s", runs-more, runs, most.Round(time.Millisecond)),
				check(more == 0 && most <= maxLatency),
			})
		}
	}
	one := time.Duration(0)
	typicalLatency(t, func(w *world) {
		for range runs {
			start := time.Now()
			if _, err := w.locks(&process{}).State(w.t.Context(), lockName); err != nil {
				t.Fatal(err)
			}
			one = max(one, time.Since(start))
		}
	})
	report(t, row{goalWait, "  control: one read without waiting", "", fmt.Sprintf("longest %s", one.Round(time.Millisecond)), control})
}

// skipAtOnce runs a job while another process holds its lock. It returns the elapsed time and
// the request count.
func (w *world) skipAtOnce(i, runs int, lease time.Duration) (time.Duration, int) {
	w.t.Helper()
	name := fmt.Sprint(i)
	l := w.acquire(w.locks(&process{}), name, lease)
	time.Sleep(2*lease + w.spread(i, runs, lease))
	p := &process{ahead: w.skew()}
	locks := w.locks(p)
	start := time.Now()
	tick := events.Tick{Time: start.UTC().Truncate(time.Second), Source: events.KindSchedule, ID: "e1", Attempt: 1}
	res, err := singleton.Do(w.t.Context(), locks, job.Spec{Name: name, Lease: lease, Timeout: 5 * time.Minute, Policy: job.SkipAtOnce}, tick,
		func(context.Context, *singleton.Run) error { return nil })
	d := time.Since(start)
	if err != nil || res.Outcome != singleton.Skipped {
		w.t.Fatalf("got %q, %v, want %q", res.Outcome, err, singleton.Skipped)
	}
	w.release(l)
	return d, p.since(time.Time{}).all()
}

// giveUp measures how quickly Acquire, called by a new process with the given option, gives up on a
// lock whose holder is alive. It returns the elapsed time and the request count.
func (w *world) giveUp(i, runs int, lease time.Duration, noHints bool, option lockkit.AcquireOption) (time.Duration, int) {
	w.t.Helper()
	name := fmt.Sprint(i)
	l := w.acquire(w.locks(&process{}), name, lease)
	time.Sleep(2*lease + w.spread(i, runs, lease))
	p := &process{ahead: w.skew(), noHints: noHints}
	start := time.Now()
	_, err := w.locks(p).Acquire(w.t.Context(), name, lease, option, atRenewals)
	d := time.Since(start)
	if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive {
		w.t.Fatalf("got %v, want a live holder", err)
	}
	w.release(l)
	return d, p.since(time.Time{}).all()
}
