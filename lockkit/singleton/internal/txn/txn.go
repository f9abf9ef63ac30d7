// Package txn sends a run's Commits and Checkpoints one at a time, and tracks whether each was
// applied. Each writes a sequence number to the lock item, which resolves a lost response.
package txn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// txState is the known state of a Commit or Checkpoint.
//
//	txPreparing -> txInFlight -> txApplied
//	                          -> txRejected -> txApplied (a delayed copy of a Commit)
//	                          -> txUnknown  -> txApplied or txLost
type txState int

const (
	txNone      txState = iota // nothing was sent
	txPreparing                // has a sequence number, but has not been sent yet
	txInFlight
	txUnknown // returned without a response, and may still be applied
	txApplied
	txRejected
	txLost // got no response, and can no longer be applied
)

// unresolved reports whether the transaction has no definite result yet.
func (s txState) unresolved() bool { return s == txPreparing || s == txInFlight || s == txUnknown }

// runPhase determines whether a run accepts more transactions.
type runPhase int

const (
	phaseOpen runPhase = iota
	phaseYielded
	phaseClosed // the lease is moving to the next tick
)

// transaction is one call of Commit or Checkpoint.
type transaction struct {
	commit bool
	mark   bool   // the cursor follows a loop's last page
	cursor string // empty for a Commit
	note   plan.Note
	// step is a sequence number that the transaction writes to the lock item. It shows which
	// transaction was applied even if the response is lost. Failed calls leave gaps.
	step  int64
	state txState
	err   error // the call's error
}

func (tx *transaction) name() string {
	if tx.commit {
		return "commit"
	}
	return "checkpoint"
}

// checkCursor rejects a cursor that cannot be stored.
func (tx *transaction) checkCursor(maxCursor int) error {
	switch {
	case tx.commit, tx.mark:
		return nil
	case tx.cursor == "":
		return errors.New("cursor must not be empty: pass the position to resume from")
	case !utf8.ValidString(tx.cursor):
		return errors.New("cursor is not valid UTF-8: encode it, for example with base64")
	case len(tx.cursor) > maxCursor:
		return fmt.Errorf("cursor has %d bytes: must be at most %d; store only a position, or raise MaxCursor in the job's spec", len(tx.cursor), maxCursor)
	}
	return nil
}

// Errors for calls that are not allowed in the run's state.
var (
	ErrSecondCommit = errors.New("a run can call Commit only once: pass all items in one call")
	ErrAfterCommit  = errors.New("not allowed after Commit")
	errAfterYield   = errors.New("not allowed after Yield: return the error from Yield")
	ErrAppliedLate  = errors.New("an earlier transaction reported a failure but was applied later: return this error so that the next run resumes from the stored state")
	ErrUnresolved   = errors.New("an earlier transaction got no response and may have been applied: return this error so that the next run resumes from the stored state")
	errNotReturned  = errors.New("the call has not returned")
	// ErrYielded ends a run that leaves the rest of its tick to the next one.
	ErrYielded = itemloop.ErrYielded
	// errApplied means that the current Commit or Checkpoint failed its condition only because
	// it was already applied. An earlier attempt of the same call reached DynamoDB late.
	errApplied = errors.New("singleton: transaction already applied")
)

// Sequence holds the transactions of one handler call. It is safe for concurrent use: the handler's
// goroutines send transactions, the heartbeat reports what it sees, and the invocation's goroutine
// reads the result. The zero value accepts only observations and [Sequence.Next].
type Sequence struct {
	plan   plan.Plan
	cancel context.CancelCauseFunc // cancels the handler's context
	queue  chan struct{}           // semaphore that allows one Commit or Checkpoint at a time

	mu       sync.Mutex // guards the fields below
	stopped  error      // the stop request, or nil
	phase    runPhase
	last     transaction // the latest Commit or Checkpoint that begin accepted
	active   bool        // the last call is inside Lease.Transact
	known    int64       // sequence number of the last transaction that succeeded
	shown    int64       // sequence number last read from the lock item under this lease
	cursor   string      // cursor of the newest applied Checkpoint before last
	position string      // like cursor, but never a mark

	// The errors from Commit and from the latest Checkpoint. If either call failed, the tick
	// stays incomplete even if the handler returns nil.
	commitErr, checkpointErr error

	loop loopState
}

// Next returns the Sequence for the next handler call under this lease. It preserves the step
// counter and any stop request. A stop request calls cancel, immediately if it has already arrived.
func (t *Sequence) Next(p plan.Plan, cancel context.CancelCauseFunc) *Sequence {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped != nil {
		cancel(t.stopped)
	}
	return &Sequence{
		plan: p, cancel: cancel, queue: make(chan struct{}, 1), stopped: t.stopped,
		last: transaction{step: t.last.step}, known: max(t.known, t.shown), shown: t.shown,
	}
}

// Stop cancels the handler's context and rejects further transactions with the given cause. It
// does nothing once a Commit has started. Canceling would not undo the Commit, but would hide its
// result.
func (t *Sequence) Stop(cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped != nil || t.last.commit {
		return
	}
	if t.stopped = cause; t.cancel != nil {
		t.cancel(cause)
	}
}

