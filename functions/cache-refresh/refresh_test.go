package main

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestRefreshWritesOnlyChangedDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for i, step := range []struct {
			version, counts string
			puts            []string
		}{
			{"v1", "counts.bytes=2", []string{"v1"}},
			{"v1", "counts.unchanged=1", []string{"v1"}},
			{"v2", "counts.bytes=2", []string{"v1", "v2"}},
			{"v1", "counts.bytes=2", []string{"v1", "v2", "v1"}}, // the source was rolled back
		} {
			w.source = version(step.version)
			w.log.Reset()
			res, err := w.run()
			if err != nil || res.Outcome != singleton.Completed || !slices.Equal(w.fakeTarget.puts, step.puts) {
				t.Errorf("step %d: %+v, %v; puts %q, want %q", i, res, err, w.fakeTarget.puts, step.puts)
			}
			w.wantLog(step.counts)
			time.Sleep(time.Minute)
		}
		if w.fakeTarget.contentType != "text/plain" || w.fakeTarget.etag != `"v1"` {
			t.Errorf("type %q and ETag %q", w.fakeTarget.contentType, w.fakeTarget.etag)
		}
	})
}

// A source may omit the ETag, or send an ETag but ignore If-None-Match.
func TestSourceWithoutConditionalRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, step := range []struct {
			etag string
			puts int
		}{{"", 1}, {"", 2}, {`"x"`, 3}, {`"x"`, 3}} {
			w.source = http.HandlerFunc(func(h http.ResponseWriter, _ *http.Request) {
				if step.etag != "" {
					h.Header().Set("ETag", step.etag)
				}
				_, _ = io.WriteString(h, "same")
			})
			if _, err := w.run(); err != nil || len(w.fakeTarget.puts) != step.puts {
				t.Errorf("ETag %q: %v, %d puts, want %d", step.etag, err, len(w.fakeTarget.puts), step.puts)
			}
			time.Sleep(time.Minute)
		}
	})
}

// The run stalls just before its write. Another run takes over and writes a newer document.
// The first run then resumes and sends its write.
func TestWriteAfterTakeoverIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		direct := w.r.target
		var successor int64
		w.r.target = hookedTarget{direct, func(ctx context.Context) {
			var err error
			if successor, err = locktest.SimulateHolder(ctx, w.db.Client(), "locks", functions.CacheRefresh.Name, time.Minute, "successor"); err != nil {
				t.Error(err)
			}
			if err := direct.put(ctx, document{body: []byte("v2"), etag: `"v2"`}, successor); err != nil {
				t.Error(err)
			}
			time.Sleep(functions.CacheRefresh.Lease)
		}}
		res, err := w.run()
		stale, ok := errors.AsType[*fence.StaleError](err)
		if !ok || stale.Token != res.Token || stale.Highest != successor || !slices.Equal(w.fakeTarget.puts, []string{"v2"}) {
			t.Fatalf("%+v, %v; puts %q", res, err, w.fakeTarget.puts)
		}
		if res.Outcome != singleton.Lost || !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("outcome %s, want lost: %v", res.Outcome, err)
		}
		w.wantLog(`level=WARN msg="stale write rejected" token=`)
	})
}

// The target has seen a newer token, although the run's lease still appears valid.
func TestStaleTokenFailsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		const newer = int64(1) << 60
		if err := w.r.target.put(t.Context(), document{body: []byte("new"), etag: `"new"`}, newer); err != nil {
			t.Fatal(err)
		}
		// The target rejects the token in the ETag lookup, so the download must never start.
		w.source = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("unexpected request to the source") })
		res, err := w.run()
		if !errors.Is(err, fence.ErrStale) || !strings.Contains(err.Error(), "lost the lock") || res.Outcome != singleton.Failed || !slices.Equal(w.fakeTarget.puts, []string{"new"}) {
			t.Errorf("%+v, %v; puts %q", res, err, w.fakeTarget.puts)
		}
	})
}

