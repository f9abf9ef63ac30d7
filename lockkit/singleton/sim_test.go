package singleton_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestSimulation runs random histories of one job on virtual time. Ticks are duplicated,
// retried, continued and run manually. Processes fail, yield, crash and stall. The network drops, delays
// and repeats requests, and operators pause and stop the job. The invariants are checked after
// every lock write and every result.
//
// The job increments a counter for each unit of time in its interval, which exposes both
// repeated and missing effects.
//
// For a long run: go test ./lockkit/singleton -run TestSimulation -rapid.checks=20000.
//
// A failure prints the minimized plan, its trace and the flag to replay it. Goroutine
// scheduling is not deterministic, so during shrinking a plan must pass ten times to count as
// passing.
func TestSimulation(t *testing.T) {
	slow.SkipIfRace(t)
	trial.Few(t, 50)
	tries := 1
	seed.Check(t, func(rt *rapid.T) {
		p := drawJobPlan(rt)
		for range tries {
			var w *simWorld
			synctest.Test(t, func(t *testing.T) { w = simulate(t.Context(), p) })
			if len(w.checker.found) == 0 {
				continue
			}
			tries = 10
			v := w.checker.found[0]
			rt.Logf("%s\nHISTORY\n%sINVARIANT %q: %s", strings.Join(w.trace[max(len(w.trace)-150, 0):], "\n"), p, v.of, v.text)
			rt.Fatalf("broken: %s", v.of)
		}
	})
}

// jobPlan describes one simulation. Rapid generates and shrinks it.
type jobPlan struct {
	Policy       job.Policy
	CatchUp      time.Duration
	MaxAge       time.Duration
	FinishWithin time.Duration
	Style        simStyle
	Slow         int // multiplies the time per page, so that runs overlap later ticks
	Deliveries   []simDelivery
	Faults       []simFault
	Controls     []simControl
}

// simStyle determines how the simulated job writes.
type simStyle int

const (
	paging simStyle = iota // Checkpoint for each page, and Commit for the last page
	whole                  // a single Commit for all writes
	stored                 // Checkpoint for each page; returning nil completes the tick
	marked                 // no writes; returning nil completes the tick
)

// simDelivery describes one invocation and its faults.
type simDelivery struct {
	At   time.Duration
	Tick int // tick index; -1 for a manual run without a tick
	// Process selects the execution environment. A killed process is replaced.
	Process   int
	Attempt   int
	Force     bool
	Continues bool          // the observer sends the invocation
	Page      int           // number of counters that each page increments
	PageDelay time.Duration // delay before each page
	Stamps    bool          // write the fencing token with Run.Write before each page
	After     time.Duration // delay after the Commit
	Lingers   time.Duration // how long the handler keeps running after cancellation
	FailAt    int           // the page at which the handler fails; -1 for never
	YieldAt   int
	// RejectedAt is the page whose transaction fails its condition.
	RejectedAt int
	TxTimeout  time.Duration // timeout per transaction; 0 for none
	Again      bool          // retry a failed Checkpoint once, without the timeout
	// IgnoresErrors makes the handler return nil after cancellation or a failed transaction.
	IgnoresErrors bool
	Killed        time.Duration // delay before the process is killed; 0 for never
	Frozen        time.Duration // delay before the process stalls; 0 for never
	For           time.Duration // duration of the stall
}

// simFault is a fault at the nth request or transaction, counted from 1 across all processes.
type simFault struct {
	Transactions bool
	At, Count    int
	Kind         simFaultKind
	Wait         time.Duration
}

const (
	simTicks = 6
	lastTick = 15               // due after all faults have ended
	tickStep = 40 * time.Second // time between two ticks
	unit     = 20 * time.Second // the job increments one counter for each period of this length
)

// Settings of the simulated job.
const (
	simLease   = 10 * time.Second
	simTimeout = time.Minute
)

func (p jobPlan) spec() job.Spec {
	return job.Spec{
		Name: spec.Name, Lease: simLease, Timeout: simTimeout,
		Policy: p.Policy, CatchUp: p.CatchUp, MaxAge: p.MaxAge, FinishWithin: p.FinishWithin,
	}
}

func (p jobPlan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "policy %s, catch up %s, max age %s, finish within %s, style %d, slow %d\n", p.Policy, p.CatchUp, p.MaxAge, p.FinishWithin, p.Style, p.Slow)
	for i, d := range p.Deliveries {
		fmt.Fprintf(&b, "delivery %d: %+v\n", i, d)
	}
	for _, f := range p.Faults {
		fmt.Fprintf(&b, "fault: %+v\n", f)
	}
	for _, c := range p.Controls {
		fmt.Fprintf(&b, "control: %+v\n", c)
	}
	return b.String()
}

// upTo returns a random multiple of grain between 0 and most. Small values are more likely.
func upTo(t *rapid.T, name string, most, grain time.Duration) time.Duration {
	return time.Duration(rapid.IntRange(0, int(most/grain)).Draw(t, name)) * grain
}

