package singleton

import (
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// transaction is one call of Commit or Checkpoint.
type transaction struct {
	commit bool
	cursor string // of a checkpoint
	// step is the sequence number of the call: one more than that of the call before, the
	// first one more than what the acquire found. It is higher than what the item shows, so
	// that the item tells which call was applied, and it counts calls that were
	// not applied, too: the item's own count may have gaps.
	step int64
	sent bool // a request was made for it
}

func (tx *transaction) name() string {
	if tx.commit {
		return "commit"
	}
	return "checkpoint"
}

// checkCursor refuses what cannot be stored.
func (tx *transaction) checkCursor(maxCursor int) error {
	switch {
	case tx.commit:
		return nil
	case tx.cursor == "":
		return errors.New("the cursor is empty, which is no cursor to the next run: pass where to go on")
	case !utf8.ValidString(tx.cursor):
		return errors.New("the cursor is not valid UTF-8, which DynamoDB's strings must be: encode it, for example with base64")
	case len(tx.cursor) > maxCursor:
		return fmt.Errorf("the cursor has %d bytes, expected at most %d: store a position and not the data, or raise MaxCursor in the job's spec", len(tx.cursor), maxCursor)
	}
	return nil
}

var (
	errSecondCommit = errors.New("this run has sent its Commit already: put all items into one")
	errAfterCommit  = errors.New("this run has sent its Commit, which ends its tick: do it before")
	errAfterYield   = errors.New("this run has yielded: return what Yield returned")
	errAppliedLate  = errors.New("an earlier transaction of this run, which had failed, was applied after all: return, so that the next run goes on from what is stored")
	errUnresolved   = errors.New("an earlier transaction of this run had no answer and may have been applied: return, so that the next run goes on from what is stored")
	// errYielded ends a run that leaves the rest of its tick to the next one.
	errYielded = errors.New("singleton: the work yielded before it was done; the next run of the job goes on from its last checkpoint")
	// errApplied says that the item, still under this lease, shows the step of the
	// call under way: a copy of it that was cancelled arrived once more.
	errApplied = errors.New("singleton: it was applied before")
)

// transactions are the Commits and Checkpoints of a run, and what is known to have become
// of them. The step on the lock's item, which each of them sets, tells which were applied,
// also where an answer was lost.
type transactions struct {
	queue chan struct{} // has one place, for the call under way: lockkit must ask about one at a time
	ext   *runExtension // whose mutex guards what follows

	step  int64        // of the last call
	known int64        // of the last one that was applied, as far as the calls know: what the item must show
	shown int64        // the item's step, as far as this lease was shown it
	call  *transaction // the one under way

	commitCalled bool         // returning nil completes nothing any more
	commitSent   bool         // nothing but its answer can change what becomes of the run
	closed       bool         // no further call is sent: a Commit was, or the run is over
	committed    bool         // the Commit was applied
	commitErr    error        // why it was not, as far as is known
	failedCommit *transaction // was sent and refused: a copy of it may still be applied

	unresolved    *transaction // was sent and has no definite answer, or is under way
	unresolvedErr error        // its error; nil while it is under way

	checkpointErr error // of the last checkpoint, if it is known not to have been applied
	lostErr       error // of a checkpoint that turned out not to have been applied, after its answer was lost
	yielded       bool
}

// next returns those of the next run under the same lease, which go on with the count.
func (t *transactions) next() *transactions {
	return &transactions{queue: make(chan struct{}, 1), ext: t.ext, step: t.step, known: max(t.known, t.shown), shown: t.shown}
}

// send sends a Commit or Checkpoint and notes what became of it.
func (t *transactions) send(ctx context.Context, run *Run, tx *transaction, items []types.TransactWriteItem) (err error) {
	failed := func(err error) error {
		return fmt.Errorf("singleton: %s of job %q: %w", tx.name(), run.lease.Name(), err)
	}
	t.called(tx)
	defer func() { t.returns(tx, err) }()
	if err := tx.checkCursor(run.maxCursor); err != nil {
		return failed(err)
	}
	select {
	case t.queue <- struct{}{}:
	case <-ctx.Done():
		return failed(fmt.Errorf("not sent: the context has ended: %w", context.Cause(ctx)))
	}
	defer func() { <-t.queue }()
	if err := t.begin(tx); err != nil {
		return failed(err)
	}
	err = run.lease.Transact(ctx, items...)
	if errors.Is(err, errApplied) {
		err = nil
	}
	if err != nil {
		err = failed(err)
	}
	t.end(tx, err)
	return err
}

// called notes a call, also one that is never sent.
func (t *transactions) called(tx *transaction) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	t.commitCalled = t.commitCalled || tx.commit
}

