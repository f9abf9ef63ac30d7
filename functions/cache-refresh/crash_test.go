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

// shop holds the job's external services: the target, and a source whose document changes
// every second.
type shop struct {
	target http.Handler
	shelf  *shelf
}

// edition returns the source's document at a given time. It is an increasing number.
func edition(at time.Time) string { return strconv.FormatInt(at.Unix(), 10) }

// TestCrashPoints injects a fault at every request, including those to the source and target.
// The target's document must be at least as new as the completed tick. It must never be
// replaced by an older document.
func TestCrashPoints(t *testing.T) {
	var s shop
	open := func(*singletontest.World) {
		s.shelf = &shelf{}
		s.target = fence.Handler(&fence.MemoryStore{}, s.shelf)
	}
	report := singletontest.CrashEverywhere(t, functions.CacheRefresh, s.refresher, s.fresh, singletontest.Setup(open), singletontest.CheckWithoutTick())
	t.Log(report)
	if len(report.Requests) != 5 {
		t.Errorf("requests = %v, want acquire, ETag lookup, pull, put, release", report.Requests)
	}
}

// refresher builds the job as main does, using the process's transport.
func (s *shop) refresher(p *singletontest.Process) singleton.Work {
	client := func(h http.HandlerFunc) *http.Client {
		c := newClient()
		c.Transport = p.Transport(singletontest.Server(h))
		return c
	}
	r := &refresher{
		source: source{
			client: client(func(w http.ResponseWriter, r *http.Request) { version(edition(time.Now())).ServeHTTP(w, r) }),
			url:    "http://source.example/document",
		},
		target: newFenced(client(func(w http.ResponseWriter, r *http.Request) { s.target.ServeHTTP(w, r) }), "http://target.example/document"),
		logger: slog.New(slog.DiscardHandler),
	}
	return r.work
}

// fresh checks that documents arrived in order and that the last one is up to date.
func (s *shop) fresh(w *singletontest.World) error {
	s.shelf.mu.Lock()
	defer s.shelf.mu.Unlock()
	puts := s.shelf.puts
	if !slices.IsSorted(puts) {
		return fmt.Errorf("an old document replaced a newer one: %v", puts)
	}
	if due := edition(w.Completed(functions.CacheRefresh.Name)); len(puts) == 0 || puts[len(puts)-1] < due {
		return fmt.Errorf("the target received versions %v, want the last to be at least %s", puts, due)
	}
	return nil
}
