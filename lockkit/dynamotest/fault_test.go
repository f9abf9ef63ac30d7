package dynamotest_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

var faultKey = attrs{"pk": str("k")}

func put(ctx context.Context, client *dynamodb.Client) error {
	_, err := client.PutItem(ctx, &dynamodb.PutItemInput{TableName: text(table), Item: faultKey})
	return err
}

// lost reports whether err indicates a dropped connection.
func lost(err error) bool { return errors.Is(err, io.ErrUnexpectedEOF) }

func TestFaults(t *testing.T) {
	tests := []struct {
		name    string
		fault   dynamotest.Fault
		timeout time.Duration // request timeout, or 0 for none
		check   func(err error) bool
		applied bool          // whether the write is applied when the call returns
		takes   time.Duration // elapsed virtual time
	}{
		{"none", dynamotest.Fault{}, 0, func(err error) bool { return err == nil }, true, 0},
		{"fail before", dynamotest.Fault{Kind: dynamotest.FaultFailBefore}, 0, func(err error) bool {
			var e *types.InternalServerError
			return errors.As(err, &e)
		}, false, 0},
		{"drop response", dynamotest.Fault{Kind: dynamotest.FaultDropAnswer}, 0, lost, true, 0},
		{"drop response after a while", dynamotest.Fault{Kind: dynamotest.FaultDropAnswer, Wait: time.Second}, 0, lost, true, time.Second},
		{"delay", dynamotest.Fault{Kind: dynamotest.FaultDelay, Wait: time.Hour}, 0, func(err error) bool { return err == nil }, true, time.Hour},
		{"delay with timeout", dynamotest.Fault{Kind: dynamotest.FaultDelay, Wait: time.Hour}, time.Minute, func(err error) bool { return errors.Is(err, context.DeadlineExceeded) }, false, time.Minute},
		{"delay response", dynamotest.Fault{Kind: dynamotest.FaultDelayAnswer, Wait: time.Hour}, 0, func(err error) bool { return err == nil }, true, time.Hour},
		{"delay response with timeout", dynamotest.Fault{Kind: dynamotest.FaultDelayAnswer, Wait: time.Hour}, time.Minute, func(err error) bool { return errors.Is(err, context.DeadlineExceeded) }, true, time.Minute},
		{"late", dynamotest.Fault{Kind: dynamotest.FaultLate, Wait: time.Hour}, 0, lost, false, 0},
		{"black hole", dynamotest.Fault{Kind: dynamotest.FaultBlackHole}, time.Minute, func(err error) bool { return errors.Is(err, context.DeadlineExceeded) }, false, time.Minute},
		{"throttle", dynamotest.Fault{Kind: dynamotest.FaultThrottle}, 0, func(err error) bool {
			var e *types.ProvisionedThroughputExceededException
			return errors.As(err, &e)
		}, false, 0},
		{"throttle with custom code", dynamotest.Fault{Kind: dynamotest.FaultThrottle, Code: "ThrottlingException"}, 0, func(err error) bool {
			var e *types.ThrottlingException
			return errors.As(err, &e)
		}, false, 0},
		{"conflict", dynamotest.Fault{Kind: dynamotest.FaultConflict}, 0, func(err error) bool {
			var e *types.TransactionConflictException
			return errors.As(err, &e)
		}, false, 0},
		{"error", dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException", Message: "no", Status: 400}, 0, func(err error) bool {
			return err != nil && strings.Contains(err.Error(), "api error AccessDeniedException: no")
		}, false, 0},
		{"error by default", dynamotest.Fault{Kind: dynamotest.FaultError}, 0, func(err error) bool {
			return err != nil && strings.Contains(err.Error(), "StatusCode: 500")
		}, false, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, client := newTable(t)
				db.Inject(test.fault)
				ctx := t.Context()
				if test.timeout > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, test.timeout)
					defer cancel()
				}
				start := time.Now()
				err := put(ctx, client)
				if !test.check(err) {
					t.Errorf("unexpected error %v", err)
				}
				if took := time.Since(start); took != test.takes {
					t.Errorf("took %s, want %s", took, test.takes)
				}
				if applied := db.Item(table, faultKey) != nil; applied != test.applied {
					t.Errorf("applied = %t, want %t", applied, test.applied)
				}
				requests := db.Requests()
				if len(requests) != 1 || requests[0].Fault != test.fault.Kind || requests[0].Applied != test.applied {
					t.Errorf("log = %+v, want one request with fault %s and applied %t", requests, test.fault.Kind, test.applied)
				}
				if test.applied && !requests[0].At.Equal(start) {
					t.Errorf("logged time %s, want %s", requests[0].At, start)
				}
				if err := put(t.Context(), client); err != nil { // by default, a fault applies once
					t.Errorf("next request: %v", err)
				}
			})
		})
	}
}

func TestFaultLateIgnoresCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, client := newTable(t)
		db.Inject(dynamotest.Fault{Kind: dynamotest.FaultLate, Wait: time.Minute})
		ctx, cancel := context.WithCancel(t.Context())
		if err := put(ctx, client); !lost(err) {
			t.Fatal(err)
		}
		cancel()
		time.Sleep(time.Minute - 1)
		synctest.Wait()
		if db.Item(table, faultKey) != nil || db.Requests()[0].Applied {
			t.Error("applied before the delay elapsed")
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if db.Item(table, faultKey) == nil || !db.Requests()[0].Applied {
			t.Error("not applied after the delay")
		}
	})
}

func TestFaultSelection(t *testing.T) {
	db, client := newTable(t)
	if err := dynamotest.CreateTable(t.Context(), client, "others", "pk", ""); err != nil {
		t.Fatal(err)
	}
	get := func(table string) error {
		_, err := client.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: &table, Key: faultKey})
		return err
	}
	outcomes := func(calls ...func() error) string {
		var marks strings.Builder
		for _, call := range calls {
			if call() == nil {
				marks.WriteByte('.')
			} else {
				marks.WriteByte('x')
			}
		}
		return marks.String()
	}
	putIt := func() error { return put(t.Context(), client) }
	getIt := func() error { return get(table) }
	getOther := func() error { return get("others") }
	match := func(r dynamotest.FaultRequest) bool {
		return r.Operation == "GetItem" && r.Table == table && strings.Contains(string(r.Body), `"pk"`)
	}
	tests := []struct {
		name  string
		fault dynamotest.Fault
		want  string
	}{
		{"any", dynamotest.Fault{}, "x....."},
		{"operation", dynamotest.Fault{Operation: "GetItem"}, ".x...."},
		{"table", dynamotest.Fault{Table: "others"}, "..x..."},
		{"match", dynamotest.Fault{Match: match, Count: -1}, ".x..x."},
		{"skip", dynamotest.Fault{Operation: "GetItem", Skip: 2}, "....x."},
		{"count", dynamotest.Fault{Count: 2}, "xx...."},
		{"all", dynamotest.Fault{Count: -1}, "xxxxxx"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			test.fault.Kind = dynamotest.FaultFailBefore
			remove := db.Inject(test.fault)
			if got := outcomes(putIt, getIt, getOther, putIt, getIt, getOther); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
			remove()
			remove()
			if got := outcomes(putIt, getIt); got != ".." {
				t.Errorf("after removal got %s, want two successes", got)
			}
		})
	}
}

func TestFirstMatchingFaultApplies(t *testing.T) {
	db, client := newTable(t)
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultFailBefore, Skip: 1})
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: 2})
	var kinds []string
	for range 4 {
		_ = put(t.Context(), client)
	}
	for _, r := range db.Requests() {
		kinds = append(kinds, r.Fault.String())
	}
	if got, want := strings.Join(kinds, " "), "Throttle FailBefore Throttle None"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFaultConflictCancelsTransaction(t *testing.T) {
	db, client := newTable(t)
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultConflict})
	other := attrs{"pk": str("other")}
	_, err := client.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
		{Put: &types.Put{TableName: text(table), Item: faultKey}},
		{Put: &types.Put{TableName: text(table), Item: other}},
	}})
	var canceled *types.TransactionCanceledException
	if !errors.As(err, &canceled) {
		t.Fatal(err)
	}
	if r := canceled.CancellationReasons; len(r) != 2 || *r[0].Code != "TransactionConflict" || *r[1].Code != "None" {
		t.Errorf("reasons %+v, want TransactionConflict and None", r)
	}
	if db.Item(table, faultKey) != nil || db.Item(table, other) != nil {
		t.Error("a canceled transaction was applied")
	}
}

func TestClientRetriesInVirtualTime(t *testing.T) {
	outside := dynamotest.New() // made outside the bubble
	synctest.Test(t, func(t *testing.T) {
		client := outside.Client() // uses the SDK's default retries
		if err := dynamotest.CreateTable(t.Context(), client, table, "pk", ""); err != nil {
			t.Fatal(err)
		}
		outside.ResetRequests()
		outside.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer, Count: 2})
		if err := put(t.Context(), client); err != nil {
			t.Fatal(err)
		}
		requests := outside.Requests()
		if len(requests) != 3 {
			t.Fatalf("%d requests, want 3", len(requests))
		}
		for i, r := range requests {
			if r.Seq != i+1 || r.Operation != "PutItem" || r.Table != table || !r.Applied || r.Error != "" {
				t.Errorf("request %d is %+v, want an applied PutItem", i, r)
			}
		}
	})
}

func TestRetriedTransactionIsAppliedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := newTable(t)
		db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer})
		client := db.Client() // SDK retries reuse the request token
		if err := transact(t, client, "", addAction("n", "1")); err != nil {
			t.Fatal(err)
		}
		if got := showValue(db.Item(table, pk("n"))["n"]); got != "1" {
			t.Errorf("n = %s, want 1", got)
		}
		if r := db.Requests(); len(r) != 2 || !r[0].Applied || r[1].Applied {
			t.Errorf("log %+v, want 2 requests with only the first applied", r)
		}
	})
}
