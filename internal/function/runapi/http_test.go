package runapi

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// send sends a plain HTTP request, without an SDK.
func (w *fixture) send(method, path, body string) (status int, response string) {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), method, w.server.url+path, strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	return w.do(r)
}

// sendOperation is like send, for a DynamoDB operation.
func (w *fixture) sendOperation(operation, path, body string) (status int, response string) {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), http.MethodPost, w.server.url+path, strings.NewReader(body))
	if err != nil {
		w.Error(err)
		return 0, ""
	}

	r.Header.Set("X-Amz-Target", target+operation)
	return w.do(r)
}

func (w *fixture) do(r *http.Request) (status int, response string) {
	w.Helper()
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		w.Error(err)
		return 0, ""
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		w.Error(err)
	}
	return res.StatusCode, string(text)
}

const addA = `{"Update":{"TableName":"data","Key":{"pk":{"S":"a"},"sk":{"S":"x"}},"UpdateExpression":"ADD n :one","ExpressionAttributeValues":{":one":{"N":"1"}}}}`

func TestGetRun(t *testing.T) {
	w := newFixture(t)
	for _, first := range []bool{true, false} {
		_, err := w.run(noon, func(run *singleton.Run) error {
			_, text := w.send(http.MethodGet, "/run", "")
			var got map[string]any
			if err := json.Unmarshal([]byte(text), &got); err != nil {
				t.Fatalf("%v: %s", err, text)
			}
			if got["tick"] != "2026-12-01T12:00:00Z" || got["token"] != float64(run.Token()) || got["held"] == nil {
				t.Error(text)
			}
			for name, later := range map[string]any{"cursor": "page 2", "cursor_tick": "2026-12-01T12:00:00Z"} {
				if value, ok := got[name]; !ok || first && value != nil || !first && value != later {
					t.Errorf("%s: %s", name, text)
				}
			}
			if since, ok := got["since"]; !ok || since != nil {
				t.Error(text)
			}
			// The lease condition check from GET /run must work in a transaction sent directly to
			// DynamoDB.
			held, err := json.Marshal(got["held"])
			if err != nil {
				t.Error(err)
			}
			if res := w.direct("TransactWriteItems", `{"TransactItems":[`+string(held)+`,`+addA+`]}`); res != http.StatusOK {
				t.Errorf("lease condition check: status %d", res)
			}
			if first {
				w.want(http.StatusOK, http.MethodPost, "/checkpoint", `{"Cursor":"page 2","TransactItems":[`+addA+`]}`, "{}")
				return io.ErrUnexpectedEOF // a crash
			}
			return nil
		})
		if (err != nil) != first {
			t.Error(err)
		}
	}
	if n := w.n("a"); n != "3" {
		t.Errorf("item written %s times, want 3", n)
	}
}

// direct sends a request to DynamoDB, bypassing the server.
func (w *fixture) direct(operation, body string) (status int) {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), http.MethodPost, "http://db/", strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	r.Header.Set("X-Amz-Target", target+operation)
	res, err := w.db.Do(r)
	if err != nil {
		w.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode
}

func (w *fixture) want(status int, method, path, body, part string) {
	w.Helper()
	if got, response := w.send(method, path, body); got != status || !strings.Contains(response, part) {
		w.Errorf("%s %s %.80s: got %d %s, want %d and %q", method, path, body, got, response, status, part)
	}
}

func TestPlainHTTPCommitsAndCounts(t *testing.T) {
	w := newFixture(t)
	res, err := w.run(noon, func(*singleton.Run) error {
		w.want(http.StatusOK, http.MethodPost, "/count", `{"orders":7}`, "{}")
		w.want(http.StatusOK, http.MethodPost, "/count/", `{"orders":1,"mails":2}`, "{}")
		w.want(http.StatusOK, http.MethodPost, "/commit", `{"TransactItems":[`+addA+`]}`, "{}")
		w.want(http.StatusBadRequest, http.MethodPost, "/commit", `{"TransactItems":[`+addA+`]}`, "RunRefused")
		return nil
	})
	if err != nil || res.Outcome != singleton.Completed || res.Counts["orders"] != 8 || res.Counts["mails"] != 2 || w.n("a") != "1" {
		t.Errorf("%+v, %v, written %s times", res, err, w.n("a"))
	}
}

