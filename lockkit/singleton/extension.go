package singleton

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/internal/txn"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// extension is the [lockhook.Extension] that stores job state with the lease's own writes, so that
// it needs no extra requests. It serves one acquire and the resulting lease. It only routes each
// write to the part that decides it:
//
//	acquire           the claim
//	transaction       the transactions
//	release, renewal  the ending
type extension struct {
	lockhook.NoExtension

	serverTime *serverTime

	// The acquire writes these fields on the invocation's goroutine, which alone reads them.
	claim    plan.Claim
	record   wire.Record
	transact lockhook.Transact
	found    lockkit.Item // the item before the acquire, or after it if the response was lost

	// The invocation's goroutine replaces transactions and ending. Any goroutine that sends a write
	// uses them, and updates seen.
	mu           sync.Mutex
	transactions *txn.Sequence
	ending       ending
	seen         endingSeen
}

func newExtension(inv *invocation, claim plan.Claim) *extension {
	record := wire.Record{Tick: claim.Delivery.Time, RequestID: inv.request.id, LogStream: inv.request.logStream}
	return &extension{claim: claim, serverTime: inv.serverTime, record: record, transactions: &txn.Sequence{}}
}

// beginHandler returns the transactions for the next handler call. A stop request calls cancel.
func (e *extension) beginHandler(p plan.Plan, client lockkit.Client, cancel context.CancelCauseFunc) *txn.Sequence {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.transactions = e.transactions.Next(p, client, e.transact, cancel)
	e.ending = ending{}
	e.seen = endingSeen{}
	return e.transactions
}

func (e *extension) setEnding(end ending) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ending = end
}

func (e *extension) endingSeen() endingSeen {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.seen
}

// Add implements [lockhook.Extension].
func (e *extension) Add(w lockhook.Write) lockhook.Addition {
	e.mu.Lock()
	defer e.mu.Unlock()
	if w.Verb == lockhook.VerbRenew && !e.handingOver() {
		return lockhook.Addition{}
	}
	add := wire.NewAddition()
	switch w.Verb {
	case lockhook.VerbAcquire:
		e.addToAcquire(add, w)
	case lockhook.VerbTransact:
		e.transactions.Add(add, w.Token)
	case lockhook.VerbRenew:
		e.ending.addToHandover(add, w)
	case lockhook.VerbRelease:
		e.ending.addToRelease(add, w)
	}
	return lockhook.Addition(*add)
}

// Refuse implements [lockhook.Extension]. It returns an error if item fails a condition that
// Add contributed.
func (e *extension) Refuse(w lockhook.Write, item lockkit.Item) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if w.Verb == lockhook.VerbAcquire {
		if item == nil {
			return nil
		}
		return e.claim.Check(item, e.serverTime.read())
	}

	e.noteStop(w, item)
	switch w.Verb {
	case lockhook.VerbTransact:
		return e.transactions.ExplainRejection(item)
	case lockhook.VerbRelease:
		return e.ending.explainRejectedRelease(w, item, e.serverTime.read())
	default:
		e.noteHandover(w, item)
		if !e.handingOver() {
			return nil
		}
		e.seen.blocked = blocksHandover(w, item)
		if e.seen.blocked == nil {
			return nil
		}
		return &pendingError{}
	}
}

// Wrote implements [lockhook.Extension]. It records the state that a successful write observed.
func (e *extension) Wrote(w lockhook.Write, item lockkit.Item) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch w.Verb {
	case lockhook.VerbAcquire:
		e.found = item
		return
	case lockhook.VerbRenew:
		e.noteStop(w, item)
		e.noteHandover(w, item)
	case lockhook.VerbTransact:
		e.noteStop(w, item)
	default: // a release needs no further handling
	}
	e.transactions.ObserveStep(w.Owner, w.Token, item)
}

// Landed implements [lockhook.Extension]. It reports whether item shows that a transaction or
// release with a lost response was applied.
func (e *extension) Landed(w lockhook.Write, item lockkit.Item) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if w.Verb == lockhook.VerbTransact {
		return e.transactions.WasApplied(item)
	}
	if done, err := plan.DoneTick(item); err == nil {
		e.seen.done = done
	}
	return e.ending.wasReleased(w, item)
}

// addToAcquire makes the acquire write the run record, under the claim's conditions.
func (e *extension) addToAcquire(add *wire.Addition, w lockhook.Write) {
	e.record.Owner = w.Owner
	e.record.Started = w.Sent
	add.Put(lockitem.AttrRun, runningRecord(e.record, e.claim.Spec))
	// If the run attribute exists, the previous holder never released the lock. Move its record
	// to prev, where a retry of this acquire can still read it. DynamoDB evaluates #run before
	// this write replaces it.
	add.Set = append(add.Set, "#prev = if_not_exists(#run, if_not_exists(#prev, :none))")
	add.Names["#prev"] = lockitem.AttrPrev
	add.Values[":none"] = &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{}}
	add.Delete(lockitem.AttrStop) // any existing stop request was meant for an earlier holder
	e.claim.Require(add, w, e.serverTime.read())
}

// runningRecord encodes the record of a run in progress.
func runningRecord(r wire.Record, spec job.Spec) types.AttributeValue {
	if spec.Policy == job.Queue {
		return r.Queueing()
	}
	return r.Value()
}

// noteStop stops the handler if item has a stop request for this lease.
func (e *extension) noteStop(w lockhook.Write, item lockkit.Item) {
	if d, ok := errors.AsType[*plan.DeclinedError](plan.CheckHolderStopped(item, w.Token)); ok {
		e.transactions.Stop(&stopError{Stop{By: d.Stopped.By, Tick: d.Stopped.Tick}})
	}
}

// handingOver reports whether the next renewal is a handover.
func (e *extension) handingOver() bool {
	return !e.ending.next.Tick.IsZero() && e.seen.handedOver == nil
}

func (e *extension) noteHandover(w lockhook.Write, item lockkit.Item) {
	if e.ending.wasHandedOver(w, item) {
		e.seen.handedOver = item
	}
}

// endingSeen holds what the lease's writes have shown about an ending.
type endingSeen struct {
	handedOver lockkit.Item // the item after a confirmed handover
	blocked    error        // the stop request or pause that rejected a handover
	done       time.Time    // the last completed tick when DynamoDB rejected the release
}
