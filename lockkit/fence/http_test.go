package fence_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit/fence"
)

// durationOf parses the request body, which specifies how long the test handler should run.
func durationOf(r *http.Request) time.Duration {
	text, err := io.ReadAll(r.Body)
	if err != nil {
		panic(err)
	}
	d, err := time.ParseDuration(string(text))
	if err != nil {
		panic(err)
	}
	return d
}

// put sends a write to h with the given raw token header values.
func put(t *testing.T, h http.Handler, body string, tokens ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/cache/a", strings.NewReader(body))
	r.Header[fence.Header] = tokens
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// echo returns a handler that echoes the request body and counts its calls.
func echo(calls *int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*calls++
		w.Header().Set("X-Kind", "echo")
		w.WriteHeader(http.StatusCreated)
		w.WriteHeader(http.StatusTeapot) // ignored, as in net/http
		w.Header().Set("X-Late", "no")
		_, _ = io.Copy(w, r.Body)
	})
}

func TestGuaranteeInvalidHeadersAreRejected(t *testing.T) {
	calls := 0
	store := &fence.MemoryStore{}
	h := fence.Handler(store, echo(&calls))
	for _, bad := range [][]string{
		nil,
		{""},
		{" "},
		{"x"},
		{"-1"},
		{"+1"},
		{"0"},
		{"-0"},
		{"1.0"},
		{"1e3"},
		{"0x10"},
		{"1_000"},
		{"1,2"},
		{"1 2"},
		{"٣"}, // a non-ASCII digit
		{"9223372036854775808"},
		{"-9223372036854775808"},
		{"99999999999999999999999999"},
		{"5", "5"},
		{"5", "6"},
	} {
		w := put(t, h, "new", bad...)
		text := w.Body.String()
		if w.Code != http.StatusBadRequest || !strings.Contains(text, fence.Header) || !strings.Contains(text, "1 to 9223372036854775807") {
			t.Errorf("%q: status %d, %s; want 400 with the header name and the valid range", bad, w.Code, text)
		}
		if len(bad) == 1 && !strings.Contains(text, strconv.Quote(bad[0])) {
			t.Errorf("response does not mention %q: %s", bad[0], text)
		}
	}
	if w := put(t, h, "new", strings.Repeat("9", 100_000)); w.Code != http.StatusBadRequest || w.Body.Len() > 500 {
		t.Errorf("a very long header: status %d, %d bytes; want 400 and at most 500 bytes", w.Code, w.Body.Len())
	}
	if calls != 0 || store.Highest("/cache/a") != 0 {
		t.Errorf("%d effects, highest %d, want none", calls, store.Highest("/cache/a"))
	}
}

func TestHandlerRejectsLowerTokens(t *testing.T) {
	calls := 0
	h := fence.Handler(&fence.MemoryStore{}, echo(&calls))
	for _, step := range []struct {
		token, highest int64 // highest is 0 if the write is accepted
	}{{5, 0}, {5, 0}, {7, 0}, {6, 7}, {7, 0}, {exact, 0}, {exact - 1, exact}, {greatest, 0}, {greatest - 1, greatest}, {1, greatest}} {
		w := put(t, h, "new", strconv.FormatInt(step.token, 10))
		if step.highest == 0 {
			if w.Code != http.StatusCreated || w.Body.String() != "new" || w.Header().Get("X-Kind") != "echo" || w.Header().Get("X-Late") != "" {
				t.Errorf("token %d: status %d, %s, %v; want the handler's 201 response", step.token, w.Code, w.Body, w.Header())
			}
			continue
		}
		highest := strconv.FormatInt(step.highest, 10)
		if w.Code != http.StatusPreconditionFailed || w.Header().Get(fence.Header) != highest || !strings.Contains(w.Body.String(), highest) {
			t.Errorf("token %d: status %d, highest %q, %s; want 412 with token %s", step.token, w.Code, w.Header().Get(fence.Header), w.Body, highest)
		}
	}
	if calls != 6 {
		t.Errorf("%d effects, want 6", calls)
	}
}

func TestResourcesHaveSeparateMarks(t *testing.T) {
	calls := 0
	store := &fence.MemoryStore{}
	h := fence.Handler(store, echo(&calls), fence.ResourceBy(func(r *http.Request) string { return r.Header.Get("X-Name") }))
	for _, w := range []struct{ name, token string }{{"a", "9"}, {"b", "3"}} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/", http.NoBody)
		r.Header.Set(fence.Header, w.token)
		r.Header.Set("X-Name", w.name)
		h.ServeHTTP(httptest.NewRecorder(), r)
	}
	if calls != 2 || store.Highest("a") != 9 || store.Highest("b") != 3 {
		t.Errorf("got %d effects, a %d, b %d; want 2, 9 and 3", calls, store.Highest("a"), store.Highest("b"))
	}
}

