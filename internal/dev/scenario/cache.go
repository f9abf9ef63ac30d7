package scenario

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/loopback"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/singleton"
)

// setUpCache tests cache-refresh, which writes to an HTTP service that checks fencing tokens.
func setUpCache(s *scenario) {
	s.variables = map[string]string{"SOLOTICK_CACHE_SOURCE": s.documents.source, "SOLOTICK_CACHE_TARGET": s.documents.target}
	publish := func(version int) action {
		return func(context.Context) error {
			s.documents.publish(version)
			s.tracef("the source has document %s", document(version))
			return nil
		}
	}
	s.steps = []step{
		{"a new document, then no change", []action{publish(1), s.runNormally(1), s.runNormally(2)}},
		{"freeze during an upload, takeover", []action{
			publish(2), s.freeze(3, "document "+document(2), func() *endpoint.Hold { return s.documents.hold(document(2)) }),
			publish(3), s.takeOver(4), s.finish(3),
		}},
		{"next tick, Lambda retry of the lost run", []action{
			publish(4), s.runNormally(5), s.retry(3, singleton.Superseded, false),
		}},
	}
	s.collect = func(_ context.Context, common jobResult) (result, error) {
		return cacheResult{jobResult: common, puts: s.puts.all(), published: s.documents.published()}, nil
	}
}

type cacheResult struct {
	jobResult
	puts      []put
	published string
}

func (r cacheResult) checks() (always, complete []check) {
	return []check{r.checkPuts}, []check{r.checkRejection, r.checkCurrent}
}

// checkPuts verifies that no upload overwrites a newer run's document or is repeated.
func (r cacheResult) checkPuts(fail failFunc) {
	var before put
	seen := map[string]bool{}
	for _, p := range r.filterPuts(false) {
		if r.runOf(p.Token) == "" {
			fail("document %s was uploaded with unknown token %d", p.Document, p.Token)
		}
		if p.Token < before.Token {
			fail("stale document %s was uploaded by %s after %s had uploaded %s", p.Document, r.tokenName(p.Token), r.tokenName(before.Token), before.Document)
		}
		if seen[p.Document] {
			fail("document %s was uploaded again, although the target already had it", p.Document)
		}
		before = p
		seen[p.Document] = true
	}
}

// checkRejection verifies that the target rejected the stale holder's upload and no other.
func (r cacheResult) checkRejection(fail failFunc) {
	rejected := r.filterPuts(true)
	if len(rejected) == 0 {
		fail("no stale upload was rejected, although a holder resumed after a takeover")
	}
	for _, p := range rejected {
		if !slices.ContainsFunc(r.runs, func(of run) bool { return of.Token == p.Token && of.Outcome == string(singleton.Lost) }) {
			fail("document %s from %s was rejected, but that run did not lose its lease", p.Document, r.tokenName(p.Token))
		}
	}
}

// checkCurrent verifies that the target has the source's current document.
func (r cacheResult) checkCurrent(fail failFunc) {
	last := "(none)"
	if accepted := r.filterPuts(false); len(accepted) > 0 {
		last = accepted[len(accepted)-1].Document
	}
	if last != r.published {
		fail("the target has document %s, but the source has %s", last, r.published)
	}
}

// filterPuts returns the rejected uploads if the argument is true, and the accepted uploads
// otherwise.
func (r cacheResult) filterPuts(rejected bool) []put {
	return slices.DeleteFunc(slices.Clone(r.puts), func(p put) bool { return p.Rejected != rejected })
}

func (r cacheResult) summary(t *timeline) {
	for _, p := range r.filterPuts(true) {
		t.printf("  => the HTTP target rejected the stale document %s (token %d)\n", p.Document, p.Token)
	}
	var names []string
	for _, p := range r.filterPuts(false) {
		names = append(names, p.Document)
	}
	t.printf("  => the target accepted %s; the source has %s\n", strings.Join(names, ", "), r.published)
}

