package lockkit_test

import (
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit"
)

// invariant names a property of the lock that must hold throughout every simulation.
type invariant string

const (
	oneHolder          invariant = "one holder at a time"
	tokensIncrease     invariant = "tokens increase"
	staleFenced        invariant = "stale writes are fenced"
	takenInTime        invariant = "a free or dead lock is taken in time"
	noEarlyTakeover    invariant = "no early takeover"
	noVersionRestored  invariant = "an old record version is never restored"
	endIsFinal         invariant = "an ended lease stays ended"
	notifiedInTime     invariant = "the holder is notified in time"
	accurateResults    invariant = "reported results are accurate"
	accurateLiveness   invariant = "a holder reported alive has written"
	lossHasCause       invariant = "no loss without a cause"
	ownLeaseOnly       invariant = "a process changes only its own lease"
	onlyTheLock        invariant = "only the lock is written"
	appliedOnce        invariant = "a write is applied once"
	boundedRequestRate invariant = "the request rate is bounded"
	noLeakedTimers     invariant = "no timers leak"
	conflictsRetried   invariant = "conflicts are retried"
	oneWrite           invariant = "a lease sends one write at a time"
)

type violation struct {
	invariant invariant
	text      string
}

// noProcess replaces the process ID if no simulated process is involved, as for the dead holder of
// the initial lock item.
const noProcess = -1

// ledger records the history of one lock and checks the invariants. It uses only observable
// behavior: items, requests, responses and lease states. Times are relative to the start of
// the simulation.
type ledger struct {
	trustsClocks bool // a takeover may come less than a lease after the version was stored
	mayOverlap   bool // the trusted clocks are wrong, so a live holder may be replaced
	violations   []violation

	item       lockState
	changed    time.Duration         // when owner or version last changed
	changes    int                   // how often the owner or version has changed
	lease      time.Duration         // the latest holder's lease
	longest    time.Duration         // the longest lease of any holder
	versions   map[string]string     // owner of each version sent
	order      map[string]int        // send order of each version
	stored     map[string]bool       // record versions that the item has ever had
	ownerships map[string]*ownership // by owner
	highest    int64                 // highest token ever stored
	issued     map[int64]string      // owner ID for each token that an acquire returned
	fenced     int64                 // token of the newest fenced write
	outcomes   map[int]bool          // whether each fenced write was applied
	deletions  int
}

// ownership records what happened to the lock under one owner ID, that is, for one acquire call.
type ownership struct {
	process         int
	tokens          map[int64]bool
	reacquired      bool // this owner acquired the lock more than once
	freed           bool // this owner has released the lock
	replaced        bool // another process took over from this owner
	freedByOperator bool // an operator released or deleted this owner's lock
	priorDeletions  int  // how often the item was deleted before this owner acquired it
}

func newLedger() *ledger {
	return &ledger{versions: map[string]string{}, order: map[string]int{}, stored: map[string]bool{}, ownerships: map[string]*ownership{}, issued: map[int64]string{}, outcomes: map[int]bool{}}
}

func (l *ledger) violate(inv invariant, format string, args ...any) {
	l.violations = append(l.violations, violation{inv, fmt.Sprintf(format, args...)})
}

// sent checks that a request is a transaction, or a GetItem or UpdateItem on the lock item. If the
// request writes a new record version, sent records which owner the version belongs to.
func (l *ledger) sent(process int, operation, key, version, owner string) {
	switch operation {
	case "TransactWriteItems":
	case "UpdateItem", "GetItem":
		if key != lockKey {
			l.violate(onlyTheLock, "process %d sent a %s for the key %q", process, operation, key)
		}
	default:
		l.violate(onlyTheLock, "process %d sent a %s", process, operation)
	}
	if _, again := l.versions[version]; version != "" && !again {
		l.versions[version] = owner
		l.order[version] = len(l.order) + 1
	}
}

// lockWrite is a request that changed the lock's item.
type lockWrite struct {
	at            time.Duration
	process       int
	before, after lockState
}

