package lockkit_test

import (
	"fmt"
	"time"

	"pgregory.net/rapid"
)

// simPlan is the random input of one simulation. Most durations are integers, so that rapid
// can shrink them. Their unit is one twentieth of Lease.
type simPlan struct {
	Lease           time.Duration // base lease duration
	Span            int           // how long faults are injected, in twentieths of Lease
	Variant         variant
	TransactionTime time.Duration // time that the endpoint needs for a transaction
	Item            initialItem
	Procs           []procPlan
	Peers           []peerPlan
	Faults          []faultPlan
	Events          []simEvent
	Seed            uint64 // seeds lockkit's poll jitter
}

func (p simPlan) unit() time.Duration       { return p.Lease / 20 }
func (p simPlan) units(n int) time.Duration { return time.Duration(n) * p.unit() }

// variant selects one of several mutually exclusive scenarios. lockkit's guarantees do not
// cover combinations of them.
type variant int

const (
	ordinary variant = iota // wall clocks differ by minutes
	// In the deleting variant, an operator deletes the lock item. Tokens then restart from the
	// wall clock, so this variant keeps clock skew small.
	deleting
	// In the mixed variant, clients in other languages also contend. The item is never deleted,
	// because those clients would restart tokens at 1.
	mixed
	forward // wall clocks are set forward
	// In the backward variant, wall clocks are set back. Machines are never suspended, because a
	// holder needs its wall clock to detect a suspension.
	backward
	expiring // most processes use WithClockExpiry, and clock skew is bounded
	// In the overconfident variant, processes use WithClockExpiry although their clocks differ by
	// minutes. Holders can overlap, but stale writes must still be rejected.
	overconfident
)

func (f variant) usesClockExpiry() bool { return f == expiring || f == overconfident }

func (f variant) String() string {
	return [...]string{"ordinary", "deleting", "mixed", "forward", "backward", "expiring", "overconfident"}[f]
}

// initialItem selects whether the lock item is missing, free or held when the simulation starts.
type initialItem int

const (
	itemMissing initialItem = iota
	itemFree
	itemHeldByDeadProcess
)

// procPlan configures a process and its replacements after crashes.
type procPlan struct {
	Rate      int // clock drift in thousandths
	Offset    time.Duration
	Margin    float64
	Delay     int           // takeover delay, in twentieths of the plan's lease
	Interval  int           // fixed poll interval, in the same unit; 0 for the default
	Adaptive  bool          // polls adaptively, also in elections
	Expiry    bool          // uses WithClockExpiry
	Out, Back time.Duration // network latency of requests and responses
	Start     int
	Rounds    []simRound
}

func (p procPlan) rate() float64 { return 1 + float64(p.Rate)/1000 }

// simRound plans one cycle of a process: it acquires the lock, uses the lease, and then releases
// the lock or crashes.
type simRound struct {
	Method  acquireMethod
	Timeout int // acquire timeout
	Lease   int // in quarters of the plan's lease
	Steps   []simStep
	End     simEnd
	Idle    int // delay before the next round
}

type acquireMethod int

const (
	byAcquire acquireMethod = iota
	byGiveUpWhenAlive
	byGiveUpOnSchedule
	byTryAcquire
)

type simStep struct {
	After int
	Do    simOperation
}

type simOperation int

const (
	doNothing simOperation = iota
	doRawWrite
	doWrite
	doConcurrentWrites // concurrent writes until a renewal is due
	doTransact
	doTransactAndRenew // a transaction and a concurrent renewal
	doRenew
	doCheckLease
)

type simEnd int

const (
	endRelease simEnd = iota
	endReleaseTwice
	endReleaseCancelled
	endDie
)

type peerPlan struct {
	Rate     int
	Start    int
	Renewals int
	Dies     bool
}

// Special targets of a fault or event. Other values are process numbers.
const (
	targetAll    = -1 - iota
	targetHolder // the holder when the fault begins
	targetOthers // all other processes
)

// faultPlan describes a period of request faults.
type faultPlan struct {
	From, For int
	Target    int
	Kinds     []faultKind // successive affected requests cycle through these kinds
	Reads     bool        // affects only reads if true, only writes if false
	All       bool        // affects reads and writes, overriding Reads
	Every     int         // affects every nth request
	Wait      int
	Brief     bool // Wait is in units of 2 ms, so that a delayed request arrives between retries
}