// aroundTick draws a time at or after a tick, biased toward the time when the tick is running.
func aroundTick(t *rapid.T, tick int) time.Duration {
	return time.Duration(tick+1)*tickStep + upTo(t, "at", time.Minute, 100*time.Millisecond)
}

func oneIn(t *rapid.T, name string, n int) bool { return rapid.IntRange(0, n-1).Draw(t, name) == n-1 }

func drawJobPlan(t *rapid.T) jobPlan {
	p := jobPlan{
		Policy: rapid.SampledFrom(simPolicies).Draw(t, "policy"),
		Style:  rapid.SampledFrom([]simStyle{paging, whole, paging, marked, stored}).Draw(t, "style"),
	}
	p.Slow = rapid.SampledFrom([]int{1, 1, 4}).Draw(t, "slow")
	if oneIn(t, "catches up", 4) {
		p.CatchUp = 2 * time.Minute
	}
	if oneIn(t, "ages", 4) {
		p.MaxAge = time.Minute
	}
	p.Deliveries = rapid.SliceOfN(rapid.Custom(drawDelivery), 1, 12).Draw(t, "deliveries")
	if p.Policy != job.Supersede && rapid.Bool().Draw(t, "finishes within") {
		p.FinishWithin = cmp.Or(p.CatchUp, 6*time.Hour)
		for i, d := range p.Deliveries {
			p.Deliveries[i].Continues = d.Attempt > 0 && oneIn(t, "continues", 3)
		}
	}
	p.Faults = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) simFault {
		f := simFault{
			Transactions: rapid.Bool().Draw(t, "transactions"), Count: rapid.SampledFrom([]int{1, 1, 2, 3, 8}).Draw(t, "count"),
			Kind: rapid.SampledFrom(simFaultKinds).Draw(t, "kind"), Wait: upTo(t, "wait", 25*time.Second, 500*time.Millisecond),
		}
		most := 60
		if f.Transactions {
			most = 15
			if oneIn(t, "conflict, then applied", 3) {
				f.Kind = conflictThenApplied
			}
		}
		f.At = rapid.IntRange(1, most).Draw(t, "at")
		return f
	}), 0, 8).Draw(t, "faults")
	p.Controls = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) simControl {
		c := simControl{At: aroundTick(t, rapid.IntRange(0, simTicks-1).Draw(t, "around")), Kind: rapid.SampledFrom(simControlKinds).Draw(t, "kind")}
		if c.Kind == controlPause && !oneIn(t, "endless", 4) { // rare, because an indefinite pause blocks all later runs
			c.For = upTo(t, "for", 90*time.Second, time.Second) + time.Second
		}
		return c
	}), 0, 4).Draw(t, "controls")
	return p
}

func drawDelivery(t *rapid.T) simDelivery {
	const grain = 100 * time.Millisecond
	d := simDelivery{
		Tick: rapid.IntRange(0, simTicks-1).Draw(t, "tick"), Process: rapid.IntRange(0, 3).Draw(t, "process"),
		Attempt: 1, FailAt: -1, YieldAt: -1, RejectedAt: -1, Page: rapid.IntRange(1, 3).Draw(t, "page"),
		PageDelay: upTo(t, "nap", 8*time.Second, grain),
	}
	d.At = aroundTick(t, d.Tick)
	if oneIn(t, "again", 3) {
		d.Attempt = 2
	}
	switch rapid.IntRange(0, 9).Draw(t, "manual") {
	case 8:
		d.Force, d.Attempt = true, 0
	case 9:
		d.Tick, d.Attempt = -1, 0
	default:
	}
	if oneIn(t, "long after", 5) {
		d.After = upTo(t, "after", 30*time.Second, grain)
	}
	if oneIn(t, "lingers", 3) {
		d.Lingers = upTo(t, "lingers for", 4*time.Second, grain)
	}
	if oneIn(t, "fails", 6) {
		d.FailAt = rapid.IntRange(0, 3).Draw(t, "fail")
	}
	if oneIn(t, "yields", 6) {
		d.YieldAt = rapid.IntRange(0, 3).Draw(t, "yield")
	}
	d.Stamps = oneIn(t, "stamps", 6)
	if oneIn(t, "rejected", 6) {
		d.RejectedAt = rapid.IntRange(0, 3).Draw(t, "rejected at")
	}
	if oneIn(t, "impatient", 3) {
		d.TxTimeout = upTo(t, "patience", 5*time.Second, grain) + grain
	}
	d.Again = rapid.Bool().Draw(t, "again")
	d.IgnoresErrors = oneIn(t, "ignores errors", 3)
	switch rapid.IntRange(0, 5).Draw(t, "fate") {
	case 4:
		d.Killed = upTo(t, "killed", 40*time.Second, grain) + time.Millisecond
	case 5:
		d.Frozen = upTo(t, "frozen", 40*time.Second, grain) + time.Millisecond
		d.For = upTo(t, "for", 50*time.Second, grain) + grain
	default:
	}
	return d
}
