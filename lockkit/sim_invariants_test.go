package lockkit_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit"
)

// historyLease is the lease duration in the scripted event sequences that test the ledger.
const historyLease = 10 * time.Second

func heldBy(owner, version string, token int64) lockState {
	return lockState{exists: true, lock: true, owner: owner, version: version, token: token, lease: historyLease, kept: "keep"}
}

func freeWith(token int64) lockState {
	return lockState{exists: true, lock: true, version: "v", token: token, kept: "keep"}
}

// acquired returns a ledger in which process 1 has just acquired a free lock.
func acquired() *ledger {
	l := newLedger()
	l.recordState(0, freeWith(6))
	l.sent(1, "UpdateItem", lockKey, "a1", "a")
	l.wrote(lockWrite{time.Second, 1, freeWith(6), heldBy("a", "a1", 7)})
	return l
}

// Each case gives the ledger a sequence of events that violates an invariant, and checks that the
// ledger reports the violation.
func TestInvariantsCatchBadHistories(t *testing.T) {
	now := heldBy("a", "a1", 7)
	later := 20 * time.Second
	for _, c := range []struct {
		name string
		of   invariant
		last func(*ledger)
	}{
		{"two believe", oneHolder, func(l *ledger) { l.checkSingleHolder(later, []claimant{{1, "a"}, {2, "b"}}) }},
		{"a token is used again", tokensIncrease, func(l *ledger) { l.wrote(lockWrite{later, 2, now, heldBy("b", "b1", 7)}) }},
		{"a token decreases after a deletion", tokensIncrease, func(l *ledger) {
			l.recordManualChange(2*time.Second, lockState{})
			l.wrote(lockWrite{later, 2, lockState{}, heldBy("b", "b1", 1)})
		}},
		{"a renewal changes the token", tokensIncrease, func(l *ledger) { l.wrote(lockWrite{later, 1, now, heldBy("a", "a2", 8)}) }},
		{"a release lowers the token", tokensIncrease, func(l *ledger) { l.wrote(lockWrite{later, 1, now, freeWith(5)}) }},
		{"a token is handed out twice", tokensIncrease, func(l *ledger) { l.checkAcquire("a", 7, true); l.checkAcquire("b", 7, false) }},
		{"a stale write commits", staleFenced, func(l *ledger) { l.commit(1, "a", 7, heldBy("b", "b1", 8)) }},
		{"a write commits on a free lock", staleFenced, func(l *ledger) { l.commit(1, "a", 7, freeWith(7)) }},
		{"tokens of fenced writes decrease", staleFenced, func(l *ledger) { l.commit(1, "b", 8, heldBy("b", "b1", 8)); l.commit(2, "a", 7, now) }},
		{"a write commits twice", appliedOnce, func(l *ledger) { l.commit(1, "a", 7, now); l.commit(1, "a", 7, now) }},
		{"a write that failed commits later", accurateResults, func(l *ledger) { l.checkTransaction(1, false, false); l.commit(1, "a", 7, now) }},
		{"a write that failed had committed", accurateResults, func(l *ledger) { l.commit(1, "a", 7, now); l.checkTransaction(1, false, false) }},
		{"a write that succeeded did not commit", accurateResults, func(l *ledger) { l.checkTransaction(1, true, false) }},
		{"a write is fenced off for no reason", accurateResults, func(l *ledger) { l.checkStaleRejection(1, "a", 7) }},
		{"a conflict is not retried", conflictsRetried, func(l *ledger) { l.checkConflict(1, false) }},
		{"concurrent writes of one lease", oneWrite, func(l *ledger) { l.checkWritesInFlight(1, 2) }},
		{"a contender is stuck", takenInTime, func(l *ledger) { l.checkWait(2, later, l.maxWait(0, 0)) }},
		{"a takeover comes early", noEarlyTakeover, func(l *ledger) {
			l.wrote(lockWrite{time.Second + historyLease*97/100, 2, now, heldBy("b", "b1", 8)})
		}},
		{"an old version is restored", noVersionRestored, func(l *ledger) {
			l.wrote(lockWrite{3 * time.Second, 1, now, heldBy("a", "a2", 7)})
			l.wrote(lockWrite{5 * time.Second, 1, heldBy("a", "a2", 7), now})
		}},
		{"a version replaces one sent later", noVersionRestored, func(l *ledger) {
			l.sent(1, "UpdateItem", lockKey, "a2", "a")
			l.sent(1, "UpdateItem", lockKey, "a3", "a")
			l.wrote(lockWrite{3 * time.Second, 1, now, heldBy("a", "a3", 7)})
			l.wrote(lockWrite{5 * time.Second, 1, heldBy("a", "a3", 7), heldBy("a", "a2", 7)})
		}},
		{"an acquire returns a lease that was never there", accurateResults, func(l *ledger) { l.checkAcquire("b", 8, true) }},
		{"an acquire returns a token that was never there", accurateResults, func(l *ledger) { l.checkAcquire("a", 8, true) }},
		{"a release falsely reports success", accurateResults, func(l *ledger) { l.checkRelease("a") }},
		{"a release succeeds after a takeover", accurateResults, func(l *ledger) {
			l.wrote(lockWrite{later, 2, now, heldBy("b", "b1", 8)})
			l.checkRelease("a")
		}},
		{"an idle holder is reported alive", accurateLiveness, func(l *ledger) { l.checkAlive(2, 0) }},
		{"taken over without a successor", lossHasCause, func(l *ledger) { l.checkLoss("a", lockkit.ReasonTakenOver, false) }},
		{"reported as deleted without a deletion", lossHasCause, func(l *ledger) { l.checkLoss("a", lockkit.ReasonDeleted, false) }},
		{"expired for no reason", lossHasCause, func(l *ledger) { l.checkLoss("a", lockkit.ReasonExpired, false) }},
		{"a process releases another holder's lock", ownLeaseOnly, func(l *ledger) { l.wrote(lockWrite{later, 2, now, freeWith(7)}) }},
		{"a process renews another holder's lease", ownLeaseOnly, func(l *ledger) { l.wrote(lockWrite{later, 2, now, heldBy("a", "a2", 7)}) }},
		{"a lease stays valid too long", notifiedInTime, func(l *ledger) {
			l.checkExpiry(leaseSnapshot{held: true, since: 10 * time.Second, limit: 9 * time.Second})
		}},
		{"a holder is not notified", notifiedInTime, func(l *ledger) {
			l.checkExpiry(leaseSnapshot{running: 10 * time.Second, limit: 9 * time.Second, settled: true})
		}},
		{"a holder is not notified after a suspend", notifiedInTime, func(l *ledger) { l.checkExpiry(leaseSnapshot{suspensionDetectable: true}) }},
		{"an ended lease becomes valid again", endIsFinal, func(l *ledger) { l.checkExpiry(leaseSnapshot{held: true, endedBefore: true, limit: historyLease}) }},
		{"Err is nil after Done is closed", endIsFinal, func(l *ledger) { l.checkExpiry(leaseSnapshot{held: true, doneClosed: true, limit: historyLease}) }},
		{"Err is nil again", endIsFinal, func(l *ledger) { l.checkEndIsFinal(1, lockkit.ErrLeaseLost, nil, lockkit.ErrLeaseLost) }},
		{"a context outlives its lease", endIsFinal, func(l *ledger) { l.checkEndIsFinal(1, lockkit.ErrLeaseLost, lockkit.ErrLeaseLost, nil) }},
		{"too many requests", boundedRequestRate, func(l *ledger) { l.exceedsRequestLimit(1, maxRequestsPerLease+1) }},
		{"a timer is left", noLeakedTimers, func(l *ledger) { l.checkTimers(1, 1) }},
		{"the item is deleted", onlyTheLock, func(l *ledger) { l.wrote(lockWrite{later, 1, now, lockState{}}) }},
		{"the item is no longer a lock", onlyTheLock, func(l *ledger) { l.wrote(lockWrite{later, 1, lockState{}, lockState{exists: true}}) }},
		{"an unrelated attribute is removed", onlyTheLock, func(l *ledger) {
			changed := heldBy("a", "a2", 7)
			changed.kept = ""
			l.wrote(lockWrite{later, 1, now, changed})
		}},
		{"another item is written", onlyTheLock, func(l *ledger) { l.sent(1, "UpdateItem", "ORDER#1", "", "") }},
		{"an item is deleted by request", onlyTheLock, func(l *ledger) { l.sent(1, "DeleteItem", lockKey, "", "") }},
	} {
		l := acquired()
		if len(l.violations) > 0 {
			t.Fatalf("the initial history violates %q: %s", l.violations[0].invariant, l.violations[0].text)
		}
		c.last(l)
		if len(l.violations) == 0 {
			t.Errorf("%s: no invariant was violated", c.name)
		} else if l.violations[0].invariant != c.of {
			t.Errorf("%s: caught by %q (%s), want %q", c.name, l.violations[0].invariant, l.violations[0].text, c.of)
		}
	}
}

