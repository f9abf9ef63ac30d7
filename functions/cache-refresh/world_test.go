package main

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// world is a test fixture with a lock table, a source, a fenced target and a refresher.
type world struct {
	t          *testing.T
	db         *locktest.DB
	locks      *lockkit.LockTable
	r          *refresher
	source     http.Handler
	fakeTarget *fakeTarget
	log        *bytes.Buffer
}

func newWorld(t *testing.T) *world {
	t.Helper()
	db := locktest.New()
	if err := locktest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(db.Client(), "locks")
	if err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, db: db, locks: locks, fakeTarget: &fakeTarget{}, log: &bytes.Buffer{}}
	w.source = version("v1")
	guard := fence.Handler(&fence.MemoryStore{}, w.fakeTarget)
	w.r = w.refresher(func(h http.ResponseWriter, r *http.Request) { w.source.ServeHTTP(h, r) }, guard.ServeHTTP)
	return w
}

func (w *world) refresher(from, to http.HandlerFunc) *refresher {
	client := func(h http.Handler) *http.Client {
		return &http.Client{Transport: inProcessTransport{h}, Timeout: requestTimeout}
	}
	return &refresher{
		source: source{client: client(from), url: "http://source.example/document?key=hunter2"},
		target: newFencedTarget(client(to), "http://target.example/document?key=hunter2"),
		logger: slog.New(slog.NewTextHandler(w.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
}

func (w *world) run() (singleton.Result, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), functions.CacheRefresh.Timeout)
	defer cancel()
	tick := events.Tick{Source: events.KindSchedule, Time: time.Now(), ID: "id", Attempt: 1}
	return singleton.Do(ctx, w.locks, functions.CacheRefresh, tick, w.r.work, singleton.WithLogger(w.r.logger))
}

func (w *world) wantLog(part string) {
	w.t.Helper()
	if !strings.Contains(w.log.String(), part) {
		w.t.Errorf("%q is not in the log:\n%s", part, w.log)
	}
}

// version returns a source that uses word as both document and ETag.
func version(word string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"`+word+`"`)
		w.Header().Set("Content-Type", "text/plain")
		if r.Header.Get("If-None-Match") == `"`+word+`"` {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		_, _ = io.WriteString(w, word)
	}
}

// fakeTarget emulates the target service and records the writes that it receives, in order.
type fakeTarget struct {
	mu          sync.Mutex
	puts        []string
	etag        string
	contentType string
	// status is the response status for writes. Zero means 204.
	status int
}

func (s *fakeTarget) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case r.Method == http.MethodHead && s.etag == "":
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodHead:
		w.Header().Set("ETag", s.etag)
	case s.status != 0:
		w.Header().Set("Location", "/elsewhere")
		http.Error(w, "not today", s.status)
	default:
		body, _ := io.ReadAll(r.Body)
		s.puts, s.etag, s.contentType = append(s.puts, string(body)), r.Header.Get("ETag"), r.Header.Get("Content-Type")
		w.WriteHeader(http.StatusNoContent)
	}
}

// hookedTarget is a target that calls a hook before each write.
type hookedTarget struct {
	target
	do func(ctx context.Context)
}

func (b hookedTarget) put(ctx context.Context, d document, token int64) error {
	b.do(ctx)
	return b.target.put(ctx, d, token)
}

// inProcessTransport calls a handler directly instead of using the network, so that tests can
// run in virtual time. If the request's context is canceled, the client returns but the
// handler keeps running.
type inProcessTransport struct{ handler http.Handler }

func (n inProcessTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(orEmpty(r.Body))
	if err != nil {
		return nil, err
	}
	exists := httptest.NewRequestWithContext(context.WithoutCancel(r.Context()), r.Method, r.URL.String(), bytes.NewReader(body))
	exists.Header = r.Header
	status := make(chan *http.Response, 1)
	go func() {
		recorder := httptest.NewRecorder()
		n.handler.ServeHTTP(recorder, exists)
		resp := recorder.Result()
		resp.Request = r
		status <- resp
	}()
	select {
	case resp := <-status:
		return resp, nil
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}
}

func orEmpty(body io.Reader) io.Reader {
	if body == nil {
		return http.NoBody
	}
	return body
}