// An invalid request must change nothing. For example, ignoring a misspelled field in a commit
// would complete the tick without its writes.
func TestRejectsInvalidRequests(t *testing.T) {
	w := newFixture(t)
	w.want(http.StatusBadRequest, http.MethodGet, "/run", "", "NoRun")
	w.want(http.StatusBadRequest, http.MethodGet, "/run", "", "solotick run JOB --tick now")
	w.want(http.StatusBadRequest, http.MethodGet, "/run", "", "takes no lock")
	res, err := w.run(noon, func(*singleton.Run) error {
		const bad = http.StatusBadRequest
		for _, c := range []struct{ method, path, body, part string }{
			{http.MethodPost, "/commit", `{"TransactItem":[` + addA + `]}`, `unknown field \"TransactItem\"`},
			{http.MethodPost, "/commit", `{"TransactItems":[{"Update":{"ConditionExpresion":"x"}}]}`, "ConditionExpresion"},
			{http.MethodPost, "/commit", "", "SerializationException"},
			{http.MethodPost, "/commit", "{} {}", "SerializationException"},
			{http.MethodPost, "/commit", `{"Cursor":"1"}`, "/checkpoint"},
			{http.MethodPost, "/commit", `{"TransactItems":[{}]}`, "can only contain one of"},
			{http.MethodPost, "/commit", `{"TransactItems":[{"Put":{"Key":{"a":{"S":"x"}}}}]}`, "the parameter Key"},
			{http.MethodPost, "/commit", `{"TransactItems":[{"Put":{"Item":{"a":{"S":"x","N":"1"}}}}]}`, "more than one datatypes"},
			{http.MethodPost, "/commit", `{"TransactItems":[` + strings.TrimSuffix(strings.Repeat(addA+",", 100), ",") + `]}`, "at most 99"},
			{http.MethodPost, "/checkpoint", `{}`, "cursor must not be empty"},
			{http.MethodPost, "/checkpoint/" + strings.Repeat("x", 2000), `{}`, "2000 bytes"},
			{http.MethodPost, "/count", `{"orders":"7"}`, "string"},
			{http.MethodPost, "/count", `null`, "ValidationException"},
			{http.MethodPost, "/run", "", http.MethodGet},
			{http.MethodGet, "/commit", "", http.MethodPost},
			{http.MethodGet, "/nowhere", "", "nowhere"},
			{http.MethodGet, "", "", "/run"},
		} {
			w.want(bad, c.method, c.path, c.body, c.part)
		}
		w.want(http.StatusNotFound, http.MethodGet, "x/run", "", "SOLOTICK_RUN")
		w.want(bad, http.MethodPost, "/commit", strings.Repeat(" ", maxBody+1), "16 MB")
		return io.ErrUnexpectedEOF
	})
	if res.Outcome != singleton.Failed || w.n("a") != "" {
		t.Errorf("%s, %v, written %s times", res.Outcome, err, w.n("a"))
	}
}

// After a timeout, an SDK retries with the same request token.
func TestRetriedRequestIsAppliedOnce(t *testing.T) {
	w := newFixture(t)
	w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDelay, Wait: 100 * time.Millisecond, Count: -1})
	w.mustComplete(func(*singleton.Run) {
		send := func(token, items string) (int, string) {
			return w.sendOperation("TransactWriteItems", "", `{"ClientRequestToken":"`+token+`","TransactItems":[`+items+`]}`)
		}

		var threads sync.WaitGroup
		for range 3 {
			threads.Go(func() {
				if status, text := send("one", addA); status != http.StatusOK {
					t.Errorf("%d %s", status, text)
				}
			})
		}
		threads.Wait()
		if n := w.n("a"); n != "1" {
			t.Errorf("concurrent requests wrote the item %s times, want 1", n)
		}

		if status, text := send("one", addA); status != http.StatusOK {
			t.Errorf("later retry: %d %s", status, text)
		}
		if n := w.n("a"); n != "1" {
			t.Errorf("after a later retry, the item was written %s times, want 1", n)
		}

		if status, text := send("one", strings.ReplaceAll(addA, `"a"`, `"b"`)); status != http.StatusBadRequest || !strings.Contains(text, "IdempotentParameterMismatchException") {
			t.Errorf("different request with the same token: %d %s", status, text)
		}

		// A failed request can be retried.
		fresh := strings.Replace(addA, `"UpdateExpression"`, `"ConditionExpression":"attribute_not_exists(pk)","UpdateExpression"`, 1)
		if status, _ := send("two", fresh); status != http.StatusBadRequest {
			t.Error(status)
		}
		if err := w.db.Delete(data, key("a")); err != nil {
			t.Error(err)
		}
		if status, text := send("two", fresh); status != http.StatusOK {
			t.Errorf("%d %s", status, text)
		}
	})
	if n := w.n("a"); n != "1" {
		t.Errorf("item written %s times, want 1", n)
	}
}

