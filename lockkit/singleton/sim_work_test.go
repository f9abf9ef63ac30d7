package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// effects is a table with one item per unit of time. Normal runs increment the attribute n,
// and forced runs increment the attribute forced.
const effects = "effects"

func unitKey(n int) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": s("UNIT#" + strconv.Itoa(n))}
}

// unitsUpTo returns the number of whole time units between the start of the simulation and
// tick.
func (w *simWorld) unitsUpTo(tick time.Time) int {
	if tick.Before(w.base) {
		return 0
	}
	return int(tick.Sub(w.base) / unit)
}

// tickAt is the time of the nth tick.
func (w *simWorld) tickAt(n int) time.Time { return w.base.Add(time.Duration(n+1) * tickStep) }

// count returns a transaction item that increments the counter for the nth unit of time.
func count(n int, forced bool) types.TransactWriteItem {
	attribute := "n"
	if forced {
		attribute = "forced"
	}
	return types.TransactWriteItem{Update: &types.Update{
		TableName: aws.String(effects), Key: unitKey(n), UpdateExpression: aws.String("ADD #n :one"),
		ExpressionAttributeNames:  map[string]string{"#n": attribute},
		ExpressionAttributeValues: map[string]types.AttributeValue{":one": numberOf(1)},
	}}
}

// stampKey returns the key of the item that stores its last writer's token.
func stampKey() map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": s("STAMP")}
}

// stamp returns an action that writes token to the stampKey item.
func stamp(token int64) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: aws.String(effects), Key: stampKey(), UpdateExpression: aws.String("SET #token = :token ADD #n :one"),
		ExpressionAttributeNames:  map[string]string{"#token": "token", "#n": "n"},
		ExpressionAttributeValues: map[string]types.AttributeValue{":token": numberOf(token), ":one": numberOf(1)},
	}}
}

// work returns a handler that increments a counter for each unit of time in its interval. The
// handler is delayed, fails or yields as d specifies.
func (w *simWorld) work(d simDelivery) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		w.runs.Add(1) // the handler can outlive its run
		defer w.runs.Done()
		ends := w.workBegins(ctx, run, d)
		defer ends()
		err := w.count(ctx, run, d)
		if ctx.Err() != nil {
			time.Sleep(d.Lingers)
		}
		if d.IgnoresErrors && (ctx.Err() != nil || errors.Is(err, errIgnored)) {
			return nil
		}
		return err
	}
}

// errIgnored marks a transaction error that a handler with IgnoresErrors discards.
var errIgnored = errors.New("the transaction failed")

// failingCondition returns an action whose condition always fails.
func failingCondition() types.TransactWriteItem {
	return types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName: aws.String(effects), Key: unitKey(0), ConditionExpression: aws.String("attribute_exists(pk)"),
	}}
}

func (w *simWorld) count(ctx context.Context, run *singleton.Run, d simDelivery) error {
	done, last := w.unitsUpTo(runtest.Since(run)), w.unitsUpTo(run.Tick)
	if run.Cursor != "" {
		at, err := strconv.Atoi(run.Cursor)
		if err != nil {
			return err
		}
		done = max(done, at)
	}
	for page := 0; ; page++ {
		if err := sleep(ctx, time.Duration(w.plan.Slow)*d.PageDelay); err != nil {
			return err
		}
		if d.Stamps {
			if err := run.Write(ctx, stamp(run.Token())); err != nil {
				return err
			}
		}
		switch page {
		case d.FailAt:
			return errBoom
		case d.YieldAt:
			return run.Yield()
		}
		if w.plan.Style == marked || run.Tick.IsZero() {
			return nil
		}
		next := last
		if w.plan.Style != whole {
			next = min(done+d.Page, last)
		}
		var items []types.TransactWriteItem
		for n := done + 1; n <= next; n++ {
			items = append(items, count(n, d.Force))
		}
		completes, validItems := next == last && w.plan.Style != stored, items
		if page == d.RejectedAt {
			items = append(items, failingCondition())
		}
		err := d.transact(ctx, run, next, completes, items)
		if d.Again && err != nil && !completes && !errors.Is(err, lockkit.ErrUnknownOutcome) {
			err = transact(ctx, run, next, completes, validItems)
		}
		switch {
		case err == nil:
		case next < last && errors.Is(err, lockkit.ErrUnknownOutcome):
			return err // if the page was applied, returning nil would complete the tick early
		default:
			return fmt.Errorf("%w: %w", errIgnored, err)
		}
		if next == last {
			return sleep(ctx, d.After)
		}
		done = next
	}
}

// transact sends a transaction and waits for it no longer than the delivery's TxTimeout.
func (d simDelivery) transact(ctx context.Context, run *singleton.Run, upTo int, completes bool, items []types.TransactWriteItem) error {
	if d.TxTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.TxTimeout)
		defer cancel()
	}
	return transact(ctx, run, upTo, completes, items)
}

// transact writes the items with Commit if completes is true. Otherwise it uses Checkpoint,
// with upTo as the cursor.
func transact(ctx context.Context, run *singleton.Run, upTo int, completes bool, items []types.TransactWriteItem) error {
	if completes {
		return run.Commit(ctx, items...)
	}
	return run.Checkpoint(ctx, strconv.Itoa(upTo), items...)
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func numberOf(v int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(v, 10)}
}