type faultKind int

const (
	noFault         faultKind = iota
	serverError               // status 500, not applied
	throttled                 // throttling error, not applied
	conflicts                 // transaction conflict, not applied
	lostRequest               // not applied, no response
	lostResponse              // applied, no response
	connectionReset           // applied, and the connection breaks
	slowResponse              // applied, delayed response
	slowRequest               // delayed request
	lateRequest               // the connection breaks, and the request is applied later
	omittedItem               // a failed condition omits the item
)

// faultKinds lists the faults that a plan draws from. Faults that can reorder writes appear
// several times, so that they are drawn more often.
var faultKinds = []faultKind{serverError, throttled, conflicts, lostRequest, lostResponse, connectionReset, slowResponse, slowRequest, lateRequest, omittedItem, noFault, noFault, connectionReset, lateRequest, lateRequest}

func (f faultKind) String() string {
	return [...]string{"none", "server error", "throttled", "conflict", "lost request", "lost response", "connection reset", "slow response", "slow request", "late request", "omitted item"}[f]
}

// simEvent is a scheduled change to a process or the item.
type simEvent struct {
	At, For int
	Target  int
	Kind    eventKind
}

type eventKind int

const (
	stalls             eventKind = iota
	stallsAfterSending           // the process stalls right after it sends its next write
	suspends
	crashes
	setsClock
	deletesItem
	freesItem
)

func (i eventKind) String() string {
	return [...]string{"stall", "stall after sending", "suspend", "crash", "set clock", "delete", "free"}[i]
}

func drawPlan(t *rapid.T) simPlan {
	p := simPlan{
		Lease:           rapid.SampledFrom([]time.Duration{2 * time.Second, time.Second, 5 * time.Second, 20 * time.Second}).Draw(t, "lease"),
		Span:            rapid.IntRange(60, 240).Draw(t, "span"),
		Variant:         rapid.SampledFrom([]variant{ordinary, ordinary, deleting, mixed, forward, backward, expiring, overconfident}).Draw(t, "variant"),
		TransactionTime: rapid.SampledFrom([]time.Duration{0, 40 * time.Millisecond, 10 * time.Millisecond, 2 * time.Millisecond}).Draw(t, "busy"),
		Item:            rapid.SampledFrom([]initialItem{itemMissing, itemFree, itemHeldByDeadProcess}).Draw(t, "item"),
	}
	p.Procs = rapid.SliceOfN(rapid.Custom(p.drawProc), 2, 8).Draw(t, "processes")
	if p.Variant == mixed {
		p.Peers = rapid.SliceOfN(rapid.Custom(p.drawPeer), 1, 2).Draw(t, "peers")
	}
	p.Faults = rapid.SliceOfN(rapid.Custom(p.drawFault), 0, 10).Draw(t, "faults")
	p.Events = rapid.SliceOfN(rapid.Custom(p.drawEvent), 0, 10).Draw(t, "events")
	p.Seed = rapid.Uint64().Draw(t, "seed")
	return p
}

func (p simPlan) drawProc(t *rapid.T) procPlan {
	ms := func(name string, most int) time.Duration {
		return time.Duration(rapid.IntRange(0, most).Draw(t, name)) * time.Millisecond
	}
	maxOffset := 5 * 60_000
	if p.Variant == deleting || p.Variant == expiring {
		maxOffset = 1000
	}
	c := procPlan{
		Rate:   rapid.SampledFrom([]int{0, 20, -20, 7, -13}).Draw(t, "rate"),
		Offset: time.Duration(rapid.IntRange(-maxOffset, maxOffset).Draw(t, "offset")) * time.Millisecond,
		// The safety margin is the default (0.1), the smallest that tolerates 2% clock drift
		// (0.04), or a larger value.
		Margin: rapid.SampledFrom([]float64{0.1, 0.04, 0.2}).Draw(t, "margin"),
		Out:    ms("out", 20), Back: ms("back", 20),
		Start:  rapid.IntRange(0, 40).Draw(t, "start"),
		Rounds: rapid.SliceOfN(rapid.Custom(p.drawRound), 1, 3).Draw(t, "rounds"),
	}
	if rapid.IntRange(0, 3).Draw(t, "special") == 3 {
		c.Delay, c.Interval = rapid.IntRange(0, 5).Draw(t, "delay"), rapid.IntRange(0, 10).Draw(t, "interval")
	}
	c.Adaptive = rapid.IntRange(0, 3).Draw(t, "adaptive") == 3
	if p.Variant.usesClockExpiry() {
		c.Expiry = rapid.IntRange(0, 3).Draw(t, "expiry") < 3
	}
	return c
}

