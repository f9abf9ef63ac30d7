package lockkit

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/repo/seed"
)

// pollModel models a contender that polls one holder. Its latency function returns the
// round-trip time of a request.
type pollModel struct {
	rng        *rand.Rand
	lease      time.Duration
	latency    func() time.Duration
	skew       time.Duration // how far the contender's wall clock is ahead of the holder's
	timestamps bool          // the holder writes renewal timestamps
}

const epoch = 1_800_000_000 * time.Second

// renewals returns the send and arrival times of the holder's renewals, up to the nth.
func (w pollModel) renewals(n int) (sent, arrived []time.Duration) {
	for k := range n {
		at := time.Duration(k) * w.lease / 3
		sent = append(sent, at)
		arrived = append(arrived, at+w.latency()/2)
	}
	return sent, arrived
}

// recordAt returns the record that a poll sees at the given time.
func (w pollModel) recordAt(sent, arrived []time.Duration, at time.Duration) record {
	newest := 0
	for k := range arrived {
		if arrived[k] <= at {
			newest = k
		}
	}
	r := record{Exists: true, Owner: "o", Version: time.Duration(newest + 1).String(), Lease: w.lease}
	if w.timestamps {
		r.Sent = epoch + sent[newest]
	}
	return r
}

// takeover models a holder that dies after its nth renewal. It returns the time and the number
// of reads between that renewal and the takeover.
func (w pollModel) takeover(n int, from time.Duration) (time.Duration, int) {
	sent, arrived := w.renewals(n)
	p := newPolling(0, w.rng.Float64)
	instant := func(d time.Duration) clock.Instant { return clock.Instant{Mono: epoch + d, Wall: epoch + d + w.skew} }
	since, version, reads := time.Duration(0), "", 0
	last := sent[n-1]
	for at := from; ; {
		rec := w.recordAt(sent, arrived, at)
		now := at + w.latency()/2
		if rec.Version != version {
			version, since = rec.Version, now
		}
		if at > last {
			reads++
		}
		p.observe(&rec, instant(now))
		next := p.next(instant(now)) - epoch
		if due := since + w.lease; next >= due-w.lease/6 {
			return due - last, reads
		}
		at = next + w.latency()/2
	}
}

// alive returns how much time and how many reads a contender needs to see a renewal, which shows
// that the holder is alive.
func (w pollModel) alive(from time.Duration) (time.Duration, int) {
	sent, arrived := w.renewals(60)
	p := newPolling(0, w.rng.Float64)
	instant := func(d time.Duration) clock.Instant { return clock.Instant{Mono: epoch + d, Wall: epoch + d + w.skew} }
	for at, reads := from, 0; ; reads++ {
		now := at + w.latency()/2
		rec := w.recordAt(sent, arrived, at)
		if p.observe(&rec, instant(now)) {
			return now - from, reads
		}
		at = p.next(instant(now)) - epoch + w.latency()/2
	}
}

type stats struct{ median, max float64 }

func summary(x []float64) stats {
	slices.Sort(x)
	return stats{x[len(x)/2], x[len(x)-1]}
}

