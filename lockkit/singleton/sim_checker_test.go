package singleton_test

import (
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// invariant names a property that every simulation must satisfy.
type invariant string

const (
	effectOnce     invariant = "no effect of a tick happens twice"
	nothingLost    invariant = "a completed tick's interval is covered"
	tickForward    invariant = "the last completed tick never goes back"
	stepForward    invariant = "each transaction raises the step"
	doneNotRun     invariant = "a completed tick does not run again"
	pausedNotRun   invariant = "a paused job never starts"
	stopAddressed  invariant = "a stop stops the run it is addressed to"
	queueServed    invariant = "a queued tick is not lost"
	cursorStays    invariant = "a cursor stays until its tick is completed, and no longer"
	recordTrue     invariant = "the run record belongs to the holder"
	reportTrue     invariant = "every reported outcome is correct"
	recordReported invariant = "every completion is reported"
	oneAtATime     invariant = "one run at a time"
	takenOver      invariant = "a dead holder is taken over in time"
	staleFenced    invariant = "only the holder writes"
	noEarly        invariant = "a takeover waits for a whole lease"
)

// lockWrite is an applied write to the lock item.
type lockWrite struct {
	at            time.Time
	process       int // ID of the writing process, or 0 for an operator
	transaction   bool
	before, after lockState
}

// simRun holds what the checker has observed about one run, identified by its fencing token.
type simRun struct {
	process  int
	owner    string
	acquired time.Time
	raised   map[time.Time]bool // the ticks that it completed
	from     int64              // the previous holder's token after a takeover, or 0
	forced   bool
	released bool               // an operator released its lock
	moved    bool               // it changed the cursor
	begun    bool               // its handler was called
	tick     time.Time          // the tick currently in its record
	named    map[time.Time]bool // every tick that has appeared in the run's record on the lock item
	how      string             // the outcome that its release wrote
	backlog  bool               // the run released after completing an older tick instead of its own
}

// checker records the lock's history and checks each write against the invariants.
type checker struct {
	policy       job.Policy
	maxAge       time.Duration // the job's MaxAge
	found        []violation
	byToken      map[int64]*simRun
	stops        map[int64]bool            // tokens that a stop was addressed to
	stopRequests map[time.Time]stopRequest // keyed by the requesting run's tick
	pendings     map[time.Time]bool
	pauses       []span
	renewals     []renewal // writes by holders, oldest first
	writes       []lockWrite
	state        lockState
	versions     map[string]time.Time // when each record version was first written
	done         map[time.Time]bool   // completed ticks
}

type violation struct {
	of   invariant
	text string
}

type span struct{ from, to time.Time }

// stopRequest records which process asked an older run to stop, and when.
type stopRequest struct {
	process int
	at      time.Time
}

// renewal is a write that shows that a holder is alive.
type renewal struct {
	at    time.Time
	token int64
}

func newChecker(policy job.Policy, maxAge time.Duration) *checker {
	return &checker{
		policy: policy, maxAge: maxAge, byToken: map[int64]*simRun{}, stops: map[int64]bool{}, done: map[time.Time]bool{}, pendings: map[time.Time]bool{},
		versions: map[string]time.Time{}, stopRequests: map[time.Time]stopRequest{},
	}
}

func (l *checker) broken(of invariant, format string, args ...any) {
	l.found = append(l.found, violation{of, fmt.Sprintf(format, args...)})
}

// checkWrite checks a write to the lock item against the invariants, and adds it to the
// history.
func (l *checker) checkWrite(w lockWrite) {
	b, a := w.before, w.after
	defer l.note(w)
	if a.tick.Before(b.tick) {
		l.broken(tickForward, "process %d moved the tick from %s back to %s", w.process, hour(b.tick), hour(a.tick))
	}
	if w.process == 0 {
		if t := l.byToken[b.token]; t != nil && a.owner != b.owner {
			t.released = true
		}
		return
	}
	if !w.transaction && a.pending.After(b.pending) && b.onlyQueued(a) {
		return // queueing a tick needs no lock
	}
	if w.transaction && a.step <= b.step {
		l.broken(stepForward, "a transaction of process %d left the step at %d", w.process, a.step)
	}
	if a.owner != "" && a.owner != b.owner {
		l.checkAcquire(w)
	} else if a.token != b.token {
		l.broken(recordTrue, "process %d changed the token from %d to %d without an acquire", w.process, b.token, a.token)
	}
	if a.stop != 0 && a.stop != b.stop {
		l.checkStop(w)
	}
	t := l.byToken[a.token]
	if t == nil {
		l.broken(recordTrue, "process %d wrote with token %d, which was never acquired", w.process, a.token)
		return
	}
	t.moved = t.moved || (w.transaction && a.cursor != b.cursor)
	if a.tick.After(b.tick) {
		t.raised[a.tick] = true
	}
	if a.owner != "" {
		if a.owner == b.owner && !a.runTick.Equal(b.runTick) {
			l.checkHandover(w)
		}
		t.tick, t.named[a.runTick] = a.runTick, true
	}
	if b.owner != "" && a.owner == "" {
		l.checkRelease(w, t)
	}
	if b.cursor != "" && a.cursor == "" && !a.tick.After(b.tick) && !t.forced {
		l.broken(cursorStays, "process %d removed the cursor %q and completed nothing", w.process, b.cursor)
	}
	if a.tick.After(b.tick) && a.cursor != "" && !t.forced {
		l.broken(cursorStays, "process %d completed tick %s and left the cursor %q", w.process, hour(a.tick), a.cursor)
	}
	tooOld := l.maxAge > 0 && w.at.Sub(b.pending) > l.maxAge
	if !b.pending.IsZero() && a.pending.IsZero() && a.tick.Before(b.pending) && !tooOld {
		l.broken(queueServed, "process %d removed the queued tick %s, and %s is the last completed one", w.process, hour(b.pending), hour(a.tick))
	}
	if a.owner != "" && a.runOwner != a.owner {
		l.broken(recordTrue, "process %d holds the lock, but the run record belongs to %.4s", w.process, a.runOwner)
	}
}

// checkStop checks that a run's stop request targets the current holder, that the holder is
// running an older tick, and that the previous run was not also stopped.
func (l *checker) checkStop(w lockWrite) {
	a := w.after
	l.stopRequests[a.stopTick] = stopRequest{w.process, w.at}
	switch {
	case a.stop != a.token:
		l.broken(stopAddressed, "process %d asks token %d to stop, and %d holds the lock", w.process, a.stop, a.token)
	case !a.runTick.Before(a.stopTick):
		l.broken(stopAddressed, "process %d, for tick %s, asks the run of tick %s to stop", w.process, hour(a.stopTick), hour(a.runTick))
	case a.prevOutcome == string(singleton.Stopped):
		l.broken(stopAddressed, "process %d asks a run to stop, and the one before it was stopped too", w.process)
	}
}

// checkAcquire checks that an acquire waited for any previous lease to expire, respected any
// pause, and removed any stop request.
func (l *checker) checkAcquire(w lockWrite) {
	b, a := w.before, w.after
	t := &simRun{process: w.process, owner: a.owner, acquired: w.at, raised: map[time.Time]bool{}, named: map[time.Time]bool{}}
	if b.owner != "" {
		t.from = b.token
		if elapsed := w.at.Sub(l.versions[b.version]); elapsed < b.lease {
			l.broken(noEarly, "process %d took over %s after the last renewal, but the lease is %s", w.process, elapsed, b.lease)
		}
	}
	l.byToken[a.token] = t
	if b.pausedAt(w.at) {
		l.broken(pausedNotRun, "process %d acquired the lock of the paused job", w.process)
	}
	if a.stop != 0 {
		l.broken(stopAddressed, "process %d acquired the lock and left the stop for %d", w.process, a.stop)
	}
}

// checkHandover checks that the holder did not start another tick despite a pause or stop
// request.
func (l *checker) checkHandover(w lockWrite) {
	if w.before.pausedAt(w.at) {
		l.broken(pausedNotRun, "process %d begins tick %s of the paused job", w.process, hour(w.after.runTick))
	}
	if w.before.stop == w.before.token {
		l.broken(stopAddressed, "process %d was asked to stop and begins tick %s", w.process, hour(w.after.runTick))
	}
}

// checkRelease checks a write that freed the lock. A normal release writes its run record. The
// cleanup of an abandoned acquire leaves the previous record unchanged.
func (l *checker) checkRelease(w lockWrite, t *simRun) {
	b, a := w.before, w.after
	if a.prevOwner == b.owner {
		t.how, t.backlog = a.prevOutcome, t.raised[a.prevTick] && a.prevTick.Before(t.tick)
		return
	}
	if t.begun || a.prevOwner != b.prevOwner || a.prevOutcome != b.prevOutcome {
		l.broken(recordTrue, "process %d released the lock of %.4s and left a record of %.4s", w.process, b.owner, a.prevOwner)
	}
}

// note adds a write's renewal, stop request, pause and ticks to the history that later checks
// use.
func (l *checker) note(w lockWrite) {
	// Keep the first time that a version was written. A delayed copy of an acquire reuses its
	// version, so it does not restart a contender's wait.
	if _, known := l.versions[w.after.version]; !known {
		l.versions[w.after.version] = w.at
	}
	if w.process != 0 && (w.after.version != w.before.version || w.after.owner != w.before.owner) {
		l.renewals = append(l.renewals, renewal{w.at, w.after.token})
	}
	if w.after.stop != 0 {
		l.stops[w.after.stop] = true
	}
	if !w.after.pending.IsZero() {
		l.pendings[w.after.pending] = true
	}
	paused, was := w.after.paused, w.before.paused
	if was && len(l.pauses) > 0 && l.pauses[len(l.pauses)-1].to.After(w.at) {
		l.pauses[len(l.pauses)-1].to = w.at
	}
	if paused {
		to := w.after.until
		if to.IsZero() {
			to = w.at.Add(24 * time.Hour)
		}
		l.pauses = append(l.pauses, span{w.at, to})
	}
	if !w.after.tick.IsZero() {
		l.done[w.after.tick] = true
	}
	l.state, l.writes = w.after, append(l.writes, w)
}

// checkCovered checks that the job processed every unit of time up to a completed tick. Units
// 1 to lastExcluded may be missing, because they are older than CatchUp.
func (l *checker) checkCovered(tick time.Time, lastExcluded, last int, counts func(n int) (normal, forced int64)) {
	for n := 1; n <= last; n++ {
		normal, forced := counts(n)
		if normal+forced == 0 && n > lastExcluded {
			l.broken(nothingLost, "tick %s is completed, and unit %d was never counted", hour(tick), n)
			return
		}
	}
}

// checkCounted checks that runs without Force processed the nth unit of time at most once.
func (l *checker) checkCounted(n int, normal int64) {
	if normal > 1 {
		l.broken(effectOnce, "unit %d was counted %d times", n, normal)
	}
}

// checkHolderWrote checks that a run held the lock when its Write was applied.
func (l *checker) checkHolderWrote(token int64) {
	if l.state.owner == "" || l.state.token != token {
		l.broken(staleFenced, "a write of token %d was applied, and the lock is: %s", token, l.state)
	}
}

// checkOverlap reports two concurrent handlers as a violation, unless an operator released one
// of them. A released run may continue until its next renewal.
func (l *checker) checkOverlap(one, other int64) {
	for _, token := range []int64{one, other} {
		if t := l.byToken[token]; t != nil && t.released {
			return
		}
	}
	l.broken(oneAtATime, "the runs with tokens %d and %d overlap", one, other)
}

// workBegins checks that a handler may start for the tick.
func (l *checker) workBegins(token int64, tick time.Time, forced bool) {
	if t := l.byToken[token]; t != nil {
		t.forced, t.begun = forced, true
	}
	if !forced && !tick.IsZero() && l.done[tick] {
		l.broken(doneNotRun, "token %d runs the completed tick %s", token, hour(tick))
	}
}

func hour(t time.Time) string { return t.Format("15:04:05") }

// lockState holds the lock item attributes that the invariants use.
type lockState struct {
	exists                 bool
	owner, version         string
	token, step            int64
	lease                  time.Duration
	tick                   time.Time
	pending                time.Time
	cursor                 string
	cursorTick             time.Time
	paused                 bool
	until                  time.Time // the pause's expiry; zero if indefinite
	stop                   int64     // the token that a stop is addressed to
	stopTick               time.Time // the requesting run's tick; zero for an operator's request
	runOwner               string
	runTick, prevTick      time.Time
	prevOwner, prevOutcome string
}

func readState(item lockkit.Item) lockState {
	at := func(v types.AttributeValue) time.Time {
		if ms := numberIn(v); ms != 0 {
			return time.UnixMilli(ms).UTC()
		}
		return time.Time{}
	}
	l := lockState{
		exists: item != nil, owner: textIn(item[lockitem.AttrOwner]), version: textIn(item[lockitem.AttrVersion]),
		token: numberIn(item[lockitem.AttrFence]), step: numberIn(item[lockitem.AttrStep]),
		lease: time.Duration(numberIn(item[lockitem.AttrLease])) * time.Millisecond,
		tick:  at(item[lockitem.AttrTick]), pending: at(item[lockitem.AttrPending]),
	}
	in := func(attribute, key string) types.AttributeValue {
		m, ok := item[attribute].(*types.AttributeValueMemberM)
		if !ok {
			return nil
		}
		return m.Value[key]
	}
	l.cursor, l.cursorTick = textIn(in(lockitem.AttrCursor, "data")), at(in(lockitem.AttrCursor, "tick"))
	l.paused, l.until = item[lockitem.AttrPaused] != nil, at(in(lockitem.AttrPaused, "until"))
	l.stop, l.stopTick = numberIn(in(lockitem.AttrStop, "token")), at(in(lockitem.AttrStop, "tick"))
	l.runTick, l.prevTick = at(in(lockitem.AttrRun, "t")), at(in(lockitem.AttrPrev, "t"))
	l.runOwner, l.prevOwner, l.prevOutcome = textIn(in(lockitem.AttrRun, "owner")), textIn(in(lockitem.AttrPrev, "owner")), textIn(in(lockitem.AttrPrev, "o"))
	return l
}

func textIn(v types.AttributeValue) string {
	if s, ok := v.(*types.AttributeValueMemberS); ok {
		return s.Value
	}
	return ""
}

func numberIn(v types.AttributeValue) int64 {
	if n, ok := v.(*types.AttributeValueMemberN); ok {
		i, err := strconv.ParseInt(n.Value, 10, 64)
		if err == nil {
			return i
		}
	}
	return 0
}

// onlyQueued reports whether the next state differs only in its queued tick. The write that creates
// the item also sets the first token.
func (l lockState) onlyQueued(next lockState) bool {
	if !l.exists {
		l.exists, l.token = true, next.token
	}
	l.pending = next.pending
	return l == next
}

func (l lockState) pausedAt(now time.Time) bool {
	return l.paused && (l.until.IsZero() || now.Before(l.until))
}

func (l lockState) String() string {
	who := "free"
	if l.owner != "" {
		who = fmt.Sprintf("held by %.4s for %s", l.owner, hour(l.runTick))
	}
	s := fmt.Sprintf("%s, token %d, version %.4s, tick %s, step %d", who, l.token, l.version, hour(l.tick), l.step)
	if l.cursor != "" {
		s += fmt.Sprintf(", cursor %q", l.cursor)
	}
	if l.paused {
		s += ", paused until " + hour(l.until)
	}
	if l.stop != 0 {
		s += fmt.Sprintf(", stop for %d", l.stop)
	}
	if !l.pending.IsZero() {
		s += ", pending " + hour(l.pending)
	}
	if l.prevOutcome != "" {
		s += ", before: " + l.prevOutcome
	}
	return s
}
