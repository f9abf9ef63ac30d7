//go:build e2e

package e2e

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"

	"github.com/solotick/solotick/lockkit/fence"
)

// cache is an HTTP server that the cache-refresh job both downloads from and uploads to.
type cache struct {
	server *httptest.Server

	mu     sync.Mutex
	source http.HandlerFunc
	puts   []string // fencing tokens of the uploaded documents
}

func newCache() *cache {
	c := &cache{}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /source", func(w http.ResponseWriter, r *http.Request) {
		c.mu.Lock()
		source := c.source
		c.mu.Unlock()
		source(w, r)
	})
	mux.Handle("/target", fence.Handler(&fence.MemoryStore{}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			http.NotFound(w, r) // report that nothing is cached, so that the job uploads the document
			return
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.puts = append(c.puts, r.Header.Get(fence.Header))
	})))
	c.server = httptest.NewServer(mux)
	return c
}

// serve sets the HTTP handler that responds to the job's downloads.
func (c *cache) serve(source http.HandlerFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.source = source
}

// put returns the fencing tokens of the uploaded documents.
func (c *cache) put() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.puts)
}
