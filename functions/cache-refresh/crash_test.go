package main

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// services holds the job's external services: the target, and a source whose document changes
// every second.
type services struct {
	target     http.Handler
	fakeTarget *fakeTarget
}

// versionAt returns the document that the source serves at a given time. The document is a
// number that increases with time.
func versionAt(at time.Time) string { return strconv.FormatInt(at.Unix(), 10) }

// TestCrashPoints injects a fault at every request, including those to the source and target.
// The target's document must be at least as new as the completed tick. It must never be
// replaced by an older document.
func TestCrashPoints(t *testing.T) {
	var s services
	open := func(*singletontest.World) {
		s.fakeTarget = &fakeTarget{}
		s.target = fence.Handler(&fence.MemoryStore{}, s.fakeTarget)
	}
	report := singletontest.CrashEverywhere(t, functions.CacheRefresh, s.refresher, s.checkFresh, singletontest.Setup(open), singletontest.CheckWithoutTick())
	t.Log(report)
	if len(report.Requests) != 5 {
		t.Errorf("requests = %v, want acquire, ETag lookup, pull, put, release", report.Requests)
	}
}

// refresher builds the job as main does, using the process's transport.
func (s *services) refresher(p *singletontest.Process) singleton.Work {
	client := func(h http.HandlerFunc) *http.Client {
		c := newClient()
		c.Transport = p.Transport(singletontest.Server(h))
		return c
	}
	r := &refresher{
		source: source{
			client: client(func(w http.ResponseWriter, r *http.Request) { version(versionAt(time.Now())).ServeHTTP(w, r) }),
			url:    "http://source.example/document",
		},
		target: newFencedTarget(client(func(w http.ResponseWriter, r *http.Request) { s.target.ServeHTTP(w, r) }), "http://target.example/document"),
		logger: slog.New(slog.DiscardHandler),
	}
	return r.work
}

// checkFresh checks that documents arrived in order and that the last one is up to date.
func (s *services) checkFresh(w *singletontest.World) error {
	s.fakeTarget.mu.Lock()
	defer s.fakeTarget.mu.Unlock()
	puts := s.fakeTarget.puts
	if !slices.IsSorted(puts) {
		return fmt.Errorf("an old document replaced a newer one: %v", puts)
	}
	if due := versionAt(w.Completed(functions.CacheRefresh.Name)); len(puts) == 0 || puts[len(puts)-1] < due {
		return fmt.Errorf("the target received versions %v, want the last to be at least %s", puts, due)
	}
	return nil
}
