package lockkit

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"
	"github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/deployed/clock"
	"github.com/solotick/solotick/internal/deployed/httpclient"
)

// ErrUnknownOutcome says that a transaction had no answer in time: it may have
// been applied, or may still be.
var ErrUnknownOutcome = errors.New("lockkit: the transaction had no answer, it may have been applied")

// Write sends the items as one transaction whose first action is the held check:
// all of them are written while this lease holds the lock, at the moment the
// transaction commits, or none is. It is what [Lease.ConditionCheck] is for,
// without the loop around it.
//
// It never collides with the heartbeat, however many goroutines write: the writes of
// a lease take turns. Conflicts with other writers of the items, throttling and answers
// that got lost are tried again after 50 ms, doubling up to a second, until ctx or the
// lease ends. The transaction and its request token stay the same through all tries, so
// DynamoDB applies it once. Each try is bounded by a third of the time the lease has left,
// and by five seconds.
//
// The error matches [ErrLeaseLost] when the lease is lost: what is in the items
// must not be written by this holder any more. After a release it matches
// [ErrReleased]. Both are [EndedError]s. It matches [ErrUnknownOutcome] when a send had
// no answer, and what cut it off as well, so ask for this first: the items may have been
// written, so read before you decide, or make the write one that may be repeated. This
// comes at the end of ctx or of the lease, or after nine minutes, because DynamoDB
// forgets a request token after ten. When a condition of the items failed the
// error is DynamoDB's TransactionCanceledException, with the items' reasons from
// index 1 on; [WhyCancelled] with check 0 reads it. Nothing was written then, nor
// after any other error that does not match ErrUnknownOutcome.
//
// There can be 99 items, none of them on the lock's own key, which would be
// refused by DynamoDB; both are errors before any request. They must not be
// changed until Write returns. Without items it checks the lease and writes
// nothing. A transaction costs twice the write units of its items, and two for
// the check. Write does not renew the lease.
func (l *Lease) Write(ctx context.Context, items ...types.TransactWriteItem) error {
	return l.transact(ctx, transaction{operation: "write under", items: items})
}

// Transact sends the items as one transaction whose first action renews the
// lease, with the extension's additions: all of it commits while this lease
// holds the lock, or nothing does. It never collides with the heartbeat.
//
// While the outcome is unknown, the same transaction is sent again with the same request
// token, which DynamoDB applies once. A conflict with somebody else's transaction
// is tried again with a new transaction. Both go on until ctx or the lease ends; then
// the error matches [ErrUnknownOutcome], or is the conflict.
//
// The error is an [EndedError] when the lease is lost, the extension's own when
// it refused, and DynamoDB's TransactionCanceledException when one of the items'
// conditions failed; the items' reasons begin at index 1 there. The items must
// not be changed until Transact returns.
//
// It is made for runners: singleton's commit and checkpoint are extensions that
// send their writes with it. To only protect a write, use [Lease.Write].
func (l *Lease) Transact(ctx context.Context, items ...types.TransactWriteItem) error {
	return l.transact(ctx, transaction{operation: "transact on", items: items, renews: true})
}

// transaction is one call of Write or Transact.
type transaction struct {
	operation string
	items     []types.TransactWriteItem // the caller's
	renews    bool                      // its first action is a renewal, else the held check
	pending   *pending                  // what it has sent; nil: nothing, or nothing that may still be applied
}

// pending is a transaction as it is sent: unchanged, with one request token, until it has
// a definite answer.
type pending struct {
	in         *dynamodb.TransactWriteItemsInput
	text       []byte        // of the first send; nil until then
	sent       clock.Instant // first send
	unanswered bool          // a send of it may have been applied

	// Of a renewal only.
	version string
	w       Write
}

// requestTokenLife is for how long after its first send a transaction may be sent again.
// DynamoDB knows its request token for ten minutes, and would apply it a second time after
// that; a minute is left for a send to arrive.
const requestTokenLife = 9 * time.Minute

// retryableError marks a failure after which a transaction is sent again.
type retryableError struct{ error }

func (e retryableError) Unwrap() error { return e.error }