// With few reads, a contender detects a live holder promptly and replaces a dead one in just
// over one lease. The test uses a model and sends no requests.
func TestPollingLatencyAndReads(t *testing.T) {
	firstSeed := seed.First(t)
	for _, c := range []struct {
		name                         string
		timestamps                   bool
		skew                         time.Duration
		takeover, alive              stats // time to take over or to see a renewal, in lease durations
		takeoverReads, livenessReads int
	}{
		{"timestamp", true, 0, stats{1.03, 1.08}, stats{0.20, 0.40}, 4, 1},
		{"timestamp, clock 15 ms ahead", true, 15 * time.Millisecond, stats{1.03, 1.08}, stats{0.20, 0.40}, 4, 2},
		{"timestamp, clock 15 ms behind", true, -15 * time.Millisecond, stats{1.035, 1.08}, stats{0.20, 0.40}, 4, 1},
		{"timestamp, clock 100 ms ahead", true, 100 * time.Millisecond, stats{1.08, 1.15}, stats{0.40, 0.70}, 5, 2},
		{"timestamp, clock 100 ms behind", true, -100 * time.Millisecond, stats{1.08, 1.15}, stats{0.40, 0.70}, 5, 2},
		{"no timestamp", false, 0, stats{1.08, 1.15}, stats{0.40, 0.70}, 5, 2},
	} {
		for _, lease := range []time.Duration{3 * time.Second, 10 * time.Second, 30 * time.Second} {
			t.Run(c.name+" "+lease.String(), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(firstSeed, uint64(lease)))
				w := pollModel{rng: rng, lease: lease, skew: c.skew, timestamps: c.timestamps, latency: func() time.Duration {
					return time.Duration(10+rng.IntN(21)) * time.Millisecond
				}}
				var takeover, alive []float64
				var reads, livenessReads int
				const runs = 400
				for i := range runs {
					// Space the start times evenly, so that the median does not depend on the seed.
					from := time.Duration((float64(i) + rng.Float64()) / runs * float64(3*lease))
					d, n := w.takeover(30+rng.IntN(10), from)
					takeover, reads = append(takeover, float64(d)/float64(lease)), max(reads, n)
					d, n = w.alive(from)
					alive, livenessReads = append(alive, float64(d)/float64(lease)), max(livenessReads, n)
				}
				to, al := summary(takeover), summary(alive)
				t.Logf("takeover median %.3f max %.3f, at most %d reads; liveness median %.3f max %.3f, at most %d reads", to.median, to.max, reads, al.median, al.max, livenessReads)
				if to.median > c.takeover.median || to.max > c.takeover.max || reads > c.takeoverReads {
					t.Errorf("takeover: want median ≤ %.3f, max ≤ %.3f, at most %d reads", c.takeover.median, c.takeover.max, c.takeoverReads)
				}
				if al.median > c.alive.median || al.max > c.alive.max || livenessReads > c.livenessReads {
					t.Errorf("liveness: want median ≤ %.3f, max ≤ %.3f, at most %d reads", c.alive.median, c.alive.max, c.livenessReads)
				}
			})
		}
	}
}

func TestVersions(t *testing.T) {
	var c versions
	for i, v := range []string{"a", "b", "c", "d"} {
		c.add(v, clock.Instant{Mono: time.Duration(i) * time.Second})
	}
	c.confirm("b")
	for v, want := range map[string]bool{"a": false, "b": true, "c": true, "d": true, "x": false} {
		if _, ok := c.sent(v); ok != want {
			t.Errorf("%s among the versions: %t, want %t", v, ok, want)
		}
	}
	if sent, _ := c.sent("c"); sent.Mono != 2*time.Second {
		t.Errorf("c was sent at %s, want 2s", sent.Mono)
	}
	c.confirm("x") // an unknown version is ignored
	c.confirm("d")
	if len(c) != 1 || c[0].id != "d" {
		t.Errorf("got %+v, want only version d", c)
	}
}

// The monotonic clock stops while a machine is suspended, and the wall clock can jump. A lease
// must therefore end as soon as either clock shows that it has expired.
func TestEitherClockEndsALease(t *testing.T) {
	const lease = 10 * time.Second
	for _, c := range []struct {
		name            string
		monotonic, wall time.Duration
		left            time.Duration
	}{
		{"both", 3 * time.Second, 3 * time.Second, 6 * time.Second},
		{"suspended", 3 * time.Second, 30 * time.Second, -21 * time.Second},
		{"clock set back", 3 * time.Second, -time.Hour, 6 * time.Second},
		{"clock set forward", time.Second, time.Hour, 9*time.Second - time.Hour},
	} {
		if got := timeLeft(lease*9/10, clock.Instant{Mono: c.monotonic, Wall: c.wall}, clock.Instant{}); got != c.left {
			t.Errorf("%s: %s left, want %s", c.name, got, c.left)
		}
	}
}

func TestAdaptivePauseIsShorterOnlyAfterOwnerChanges(t *testing.T) {
	p := newPolling(0, func() float64 { return 0.5 })
	for i, poll := range []struct {
		owner string
		want  time.Duration
	}{{"a", 2 * time.Second}, {"a", 2 * time.Second}, {"b", 400 * time.Millisecond}, {"b", 2 * time.Second}} {
		p.observe(&record{Owner: poll.owner, Version: strconv.Itoa(i), Lease: time.Minute}, clock.Instant{})
		if got := p.averagePause(16 * time.Second); got != poll.want {
			t.Errorf("poll %d: got a pause of %s, want %s", i, got, poll.want)
		}
	}
}