// Commit writes the items and finishes the handler's work.
func (t *Sequence) Commit(ctx context.Context, lease *lockkit.Lease, items []types.TransactWriteItem) error {
	return t.send(ctx, lease, &transaction{commit: true}, items)
}

// Checkpoint writes the items and stores the cursor.
func (t *Sequence) Checkpoint(ctx context.Context, lease *lockkit.Lease, cursor string, note plan.Note, items []types.TransactWriteItem) error {
	return t.send(ctx, lease, &transaction{cursor: cursor, note: note}, items)
}

// send sends a Commit or Checkpoint and records its result.
func (t *Sequence) send(ctx context.Context, lease *lockkit.Lease, tx *transaction, items []types.TransactWriteItem) (err error) {
	failed := func(err error) error {
		return fmt.Errorf("singleton: %s of job %q: %w", tx.name(), lease.Name(), err)
	}
	if tx.commit {
		t.recordResult(tx, errNotReturned)
	}
	defer func() { t.recordResult(tx, err) }()
	if err := tx.checkCursor(max(t.plan.Spec.MaxCursor, tx.note.MaxCursor)); err != nil {
		return failed(err)
	}
	select {
	case t.queue <- struct{}{}:
	case <-ctx.Done():
		return failed(fmt.Errorf("not sent: %w", context.Cause(ctx)))
	}
	defer func() { <-t.queue }()
	if err := t.begin(tx); err != nil {
		return failed(err)
	}
	err = lease.Transact(ctx, items...)
	if errors.Is(err, errApplied) {
		err = nil
	}
	if err != nil {
		err = failed(err)
	}
	t.end(err)
	return err
}

// recordResult stores the error that a call returns to the handler, even if nothing was sent.
func (t *Sequence) recordResult(tx *transaction, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case tx.commit && err != nil:
		t.commitErr = err
	case errors.Is(err, errAfterLoop): // a handler may ignore this, as it may after Commit
	case !tx.commit && !errors.Is(err, lockkit.ErrUnknownOutcome): // Resolve handles ErrUnknownOutcome later
		t.checkpointErr = err
	}
}

// begin checks that the run may send another Commit or Checkpoint, and assigns the
// transaction's sequence number.
func (t *Sequence) begin(tx *transaction) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.closed() && tx.commit:
		return ErrSecondCommit
	case t.closed():
		return ErrAfterCommit
	case t.phase == phaseYielded:
		return errAfterYield
	case t.last.state == txUnknown || t.last.state == txLost:
		return ErrUnresolved
	case t.stopped != nil: // even if the call's context is not canceled
		return fmt.Errorf("not sent: %w", t.stopped)
	}
	if err := t.checkLoop(tx); err != nil {
		return err
	}
	tx.note.Loop = t.loop.started || (t.plan.InLoop && tx.cursor == t.plan.Cursor)
	step := t.last.step
	if step == 0 {
		next, err := wire.NextStep(t.plan.Found)
		if err != nil {
			return err
		}
		step, t.known = next-1, next-1
	}
	if t.last.state == txApplied {
		t.cursor = t.last.cursor
		if !t.last.mark {
			t.position = t.cursor
		}
	}
	if tx.mark {
		tx.note.Last = cmp.Or(t.position, t.plan.LastCheckpoint())
	}
	step++ // never reuse a failed call's step, because a delayed copy of that call may still be applied
	t.last, t.active = transaction{commit: tx.commit, mark: tx.mark, cursor: tx.cursor, note: tx.note, step: step, state: txPreparing}, true
	return nil
}

// closed reports whether the run has used its Commit or is over. Callers hold mu.
func (t *Sequence) closed() bool { return t.phase == phaseClosed || t.last.commit && !t.active }

// end records the result of the Commit or Checkpoint in progress.
func (t *Sequence) end(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active, t.last.err = false, err
	switch {
	case err == nil:
		t.last.state, t.known = txApplied, t.last.step
	case t.last.state == txApplied: // Resolve has already found it applied on the lock item
	case t.last.state == txPreparing: // never sent, so the handler may correct it and retry
		t.last = transaction{step: t.last.step, state: txNone}
	case errors.Is(err, lockkit.ErrUnknownOutcome):
		t.last.state = txUnknown
	default:
		t.last.state = txRejected
	}
}

// Add adds the updates and conditions that a transaction applies to the lock item.
func (t *Sequence) Add(add *wire.Addition, token int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	tx := &t.last
	// Heartbeats normally detect stop requests, but each successful transaction postpones the
	// heartbeat. A transaction returns the item only if its condition fails. Without this
	// condition, a run that checkpoints frequently would never see a stop request.
	if !tx.commit && (t.active || t.stopped == nil) {
		add.RequireNotStopped(token)
	}
	if !t.active { // the handler called Lease.Transact directly
		return
	}
	if tx.state == txPreparing {
		tx.state = txInFlight
	}
	// A request that the client gave up on can still reach DynamoDB later. Require that no
	// transaction was applied since the last confirmed one, so that the delayed request and this
	// request cannot both apply.
	add.Require("attribute_not_exists(#step) OR #step <= :known")
	add.Values[":known"] = attribute.Number(t.known)
	add.Put(lockkit.AttrStep, attribute.Number(tx.step))
	if tx.commit {
		t.plan.Dated(time.Now()).Commit(add)
	} else {
		t.plan.Checkpoint(add, tx.cursor, tx.note, time.Now())
	}
}