// wrote checks the invariants for a process's write to the lock item, and records the new state.
func (l *ledger) wrote(w lockWrite) {
	b, a := w.before, w.after
	switch {
	case !a.exists:
		l.violate(onlyTheLock, "process %d deleted the item", w.process)
	case !a.lock:
		l.violate(onlyTheLock, "process %d left an item that is not a lock", w.process)
	case b.exists && a.kept != b.kept:
		l.violate(onlyTheLock, "process %d changed an attribute that is not its own: %q to %q", w.process, b.kept, a.kept)
	}
	if a.token < b.token {
		l.violate(tokensIncrease, "process %d: token %d after %d", w.process, a.token, b.token)
	}
	switch {
	case a.owner == b.owner && a.owner != "":
		l.renewed(w)
	case a.owner == b.owner:
	case a.owner == "":
		t := l.ownerships[b.owner]
		if t.process != w.process {
			l.violate(ownLeaseOnly, "process %d freed the lock of process %d", w.process, t.process)
		}
		t.freed = true
	default:
		if b.owner != "" {
			l.tookOver(w)
			l.ownerships[b.owner].replaced = true
		}
		l.acquired(w)
	}
	l.recordState(w.at, a)
}

func (l *ledger) renewed(w lockWrite) {
	b, a := w.before, w.after
	if t := l.ownerships[a.owner]; t.process != w.process {
		l.violate(ownLeaseOnly, "process %d renewed the lease of process %d", w.process, t.process)
	}
	if a.token != b.token {
		l.violate(tokensIncrease, "a renewal changed the token from %d to %d", b.token, a.token)
	}
	switch {
	case a.version == b.version:
	case l.stored[a.version]:
		l.violate(noVersionRestored, "old version %.4s was restored by process %d", a.version, w.process)
	case l.order[a.version] < l.order[b.version]:
		l.violate(noVersionRestored, "version %.4s of process %d replaced %.4s, which was sent after it", a.version, w.process, b.version)
	}
}

// tookOver checks that a takeover was not early: the lock item must have been unchanged for the
// previous holder's whole lease, allowing for clock drift.
func (l *ledger) tookOver(w lockWrite) {
	least := time.Duration(float64(w.before.lease) / 1.0201)
	if age := w.at - l.changed; age < least && !l.trustsClocks && !l.ownerships[w.before.owner].reacquired {
		l.violate(noEarlyTakeover, "process %d took over %s after the version was written, of a lease of %s", w.process, age, w.before.lease)
	}
}

func (l *ledger) acquired(w lockWrite) {
	a := w.after
	if a.token <= l.highest {
		l.violate(tokensIncrease, "process %d acquired with token %d after %d", w.process, a.token, l.highest)
	}
	t := l.ownerships[a.owner]
	if t == nil {
		t = &ownership{process: w.process, tokens: map[int64]bool{}, priorDeletions: l.deletions}
		l.ownerships[a.owner] = t
	} else {
		// A delayed copy of an acquire request took the lock again for the same owner. The package
		// documents this limitation, so it is not a violation.
		t.reacquired = true
	}
	t.tokens[a.token] = true
	l.lease, l.longest = a.lease, max(l.longest, a.lease)
}

// recordState records the item's new state.
func (l *ledger) recordState(at time.Duration, s lockState) {
	if s.owner != l.item.owner || s.version != l.item.version || s.exists != l.item.exists {
		l.changed = at
		l.changes++
	}
	l.item = s
	l.highest = max(l.highest, s.token)
	if s.version != "" {
		l.stored[s.version] = true
	}
}

// recordManualChange records that a simulated operator released the lock or deleted its item.
func (l *ledger) recordManualChange(at time.Duration, after lockState) {
	if t := l.ownerships[l.item.owner]; t != nil && after.owner == "" {
		t.freedByOperator = true
	}
	if !after.exists {
		l.deletions++
	}
	l.recordState(at, after)
}

// freedByOperator reports whether an operator released or deleted the lock while the given owner
// held it. That owner may then overlap with the next holder without violating an invariant.
func (l *ledger) freedByOperator(owner string) bool {
	t := l.ownerships[owner]
	return t != nil && t.freedByOperator
}

// maxWait returns how long a healthy contender may wait for an unchanged lock. The limit
// covers one poll interval, one lease, the takeover delay and clock drift. The poll interval
// may still be based on an earlier holder's longer lease.
func (l *ledger) maxWait(delay, extra time.Duration) time.Duration {
	look := min(l.longest/3, 10*time.Second)
	return time.Duration(float64(look+l.lease+delay)*1.021) + extra + time.Second/2
}

