package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

var counterKey = map[string]types.AttributeValue{"pk": s("counter"), "sk": s("counter")}

// increment returns an action that increments a counter, which reveals duplicate writes.
func increment() types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: aws.String(table), Key: counterKey,
		UpdateExpression:          aws.String("ADD #n :one"),
		ExpressionAttributeNames:  map[string]string{"#n": "n"},
		ExpressionAttributeValues: map[string]types.AttributeValue{":one": n("1")},
	}}
}

func (w *world) counter() string {
	v, ok := w.db.Item(table, counterKey)["n"].(*types.AttributeValueMemberN)
	if !ok {
		return "0"
	}
	return v.Value
}

func TestTransactCommitsAndRenews(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.Sleep(lease/3 - time.Second)
		w.db.ResetRequests()
		if err := l.Transact(t.Context(), increment()); err != nil {
			t.Fatal(err)
		}
		if got := w.db.Requests(); len(got) != 1 || got[0].Operation != "TransactWriteItems" || w.counter() != "1" {
			t.Errorf("got %d requests, counter %s; want one transaction, applied once", len(got), w.counter())
		}
		time.Sleep(lease/3 - time.Second) // the transaction restarted the renewal interval
		if got := len(w.db.Requests()); got != 1 {
			t.Errorf("%d requests, want no renewal yet", got)
		}
		time.Sleep(lease)
		if err := l.Err(); err != nil {
			t.Error(err)
		}
		w.release(l)
	})
}

func TestGuaranteeTransactionIsAppliedOnce(t *testing.T) {
	drop := locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer}
	for _, c := range []struct {
		name   string
		faults []locktest.Fault
	}{
		{"a lost response", []locktest.Fault{drop}},
		{"two lost responses", []locktest.Fault{drop, drop}},
		{"failed before", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultFailBefore, Count: 3}}},
		{"a conflict", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultConflict, Count: 4}}},
		{"throttled", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultThrottle, Count: 2}}},
		{"a black hole", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultBlackHole}}},
		{"late by a second", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultLate, Wait: time.Second}}},
		{"late by a lease", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultLate, Wait: lease}}},
		{"lost, and renewed before it is sent again", []locktest.Fault{{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer, Wait: 4 * time.Second}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				time.Sleep(lease/3 - 2*time.Second)
				for _, f := range c.faults {
					w.db.Inject(f)
				}
				if err := l.Transact(t.Context(), increment()); err != nil {
					t.Fatal(err)
				}
				time.Sleep(3*lease + time.Second)
				if got := w.counter(); got != "1" {
					t.Errorf("applied %s times, want 1", got)
				}
				if err := l.Err(); err != nil {
					t.Error(err)
				}
				w.release(l)
			})
		})
	}
}

func TestTransactAfterLeaseLoss(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.putItem(heldItem("other", "v", "99"))
		err := l.Transact(t.Context(), increment())
		if !errors.Is(err, lockkit.ErrLeaseLost) || w.counter() != "0" {
			t.Errorf("got %v, counter %s; want ErrLeaseLost and 0", err, w.counter())
		}
		w.db.ResetRequests()
		if err := l.Transact(t.Context(), increment()); !errors.Is(err, lockkit.ErrLeaseLost) || len(w.db.Requests()) != 0 {
			t.Errorf("a second time: got %v with %d requests, want ErrLeaseLost without a request", err, len(w.db.Requests()))
		}
	})
}

func TestTransactEndsWithTheLease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.Inject(locktest.Fault{Kind: locktest.FaultDropAnswer, Count: -1})
		var err error
		waited := elapsed(func() { err = l.Transact(t.Context(), increment()) })
		if !errors.Is(err, lockkit.ErrUnknownOutcome) || waited > lease {
			t.Errorf("got %v after %s, want the unknown outcome within the lease", err, waited)
		}
		if got := w.counter(); got != "1" {
			t.Errorf("applied %s times, want 1", got)
		}
	})
}

// The first attempt's response is lost, and the retry hits a conflict. Transact must not conclude
// from the conflict that the first attempt failed.
func TestTransactConflictAfterLostResponse(t *testing.T) {
	for _, first := range []locktest.Fault{
		{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer},
		{Operation: "TransactWriteItems", Kind: locktest.FaultLate, Wait: 75 * time.Millisecond},
	} {
		t.Run(first.Kind.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.db.Inject(first)
				w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultConflict})
				if err := l.Transact(t.Context(), increment()); err != nil {
					t.Error(err)
				}
				if w.counter() != "1" {
					t.Errorf("counter %s, want the transaction applied once", w.counter())
				}
				w.release(l)
			})
		})
	}
}

// Transact retries conflicts and throttling without limit. Each failed attempt adds to the lease's
// limited list of unconfirmed record versions. If no heartbeat is due, Transact must send a
// renewal itself to clear that list.
func TestTransactRetriesManyConflicts(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l, err := w.process().Acquire(t.Context(), name, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultConflict, Count: 300})
		if err := l.Transact(t.Context(), increment()); err != nil || w.counter() != "1" {
			t.Errorf("got %v, counter %s; want nil and 1", err, w.counter())
		}
		w.release(l)
	})
}

// Cancellation during or between attempts leaves the outcome unknown.
func TestCanceledTransactReportsUnknownOutcome(t *testing.T) {
	for _, after := range []time.Duration{10 * time.Millisecond, 60 * time.Millisecond, 2 * time.Second} {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			if after == 2*time.Second { // the first attempt is applied and then hangs
				w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDelayAnswer, Wait: lease})
			} else {
				w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer})
			}
			w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultBlackHole, Count: -1})
			ctx, cancel := context.WithTimeout(t.Context(), after)
			defer cancel()
			err := l.Transact(ctx, increment())
			if !errors.Is(err, lockkit.ErrUnknownOutcome) || !errors.Is(err, context.DeadlineExceeded) || w.counter() != "1" {
				t.Errorf("canceled after %s: got %v, counter %s; want ErrUnknownOutcome, DeadlineExceeded and 1", after, err, w.counter())
			}
			w.release(l)
		})
	}
}

