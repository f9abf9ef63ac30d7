package lockkit_test

import (
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit"
)

// invariant names a property that every history must satisfy.
type invariant string

const (
	oneHolder       invariant = "one holder at a time"
	tokensRise      invariant = "tokens increase"
	staleFenced     invariant = "stale writes are fenced"
	takenInTime     invariant = "a free or dead lock is taken in time"
	noEarlyTakeover invariant = "no early takeover"
	versionsNew     invariant = "an old record version is never restored"
	endedStays      invariant = "an ended lease stays ended"
	toldInTime      invariant = "the holder is notified in time"
	answersTrue     invariant = "reported results are accurate"
	aliveTrue       invariant = "a holder reported alive has written"
	lossHasCause    invariant = "no loss without a cause"
	successorSpared invariant = "a process changes only its own lease"
	onlyTheLock     invariant = "only the lock is written"
	appliedOnce     invariant = "a write is applied once"
	nobodyHammers   invariant = "the request rate is bounded"
	nothingLeft     invariant = "no timers leak"
	conflictsPass   invariant = "conflicts are retried"
	oneWrite        invariant = "a lease sends one write at a time"
)

type violation struct {
	of   invariant
	text string
}

// nobody is the process id for an operator's changes.
const nobody = -1

// ledger records the history of one lock and checks the invariants. It uses only observable
// behavior: items, requests, responses and lease states. Times are relative to the start of
// the simulation.
type ledger struct {
	bounded bool // Until allows early takeovers
	found   []violation

	item       lockState
	changed    time.Duration         // when owner or version last changed
	changes    int                   // number of such changes
	lease      time.Duration         // the latest holder's lease
	longest    time.Duration         // the longest lease of any holder
	versions   map[string]string     // owner of each version sent
	order      map[string]int        // send order of each version
	were       map[string]bool       // versions ever on the item
	ownerships map[string]*ownership // by owner
	highest    int64                 // highest token ever stored
	handed     map[int64]string      // tokens that an acquire returned
	fenced     int64                 // token of the newest fenced write
	outcomes   map[int]bool          // whether each fenced write was applied
	deletions  int
}

// ownership records one owner's history on the lock item.
type ownership struct {
	process         int
	tokens          map[int64]bool
	reacquired      bool // this owner acquired the lock more than once
	freed           bool // this owner has released the lock
	freedByOperator bool // an operator released or deleted this owner's lock
	gone            int  // deletions before this owner acquired the lock
}

func newLedger() *ledger {
	return &ledger{versions: map[string]string{}, order: map[string]int{}, were: map[string]bool{}, ownerships: map[string]*ownership{}, handed: map[int64]string{}, outcomes: map[int]bool{}}
}

func (l *ledger) broken(of invariant, format string, args ...any) {
	l.found = append(l.found, violation{of, fmt.Sprintf(format, args...)})
}