// checkWait records a violation if a contender that had no faults waited longer than bound for a
// lock that was free or no longer renewed.
func (l *ledger) checkWait(process int, waited, bound time.Duration) {
	if waited > bound {
		l.violate(takenInTime, "process %d waited %s without faults for a lock that stayed %v, want at most %s", process, waited, l.item, bound)
	}
}

// claimant is a running process that considers its lease valid.
type claimant struct {
	process int
	owner   string
}

// checkSingleHolder checks that at most one process considers itself the holder.
func (l *ledger) checkSingleHolder(at time.Duration, all []claimant) {
	if l.mayOverlap {
		return
	}
	for i, b := range all {
		for _, other := range all[:i] {
			l.violate(oneHolder, "processes %d and %d both believe at %s that they hold the lock", other.process, b.process, at)
		}
	}
}

// leaseSnapshot holds the state of a lease at one moment, as input for checkExpiry.
type leaseSnapshot struct {
	process              int
	held                 bool          // Err is nil
	doneClosed           bool          // Done is closed
	endedBefore          bool          // an earlier check found the lease invalid, or its context is canceled
	since                time.Duration // time since the last successful write (max of wall and monotonic)
	running              time.Duration // the same interval, by the monotonic clock only
	limit                time.Duration // how long the lease may stay valid after a write
	settled              bool          // timers that came due during a stall have had time to fire
	suspensionDetectable bool          // the holder has had time to detect a suspension
}

// checkExpiry checks that a lease ends on time. Err must report the end as soon as b.limit has
// elapsed on the monotonic clock or the wall clock. Done may be closed later, because its timer
// stops while the machine is suspended.
func (l *ledger) checkExpiry(b leaseSnapshot) {
	switch {
	case b.held && b.since > b.limit+tolerance:
		l.violate(notifiedInTime, "process %d still holds its lease %s after the last confirmed renewal, want at most %s", b.process, b.since, b.limit)
	case b.held && (b.endedBefore || b.doneClosed):
		l.violate(endIsFinal, "process %d revived a lease that had ended", b.process)
	case !b.doneClosed && b.running > b.limit+tolerance && b.settled:
		l.violate(notifiedInTime, "process %d: Done is open %s after the last confirmed renewal, want at most %s", b.process, b.running, b.limit)
	case !b.doneClosed && b.suspensionDetectable:
		l.violate(notifiedInTime, "process %d: Done is open after a suspension", b.process)
	}
}

// checkEndIsFinal checks that Err keeps returning the same error after a lease ends, and that the
// lease's context was canceled with that error.
func (l *ledger) checkEndIsFinal(process int, first, now, cause error) {
	if !errors.Is(now, first) {
		l.violate(endIsFinal, "process %d: Err is %v after %v", process, now, first)
	}
	if !errors.Is(cause, first) {
		l.violate(endIsFinal, "process %d: the lease ended with %v, its context with %v", process, first, cause)
	}
}

// checkTimers checks that a process without leases has no timers.
func (l *ledger) checkTimers(process, timers int) {
	if timers > 0 {
		l.violate(noLeakedTimers, "process %d has %d timers left, and no lease", process, timers)
	}
}

// maxRequestsPerLease is the maximum number of requests that one process may send during one lease duration.
// [simProcess.countRequest] omits only the retries of conflicts that waited for their pause.
const maxRequestsPerLease = 400

// exceedsRequestLimit reports whether a process exceeded the request limit, and records the violation.
func (l *ledger) exceedsRequestLimit(process, requests int) bool {
	if requests == maxRequestsPerLease+1 {
		l.violate(boundedRequestRate, "process %d sent more than %d requests within a lease", process, maxRequestsPerLease)
	}
	return requests > maxRequestsPerLease
}