// documentServer serves the two HTTP services of the cache-refresh job. The job downloads a
// document from the source and uploads it to the target, which checks fencing tokens.
// documentServer is safe for concurrent use.
type documentServer struct {
	*endpoint.Server
	source, target string // URLs
	observe        func(put)

	mu      sync.Mutex
	version int                                  // current version of the source's document
	stored  string                               // the target's document
	held    map[string]func() (responded func()) // each function blocks until its document is released
}

// put records one upload of a document to the target service.
type put struct {
	At       time.Time `json:"at"`
	Token    int64     `json:"token"`
	Document string    `json:"document"`
	Rejected bool      `json:"refused,omitempty"` // with status 412
}

// serveDocuments starts both services. The target checks the tokens, unless ignoreTokens is
// set, and reports each put to the observe callback.
func serveDocuments(ctx context.Context, ignoreTokens bool, observe func(put)) (*documentServer, error) {
	s := &documentServer{held: map[string]func() func(){}, observe: observe}
	var target http.Handler = http.HandlerFunc(s.serveTarget)
	if !ignoreTokens {
		target = fence.Handler(&fence.MemoryStore{}, target)
	}
	services := http.NewServeMux()
	services.HandleFunc("/source", s.serveSource)
	services.Handle("/target", s.holdPuts(target))
	var err error
	s.Server, err = endpoint.Serve(ctx, "127.0.0.1:0", loopback.GuardAPI(services))
	if err != nil {
		return nil, fmt.Errorf("start the document server: %w", err)
	}
	s.source = s.URL + "/source"
	s.target = s.URL + "/target"
	return s, nil
}

// document returns a version's content, which is also its ETag.
func document(version int) string { return fmt.Sprintf(`"v%d"`, version) }

// publish makes the source service return the given version of the document.
func (s *documentServer) publish(version int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.version = version
}

func (s *documentServer) published() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return document(s.version)
}

func (s *documentServer) serveSource(w http.ResponseWriter, r *http.Request) {
	current := s.published()
	w.Header().Set("ETag", current)
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(current))
}

// hold delays the next put of a document, like [endpoint.Endpoint.Hold].
func (s *documentServer) hold(document string) *endpoint.Hold {
	released, release := context.WithCancel(context.Background())
	hold := &endpoint.Hold{Arrived: make(chan struct{}), Responded: make(chan struct{}), Release: release}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[document] = func() func() {
		close(hold.Arrived)
		<-released.Done()
		return func() { close(hold.Responded) }
	}
	return hold
}

// holdPuts wraps target so that [documentServer.hold] can delay an upload. It reads the whole
// request body first, because the sender may be frozen while the upload is delayed.
func (s *documentServer) holdPuts(target http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return // the client disconnected
		}
		document := r.Header.Get("ETag") // only uploads have this header
		s.mu.Lock()
		wait := s.held[document]
		delete(s.held, document)
		s.mu.Unlock()
		if wait != nil {
			defer wait()()
		}
		recorder := endpoint.NewRecorder(w)
		target.ServeHTTP(recorder, r)
		if document != "" && recorder.Status == http.StatusPreconditionFailed {
			s.observe(putIn(r, true))
		}
	})
}

// serveTarget implements the target service, which stores the most recently uploaded document.
func (s *documentServer) serveTarget(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case r.Method == http.MethodPut:
		s.stored = r.Header.Get("ETag")
		s.observe(putIn(r, false))
		w.WriteHeader(http.StatusNoContent)
	case s.stored == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		w.Header().Set("ETag", s.stored)
	}
}

func putIn(r *http.Request, rejected bool) put {
	token, _ := strconv.ParseInt(r.Header.Get(fence.Header), 10, 64) // 0 if missing
	return put{At: time.Now(), Token: token, Document: r.Header.Get("ETag"), Rejected: rejected}
}