// transact sends a transaction until it has a definite answer, or until ctx or the
// lease ends.
func (l *Lease) transact(ctx context.Context, tx transaction) error {
	if err := l.checkItems(tx.operation, tx.items); err != nil {
		return err
	}
	var err error
	for delay := backoff(0); ; {
		err = l.try(ctx, &tx)
		failure, again := errors.AsType[retryableError](err)
		if !again {
			break
		}
		waited := delay.wait(ctx, l.t.clock, time.Second)
		why := l.Err()
		if why == nil && !waited {
			why = ctxError(ctx)
		}
		if why != nil {
			err = afterLastTry(why, failure.error)
			break
		}
	}
	if err != nil && tx.pending != nil && tx.pending.unanswered {
		err = fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	return l.wrap(tx.operation, err)
}

// try sends a transaction once, and resolves what the answer means.
func (l *Lease) try(ctx context.Context, tx *transaction) error {
	// The lease's transactions queue first, so that the heartbeat, which goes straight
	// to the write slot, waits for one of them at most, however many there are.
	if err := l.queue.take(ctx); err != nil {
		return err
	}
	defer l.queue.free()
	if err := l.writeSlot.take(ctx); err != nil {
		return err
	}
	defer l.writeSlot.free()
	if ctx.Err() != nil {
		return ctxError(ctx) // a request would not leave this process
	}
	now := l.t.clock.Now()
	if ended := l.check(now); ended != nil {
		return ended
	}
	if tx.pending == nil {
		if err := l.composeTransaction(ctx, tx, now); err != nil {
			return err
		}
	}
	p := tx.pending
	if age := now.Age(p.sent); p.unanswered && age > requestTokenLife {
		return fmt.Errorf("it was first sent %s ago, and DynamoDB forgets a transaction's request token after 10 minutes", age.Round(time.Second))
	}
	err := l.send(ctx, tx, now)
	cancelled, refused := errors.AsType[*types.TransactionCanceledException](err)
	switch {
	case err == nil:
		if tx.renews {
			_ = l.confirm(p.version) // applied, also when the lease has ended since
			l.wrote(&p.w, nil)
		}
		return nil
	case refused:
		return l.resolveCancelled(ctx, tx, cancelled)
	case noTable(err):
		// Of the items, or the lock's: then the heartbeat will tell.
		return fmt.Errorf("a table of the transaction does not exist in this account and Region; the lock is in %q, the items in %s: %w", l.t.table, strings.Join(tables(tx.items), ", "), err)
	case mayBeApplied(err):
		p.unanswered = true
		return retryableError{err}
	case transient(err): // throttled: refused, and not for good
		return retryableError{err}
	default:
		return err
	}
}

// composeTransaction makes what is sent: the lock's own action, and the caller's items.
func (l *Lease) composeTransaction(ctx context.Context, tx *transaction, now clock.Instant) error {
	p := &pending{sent: now}
	var own types.TransactWriteItem
	if tx.renews {
		versions := len(l.versions)
		if versions >= maxCallVersions {
			return errUnanswered
		}
		if versions >= maxCallVersions/2 { // by conflicts, each of which left a version; a renewal takes the place of all
			if err := l.renew(ctx); err != nil {
				return retryableError{err}
			}
		}
		p.version, p.w = rand.Text(), l.newWrite(VerbTransact, now)
		renewal, err := l.compose(&p.w, p.version)
		if err != nil {
			return err
		}
		own.Update = &types.Update{
			TableName: renewal.TableName, Key: renewal.Key,
			UpdateExpression: renewal.UpdateExpression, ConditionExpression: renewal.ConditionExpression,
			ExpressionAttributeNames: renewal.ExpressionAttributeNames, ExpressionAttributeValues: renewal.ExpressionAttributeValues,
			ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
		}
		l.versions.add(p.version, now)
	} else {
		own = l.ConditionCheck()
		// The item in the way says who has the lock now.
		own.ConditionCheck.ReturnValuesOnConditionCheckFailure = types.ReturnValuesOnConditionCheckFailureAllOld
	}
	p.in = &dynamodb.TransactWriteItemsInput{
		TransactItems:      append([]types.TransactWriteItem{own}, tx.items...),
		ClientRequestToken: aws.String(rand.Text()),
	}
	tx.pending = p
	return nil
}

// send sends a transaction once. A call that is never answered must leave
// the heartbeat time for its own.
func (l *Lease) send(ctx context.Context, tx *transaction, now clock.Instant) error {
	timeout := min(max(l.remaining(now)/3, 20*time.Millisecond), readTimeout)
	ctx, connecting, cancel := l.t.limit(ctx, timeout)
	defer cancel()
	if tx.renews { // else the request is the caller's, with a check in it
		count(l.requests)
	}
	_, err := l.t.client.TransactWriteItems(ctx, tx.pending.in, tx.pending.options)
	return l.t.timedOut(ctx, connecting, err)
}

// resolveCancelled decides what a cancelled transaction means: nil, that an earlier send
// of it was applied; a retryableError, that it is sent again. Any other error is final.
//
// A transaction with the held check stays pending, since a new one could write the items
// twice. So does one with a renewal that had a send without an answer, of which a conflict
// says nothing, until the item shows a newer record version: that is in the way of
// every copy.
func (l *Lease) resolveCancelled(ctx context.Context, tx *transaction, cancelled *types.TransactionCanceledException) error {
	p := tx.pending
	if tx.renews && !p.unanswered {
		tx.pending = nil
	}
	switch WhyCancelled(cancelled, 0) {
	case CancelledLeaseLost:
	case CancelledByConflict, CancelledByThrottling:
		return retryableError{cancelled}
	default:
		return cancelled
	}
	item, err := cancelled.CancellationReasons[0].Item, error(nil)
	if len(item) == 0 {
		item, err = l.t.read(ctx, l.name, readTimeout, l.requests)
	}
	switch {
	case err != nil && tx.renews:
		return err
	case err != nil:
		// No other owner or token ever becomes this lease's again.
		return l.end(ReasonTakenOver, fmt.Sprintf("DynamoDB refused the held check; who has the lock could not be read: %v", err), nil)
	case tx.renews:
		err = l.resolveRenewal(&p.w, p.version, item, p.unanswered)
		if _, ended := errors.AsType[*EndedError](err); !ended {
			tx.pending = nil
		}
	default:
		if _, ended := l.stillHeld(item); ended != nil {
			return ended
		}
		err = errStillHeld
	}
	if errors.Is(err, errStillHeld) {
		return retryableError{err} // another write of the lease came between
	}
	return err
}

// options are those of a request that sends the transaction, again as the bytes of its
// first send. The SDK writes maps in random order, so a second serialisation differs from
// the first, and DynamoDB may refuse a request token that comes with another text
// (IdempotentParameterMismatchException): the outcome would stay unknown for ever.
func (p *pending) options(o *dynamodb.Options) {
	httpclient.Once(o)
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		return stack.Serialize.Insert(middleware.SerializeMiddlewareFunc("lockkit.SameText", p.serialize), "OperationSerializer", middleware.After)
	})
}

