package main

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// The server may close an idle connection while the process is frozen. The write must then be
// retried on a new connection.
func TestPutRetriesOnClosedConnection(t *testing.T) {
	var requests, puts atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 2 { // first request on the reused connection
			connection, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			connection.Close()
			return
		}
		if _, exists := r.Header["Idempotency-Key"]; exists {
			t.Error("unexpected Idempotency-Key header")
		}
		puts.Add(1)
	}))
	defer server.Close()
	client := newClient()
	defer client.CloseIdleConnections()
	target := newFencedTarget(client, server.URL)
	for range 2 {
		if err := target.put(t.Context(), document{body: []byte("x")}, 7); err != nil {
			t.Error(err)
		}
	}
	if puts.Load() != 2 || requests.Load() != 3 {
		t.Errorf("%d puts in %d requests, want 2 in 3", puts.Load(), requests.Load())
	}
}