func TestHandlerLimitsBodySize(t *testing.T) {
	calls := 0
	h := fence.Handler(&fence.MemoryStore{}, echo(&calls), fence.MaxBody(3))
	if w := put(t, h, "abc", "1"); w.Code != http.StatusCreated || w.Body.String() != "abc" {
		t.Errorf("a body of 3 bytes: status %d, %s; want 201 and abc", w.Code, w.Body)
	}
	if w := put(t, h, "abcd", "1"); w.Code != http.StatusRequestEntityTooLarge || !strings.Contains(w.Body.String(), "3 bytes") {
		t.Errorf("a body of 4 bytes: status %d, %s; want 413 with the limit", w.Code, w.Body)
	}
	if calls != 1 {
		t.Errorf("%d effects, want 1", calls)
	}
}

// A client that stalls in the middle of a request does not block other clients. If it then
// disconnects, nothing is written.
func TestGuaranteeTruncatedRequestHasNoEffect(t *testing.T) {
	calls := 0
	store := &fence.MemoryStore{}
	server := httptest.NewServer(fence.Handler(store, echo(&calls)))
	defer server.Close()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_, _ = fmt.Fprintf(conn, "PUT /cache/a HTTP/1.1\r\nHost: x\r\n%s: 5\r\nContent-Length: 10\r\n\r\nhalf", fence.Header)

	r, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL+"/cache/a", strings.NewReader("whole"))
	fence.SetToken(r, 6)
	resp, err := server.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusCreated {
		t.Fatalf("while another client is stalled: status %d, want 201", resp.StatusCode)
	}

	_ = conn.(*net.TCPConn).CloseWrite()
	rejected, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	_ = rejected.Body.Close()
	_ = conn.Close()
	if rejected.StatusCode != http.StatusBadRequest || calls != 1 || store.Highest("/cache/a") != 6 {
		t.Errorf("status %d, %d effects, highest %d; want 400, 1 and 6", rejected.StatusCode, calls, store.Highest("/cache/a"))
	}
}

// failingStore is a store that runs the effect and then returns err.
type failingStore struct{ err error }

func (b failingStore) Do(ctx context.Context, _ string, _ int64, effect func(context.Context) error) error {
	return errors.Join(effect(ctx), b.err)
}

// The commit can fail after the handler returns, so the response must wait for the store.
func TestHandlerBuffersResponseUntilStoreSucceeds(t *testing.T) {
	calls := 0
	var log bytes.Buffer
	h := fence.Handler(failingStore{errors.New("commit failed")}, echo(&calls), fence.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
	w := put(t, h, "new", "5")
	if w.Code != http.StatusServiceUnavailable || w.Header().Get("X-Kind") != "" || strings.Contains(w.Body.String(), "commit") {
		t.Errorf("status %d, %v, %s; want 503 without the handler's headers or the store's error", w.Code, w.Header(), w.Body)
	}
	unlogged := fence.Handler(failingStore{errors.New("commit failed")}, echo(&calls), fence.WithLogger(nil))
	if w := put(t, unlogged, "new", "5"); w.Code != http.StatusServiceUnavailable {
		t.Errorf("without a logger: status %d, want 503", w.Code)
	}
	if calls != 2 || !strings.Contains(log.String(), "commit failed") || !strings.Contains(log.String(), "token=5") {
		t.Errorf("got %d effects, log %s; want 2, and a log entry with the error and token", calls, &log)
	}
}

// recordingStore is a store that records the result of each effect.
type recordingStore struct {
	fence.MemoryStore
	effects []error
}

func (u *recordingStore) Do(ctx context.Context, resource string, token int64, effect func(context.Context) error) error {
	return u.MemoryStore.Do(ctx, resource, token, func(ctx context.Context) error {
		err := effect(ctx)
		u.effects = append(u.effects, err)
		return err
	})
}

// If the handler writes an error response, the callback passed to Store.Do returns an error so
// that the store can roll back. The client still receives the handler's response.
func TestErrorResponseFailsEffect(t *testing.T) {
	for status, fails := range map[int]bool{200: false, 204: false, 304: false, 400: true, 412: true, 500: true} {
		store := &recordingStore{}
		h := fence.Handler(store, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		w := put(t, h, "new", "5")
		if w.Code != status || len(store.effects) != 1 || (store.effects[0] != nil) != fails || w.Header().Get(fence.Header) != "" {
			t.Errorf("%d: status %d, effects %v", status, w.Code, store.effects)
		}
	}
}

func TestPanicReleasesResource(t *testing.T) {
	store := &fence.MemoryStore{}
	h := fence.Handler(store, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("boom") }))
	func() {
		defer func() {
			if recover() != "boom" {
				t.Error("the panic did not propagate")
			}
		}()
		put(t, h, "new", "5")
	}()
	calls := 0
	if w := put(t, fence.Handler(store, echo(&calls)), "new", "5"); w.Code != http.StatusCreated {
		t.Errorf("after a panic: status %d, want 201", w.Code)
	}
}

