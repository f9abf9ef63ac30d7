package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// transactClient is a client that replaces TransactWriteItems with a custom function.
type transactClient struct {
	*dynamodb.Client
	send func(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)
}

func (c transactClient) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	return c.send(ctx, in, o...)
}

// processWithTransact returns a LockTable that calls send instead of TransactWriteItems.
func (w *world) processWithTransact(send func(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)) *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.New(transactClient{w.client, send}, table)
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}

func TestWriteSendsOneRequest(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var sent atomic.Int64
		l := w.acquire(w.process(), lockhook.CountRequests(&sent))
		before := w.item()
		w.db.ResetRequests()
		if err := l.Write(t.Context(), increment()); err != nil {
			t.Fatal(err)
		}
		if got := w.db.Requests(); len(got) != 1 || got[0].Operation != "TransactWriteItems" || w.counter() != "1" || sent.Load() != 1 {
			t.Errorf("got %d requests, CountRequests total %d, counter %s; want 1 each", len(got), sent.Load(), w.counter())
		}
		assertSameItem(t, before, w.item()) // Write does not renew the lease
		if err := l.Write(t.Context()); err != nil {
			t.Errorf("without items: %v", err)
		}
		w.release(l)
	})
}

func TestWriteAfterLeaseLoss(t *testing.T) {
	for _, c := range []struct {
		name  string
		lose  func(*world)
		want  lockkit.Reason
		strip bool // the endpoint omits the item
	}{
		{"taken over", func(w *world) { w.putItem(heldItem("other", "v", "99")) }, lockkit.ReasonTakenOver, false},
		{"taken over, without the item", func(w *world) { w.putItem(heldItem("other", "v", "99")) }, lockkit.ReasonTakenOver, true},
		{"freed", func(w *world) { _ = locktest.SimulateRelease(w.t.Context(), w.client, table, name) }, lockkit.ReasonTakenOver, false},
		{"deleted", func(w *world) { _ = w.db.Delete(table, key()) }, lockkit.ReasonDeleted, false},
		{"unreadable", func(w *world) {
			w.putItem(heldItem("other", "v", "99"))
			w.db.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultFailBefore, Count: -1})
		}, lockkit.ReasonTakenOver, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.processWithTransact(func(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
					if c.strip {
						in.TransactItems[0].ConditionCheck.ReturnValuesOnConditionCheckFailure = ""
					}
					return w.client.TransactWriteItems(ctx, in, o...)
				}))
				work, cancel := l.Context(t.Context())
				defer cancel()
				c.lose(w)
				err := l.Write(t.Context(), increment())
				ended, ok := errors.AsType[*lockkit.EndedError](err)
				if !ok || !errors.Is(err, lockkit.ErrLeaseLost) || errors.Is(err, lockkit.ErrUnknownOutcome) || ended.Reason != c.want || w.counter() != "0" {
					t.Errorf("got %v, counter %s; want reason %s and 0", err, w.counter(), c.want)
				}
				if !errors.Is(l.Err(), err) || !errors.Is(context.Cause(work), lockkit.ErrLeaseLost) {
					t.Errorf("the lease has not ended: %v, %v", l.Err(), context.Cause(work))
				}
				w.db.ResetRequests()
				if err := l.Write(t.Context(), increment()); !errors.Is(err, lockkit.ErrLeaseLost) || len(w.db.Requests()) != 0 {
					t.Errorf("a second time: got %v with %d requests, want ErrLeaseLost without a request", err, len(w.db.Requests()))
				}
			})
		})
	}
}

func TestWriteAfterTheRelease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.release(l)
		w.db.ResetRequests()
		if err := l.Write(t.Context(), increment()); !errors.Is(err, lockkit.ErrReleased) || errors.Is(err, lockkit.ErrLeaseLost) || len(w.db.Requests()) != 0 {
			t.Errorf("got %v with %d requests, want ErrReleased without a request", err, len(w.db.Requests()))
		}
	})
}

func TestWriteReportsTheCallersCondition(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.ResetRequests()
		own := increment()
		own.Update.ConditionExpression = aws.String("attribute_exists(pk)")
		err := l.Write(t.Context(), own)
		if lockkit.WhyCancelled(err, 0) != lockkit.CancelledByCondition || errors.Is(err, lockkit.ErrUnknownOutcome) || l.Err() != nil {
			t.Errorf("got %v, lease %v; want CancelledByCondition and a live lease", err, l.Err())
		}
		if cancelled, ok := errors.AsType[*types.TransactionCanceledException](err); !ok || aws.ToString(cancelled.CancellationReasons[1].Code) != "ConditionalCheckFailed" || len(w.db.Requests()) != 1 {
			t.Errorf("got %v after %d requests, want 1 request and a reason at index 1", err, len(w.db.Requests()))
		}
		w.release(l)
	})
}