// returns notes what the work is told of a call.
func (t *transactions) returns(tx *transaction, err error) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	switch {
	case tx.commit && err != nil && !errors.Is(err, errSecondCommit):
		t.commitErr = err
	case !tx.commit && !errors.Is(err, lockkit.ErrUnknownOutcome): // one without an answer is unresolved
		t.checkpointErr = err
	}
}

// begin admits and numbers a call, or says why it comes too late.
func (t *transactions) begin(tx *transaction) error {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	switch {
	case t.closed && tx.commit:
		return errSecondCommit
	case t.closed:
		return errAfterCommit
	case t.yielded:
		return errAfterYield
	case t.unresolved != nil:
		return errUnresolved
	case t.ext.stop != nil: // whatever context the call was given
		return fmt.Errorf("not sent: %w %s", ErrStopped, t.ext.stop)
	}
	if t.step == 0 {
		next, err := wire.NextStep(t.ext.found)
		if err != nil {
			return err
		}
		t.step, t.known = next-1, next-1
	}
	t.step++ // also past a call that had no answer, or its success could be taken for this one's
	tx.step = t.step
	t.call, t.unresolved, t.unresolvedErr = tx, tx, nil
	return nil
}

// end notes the answer to a call.
func (t *transactions) end(tx *transaction, err error) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	t.call = nil
	if err == nil {
		t.known = tx.step
	}
	if tx.commit && tx.sent {
		t.commitSent, t.closed = true, true
	}
	if tx.sent && errors.Is(err, lockkit.ErrUnknownOutcome) {
		t.unresolvedErr = err
		return
	}
	t.unresolved = nil
	switch {
	case !tx.commit || !tx.sent:
	case err == nil:
		t.committed = true
	default:
		t.failedCommit = tx
	}
}

// add is what the call under way adds to the renewal that is the first action of its
// transaction. The extension's mutex is held, as it is for explainRefusal, wasApplied and see.
func (t *transactions) add(token int64) lockkit.Addition {
	add, tx, covers := newAddition(), t.call, &t.ext.interval
	// A successful transaction postpones the heartbeat and returns no item. Only a failed
	// condition shows a stop request to a run that sends transactions frequently.
	if !t.committing() && (tx != nil || t.ext.stop == nil) {
		requireNotStopped(&add, token)
	}
	if tx == nil { // the handler called Lease.Transact directly
		return add
	}
	tx.sent = true
	// A request that was cancelled may still arrive once more, late, be it of this
	// call or of one before that failed. Only one of them is ever applied.
	addCondition(&add, "attribute_not_exists(#step) OR #step <= :known")
	add.Values[":known"] = attribute.Number(t.known)
	set(&add, lockkit.AttrStep, attribute.Number(tx.step))
	switch {
	case covers.tick.IsZero():
	case tx.commit:
		if !covers.rerun {
			older := "attribute_not_exists(#tick) OR #tick < :tick"
			if invalid := t.invalidTick(); invalid != nil {
				older += " OR #tick = :invalid"
				add.Values[":invalid"] = invalid
			}
			addCondition(&add, older)
		}
		t.ext.completeTick(&add)
	case covers.ownsCursor:
		set(&add, lockkit.AttrCursor, covers.cursorAt(tx.cursor).Value())
	}
	return add
}

// invalidTick returns what lies in the place of the last completed tick and is none: only
// a forced run begins then, and puts its own tick there. nil: a tick, or nothing.
func (t *transactions) invalidTick() types.AttributeValue {
	if _, err := doneTick(t.ext.found); err != nil {
		return t.ext.found[lockkit.AttrTick]
	}
	return nil
}