func TestServiceErrorsIdentifyRequest(t *testing.T) {
	long := strings.Repeat("x", maxDocumentSize+1)
	respond := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
	}
	hang := func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }
	head := func(w *world, h http.HandlerFunc) { w.r.target = w.refresher(h, h).target }
	for name, test := range map[string]struct {
		setup func(*world)
		took  time.Duration
		want  []string
	}{
		"source 500":     {func(w *world) { w.source = respond(500, "on fire") }, 0, []string{"pull http://source.example/document (SOLOTICK_CACHE_SOURCE): ", "500", "expected 200", "on fire"}},
		"source 204":     {func(w *world) { w.source = respond(204, "") }, 0, []string{"204", "expected 200"}},
		"304, unasked":   {func(w *world) { w.source = respond(304, "") }, 0, []string{"304", "expected 200"}},
		"source hangs":   {func(w *world) { w.source = http.HandlerFunc(hang) }, requestTimeout, []string{"pull http://source.example/document", "deadline"}},
		"too long":       {func(w *world) { w.source = respond(200, long) }, 0, []string{"at least 1048577 bytes", "1048576"}},
		"announced long": {func(w *world) { w.source = withContentLength(long) }, 0, []string{"1048577 bytes", "1048576"}},
		"put 500":        {func(w *world) { w.fakeTarget.status = 500 }, 0, []string{"put http://target.example/document (SOLOTICK_CACHE_TARGET): ", "500", "expected 2xx", "not today"}},
		"put moved":      {func(w *world) { w.fakeTarget.status = 302 }, 0, []string{"302", "expected 2xx"}},
		"target hangs":   {func(w *world) { head(w, hang) }, requestTimeout, []string{"get the ETag of http://target.example/document (SOLOTICK_CACHE_TARGET)", "deadline"}},
		"target 403":     {func(w *world) { head(w, respond(403, "")) }, 0, []string{"403", "expected 200 or 404"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				test.setup(w)
				begin := time.Now()
				res, err := w.run()
				if err == nil || res.Outcome != singleton.Failed || len(w.fakeTarget.puts) != 0 || time.Since(begin) != test.took {
					t.Fatalf("%+v, %v after %s; puts %d", res, err, time.Since(begin), len(w.fakeTarget.puts))
				}
				for _, want := range test.want {
					if !strings.Contains(err.Error(), want) {
						t.Errorf("got %v, want an error containing %q", err, want)
					}
				}
				if strings.Contains(err.Error(), "hunter2") {
					t.Errorf("error exposes the query string: %v", err)
				}
				if test.took > 0 {
					time.Sleep(time.Hour) // let blocked handlers finish
				}
			})
		})
	}
}

// withContentLength returns a source that sets Content-Length.
func withContentLength(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = io.WriteString(w, body)
	}
}

// A document of exactly the size limit is accepted. The target has the same default limit.
func TestDocumentAtSizeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.source = withContentLength(strings.Repeat("x", maxDocumentSize))
		if res, err := w.run(); err != nil || len(w.fakeTarget.puts) != 1 || len(w.fakeTarget.puts[0]) != maxDocumentSize {
			t.Errorf("%+v, %v; puts %d", res, err, len(w.fakeTarget.puts))
		}
	})
}

// An in-flight write gets one more second after the context is canceled.
func TestPutGracePeriod(t *testing.T) {
	for took, ok := range map[time.Duration]bool{gracePeriod - time.Millisecond: true, gracePeriod + time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			r := w.refresher(version("v1"), func(http.ResponseWriter, *http.Request) { time.Sleep(took) })
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			begin := time.Now()
			err := r.target.put(ctx, document{}, 1)
			if (err == nil) != ok || time.Since(begin) != min(took, gracePeriod) {
				t.Errorf("a put of %s: %v after %s", took, err, time.Since(begin))
			}
			time.Sleep(time.Minute) // let in-flight requests finish
		})
	}
}
