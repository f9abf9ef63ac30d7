package runapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	clientTimeout = time.Second
	slowResponse  = 3 * time.Second // below the lease's timeout for a request
)

// newFixtureWithoutSocket returns a fixture for virtual time. Send its requests with [fixture.attempt].
func newFixtureWithoutSocket(t *testing.T) *fixture {
	t.Helper()
	w, cfg := newTables(t)
	cfg.Logger = slog.New(slog.DiscardHandler)
	w.server = &Server{cfg: cfg, upstream: &upstream{cfg.Client.Options()}, slots: make(chan struct{}, maxRequests)}
	return w
}

// duringRun calls a test during a run, in virtual time.
func duringRun(t *testing.T, test func(w *fixture, run *singleton.Run)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newFixtureWithoutSocket(t)
		w.mustComplete(func(run *singleton.Run) { test(w, run) })
	})
}

// sdkCall is the request that each attempt of an SDK's call sends.
type sdkCall struct{ id, operation, body string }

// keyA holds the key attributes of the item "a".
const keyA = `"pk": {"S": "a"}, "sk": {"S": "x"}`

func addCall(id string, n int) sdkCall {
	return sdkCall{id, "UpdateItem", fmt.Sprintf(`{"TableName": "data", "Key": {%s}, "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "%d"}}}`, keyA, n)}
}

func putCall(id string, n int) sdkCall {
	return sdkCall{id, "PutItem", fmt.Sprintf(`{"TableName": "data", "Item": {%s, "n": {"N": "%d"}}}`, keyA, n)}
}

// deleteCall fails if the item does not exist.
func deleteCall(id string) sdkCall {
	return sdkCall{id, "DeleteItem", `{"TableName": "data", "Key": {` + keyA + `}, "ConditionExpression": "attribute_exists(pk)"}`}
}

// attempt sends a request whose client disconnects after the timeout. It returns when the server has finished.
func (w *fixture) attempt(c sdkCall, timeout time.Duration) *httptest.ResponseRecorder {
	ctx, cancel := context.WithTimeout(w.Context(), timeout)
	defer cancel()

	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", strings.NewReader(c.body))
	r.Header.Set("X-Amz-Target", target+c.operation)
	r.Header.Set("Amz-Sdk-Invocation-Id", c.id)

	response := httptest.NewRecorder()
	w.server.ServeHTTP(response, r)
	return response
}

// abandon sends a request, and returns when its client has timed out.
func (w *fixture) abandon(c sdkCall) {
	go w.attempt(c, clientTimeout)
	time.Sleep(clientTimeout)
	synctest.Wait()
}

func (w *fixture) mustWrite(c sdkCall) {
	w.Helper()
	if response := w.attempt(c, time.Minute); response.Code != http.StatusOK {
		w.Errorf("%s failed: %s", c.operation, response.Body)
	}
}

// disturb injects a fault into the next write.
func (w *fixture) disturb(kind dynamotest.FaultKind, wait time.Duration) {
	w.db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: kind, Wait: wait})
}

// wantN checks the item "a" after any abandoned write has had time to apply.
func (w *fixture) wantN(want string) {
	w.Helper()
	time.Sleep(time.Minute)
	if got := w.n("a"); got != want {
		w.Errorf("got n = %q, want %q", got, want)
	}
}

func TestRetriedWriteAppliesOnce(t *testing.T) {
	for name, fault := range map[string]dynamotest.Fault{
		"slow request":      {Kind: dynamotest.FaultDelay, Wait: slowResponse},
		"slow response":     {Kind: dynamotest.FaultDelayAnswer, Wait: slowResponse},
		"lost request":      {Kind: dynamotest.FaultBlackHole},
		"lost response":     {Kind: dynamotest.FaultDelayAnswer, Wait: time.Hour},
		"broken connection": {Kind: dynamotest.FaultDropAnswer, Wait: slowResponse},
	} {
		for _, backoff := range []time.Duration{0, 20 * time.Second} {
			t.Run(fmt.Sprint(name, "/", backoff), func(t *testing.T) {
				duringRun(t, func(w *fixture, _ *singleton.Run) {
					w.disturb(fault.Kind, fault.Wait)
					w.abandon(addCall("call", 1))
					w.abandon(addCall("call", 1))

					time.Sleep(backoff)
					w.mustWrite(addCall("call", 1))
					w.wantN("1")
				})
			})
		}
	}
}