// sent checks a request's operation and key, and records the owner of its version.
func (l *ledger) sent(process int, operation, key, version, owner string) {
	switch operation {
	case "TransactWriteItems":
	case "UpdateItem", "GetItem":
		if key != lockKey {
			l.broken(onlyTheLock, "process %d sent a %s for the key %q", process, operation, key)
		}
	default:
		l.broken(onlyTheLock, "process %d sent a %s", process, operation)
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

// wrote checks a contender's change to the item.
func (l *ledger) wrote(w lockWrite) {
	b, a := w.before, w.after
	switch {
	case !a.exists:
		l.broken(onlyTheLock, "process %d deleted the item", w.process)
	case !a.lock:
		l.broken(onlyTheLock, "process %d left an item that is not a lock", w.process)
	case b.exists && a.kept != b.kept:
		l.broken(onlyTheLock, "process %d changed an attribute that is not its own: %q to %q", w.process, b.kept, a.kept)
	}
	if a.token < b.token {
		l.broken(tokensRise, "process %d: token %d after %d", w.process, a.token, b.token)
	}
	switch {
	case a.owner == b.owner && a.owner != "":
		l.renewed(w)
	case a.owner == b.owner:
	case a.owner == "":
		t := l.ownerships[b.owner]
		if t.process != w.process {
			l.broken(successorSpared, "process %d freed the lock of process %d", w.process, t.process)
		}
		t.freed = true
	default:
		if b.owner != "" {
			l.tookOver(w)
		}
		l.acquired(w)
	}
	l.note(w.at, a)
}

func (l *ledger) renewed(w lockWrite) {
	b, a := w.before, w.after
	if t := l.ownerships[a.owner]; t.process != w.process {
		l.broken(successorSpared, "process %d renewed the lease of process %d", w.process, t.process)
	}
	if a.token != b.token {
		l.broken(tokensRise, "a renewal changed the token from %d to %d", b.token, a.token)
	}
	switch {
	case a.version == b.version:
	case l.were[a.version]:
		l.broken(versionsNew, "old version %.4s was restored by process %d", a.version, w.process)
	case l.order[a.version] < l.order[b.version]:
		l.broken(versionsNew, "version %.4s of process %d replaced %.4s, which was sent after it", a.version, w.process, b.version)
	}
}

// tookOver checks that the replaced version was stored for a whole lease.
func (l *ledger) tookOver(w lockWrite) {
	least := time.Duration(float64(w.before.lease) / 1.0201)
	if stood := w.at - l.changed; stood < least && !l.bounded && !l.ownerships[w.before.owner].reacquired {
		l.broken(noEarlyTakeover, "process %d took over %s after the version was written, of a lease of %s", w.process, stood, w.before.lease)
	}
}

func (l *ledger) acquired(w lockWrite) {
	a := w.after
	if a.token <= l.highest {
		l.broken(tokensRise, "process %d acquired with token %d after %d", w.process, a.token, l.highest)
	}
	t := l.ownerships[a.owner]
	if t == nil {
		t = &ownership{process: w.process, tokens: map[int64]bool{}, gone: l.deletions}
		l.ownerships[a.owner] = t
	} else {
		// A delayed acquire can block a free lock for one lease. This is a documented limit.
		t.reacquired = true
	}
	t.tokens[a.token] = true
	l.lease, l.longest = a.lease, max(l.longest, a.lease)
}

// note records the item's new state.
func (l *ledger) note(at time.Duration, s lockState) {
	if s.owner != l.item.owner || s.version != l.item.version || s.exists != l.item.exists {
		l.changed = at
		l.changes++
	}
	l.item = s
	l.highest = max(l.highest, s.token)
	if s.version != "" {
		l.were[s.version] = true
	}
}

// operated records a manual change to the item.
func (l *ledger) operated(at time.Duration, after lockState) {
	if t := l.ownerships[l.item.owner]; t != nil && after.owner == "" {
		t.freedByOperator = true
	}
	if !after.exists {
		l.deletions++
	}
	l.note(at, after)
}

// freedByOperator reports whether an operator removed the owner's lock, which voids the
// owner's guarantees.
func (l *ledger) freedByOperator(owner string) bool {
	t := l.ownerships[owner]
	return t != nil && t.freedByOperator
}

// patience returns how long a healthy contender may wait for an unchanged lock. The limit
// covers one poll interval, one lease, the takeover delay and clock drift. The poll interval
// may still be based on an earlier holder's longer lease.
func (l *ledger) patience(delay, extra time.Duration) time.Duration {
	look := min(l.longest/3, 10*time.Second)
	return time.Duration(float64(look+l.lease+delay)*1.021) + extra + time.Second/2
}

// waited checks how long a healthy contender has waited for an unchanged lock.
func (l *ledger) waited(process int, quiet, bound time.Duration) {
	if quiet > bound {
		l.broken(takenInTime, "process %d waited %s without faults for a lock that stayed %v, want at most %s", process, quiet, l.item, bound)
	}
}

// believer is a running process that considers its lease valid.
type believer struct {
	process int
	owner   string
}

// believe checks that at most one process considers itself the holder.
func (l *ledger) believe(at time.Duration, all []believer) {
	for i, b := range all {
		for _, other := range all[:i] {
			l.broken(oneHolder, "processes %d and %d both believe at %s that they hold the lock", other.process, b.process, at)
		}
	}
}

// belief is a snapshot of a running holder's lease and its time limits.
type belief struct {
	process  int
	believes bool          // Err is nil
	told     bool          // Done is closed
	over     bool          // an earlier check found the lease invalid, or its context is canceled
	since    time.Duration // age of the latest confirmed write, on the clock that has advanced more
	running  time.Duration // age of that write on the monotonic clock
	limit    time.Duration // maximum age for a valid lease
	settled  bool          // overdue timers have fired
	noticed  bool          // the holder has had time to detect a suspension
}

// checkBelief checks that a lease ends on time. Err must report the end as soon as either
// clock passes the limit. Done may be closed later, because its timer stops while the machine
// is suspended.
func (l *ledger) checkBelief(b belief) {
	switch {
	case b.believes && b.since > b.limit+tolerance:
		l.broken(toldInTime, "process %d still holds its lease %s after the last confirmed renewal, want at most %s", b.process, b.since, b.limit)
	case b.believes && (b.over || b.told):
		l.broken(endedStays, "process %d revived a lease that had ended", b.process)
	case !b.told && b.running > b.limit+tolerance && b.settled:
		l.broken(toldInTime, "process %d: Done is open %s after the last confirmed renewal, want at most %s", b.process, b.running, b.limit)
	case !b.told && b.noticed:
		l.broken(toldInTime, "process %d: Done is open after a suspension", b.process)
	}
}

// stays checks that an ended lease keeps its first error and uses it as the context's cause.
func (l *ledger) stays(process int, first, now, cause error) {
	if !errors.Is(now, first) {
		l.broken(endedStays, "process %d: Err is %v after %v", process, now, first)
	}
	if !errors.Is(cause, first) {
		l.broken(endedStays, "process %d: the lease ended with %v, its context with %v", process, first, cause)
	}
}

// left checks that a process without leases has no timers.
func (l *ledger) left(process, timers int) {
	if timers > 0 {
		l.broken(nothingLeft, "process %d has %d timers left, and no lease", process, timers)
	}
}

// most is the maximum number of requests that one process may send during one lease duration.
const most = 400

// asked reports whether a process exceeded the request limit, and records the violation.
func (l *ledger) asked(process, requests int) bool {
	if requests == most+1 {
		l.broken(nobodyHammers, "process %d sent more than %d requests within a lease", process, most)
	}
	return requests > most
}

// commit checks an applied fenced write against the lock's state at commit time.
func (l *ledger) commit(id int, owner string, token int64, lock lockState) {
	if lock.owner != owner || lock.token != token {
		l.broken(staleFenced, "a write of %.4s with token %d committed while the lock was %v", owner, token, lock)
	}
	if token < l.fenced {
		l.broken(staleFenced, "a write with token %d committed after one with %d", token, l.fenced)
	}
	l.fenced = max(l.fenced, token)
	switch outcome, known := l.outcomes[id]; {
	case known && outcome:
		l.broken(appliedOnce, "write %d was applied again", id)
	case known:
		l.broken(answersTrue, "write %d was applied although its transaction had failed permanently", id)
	}
	l.outcomes[id] = true
}

// transacted checks a write's reported result against its actual outcome.
func (l *ledger) transacted(id int, success, unknown bool) {
	applied := l.outcomes[id]
	switch {
	case unknown:
	case success && !applied:
		l.broken(answersTrue, "transaction %d reports success, and was not applied", id)
	case !success && applied:
		l.broken(answersTrue, "transaction %d reports failure, and was applied", id)
	default:
		l.outcomes[id] = success
	}
}

// fencedOff checks that the sender of a rejected write no longer holds the lock.
func (l *ledger) fencedOff(process int, owner string, token int64) {
	if l.item.owner == owner && l.item.token == token {
		l.broken(answersTrue, "a write by process %d was rejected as stale although the process holds the lock: %v", process, l.item)
	}
}

// met checks that a transaction returned a conflict only after its lease ended or its context
// was canceled.
func (l *ledger) met(process int, over bool) {
	if !over {
		l.broken(conflictsPass, "process %d did not retry a transaction conflict", process)
	}
}

// writing checks that a lease has at most one write in flight.
func (l *ledger) writing(process, writes int) {
	if writes > 1 {
		l.broken(oneWrite, "process %d has %d writes of one lease in flight", process, writes)
	}
}

// got checks the lease returned by an acquire.
func (l *ledger) got(owner string, token int64, held bool) {
	t := l.ownerships[owner]
	if held && (t == nil || !t.tokens[token]) {
		l.broken(answersTrue, "an acquire returned a held lease with token %d that was never on the item", token)
	}
	if other, there := l.handed[token]; there {
		l.broken(tokensRise, "token %d was given to %.4s and to %.4s", token, other, owner)
	}
	l.handed[token] = owner
}

// released checks a release that reported success.
func (l *ledger) released(owner string) {
	if t := l.ownerships[owner]; t == nil || !t.freed && !t.freedByOperator {
		l.broken(answersTrue, "a release of %.4s reports success, but the lock was never released: %v", owner, l.item)
	}
}

// lost checks the reason that a lease ended. disturbed means that a fault occurred after the
// last confirmed renewal.
func (l *ledger) lost(owner string, reason lockkit.Reason, disturbed bool) {
	t := l.ownerships[owner]
	switch {
	case t == nil:
		l.broken(answersTrue, "a lease ended that was never on the item: %s", reason)
	case reason == lockkit.ReasonReleased:
	case reason == lockkit.ReasonTakenOver && l.item.owner == owner && !t.reacquired:
		l.broken(lossHasCause, "ended as taken over, and the lock is %v", l.item)
	case reason == lockkit.ReasonDeleted && l.deletions == t.gone:
		l.broken(lossHasCause, "ended as deleted, but the item was never deleted")
	case reason == lockkit.ReasonExpired && !disturbed:
		l.broken(lossHasCause, "a lease expired although nothing kept process %d from renewing it", t.process)
	}
}

// alive checks that the lock changed before an acquire reported a live holder.
func (l *ledger) alive(process, changes int) {
	if changes == 0 {
		l.broken(aliveTrue, "process %d reported a live holder, but the lock had not changed", process)
	}
}