// While one write is running, a second write waits until its context is canceled, and a write with
// a stale token fails immediately. Do calls neither write's callback.
func TestMemoryStoreWaitsForPreviousWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &fence.MemoryStore{}
		release := make(chan struct{})
		ended := make(chan error)
		go func() {
			ended <- store.Do(t.Context(), "a", 5, func(context.Context) error { <-release; return nil })
		}()
		synctest.Wait()
		never := func(context.Context) error { t.Error("the effect ran"); return nil }
		start := time.Now()
		if err := store.Do(t.Context(), "a", 4, never); !errors.Is(err, fence.ErrStale) || time.Since(start) != 0 {
			t.Errorf("a stale write: got %v after %s, want ErrStale immediately", err, time.Since(start))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := store.Do(ctx, "a", 6, never); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Errorf("a write that waits: got %v after %s, want DeadlineExceeded after 1s", err, time.Since(start))
		}
		close(release)
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := store.Do(ctx, "a", 6, never); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("write with a canceled context: got %v, want DeadlineExceeded", err)
		}
		if got := store.Highest("a"); got != 5 {
			t.Errorf("highest %d, want 5: a write that never ran must not raise the mark", got)
		}
		if err := store.Do(t.Context(), "a", 0, never); err == nil || !strings.Contains(err.Error(), "1 to 9223372036854775807") {
			t.Errorf("token 0: got %v, want an error with the valid range", err)
		}
	})
}

func TestSetToken(t *testing.T) {
	r := &http.Request{}
	fence.SetToken(r, exact)
	fence.SetToken(r, greatest)
	if got := r.Header.Values(fence.Header); len(got) != 1 || got[0] != "9223372036854775807" {
		t.Errorf("header %q, want only the maximum token", got)
	}
}

func TestCheckResponse(t *testing.T) {
	own := http.Header{"If-Match": {`"v1"`}}
	for _, c := range []struct {
		name    string
		status  int
		highest []string    // token header of the response
		request http.Header // additional request headers
		want    int64       // highest token, or -1 if not stale
	}{
		{name: "success", status: 200, want: -1},
		{name: "success with a token header", status: 200, highest: []string{"9"}, want: -1},
		{name: "other error status", status: 409, highest: []string{"9"}, want: -1},
		{name: "rejected", status: 412, highest: []string{"9007199254740994"}, want: exact + 1},
		{name: "rejected, maximum token", status: 412, highest: []string{"9223372036854775807"}, want: greatest},
		{name: "rejected, header missing", status: 412, want: 0},
		{name: "rejected, header malformed", status: 412, highest: []string{"x"}, want: 0},
		{name: "own precondition", status: 412, request: own, want: -1},
		{name: "stale with another precondition", status: 412, highest: []string{"9007199254740994"}, request: own, want: exact + 1},
	} {
		r := &http.Request{Header: c.request.Clone()}
		fence.SetToken(r, exact)
		err := fence.CheckResponse(&http.Response{StatusCode: c.status, Header: http.Header{fence.Header: c.highest}, Request: r}, "cache/a")
		stale, ok := errors.AsType[*fence.StaleError](err)
		switch {
		case c.want == -1:
			if err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		case !ok || *stale != fence.StaleError{Resource: "cache/a", Token: exact, Highest: c.want} || !errors.Is(err, fence.ErrStale):
			t.Errorf("%s: got %v, want a StaleError with highest token %d", c.name, err, c.want)
		}
	}
	if err := fence.CheckResponse(&http.Response{StatusCode: 412}, "cache/a"); err != nil {
		t.Errorf("response without a request: got %v, want nil", err)
	}
}

// The client and the server communicate over a real connection.
func TestClientAndServer(t *testing.T) {
	calls := 0
	server := httptest.NewServer(fence.Handler(&fence.MemoryStore{}, echo(&calls)))
	defer server.Close()
	send := func(token int64) error {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL+"/cache/a", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		fence.SetToken(r, token)
		resp, err := server.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = resp.Body.Close() }()
		return fence.CheckResponse(resp, "cache/a")
	}
	if err := send(exact); err != nil {
		t.Error(err)
	}
	if err := send(greatest); err != nil {
		t.Error(err)
	}
	err := send(exact)
	stale, ok := errors.AsType[*fence.StaleError](err)
	if !ok || *stale != (fence.StaleError{Resource: "cache/a", Token: exact, Highest: greatest}) {
		t.Errorf("a stale write: got %v, want a StaleError with both tokens", err)
	}
	if calls != 2 {
		t.Errorf("%d effects, want 2", calls)
	}
}