func TestRetriedWriteKeepsLaterWrite(t *testing.T) {
	for _, retried := range []sdkCall{putCall("first", 1), deleteCall("first")} {
		duringRun(t, func(w *fixture, _ *singleton.Run) {
			w.put("a")
			w.disturb(dynamotest.FaultDelayAnswer, slowResponse)
			w.abandon(retried)

			w.mustWrite(putCall("second", 2))
			w.mustWrite(retried)
			w.wantN("2")
		})
	}
}

func TestSeparateWritesAllApply(t *testing.T) {
	for name, calls := range map[string][]sdkCall{
		"same body": {addCall("first", 2), addCall("second", 2)},
		"same ID":   {addCall("call", 1), addCall("call", 3)},
		"no ID":     {addCall("", 2), addCall("", 2)},
	} {
		t.Run(name, func(t *testing.T) {
			duringRun(t, func(w *fixture, _ *singleton.Run) {
				for _, c := range calls {
					w.mustWrite(c)
				}
				w.wantN("4")
			})
		})
	}
}

func TestDisconnectCancelsQueuedWrite(t *testing.T) {
	duringRun(t, func(w *fixture, _ *singleton.Run) {
		w.disturb(dynamotest.FaultDelayAnswer, slowResponse)
		go w.mustWrite(addCall("slow", 10))
		synctest.Wait()

		w.abandon(addCall("queued", 1))
		w.mustWrite(addCall("the handler's retry", 1))
		w.wantN("11")
	})
}

func TestDisconnectCancelsRetriesOfWrite(t *testing.T) {
	for _, kind := range []dynamotest.FaultKind{dynamotest.FaultThrottle, dynamotest.FaultFailBefore} {
		duringRun(t, func(w *fixture, _ *singleton.Run) {
			remove := w.db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: kind, Count: -1})
			w.abandon(putCall("first", 1))
			remove()

			w.mustWrite(putCall("second", 2))
			w.wantN("2")
		})
	}
}

// Canceling the request would not recall it, so the next write could overtake it.
func TestDisconnectLetsSentWriteFinish(t *testing.T) {
	batch := sdkCall{"first", "BatchWriteItem", `{"RequestItems": {"data": [{"PutRequest": {"Item": {` + keyA + `, "n": {"N": "10"}}}}]}}`}
	for _, abandoned := range []sdkCall{putCall("first", 10), batch} {
		duringRun(t, func(w *fixture, _ *singleton.Run) {
			w.disturb(dynamotest.FaultDelay, slowResponse)
			w.abandon(abandoned)

			w.mustWrite(addCall("second", 1))
			w.wantN("11")
		})
	}
}

func TestRetriedWriteEvaluatesFailedConditionAgain(t *testing.T) {
	duringRun(t, func(w *fixture, _ *singleton.Run) {
		if response := w.attempt(deleteCall("call"), time.Minute); !strings.Contains(response.Body.String(), "ConditionalCheckFailedException") {
			w.Errorf("got %s, want a failed condition", response.Body)
		}

		w.mustWrite(putCall("other", 1))
		w.mustWrite(deleteCall("call"))
		w.wantN("")
	})
}

func TestRunForgetsOldWrites(t *testing.T) {
	duringRun(t, func(w *fixture, _ *singleton.Run) {
		transaction := sdkCall{"", "TransactWriteItems", `{"ClientRequestToken": "a", "TransactItems": [{"Update": ` + addCall("", 1).body + `}]}`}
		w.mustWrite(transaction)

		applied := &w.server.current.retries.applied
		for i := range maxTokens + 1 {
			applied.once(fmt.Sprint(i), nil, func() error { return nil })
		}
		if len(applied.byToken) != maxTokens {
			w.Errorf("the run remembers %d writes, want %d", len(applied.byToken), maxTokens)
		}

		w.mustWrite(transaction) // its token must remain
		w.wantN("1")
	})
}

func TestGoCallerCancelsSentWrite(t *testing.T) {
	duringRun(t, func(w *fixture, run *singleton.Run) {
		w.disturb(dynamotest.FaultDelayAnswer, slowResponse)
		ctx, cancel := context.WithTimeout(w.Context(), clientTimeout)
		defer cancel()

		if err := run.Write(ctx, add("a")); !errors.Is(err, lockkit.ErrUnknownOutcome) {
			w.Errorf("got %v, want an unknown outcome", err)
		}
	})
}