// ExplainRejection returns the reason why the active call failed its condition. It returns nil
// if the only change to the item was a renewal of this lease.
func (t *Sequence) ExplainRejection(item lockkit.Item) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	tx := &t.last
	if !t.active {
		return nil
	}
	step, err := wire.ReadStep(item)
	switch {
	case err != nil:
		return err
	case step == tx.step:
		return errApplied
	case step > tx.step:
		return fmt.Errorf("another client changed the transaction counter: lock attribute %q is %d, but this run has only reached %d", lockkit.AttrStep, step, tx.step)
	case step > t.known:
		return ErrAppliedLate
	case t.stopped != nil:
		return t.stopped
	case tx.commit:
		return t.plan.CheckCommit(item)
	default:
		return nil
	}
}

// WasApplied reports whether the lock item shows that the Commit or Checkpoint in progress was
// applied.
func (t *Sequence) WasApplied(item lockkit.Item) bool {
	step, err := wire.ReadStep(item)
	t.mu.Lock()
	defer t.mu.Unlock()
	return err == nil && t.active && step == t.last.step
}

// ObserveStep saves the lock item's transaction counter in t.shown. It ignores the item if
// another holder has acquired the lock, because that holder may have advanced the counter.
func (t *Sequence) ObserveStep(owner string, token int64, item lockkit.Item) {
	t.mu.Lock()
	defer t.mu.Unlock()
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

// Resolve uses the lock item's transaction counter to decide whether the last transaction was
// applied. It handles transactions without a response, and a rejected Commit whose earlier
// attempt arrived late. The final argument is true if no request sent so far can still be
// applied.
func (t *Sequence) Resolve(final bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch tx := &t.last; {
	case tx.state.unresolved() && t.shown >= tx.step:
		tx.state = txApplied
	case tx.state == txRejected && tx.commit && t.shown == tx.step:
		tx.state = txApplied
	case tx.state == txUnknown && final:
		tx.state = txLost
	}
}

// Close makes all further Commits and Checkpoints fail. If the last transaction's result is
// still unknown, Close does nothing and returns false.
func (t *Sequence) Close() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last.state.unresolved() {
		return false
	}
	t.phase = phaseClosed
	return true
}

// Yield records that the handler leaves the rest of its tick to the next run.
func (t *Sequence) Yield() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed() {
		return ErrAfterCommit
	}
	t.phase = phaseYielded
	return nil
}

// IsCommitted reports whether a Commit completed the tick.
func (t *Sequence) IsCommitted() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last.commit && t.last.state == txApplied
}

// Used reports whether the handler has sent a Commit or Checkpoint.
func (t *Sequence) Used() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last.state != txNone || t.cursor != ""
}

// Moved reports whether the run's checkpoints have left a cursor other than the one that it
// started with.
func (t *Sequence) Moved() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	cursor := t.cursor
	if t.last.state == txApplied {
		cursor = t.last.cursor
	}
	return cursor != "" && cursor != t.plan.Cursor
}

// Waits reports whether the run's last checkpoint stored a request to wait.
func (t *Sequence) Waits() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last.state == txApplied && !t.last.note.WaitUntil.IsZero()
}

// Unknown returns an error if it is not yet known whether the last Commit or Checkpoint was
// applied.
func (t *Sequence) Unknown() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch t.last.state {
	case txPreparing, txInFlight:
		return fmt.Errorf("the handler returned with a %s in flight: %w", t.last.name(), lockkit.ErrUnknownOutcome)
	case txUnknown:
		return t.last.err
	default:
		return nil
	}
}

// Incomplete checks a run whose handler returned nil without a successful Commit. It returns an
// error if the tick must stay incomplete. The failed result is false if the handler only has more
// work to do, for example after a Yield.
func (t *Sequence) Incomplete() (failed bool, _ error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.loop.refused != nil:
		return true, t.loop.refused
	case t.phase == phaseYielded:
		return false, ErrYielded
	case t.last.state == txLost && !t.last.commit:
		return false, fmt.Errorf("a checkpoint was not applied: %w", t.last.err)
	case t.commitErr != nil:
		err := t.commitErr
		if t.last.commit && t.last.err != nil { // report why the first Commit failed, even if the handler retried it
			err = t.last.err
		}
		return true, fmt.Errorf("the handler returned nil, but its Commit had failed: %w", err)
	case t.checkpointErr != nil:
		return true, fmt.Errorf("the handler returned nil, but its last Checkpoint had failed: %w", t.checkpointErr)
	default:
		return false, nil
	}
}
