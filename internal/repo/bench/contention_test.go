//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	crowdSize = 100
	crowdPoll = time.Second
)

// TestCrowd has 100 processes want one lock, each until it had it once. The
// endpoint answers as one in memory does; the same at a distance, and the same
// without jitter, are shown beside it.
func TestCrowd(t *testing.T) {
	const rounds = 7
	for _, c := range []struct {
		what        string
		least, most time.Duration
		noJitter    bool
		verdict     func(contention) verdict
		goal        string
	}{
		{
			"answers after 0.5 to 1.5 ms", 500 * time.Microsecond, 1500 * time.Microsecond, false,
			func(c contention) verdict {
				return check(c.wall.median <= 3.2 && c.requests <= 5 && c.refused <= 1.5 && c.failed == 0)
			},
			"median ≤ 3.2 s, per handover ≤ 5 and ≤ 1.5 refused, no errors",
		},
		{"  control: without jitter", 500 * time.Microsecond, 1500 * time.Microsecond, true, nil, ""},
		{"  for comparison: answers after 10 to 30 ms", 10 * time.Millisecond, 30 * time.Millisecond, false, nil, ""},
	} {
		var all contention
		var walls []float64
		for range rounds {
			withLatency(t, c.least, c.most, func(w *world) {
				got := w.contend(c.noJitter)
				walls = append(walls, got.wall.median)
				all.requests += got.requests / rounds
				all.refused += got.refused / rounds
				all.failed += got.failed
			})
		}
		all.wall = summary(walls)
		r := row{7, c.what, c.goal, all.String(), control}
		if c.verdict != nil {
			r.what, r.verdict = fmt.Sprintf("%d contenders, one lock, poll %s, %s", crowdSize, crowdPoll, c.what), c.verdict(all)
		}
		report(t, r)
	}
}

// contention is the result of such a run.
type contention struct {
	wall              figures // seconds
	requests, refused float64 // per handover
	failed            int
}

func (c contention) String() string {
	return fmt.Sprintf("median %.2f s, max %.2f s, per handover %.2f and %.2f refused, %d errors", c.wall.median, c.wall.max, c.requests, c.refused, c.failed)
}

// contend runs it. No option turns the jitter of contenders off, so for noJitter their looks
// are held back to the next multiple of the
// interval, which is where a fixed one from a common start would put them.
func (w *world) contend(noJitter bool) contention {
	w.t.Helper()
	start := time.Now()
	var wg sync.WaitGroup
	var mu sync.Mutex
	var got contention
	for range crowdSize {
		p := &process{}
		if noJitter {
			p.beforeRead = func() {
				past := time.Since(start) % crowdPoll
				time.Sleep(crowdPoll - past)
			}
		}
		locks := w.locks(p, lockkit.WithPollInterval(crowdPoll))
		wg.Go(func() {
			err := once(w, locks)
			n := p.since(time.Time{})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				got.failed++
			}
			got.requests += float64(n.all()) / crowdSize
			got.refused += float64(n.refused) / crowdSize
			got.failed += n.failed
		})
	}
	wg.Wait()
	got.wall = summary([]float64{time.Since(start).Seconds()})
	return got
}

func once(w *world, locks *lockkit.LockTable) error {
	l, err := locks.Acquire(w.t.Context(), lockName, lockLease)
	if err != nil {
		return err
	}
	return l.Release(w.t.Context())
}

// TestGiveUpOnTheLiving has short-lived processes come at random moments to a
// lock whose holder lives, and wait no longer than for a sign of that.
func TestGiveUpOnTheLiving(t *testing.T) {
	const runs = 200
	for _, c := range []struct {
		what     string
		noHints  bool
		limit    figures
		requests int
	}{
		{"with the hint", false, figures{0.20, 0.40}, 2},
		{"without the hint", true, figures{0.40, 0.70}, 3},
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
				4, fmt.Sprintf("giving up on a live holder, %s, %s", lease, c.what),
				fmt.Sprintf("median ≤ %.2f, max ≤ %.2f, requests ≤ %d", c.limit.median, c.limit.max, c.requests),
				fmt.Sprintf("%s, requests ≤ %d in %d of %d (most %d)", f, c.requests, runs-over, runs, most),
				check(f.within(c.limit) && over == 0),
			})
		}
	}
}

// TestGiveUpAtOnce is the same for processes that do not watch a holder that is
// on schedule, by lockkit's own option and by the policy of a scheduled job.
func TestGiveUpAtOnce(t *testing.T) {
	const runs = 200
	for _, lease := range leases {
		for _, c := range []struct {
			what string
			come func(w *world, i int) (time.Duration, int)
		}{
			{"the same at once, holder on schedule", func(w *world, i int) (time.Duration, int) {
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
				4.5, fmt.Sprintf("%s, %s", c.what, lease), "0 x waited, 1 request",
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
	report(t, row{4.5, "  control: one read, which waits for nothing", "", fmt.Sprintf("longest %s", one.Round(time.Millisecond)), control})
}

// skipAtOnce is one run of a job that comes while another process holds its lock,
// and how long and how many requests it took.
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

// giveUp is one short-lived process, and how long and how many requests it took.
func (w *world) giveUp(i, runs int, lease time.Duration, noHints bool, option lockkit.AcquireOption) (time.Duration, int) {
	w.t.Helper()
	name := fmt.Sprint(i)
	l := w.acquire(w.locks(&process{}), name, lease)
	time.Sleep(2*lease + w.spread(i, runs, lease))
	p := &process{ahead: w.skew(), noHints: noHints}
	start := time.Now()
	_, err := w.locks(p).Acquire(w.t.Context(), name, lease, option)
	d := time.Since(start)
	if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive {
		w.t.Fatalf("got %v, want a live holder", err)
	}
	w.release(l)
	return d, p.since(time.Time{}).all()
}