func TestInvariantsAllowGoodHistories(t *testing.T) {
	now := heldBy("a", "a1", 7)
	for name, history := range map[string]func(*ledger){
		"renewed, released and taken again": func(l *ledger) {
			l.sent(1, "UpdateItem", lockKey, "a2", "a")
			l.wrote(lockWrite{3 * time.Second, 1, now, heldBy("a", "a2", 7)})
			l.checkAcquire("a", 7, true)
			l.checkWritesInFlight(1, 1)
			l.checkConflict(1, true)
			l.commit(1, "a", 7, heldBy("a", "a2", 7))
			l.checkTransaction(1, true, false)
			l.wrote(lockWrite{4 * time.Second, 1, heldBy("a", "a2", 7), freeWith(7)})
			l.checkRelease("a")
			l.checkLoss("a", lockkit.ReasonReleased, false)
			l.wrote(lockWrite{5 * time.Second, 2, freeWith(7), heldBy("b", "b1", 8)})
			l.checkWait(3, l.maxWait(0, 0), l.maxWait(0, 0))
		},
		"taken over after a lease": func(l *ledger) {
			l.wrote(lockWrite{time.Second + historyLease, 2, now, heldBy("b", "b1", 8)})
			l.checkLoss("a", lockkit.ReasonTakenOver, false)
			l.checkStaleRejection(1, "a", 7)
			l.checkSingleHolder(12*time.Second, []claimant{{2, "b"}})
		},
		"a write without a response is applied": func(l *ledger) {
			l.checkTransaction(1, false, true)
			l.commit(1, "a", 7, now)
		},
		"an operator frees the lock": func(l *ledger) {
			l.recordManualChange(2*time.Second, freeWith(7))
			l.checkLoss("a", lockkit.ReasonTakenOver, false)
			l.checkRelease("a")
		},
		"a late acquire holds a free lock": func(l *ledger) {
			l.wrote(lockWrite{4 * time.Second, 1, now, freeWith(7)})
			l.wrote(lockWrite{6 * time.Second, 1, freeWith(7), heldBy("a", "a1", 8)})
			l.wrote(lockWrite{6*time.Second + historyLease, 2, heldBy("a", "a1", 8), heldBy("b", "b1", 9)})
		},
	} {
		l := acquired()
		history(l)
		for _, v := range l.violations {
			t.Errorf("%s: breaks %q: %s", name, v.invariant, v.text)
		}
	}
}
