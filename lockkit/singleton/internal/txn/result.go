package txn

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/solotick/solotick/lockkit"
)

// IsCommitted reports whether a Commit completed the tick.
func (t *Sequence) IsCommitted() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last.commit && t.last.state == txApplied
}

// IsLostCommitResponse reports whether err only wraps the [lockkit.ErrUnknownOutcome] that Commit returned. It is false
// if the handler has joined another error, or if that outcome belongs to another write.
func (t *Sequence) IsLostCommitResponse(err error) bool {
	t.mu.Lock()
	commitErr := t.commitErr
	t.mu.Unlock()

	if !errors.Is(commitErr, lockkit.ErrUnknownOutcome) {
		return false
	}

	for errors.Is(err, commitErr) {
		if err == commitErr { //nolint:errorlint // unlike errors.Is, the loop must not pass a join
			return true
		}
		if joined, ok := err.(interface{ Unwrap() []error }); ok && len(joined.Unwrap()) == 1 {
			err = joined.Unwrap()[0]
		} else {
			err = errors.Unwrap(err) // nil for a join
		}
	}
	return false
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

// NewestCheckpoint returns the run's last cursor as the next run's handler would see it, or "" if the run
// has stored none. A checkpoint without a response counts, because the next run may resume from it.
func (t *Sequence) NewestCheckpoint() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	mayBeStored := t.last.state == txApplied || t.last.state.unresolved()
	switch {
	case !mayBeStored || t.last.commit:
		return t.position
	case t.last.mark:
		return cmp.Or(t.last.note.Last, "null")
	default:
		return t.last.cursor
	}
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
	case t.loop.failure() != nil && !t.loop.finished:
		return true, fmt.Errorf("the handler ignored its loop's error: %w", t.loop.failure())
	default:
		return false, nil
	}
}