func (p *pending) serialize(ctx context.Context, in middleware.SerializeInput, next middleware.SerializeHandler) (middleware.SerializeOutput, middleware.Metadata, error) {
	request, ok := in.Request.(*http.Request)
	if !ok || in.Parameters != p.in { // a client that sends an input of its own
		return next.HandleSerialize(ctx, in)
	}
	var err error
	if p.text == nil {
		if p.text, err = io.ReadAll(request.GetStream()); err != nil {
			return middleware.SerializeOutput{}, middleware.Metadata{}, fmt.Errorf("keep the transaction's text: %w", err)
		}
	}
	if in.Request, err = request.SetStream(bytes.NewReader(p.text)); err != nil {
		return middleware.SerializeOutput{}, middleware.Metadata{}, fmt.Errorf("send the transaction's text: %w", err)
	}
	return next.HandleSerialize(ctx, in)
}

// MaxTransactItems is how many actions of its own a caller may put into one
// [Lease.Write] or [Lease.Transact]: DynamoDB takes 100, and one is the lock's.
const MaxTransactItems = 99

// checkItems refuses before any request what DynamoDB would refuse without
// saying why: an action of the caller's on the lock's own item.
func (l *Lease) checkItems(operation string, items []types.TransactWriteItem) error {
	if len(items) > MaxTransactItems {
		return fmt.Errorf("lockkit: %s %q: %d items: expected at most %d beside the lock's own", operation, l.name, len(items), MaxTransactItems)
	}
	lock := l.t.key(l.name)
	for i, it := range items {
		table, key := target(it)
		same := sameTable(aws.ToString(table), l.t.table)
		for name, v := range lock {
			same = same && reflect.DeepEqual(key[name], v)
		}
		if same {
			return fmt.Errorf("lockkit: %s %q: item %d of %d (index %d) is on the lock's own key, where the transaction has an action of the lease's already, and DynamoDB allows one action per item: leave it out (a held check is not needed here)", operation, l.name, i+1, len(items), i)
		}
	}
	return nil
}

// sameTable reports whether two names are of one table of this account and
// Region, which a transaction cannot leave; either may be an ARN.
func sameTable(a, b string) bool {
	return a[strings.LastIndexByte(a, '/')+1:] == b[strings.LastIndexByte(b, '/')+1:]
}

// tables lists the tables that the items are in, once each.
func tables(items []types.TransactWriteItem) []string {
	var names []string
	for _, it := range items {
		table, _ := target(it)
		if name := strconv.Quote(aws.ToString(table)); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// target returns the table and the key of an action; a put's key is in its item.
func target(it types.TransactWriteItem) (table *string, key Item) {
	switch {
	case it.Put != nil:
		return it.Put.TableName, it.Put.Item
	case it.Update != nil:
		return it.Update.TableName, it.Update.Key
	case it.Delete != nil:
		return it.Delete.TableName, it.Delete.Key
	case it.ConditionCheck != nil:
		return it.ConditionCheck.TableName, it.ConditionCheck.Key
	default:
		return nil, nil
	}
}