func (simPlan) drawRound(t *rapid.T) simRound {
	return simRound{
		Method:  rapid.SampledFrom([]acquireMethod{byAcquire, byAcquire, byGiveUpWhenAlive, byGiveUpOnSchedule, byTryAcquire}).Draw(t, "how"),
		Timeout: rapid.SampledFrom([]int{200, 200, 60, 10, 2}).Draw(t, "timeout"),
		Lease:   rapid.SampledFrom([]int{4, 4, 8, 3}).Draw(t, "lease"),
		Steps: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) simStep {
			return simStep{After: rapid.IntRange(0, 30).Draw(t, "after"), Do: rapid.SampledFrom([]simOperation{doNothing, doRawWrite, doWrite, doConcurrentWrites, doTransact, doRenew, doCheckLease, doTransactAndRenew}).Draw(t, "operation")}
		}), 1, 4).Draw(t, "steps"),
		End:  rapid.SampledFrom([]simEnd{endRelease, endReleaseTwice, endReleaseCancelled, endDie, endDie}).Draw(t, "end"),
		Idle: rapid.IntRange(0, 30).Draw(t, "rest"),
	}
}

func (simPlan) drawPeer(t *rapid.T) peerPlan {
	return peerPlan{
		Rate:     rapid.SampledFrom([]int{0, 20, -20}).Draw(t, "rate"),
		Start:    rapid.IntRange(0, 60).Draw(t, "start"),
		Renewals: rapid.IntRange(0, 6).Draw(t, "renewals"),
		Dies:     rapid.Bool().Draw(t, "dies"),
	}
}

func (p simPlan) drawFault(t *rapid.T) faultPlan {
	return faultPlan{
		From: rapid.IntRange(0, p.Span).Draw(t, "from"), For: rapid.IntRange(1, 60).Draw(t, "for"),
		Target: rapid.SampledFrom([]int{targetHolder, targetOthers, targetAll, 0, 1, 2, 3, targetHolder}).Draw(t, "who"),
		Kinds:  rapid.SliceOfN(rapid.SampledFrom(faultKinds), 1, 4).Draw(t, "kinds"),
		Reads:  rapid.Bool().Draw(t, "reads"), All: rapid.Bool().Draw(t, "all"),
		Every: rapid.IntRange(1, 3).Draw(t, "every"),
		Wait:  rapid.IntRange(1, 50).Draw(t, "wait"),
		Brief: rapid.Bool().Draw(t, "brief"),
	}
}

func (p simPlan) drawEvent(t *rapid.T) simEvent {
	kinds := []eventKind{stalls, stallsAfterSending, suspends, crashes, freesItem}
	switch p.Variant {
	case deleting:
		kinds = append(kinds, deletesItem, deletesItem)
	case forward:
		kinds = append(kinds, setsClock, setsClock)
	case backward:
		kinds = []eventKind{stalls, stallsAfterSending, crashes, setsClock, setsClock, freesItem}
	default:
	}
	return simEvent{
		At: rapid.IntRange(0, p.Span).Draw(t, "at"), For: rapid.IntRange(1, 60).Draw(t, "for"),
		Target: rapid.SampledFrom([]int{targetHolder, 0, 1, 2, 3, targetOthers, targetAll}).Draw(t, "who"),
		Kind:   rapid.SampledFrom(kinds).Draw(t, "kind"),
	}
}

func (t faultPlan) String() string {
	return fmt.Sprintf("%v for %d units, target %d, every %d requests, wait %d, brief %v, reads %v, all %v", t.Kinds, t.For, t.Target, t.Every, t.Wait, t.Brief, t.Reads, t.All)
}