// A heartbeat between two attempts changes the record version, so DynamoDB rejects the retry.
// The error must not indicate a lost lease, even if ctx is canceled before the next attempt.
func TestTransactKeepsLeaseAfterInterveningRenewal(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.Sleep(lease/3 - time.Second)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultBlackHole})
		// The deadline is just after the first attempt's five-second timeout.
		ctx, cancel := context.WithTimeout(t.Context(), 5100*time.Millisecond)
		defer cancel()
		err := l.Transact(ctx, increment())
		if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, lockkit.ErrUnknownOutcome) {
			t.Errorf("got %v, want a context error and nothing applied", err)
		}
		if why := lockkit.WhyCancelled(err, 0); why != lockkit.NotCancelled || l.Err() != nil {
			t.Errorf("%v is classified as %q, lease %v; want NotCancelled and a live lease", err, why, l.Err())
		}
		w.release(l)
	})
}

func TestTransactReportsTheCallersCondition(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		own := increment()
		own.Update.ConditionExpression = aws.String("attribute_exists(pk)")
		err := l.Transact(t.Context(), own)
		cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
		if !ok || aws.ToString(cancelled.CancellationReasons[1].Code) != "ConditionalCheckFailed" || l.Err() != nil {
			t.Errorf("got %v, lease %v; want a failed condition at index 1 and a live lease", err, l.Err())
		}
		w.release(l)
	})
}

func TestTransactOnAMissingTable(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		item := increment()
		item.Update.TableName = aws.String("nowhere")
		if err := l.Transact(t.Context(), item, increment()); err == nil || !strings.Contains(err.Error(), `"nowhere"`) || l.Err() != nil {
			t.Errorf("got %v, lease %v; want an error that names the table, and a live lease", err, l.Err())
		}
		w.release(l)
	})
}

func TestTransactChecksItems(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.ResetRequests()
		var many []types.TransactWriteItem
		for range 100 {
			many = append(many, increment())
		}
		for i, items := range [][]types.TransactWriteItem{
			many,
			{increment(), l.ConditionCheck()},
			{{Put: &types.Put{TableName: aws.String(table), Item: with(key(), "x", n("1"))}}},
			{{Delete: &types.Delete{TableName: aws.String(table), Key: key()}}},
		} {
			golden.Error(t, l.Transact(t.Context(), items...), i)
		}
		if len(w.db.Requests()) != 0 {
			t.Error("a request was sent")
		}
		w.release(l)
	})
}

// stepper is an Extension that stores a step number on the lock item. After a lost response, the
// number shows whether the transaction was applied.
type stepper struct {
	lockhook.NoExtension
	step string
}

func (e stepper) Add(w lockhook.Write) lockhook.Addition {
	if w.Verb != lockhook.VerbTransact {
		return lockhook.Addition{}
	}
	return lockhook.Addition{
		Condition: "attribute_not_exists(#step) OR #step < :step", Set: []string{"#step = :step"},
		Names: map[string]string{"#step": lockitem.AttrStep}, Values: map[string]types.AttributeValue{":step": n(e.step)},
	}
}

func (e stepper) hasStep(item lockkit.Item) bool {
	v, ok := item[lockitem.AttrStep].(*types.AttributeValueMemberN)
	return ok && v.Value >= e.step
}

func (e stepper) Refuse(w lockhook.Write, item lockkit.Item) error {
	if w.Verb == lockhook.VerbTransact && e.hasStep(item) {
		return errDone
	}
	return nil
}

func (e stepper) Landed(w lockhook.Write, item lockkit.Item) bool {
	if w.Verb == lockhook.VerbTransact {
		return e.hasStep(item)
	}
	return e.NoExtension.Landed(w, item)
}

func TestTransactWithAnExtension(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process(), lockhook.Extend(stepper{step: "5"}))
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer})
		if err := l.Transact(t.Context(), increment()); err != nil {
			t.Fatal(err)
		}
		if err := l.Transact(t.Context(), increment()); !errors.Is(err, errDone) {
			t.Errorf("the same step again: got %v, want errDone", err)
		}
		if got := w.counter(); got != "1" || l.Err() != nil {
			t.Errorf("counter %s, lease %v; want 1 and a live lease", got, l.Err())
		}
		w.release(l)
	})
}

// The SDK serializes maps in random order, but a request token is valid for only one request
// body.
func TestTransactionRetrySendsIdenticalBody(t *testing.T) {
	wide := map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "wide"}, "sk": &types.AttributeValueMemberS{Value: "wide"}}
	for i := range 30 {
		wide[fmt.Sprint("a", i)] = &types.AttributeValueMemberN{Value: "1"}
	}
	item := types.TransactWriteItem{Put: &types.Put{TableName: aws.String(table), Item: wide}}
	inWorld(t, func(w *world) {
		l := w.acquire(w.process())
		for range 5 {
			w.injectFault(locktest.FaultDropAnswer, 1, 0)
			if err := l.Write(w.t.Context(), item); err != nil {
				w.t.Error("write:", err)
			}
			w.injectFault(locktest.FaultDropAnswer, 1, 0)
			if err := l.Transact(w.t.Context(), item); err != nil {
				w.t.Error("transact:", err)
			}
		}
		w.release(l)
	})
}