// commit records that a fenced write was applied. It checks that the writer held the lock at that
// moment, and that the write was not applied before or reported as failed.
func (l *ledger) commit(id int, owner string, token int64, lock lockState) {
	if lock.owner != owner || lock.token != token {
		l.violate(staleFenced, "a write of %.4s with token %d committed while the lock was %v", owner, token, lock)
	}
	if token < l.fenced {
		l.violate(staleFenced, "a write with token %d committed after one with %d", token, l.fenced)
	}
	l.fenced = max(l.fenced, token)
	switch outcome, known := l.outcomes[id]; {
	case known && outcome:
		l.violate(appliedOnce, "write %d was applied again", id)
	case known:
		l.violate(accurateResults, "write %d was applied although its transaction had failed permanently", id)
	}
	l.outcomes[id] = true
}

// checkTransaction checks that a transaction was applied if it reported success, and was not
// applied if it reported failure. It accepts either if the outcome was reported as unknown.
func (l *ledger) checkTransaction(id int, success, unknown bool) {
	applied := l.outcomes[id]
	switch {
	case unknown:
	case success && !applied:
		l.violate(accurateResults, "transaction %d reports success, and was not applied", id)
	case !success && applied:
		l.violate(accurateResults, "transaction %d reports failure, and was applied", id)
	default:
		l.outcomes[id] = success
	}
}

// checkStaleRejection checks that the sender of a rejected write no longer holds the lock.
func (l *ledger) checkStaleRejection(process int, owner string, token int64) {
	if l.item.owner == owner && l.item.token == token {
		l.violate(accurateResults, "a write by process %d was rejected as stale although the process holds the lock: %v", process, l.item)
	}
}

// checkConflict checks that a transaction returned a conflict only after its lease ended or its context
// was canceled.
func (l *ledger) checkConflict(process int, ended bool) {
	if !ended {
		l.violate(conflictsRetried, "process %d did not retry a transaction conflict", process)
	}
}

// checkWritesInFlight checks that a lease has at most one write in flight.
func (l *ledger) checkWritesInFlight(process, writes int) {
	if writes > 1 {
		l.violate(oneWrite, "process %d has %d writes of one lease in flight", process, writes)
	}
}

// checkAcquire checks that no two acquires return the same token, and that the token of a live
// lease was really stored on the lock item.
func (l *ledger) checkAcquire(owner string, token int64, held bool) {
	t := l.ownerships[owner]
	if held && (t == nil || !t.tokens[token]) {
		l.violate(accurateResults, "an acquire returned a held lease with token %d that was never on the item", token)
	}
	if other, there := l.issued[token]; there {
		l.violate(tokensIncrease, "token %d was given to %.4s and to %.4s", token, other, owner)
	}
	l.issued[token] = owner
}

// checkRelease checks that the lock was really freed after Release returned nil.
func (l *ledger) checkRelease(owner string) {
	t := l.ownerships[owner]
	if l.mayOverlap && t != nil && t.replaced {
		return // after a lost request, an early takeover looks like a release and a new acquire
	}
	if t == nil || !t.freed && !t.freedByOperator {
		l.violate(accurateResults, "a release of %.4s reports success, but the lock was never released: %v", owner, l.item)
	}
}

// checkLoss checks that the reported reason for the end of a lease matches what really happened.
// The disturbed argument is true if a fault occurred after the last confirmed renewal.
func (l *ledger) checkLoss(owner string, reason lockkit.Reason, disturbed bool) {
	t := l.ownerships[owner]
	switch {
	case t == nil:
		l.violate(accurateResults, "a lease ended that was never on the item: %s", reason)
	case reason == lockkit.ReasonReleased:
	case reason == lockkit.ReasonTakenOver && l.item.owner == owner && !t.reacquired:
		l.violate(lossHasCause, "ended as taken over, and the lock is %v", l.item)
	case reason == lockkit.ReasonDeleted && l.deletions == t.priorDeletions:
		l.violate(lossHasCause, "ended as deleted, but the item was never deleted")
	case reason == lockkit.ReasonExpired && !disturbed:
		l.violate(lossHasCause, "a lease expired although nothing kept process %d from renewing it", t.process)
	}
}

// checkAlive checks an acquire that reported a live holder. The lock item must have changed at
// least once during that call.
func (l *ledger) checkAlive(process, changes int) {
	if changes == 0 {
		l.violate(accurateLiveness, "process %d reported a live holder, but the lock had not changed", process)
	}
}