func TestWriteChecksItems(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.db.ResetRequests()
		arn := "arn:aws:dynamodb:eu-west-1:123456789012:table/" + table
		var many []types.TransactWriteItem
		for range 100 {
			many = append(many, increment())
		}
		for i, items := range [][]types.TransactWriteItem{
			many,
			{increment(), l.ConditionCheck()},
			{{Put: &types.Put{TableName: aws.String(table), Item: with(key(), "x", n("1"))}}},
			{{Delete: &types.Delete{TableName: aws.String(arn), Key: key()}}},
			{{Update: &types.Update{TableName: aws.String(table), Key: key()}}},
		} {
			golden.Error(t, l.Write(t.Context(), items...), i)
		}
		if len(w.db.Requests()) != 0 {
			t.Error("a request was sent")
		}
		var puts []types.TransactWriteItem
		// Write accepts 99 items. One of them has the lock's key, which is allowed because the
		// item is in another table.
		for i := range 99 {
			puts = append(puts, types.TransactWriteItem{Put: &types.Put{TableName: aws.String("other"), Item: map[string]types.AttributeValue{"pk": s("LOCK#" + name), "sk": s(strings.Repeat("x", i+1))}}})
		}
		puts[0].Put.Item["sk"] = s("LOCK")
		if err := locktest.CreateTable(t.Context(), w.client, "other", "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		if err := l.Write(t.Context(), puts...); err != nil {
			t.Errorf("99 items: %v", err)
		}
		w.release(l)
	})
}

func TestWriteOnAMissingTable(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		item := increment()
		item.Update.TableName = aws.String("nowhere")
		w.db.ResetRequests()
		if err := l.Write(t.Context(), increment(), item); err == nil || !strings.Contains(err.Error(), `"nowhere"`) || errors.Is(err, lockkit.ErrUnknownOutcome) || l.Err() != nil || len(w.db.Requests()) != 1 {
			t.Errorf("got %v after %d requests, lease %v; want an error that names the table, 1 request and a live lease", err, len(w.db.Requests()), l.Err())
		}
		w.release(l)
	})
}

func TestClientReturningNilOutput(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.processWithTransact(func(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
			return nil, nil
		}))
		if err := l.Write(t.Context(), increment()); err != nil {
			t.Errorf("write: %v", err)
		}
		w.release(l)
		locks, err := lockkit.New(nilClient{w.client}, table)
		if err != nil {
			t.Fatal(err)
		}
		_, acquire := locks.Acquire(t.Context(), name, lease)
		golden.Error(t, acquire, "Acquire")
		_, state := locks.State(t.Context(), name)
		golden.Error(t, state, "State")
	})
}

type nilClient struct{ *dynamodb.Client }

func (nilClient) UpdateItem(context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	return nil, nil
}

func (nilClient) GetItem(context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	return nil, nil
}

// A renewal goes ahead of the lease's queued writes. Otherwise it would wait behind sixty writers,
// and the one-second lease would expire.
func TestManyWritersAndTheHeartbeat(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.db.Inject(locktest.Fault{Kind: locktest.FaultDelayAnswer, Wait: 25 * time.Millisecond, Count: -1})
		l, err := w.process().Acquire(t.Context(), name, time.Second)
		if err != nil {
			t.Fatal(err)
		}
		w.db.ResetRequests()
		var all sync.WaitGroup
		for range 60 {
			all.Go(func() {
				for range 3 {
					if err := l.Write(t.Context(), increment()); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
		if err := l.Err(); err != nil || w.counter() != "180" {
			t.Errorf("lease %v, counter %s; want a live lease and 180", err, w.counter())
		}
		var last locktest.Request
		for _, r := range w.db.Requests() {
			if d := r.At.Sub(last.At); last.Seq > 0 && d < 25*time.Millisecond {
				t.Fatalf("%s came %s after %s: they overlap", r.Operation, d, last.Operation)
			}
			last = r
		}
		w.release(l)
	})
}

// plannedWrite is the start time and timeout of one Write.
type plannedWrite struct{ at, timeout time.Duration }

// trackedWrite returns actions that increment the write's counter and append its token to a shared
// list.
func trackedWrite(id int, token int64) []types.TransactWriteItem {
	written := fmt.Sprint(token)
	return []types.TransactWriteItem{
		{Update: &types.Update{
			TableName: aws.String(table), Key: rowKey(id), UpdateExpression: aws.String("ADD #n :one"),
			ExpressionAttributeNames: map[string]string{"#n": "n"}, ExpressionAttributeValues: map[string]types.AttributeValue{":one": n("1")},
		}},
		{Update: &types.Update{
			TableName: aws.String(table), Key: tokenLogKey(), UpdateExpression: aws.String("SET #l = list_append(if_not_exists(#l, :none), :l)"),
			ExpressionAttributeNames: map[string]string{"#l": "line"},
			ExpressionAttributeValues: map[string]types.AttributeValue{
				":none": &types.AttributeValueMemberL{}, ":l": &types.AttributeValueMemberL{Value: []types.AttributeValue{n(written)}},
			},
		}},
	}
}

func rowKey(id int) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": s("mark"), "sk": s(fmt.Sprint(id))}
}

func tokenLogKey() map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": s("line"), "sk": s("line")}
}

