package runapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// withExemption calls a test in virtual time, with a server that exempts ReturnValues. No run is in progress.
func withExemption(t *testing.T, test func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newFixtureWithoutSocket(t)
		w.server.cfg.Unfenced = []string{"ReturnValues"}
		test(w)
	})
}

// exemptCall adds 1 to an item's attribute n.
func exemptCall(item string) sdkCall {
	const body = `{"TableName": "data", "Key": {"pk": {"S": %q}, "sk": {"S": "x"}}, "ReturnValues": "UPDATED_NEW",
		"UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}}`
	return sdkCall{item, "UpdateItem", fmt.Sprintf(body, item)}
}

// startExemptWrites sends concurrent writes to the item "a", and returns when they all wait.
// The returned function waits for their responses.
func (w *fixture) startExemptWrites(count int) (wait func() []*httptest.ResponseRecorder) {
	responses := make([]*httptest.ResponseRecorder, count)
	var writes sync.WaitGroup
	for i := range responses {
		writes.Go(func() { responses[i] = w.attempt(exemptCall("a"), time.Minute) })
	}
	synctest.Wait()

	return func() []*httptest.ResponseRecorder {
		writes.Wait()
		return responses
	}
}

// startSlowCheck sends a write to the item "first". Its lease check passes immediately, but the response is slow.
func (w *fixture) startSlowCheck() {
	w.disturb(dynamotest.FaultDelayAnswer, slowResponse)
	go w.attempt(exemptCall("first"), time.Minute)
	synctest.Wait()
}

func (w *fixture) wantLeaseChecks(want int) {
	w.Helper()
	got := 0
	for _, r := range w.db.Requests() {
		if r.Operation == "TransactWriteItems" {
			got++
		}
	}
	if got != want {
		w.Errorf("got %d lease checks, want %d", got, want)
	}
}

func (w *fixture) wantErrorCode(responses []*httptest.ResponseRecorder, code string) {
	w.Helper()
	for _, response := range responses {
		if !strings.Contains(response.Body.String(), code+`"`) {
			w.Errorf("got %s, want %s", response.Body, code)
		}
	}
}

// callWithRetries retries after each timeout, as an SDK does.
func (w *fixture) callWithRetries(c sdkCall) {
	for backoff := 50 * time.Millisecond; backoff < 20*time.Second; backoff *= 2 {
		responded := make(chan *httptest.ResponseRecorder, 1)
		go func() { responded <- w.attempt(c, clientTimeout) }()

		timeout := time.After(clientTimeout)
		select {
		case response := <-responded:
			if response.Code == http.StatusOK {
				return
			}
		case <-timeout:
		}
		time.Sleep(backoff)
	}
	w.Errorf("all attempts of call %s failed", c.id)
}

// With a check for each write, the 50 threads would wait for longer than the client's timeout.
func TestConcurrentExemptWritesApplyOnce(t *testing.T) {
	const threads, counters, latency = 50, 300, 23 * time.Millisecond

	withExemption(t, func(w *fixture) {
		w.mustComplete(func(*singleton.Run) {
			w.db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDelayAnswer, Wait: latency, Count: -1})

			var calls sync.WaitGroup
			for thread := range threads {
				calls.Go(func() {
					for i := thread; i < counters; i += threads {
						w.callWithRetries(exemptCall(fmt.Sprint(i)))
					}
				})
			}
			calls.Wait()
		})

		for i := range counters {
			if got := w.n(fmt.Sprint(i)); got != "1" {
				w.Errorf("counter %d is %q, want 1", i, got)
			}
		}
	})
}

func TestExemptWritesDuringCheckShareNextCheck(t *testing.T) {
	withExemption(t, func(w *fixture) {
		w.mustComplete(func(*singleton.Run) {
			w.startSlowCheck()
			wait := w.startExemptWrites(20)
			wait()

			w.wantLeaseChecks(2)
			w.wantN("20")
		})
	})
}

// The check in flight has passed before the takeover, so the later writes must not use its result.
func TestTakeoverDuringCheckRejectsLaterExemptWrites(t *testing.T) {
	withExemption(t, func(w *fixture) {
		result, err := w.run(time.Time{}, func(*singleton.Run) error {
			w.startSlowCheck()
			w.takeOver()
			wait := w.startExemptWrites(20)

			w.wantErrorCode(wait(), "LeaseLost")
			w.wantN("")
			return nil
		})

		if result.Outcome != singleton.Lost {
			w.Errorf("got %s, %v, want a lost run", result.Outcome, err)
		}
	})
}

func TestFailedCheckRejectsOnlyItsExemptWrites(t *testing.T) {
	withExemption(t, func(w *fixture) {
		w.mustComplete(func(*singleton.Run) {
			w.startSlowCheck()
			w.db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultError, Code: "AccessDeniedException"})
			wait := w.startExemptWrites(20)
			w.wantErrorCode(wait(), "AccessDeniedException")

			w.mustWrite(exemptCall("a"))
			w.wantLeaseChecks(3)
			w.wantN("1")
		})
	})
}

func TestDisconnectCancelsWaitingExemptWrite(t *testing.T) {
	withExemption(t, func(w *fixture) {
		w.mustComplete(func(*singleton.Run) {
			w.startSlowCheck()
			w.abandon(exemptCall("a"))

			w.wantN("")
			w.wantLeaseChecks(1)
		})
	})
}

func TestDisconnectKeepsSharedCheckRunning(t *testing.T) {
	withExemption(t, func(w *fixture) {
		w.mustComplete(func(*singleton.Run) {
			w.startSlowCheck()
			w.disturb(dynamotest.FaultDelayAnswer, slowResponse)

			// This write starts the second check, and its client disconnects during that check.
			go w.attempt(exemptCall("abandoned"), slowResponse+clientTimeout)
			synctest.Wait()
			wait := w.startExemptWrites(20)
			wait()

			w.wantN("20")
			if got := w.n("abandoned"); got != "" {
				w.Errorf("the abandoned write was applied: n = %s", got)
			}
		})
	})
}

func TestEndOfRunCancelsWaitingExemptWrites(t *testing.T) {
	withExemption(t, func(w *fixture) {
		var returned time.Time
		w.mustComplete(func(*singleton.Run) {
			w.startSlowCheck()
			w.startExemptWrites(20)
			returned = time.Now()
		})

		if waited := time.Since(returned); waited != drainTimeout {
			w.Errorf("the run ended after %s, want %s", waited, drainTimeout)
		}
		w.wantN("")
	})
}
