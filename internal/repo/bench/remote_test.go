//go:build bench && linux

package bench

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const roundTrip = 5 * time.Millisecond

// remote emulates DynamoDB and EventBridge behind TLS and a network delay, and records their requests.
type remote struct {
	dynamoDB, eventBridge *httptest.Server

	mu       sync.Mutex
	requests []apiRequest
}

type apiRequest struct{ operation, body string }

func newRemote(t *testing.T) *remote {
	t.Helper()
	db := dynamotest.New()
	for _, table := range [][3]string{{trigger.DefaultResource, "pk", "sk"}, {"shop", "pk", ""}, {"idempotency", "id", ""}} {
		if err := dynamotest.CreateTable(t.Context(), db.Client(), table[0], table[1], table[2]); err != nil {
			t.Fatal(err)
		}
	}

	r := &remote{}
	r.dynamoDB = r.serve(t, unlogged{db})
	r.eventBridge = r.serve(t, http.HandlerFunc(acceptEvents))
	return r
}

func (r *remote) serve(t *testing.T, api http.Handler) *httptest.Server {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body) // the API rejects a truncated body
		_, operation, _ := strings.Cut(req.Header.Get("X-Amz-Target"), ".")
		r.record(apiRequest{operation, string(body)})

		req.Body = io.NopCloser(bytes.NewReader(body))
		api.ServeHTTP(w, req)
	}))
	server.Listener = delayedListener{server.Listener}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // a killed function can interrupt a handshake

	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

func (r *remote) record(req apiRequest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, req)
}

// takeRequests returns the requests since the last call, in order of arrival.
func (r *remote) takeRequests() []apiRequest {
	r.mu.Lock()
	defer r.mu.Unlock()
	requests := r.requests
	r.requests = nil
	return requests
}

// certificate returns the self-signed certificate of both servers, in PEM format.
func (r *remote) certificate() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.dynamoDB.Certificate().Raw})
}

// acceptEvents implements PutEvents.
func acceptEvents(w http.ResponseWriter, r *http.Request) {
	var input struct{ Entries []json.RawMessage }
	if err := json.NewDecoder(r.Body).Decode(&input); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	accepted := slices.Repeat([]map[string]string{{"EventId": "1"}}, len(input.Entries))
	json.NewEncoder(w).Encode(map[string]any{"Entries": accepted})
}

// delayedListener adds a round trip to the TCP handshake, the TLS handshake and each request.
type delayedListener struct{ net.Listener }

func (l delayedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &delayedConn{Conn: conn}, nil
}

type delayedConn struct {
	net.Conn
	handshake sync.Once
	received  atomic.Bool // the next write begins a response
}

func (c *delayedConn) Read(p []byte) (int, error) {
	c.handshake.Do(func() { time.Sleep(roundTrip) })

	n, err := c.Conn.Read(p)
	if n > 0 {
		c.received.Store(true)
	}
	return n, err
}

func (c *delayedConn) Write(p []byte) (int, error) {
	if c.received.Swap(false) {
		time.Sleep(roundTrip)
	}
	return c.Conn.Write(p)
}