// explainRefusal says why the item keeps the call under way from being applied, nil when it does
// not: then only a renewal of ours came between.
func (t *transactions) explainRefusal(item lockkit.Item) error {
	tx, covers := t.call, &t.ext.interval
	if tx == nil {
		return nil
	}
	step, err := wire.ReadStep(item)
	switch {
	case err != nil:
		return err
	case step == tx.step:
		return errApplied
	case step > tx.step:
		return fmt.Errorf("attribute %s of the lock's item is %d, and this run's own count is %d: somebody else has changed it", lockkit.AttrStep, step, tx.step)
	case step > t.known:
		return errAppliedLate
	case t.ext.stop != nil:
		return fmt.Errorf("%w %s", ErrStopped, t.ext.stop)
	}
	if tx.commit && !covers.tick.IsZero() && !covers.rerun {
		done, err := doneTick(item)
		if err != nil && t.invalidTick() == nil {
			return err
		}
		if !done.IsZero() && !done.Before(covers.tick) {
			return &doneError{tick: covers.tick, done: done}
		}
	}
	return nil
}

// wasApplied reports whether the item shows that the call under way was applied.
func (t *transactions) wasApplied(item lockkit.Item) bool {
	step, err := wire.ReadStep(item)
	return err == nil && t.call != nil && step == t.call.step
}

// see notes the step of an item that is still this lease's, or that nobody has
// acquired since its release.
func (t *transactions) see(owner string, token int64, item lockkit.Item) {
	holder, held := attribute.Text(item[lockkit.AttrOwner])
	if held && holder != owner {
		return
	}
	if last, _ := attribute.Integer(item[lockkit.AttrFence]); !held && last != token {
		return
	}
	if step, err := wire.ReadStep(item); err == nil {
		t.shown = step
	}
}

// resolve decides what became of the transaction without an answer, or of a Commit that had
// failed, from the step that the item was seen with under this lease. final says
// that no copy of what was sent can be applied any more; a call that is still under
// way may send another.
func (t *transactions) resolve(final bool) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	switch {
	case t.failedCommit != nil && t.shown == t.failedCommit.step:
		t.committed, t.commitErr = true, nil
	case t.unresolved == nil:
	case t.shown >= t.unresolved.step:
		if t.unresolved.commit {
			t.committed, t.commitErr = true, nil
		}
		t.unresolved, t.unresolvedErr = nil, nil
	case final && t.unresolvedErr != nil:
		if !t.unresolved.commit {
			t.lostErr = t.unresolvedErr
		}
		t.unresolved = nil
	}
}

// committing reports whether a Commit is under way or was sent. The extension's mutex is held.
func (t *transactions) committing() bool { return t.commitSent || t.call != nil && t.call.commit }

// close ends a run's transactions, unless one is under way.
func (t *transactions) close() (idle bool) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	if t.unresolved != nil {
		return false
	}
	t.closed = true
	return true
}

// yield notes that the work leaves the rest of its tick to the next run.
func (t *transactions) yield() error {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	if t.closed {
		return errAfterCommit
	}
	t.yielded = true
	return nil
}

// isCommitted reports whether the tick was completed by a Commit.
func (t *transactions) isCommitted() bool {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	return t.committed
}

// unknown returns what is known of a transaction without a definite answer; nil
// when there is none.
func (t *transactions) unknown() error {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	switch {
	case t.unresolved == nil:
		return nil
	case t.unresolvedErr == nil:
		return fmt.Errorf("the work left a %s under way: %w", t.unresolved.name(), lockkit.ErrUnknownOutcome)
	default:
		return t.unresolvedErr
	}
}

// incomplete returns why the tick is not completed although the work returned
// nil in time, and the outcome of that; nil when nothing is in the way.
func (t *transactions) incomplete() (Outcome, error) {
	t.ext.mu.Lock()
	defer t.ext.mu.Unlock()
	switch {
	case t.yielded:
		return OutOfTime, errYielded
	case t.lostErr != nil:
		return OutOfTime, fmt.Errorf("a checkpoint was not applied: %w", t.lostErr)
	case t.checkpointErr != nil && !t.commitCalled:
		return Failed, fmt.Errorf("the work returned nil, but its last Checkpoint had failed: %w", t.checkpointErr)
	case t.commitCalled:
		return Failed, fmt.Errorf("the work returned nil, but its Commit had failed: %w", t.commitErr)
	default:
		return "", nil
	}
}