func TestOldTokensAreEvicted(t *testing.T) {
	var kept tokens
	for i := range maxTokens + 5 {
		if err := kept.once(string(rune('a'+i)), i, func() error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	if len(kept.byToken) != maxTokens || len(kept.order) != maxTokens {
		t.Errorf("got %d calls and %d tokens, want %d of each", len(kept.byToken), len(kept.order), maxTokens)
	}
}

// When the handler returns, requests in flight get a grace period to finish. After that, they
// must not delay the end of the run.
func TestEndDrainsRequests(t *testing.T) {
	for name, c := range map[string]struct {
		wait    time.Duration
		outcome singleton.Outcome
		written string
	}{"short request": {50 * time.Millisecond, singleton.Completed, "1"}, "stalled request": {time.Minute, singleton.Failed, ""}} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			began, arrived := time.Now(), make(chan struct{})
			w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDelay, Wait: c.wait, Match: func(locktest.FaultRequest) bool {
				close(arrived)
				return true
			}})
			var inFlight sync.WaitGroup
			res, err := w.run(noon, func(*singleton.Run) error {
				inFlight.Go(func() { w.send(http.MethodPost, "/commit", `{"TransactItems":[`+addA+`]}`) })
				<-arrived
				return nil
			})
			inFlight.Wait()
			if res.Outcome != c.outcome {
				t.Errorf("%s, %v", res.Outcome, err)
			}
			if n := w.n("a"); n != c.written || time.Since(began) > 50*time.Second {
				t.Errorf("written %q times after %s", n, time.Since(began))
			}
		})
	}
}

func TestLogsRejectedWrite(t *testing.T) {
	var log bytes.Buffer
	w := newFixture(t, func(c *Config) { c.Logger = slog.New(slog.NewJSONHandler(&log, nil)) })
	if err := writeCalls(t, w.sdk(""), "a")["PutItem"](); err == nil {
		t.Error("the write succeeded")
	}
	if text := log.String(); !strings.Contains(text, `"operation":"PutItem"`) || !strings.Contains(text, `"code":"NoRun"`) {
		t.Error(text)
	}
}

// The SDK must retry a network error, as it would without the proxy.
func TestReadIsRetriedAfterNetworkError(t *testing.T) {
	w := newFixture(t)
	for _, kind := range []locktest.FaultKind{locktest.FaultFailBefore, locktest.FaultDropAnswer} {
		w.db.ResetRequests()
		w.db.Inject(locktest.Fault{Operation: "Scan", Kind: kind})
		if _, err := w.sdk("").Scan(t.Context(), &dynamodb.ScanInput{TableName: aws.String(data)}); err != nil || len(w.db.Requests()) != 2 {
			t.Errorf("%v after %v", err, w.db.Requests())
		}
	}
}

// /yield does not store a cursor. A request that includes one must fail without yielding, so
// that the cursor is not silently lost.
func TestYieldRejectsCursor(t *testing.T) {
	w := newFixture(t)
	res, err := w.run(noon, func(*singleton.Run) error {
		for path, body := range map[string]string{"/yield": `{"Cursor": "7"}`, "/yield/7": ""} {
			if status, text := w.send(http.MethodPost, path, body); status != http.StatusBadRequest {
				t.Errorf("%s: %d %s", path, status, text)
			}
		}
		return nil
	})
	if err == nil || res.Outcome != singleton.Failed {
		t.Error(res.Outcome, err)
	}
}
