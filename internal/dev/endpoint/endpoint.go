// Package endpoint is the DynamoDB that function processes on this machine talk
// to, seen from the network: each request is told to an observer with what became
// of it, and can be kept back on its way, as a slow network would. Behind it is a
// DynamoDB in memory, or another that the user named.
package endpoint

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	// Region is what functions and clients are told.
	Region = "us-east-1"
	// Runner is the runner's own name at the endpoint.
	Runner = "solotick-runner"
)

// Endpoint answers DynamoDB's requests. It is safe for concurrent use.
type Endpoint struct {
	Kind string // what is behind it, in words

	// Network is what the functions find between them and the tables. Set it before the
	// first request.
	Network Network
	// Locks are the tables with locks. Add others before the first request.
	Locks []string
	// Now is what the Date of an answer says to a caller; nil, or the zero time: the time it
	// is. Set it before the first request.
	Now func(caller string) time.Time

	next    http.Handler
	observe func(Call)

	mu    sync.Mutex
	holds []*Hold
}

// Open returns the endpoint before the DynamoDB at a URL, once that has answered;
// "" is one in memory. observe is as for [New], lost as for [Find].
func Open(ctx context.Context, at, lockTable string, observe func(Call), lost func(error)) (*Endpoint, error) {
	if at == "" {
		return New(nil, lockTable, observe), nil
	}
	other, err := Find(ctx, at, lockTable, lost)
	if err != nil {
		return nil, err
	}
	return New(other, lockTable, observe), nil
}

// New returns the endpoint before other or, if that is nil, before a DynamoDB in
// memory. observe is told each call once it is answered, from several goroutines.
func New(other *Upstream, lockTable string, observe func(Call)) *Endpoint {
	e := &Endpoint{Kind: "in memory", Locks: []string{lockTable}, observe: observe}
	if other == nil {
		e.next = dynamotest.New()
		return e
	}
	e.Kind = other.url.String() + " (DYNAMODB_ENDPOINT)"
	e.next = other.handler()
	return e
}

// Memory is the DynamoDB in memory; nil: it is another one.
func (e *Endpoint) Memory() *dynamotest.DB {
	db, _ := e.next.(*dynamotest.DB)
	return db
}

// ServeHTTP passes a request on and keeps a record of it. The observer returns before
// the sender has its answer, as long as that fits the server's buffer: what it learns of
// a lock it knows before the holder's next request.
func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	sent := time.Now()
	arrived := sent
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the sender is gone
	}
	c := readCall(r, body, e.Locks)
	if c.fromFunction() {
		body = e.Network.page(c, body)
		if wait := e.Network.delay(c); wait > 0 {
			time.Sleep(wait)
			r, arrived = r.WithContext(context.WithoutCancel(r.Context())), time.Now() // what is on its way arrives
		}
	}
	if answered := e.waitForHold(c); answered != nil {
		r = r.WithContext(context.WithoutCancel(r.Context()))
		arrived = time.Now()
		defer answered()
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	answer := NewAnswer(w)
	if e.Now != nil {
		answer.date = e.Now(c.Caller)
	}
	e.next.ServeHTTP(answer, r)
	c.Sent, c.At = sent, arrived
	c.readError(answer.Status, answer.body.Bytes())
	e.observe(c)
}

// Answer is a ResponseWriter that keeps what became of a request.
type Answer struct {
	http.ResponseWriter
	Status      int
	body        bytes.Buffer // of an error
	date        time.Time    // zero: what the server says
	wroteHeader bool
}

// NewAnswer returns an Answer that passes everything on.
func NewAnswer(w http.ResponseWriter) *Answer {
	return &Answer{ResponseWriter: w, Status: http.StatusOK}
}

// WriteHeader notes the status.
func (a *Answer) WriteHeader(status int) {
	a.Status, a.wroteHeader = status, true
	if !a.date.IsZero() {
		a.Header().Set("Date", a.date.UTC().Format(http.TimeFormat))
	}
	a.ResponseWriter.WriteHeader(status)
}

// Write keeps the body of an error.
func (a *Answer) Write(p []byte) (int, error) {
	if !a.wroteHeader {
		a.WriteHeader(http.StatusOK)
	}
	if a.Status >= http.StatusBadRequest {
		a.body.Write(p)
	}
	return a.ResponseWriter.Write(p)
}

// Unwrap lets the server's own writer be found, which can break a connection off.
func (a *Answer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
