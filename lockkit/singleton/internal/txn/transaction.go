package txn

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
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
