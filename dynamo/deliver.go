package dynamo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/runhook"
	"github.com/solotick/solotick/internal/runner/outbox"
)

var errNotMarked = errors.New("sent, but not marked, because the row was deleted or replaced: give that write the condition attribute_not_exists(CLAIM)")

// These errors affect only one row.
var (
	errMisfit     = errors.New("the row does not fit")
	errOtherClaim = errors.New("another outbox has claimed the row")
	errContended  = errors.New("the row changed before each attempt to mark it")
)

// sender delivers the rows of one list.
type sender[T any] struct {
	*table
	run    *solotick.Run
	tick   time.Time
	send   func(context.Context, *T, string) error
	mark   func(*T, time.Time)
	reject func(*T, string)
}

// deliver sends one message, unless the index was outdated.
func (s *sender[T]) deliver(ctx context.Context, listed entry) runhook.Outcome {
	if listed.due.invalid != nil {
		return runhook.Outcome{Failure: solotick.Skip(listed.due.invalid)}
	}
	stored, isNew, err := s.claimRow(ctx, listed)
	if stored == nil {
		return failed(err)
	}

	e := s.entry(stored, s.claim) // an earlier claim precedes the listed due time
	canceled := !s.awaits(stored, e)
	d, err := newDraft[T](s.table, e, stored)
	if err == nil && !canceled {
		err = s.tryMark(e, stored)
	}
	if err != nil {
		if isNew { // nothing was sent, so a cancellation is still in time
			_, unclaimErr := s.store(ctx, update{entry: e, stored: stored})
			err = cmp.Or(unclaimErr, err)
		}
		return failed(err)
	}

	sendErr := s.send(context.WithValue(ctx, canceledKey{}, canceled), &d.message, outbox.IdempotencyKey(s.run, e.id, e.due.keyTime))
	if sendErr != nil && !runhook.IsSkip(sendErr) {
		return runhook.Outcome{Failure: sendErr}
	}

	u := update{entry: e, stored: stored}
	u.recorded, err = d.recorded()
	if err == nil && sendErr == nil && !canceled { // send has only looked up a canceled row, even if it is now pending again
		u.marked, err = d.marked(s.markAtTick(e))
	}

	switch {
	case err != nil:
		return runhook.Outcome{Failure: err}
	case sendErr != nil:
		return s.release(ctx, u, sendErr)
	default:
		return s.finish(ctx, u)
	}
}

// failed returns the outcome of an error that is not from send.
func failed(err error) runhook.Outcome {
	invalidItem := awserr.HasCode(err, "ValidationException") // such as its size, or an empty key of another index
	if invalidItem || errors.Is(err, errMisfit) || errors.Is(err, errOtherClaim) || errors.Is(err, errContended) {
		return runhook.Outcome{Failure: err}
	}
	return runhook.Outcome{Err: err}
}

// tryMark precedes the message, because a row that cannot be marked would be sent again at every tick.
func (s *sender[T]) tryMark(e entry, stored row) error {
	d, err := newDraft[T](s.table, e, stored)
	if err == nil {
		_, err = d.marked(s.markAtTick(e))
	}
	return err
}

func (s *sender[T]) markAtTick(e entry) func(*T) {
	tick := instant.Latest(s.tick, e.due.time).UTC() // a claim can be from a later tick
	if e.due.isDate {
		tick = tick.In(s.zone)
	}
	return func(message *T) { s.mark(message, tick) }
}

// finish marks a row after its message.
func (s *sender[T]) finish(ctx context.Context, u update) runhook.Outcome {
	result, err := s.store(ctx, u)
	if err != nil {
		return failed(err)
	}

	notMarked := runhook.Outcome{Sent: 1, Harm: errNotMarked, HarmedDue: u.due.time}
	next := s.parseDue(textOf(result.row[s.dueKey]))
	switch {
	case len(result.row) == 0:
		return notMarked
	case !s.isPending(result.row):
		return runhook.Outcome{Sent: 1}
	case result.omitsMark && next.text == u.due.text: // canceled and then resumed, so the next tick uses the same key
		return runhook.Outcome{Sent: 1}
	case result.omitsMark:
		return runhook.Outcome{Harm: outbox.ErrRescheduled, HarmedDue: u.due.time}
	case !s.isPending(u.marked) || next.text != textOf(u.marked[s.dueKey]):
		return notMarked
	default:
		return runhook.Outcome{Sent: 1, Behind: !next.time.After(s.tick)}
	}
}

// release removes the claim of a rejected row.
func (s *sender[T]) release(ctx context.Context, u update, rejection error) runhook.Outcome {
	result, err := s.store(ctx, u)
	switch {
	case err != nil:
		return failed(err)
	case !s.isPending(result.row):
		return runhook.Outcome{}
	case s.reject == nil || !s.awaits(result.row, u.entry):
		return runhook.Outcome{Failure: rejection}
	}

	return runhook.Outcome{Failure: rejection, Reject: func(ctx context.Context, reason string) error {
		if err := s.storeRejection(ctx, u.entry, result.row, reason); err != nil {
			return fmt.Errorf("with Reject as the mark: %w", err)
		}
		return nil
	}}
}

// storeRejection needs no claim, because it follows no call.
func (s *sender[T]) storeRejection(ctx context.Context, e entry, stored row, reason string) error {
	if stored[s.claim] != nil { // another outbox has claimed the row since its release
		return nil
	}

	d, err := newDraft[T](s.table, e, stored)
	if err != nil {
		return err
	}
	marked, err := d.marked(func(message *T) { s.reject(message, reason) })
	if err != nil {
		return err
	}

	_, err = s.store(ctx, update{entry: e, stored: stored, marked: marked})
	return err
}
