package main

import (
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/solotick/solotick/lockkit/fence"
)

const (
	versionInterval = 10 * time.Second // interval between document versions
	// Downloads are slow, so that a user of the web UI has time to freeze a run before its upload.
	downloadDuration = 3 * time.Second
)

// newDocuments serves /source and /target. The source's document changes periodically. The
// target accepts writes only with the newest fencing token.
func newDocuments(now func() time.Time) http.Handler {
	t := &target{}
	mux := http.NewServeMux()
	mux.HandleFunc("/source", func(w http.ResponseWriter, r *http.Request) {
		name := fmt.Sprintf(`"v%d"`, now().Unix()/int64(versionInterval/time.Second))
		w.Header().Set("ETag", name)
		if r.Header.Get("If-None-Match") == name {
			w.WriteHeader(http.StatusNotModified)
			return
		}

		time.Sleep(downloadDuration)
		_, _ = io.WriteString(w, name) // fails only if the client disconnected
	})
	mux.Handle("/target", fence.Handler(&fence.MemoryStore{}, t))
	return mux
}

// target stores the ETag of the last document.
type target struct {
	mu   sync.Mutex
	etag string
}

func (t *target) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.etag = r.Header.Get("ETag")
		w.WriteHeader(http.StatusNoContent)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.etag == "" {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	w.Header().Set("ETag", t.etag)
}