// TestWriteUnderAnyFaults injects random faults and replaces the holder at a random time. No
// write may be applied twice or after the successor's write. Every reported result must be
// accurate.
func TestWriteUnderAnyFaults(t *testing.T) {
	tenths := func(most int) *rapid.Generator[time.Duration] {
		return rapid.Map(rapid.IntRange(1, most), func(n int) time.Duration { return time.Duration(n) * 100 * time.Millisecond })
	}
	writes := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) plannedWrite {
		return plannedWrite{at: tenths(600).Draw(t, "at"), timeout: tenths(200).Draw(t, "timeout")}
	}), 1, 12)
	kinds := []locktest.FaultKind{
		locktest.FaultDropAnswer, locktest.FaultFailBefore, locktest.FaultDelay, locktest.FaultDelayAnswer,
		locktest.FaultBlackHole, locktest.FaultLate, locktest.FaultThrottle, locktest.FaultConflict,
	}
	faults := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) locktest.Fault {
		return locktest.Fault{
			Operation: rapid.SampledFrom([]string{"TransactWriteItems", "TransactWriteItems", "TransactWriteItems", ""}).Draw(t, "operation"),
			Kind:      rapid.SampledFrom(kinds).Draw(t, "kind"), Skip: rapid.IntRange(0, 12).Draw(t, "skip"),
			Count: rapid.IntRange(1, 6).Draw(t, "count"), Wait: tenths(900).Draw(t, "wait"),
		}
	}), 0, 8)
	seed.Check(t, func(rt *rapid.T) {
		plan, injected := writes.Draw(rt, "writes"), faults.Draw(rt, "faults")
		takeoverAt := tenths(900).Draw(rt, "takeover time")
		var violations []string
		synctest.Test(t, func(t *testing.T) { violations = writeUnderFaults(t, plan, injected, takeoverAt) })
		if len(violations) > 0 {
			rt.Fatalf("%d violations, the first: %s", len(violations), violations[0])
		}
	})
}

// writeUnderFaults runs one plan and returns its violations.
func writeUnderFaults(t *testing.T, plan []plannedWrite, injected []locktest.Fault, takeoverAt time.Duration) (violations []string) {
	t.Helper()
	w := &world{t: t, db: locktest.New()}
	w.client = w.db.Client()
	if err := locktest.CreateTable(t.Context(), w.client, table, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	l := w.acquire(w.process())
	var removeFault []func()
	for _, f := range injected {
		removeFault = append(removeFault, w.db.Inject(f))
	}
	results := make([]error, len(plan))
	var all sync.WaitGroup
	for i, p := range plan {
		all.Go(func() {
			time.Sleep(p.at)
			ctx, cancel := context.WithTimeout(t.Context(), p.timeout)
			defer cancel()
			results[i] = l.Write(ctx, trackedWrite(i, l.Token())...)
		})
	}
	all.Go(func() {
		time.Sleep(takeoverAt)
		// Read and write the table directly, so that the injected faults do not apply.
		item, successor := w.item(), l.Token()+1
		item["owner"], item["rvn"], item["fence"] = s("successor"), s("v"), n(fmt.Sprint(successor))
		w.putItem(item)
		logItem := tokenLogKey()
		logItem["line"] = &types.AttributeValueMemberL{Value: append(w.tokenLog(), n(fmt.Sprint(successor)))}
		if err := w.db.Put(table, logItem); err != nil {
			t.Error(err)
		}
	})
	all.Wait()
	for _, stop := range removeFault {
		stop()
	}
	_ = l.Release(t.Context())
	time.Sleep(3 * time.Minute) // let delayed requests arrive
	violate := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	highest := "0"
	for _, v := range w.tokenLog() {
		token := v.(*types.AttributeValueMemberN).Value
		if token < highest {
			violate("a write with token %s came after one with %s", token, highest)
		}
		highest = max(highest, token)
	}
	for i, err := range results {
		times := "0"
		if v, ok := w.db.Item(table, rowKey(i))["n"].(*types.AttributeValueMemberN); ok {
			times = v.Value
		}
		switch {
		case times != "0" && times != "1":
			violate("write %d was applied %s times", i, times)
		case err == nil && times == "0":
			violate("write %d reports success and was not applied", i)
		case err != nil && !errors.Is(err, lockkit.ErrUnknownOutcome) && times == "1":
			violate("write %d was applied and reports %v", i, err)
		}
	}
	return violations
}

func (w *world) tokenLog() []types.AttributeValue {
	l, ok := w.db.Item(table, tokenLogKey())["line"].(*types.AttributeValueMemberL)
	if !ok {
		return nil
	}
	return l.Value
}
