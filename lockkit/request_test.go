package lockkit_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// pipeNetwork is an in-memory listener and dialer. Unlike sockets, it works with virtual time.
type pipeNetwork struct {
	accepted chan net.Conn
	dialled  atomic.Int32
}

func (p *pipeNetwork) DialContext(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	p.dialled.Add(1)
	p.accepted <- far
	return near, nil
}

func (p *pipeNetwork) Accept() (net.Conn, error) {
	conn, open := <-p.accepted
	if !open {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (p *pipeNetwork) Close() error   { close(p.accepted); return nil }
func (p *pipeNetwork) Addr() net.Addr { return &net.TCPAddr{} }

// withConnectionLimit runs f with a client that is limited to the given number of connections.
// The occupy function that f receives blocks one connection with a slow application request.
func (w *world) withConnectionLimit(connections int, f func(net *pipeNetwork, client *dynamodb.Client, occupy func() (end func()))) {
	w.t.Helper()
	network := &pipeNetwork{accepted: make(chan net.Conn)}
	server := &http.Server{ReadHeaderTimeout: time.Hour, Handler: http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			<-r.Context().Done()
			return
		}
		w.db.ServeHTTP(rw, r)
	})}
	wait := background(func() { _ = server.Serve(network) })
	transport := &http.Transport{DialContext: network.DialContext, MaxConnsPerHost: connections}
	client := &http.Client{Transport: transport}
	const endpoint = "http://dynamodb.local"
	defer func() {
		transport.CloseIdleConnections()
		if err := server.Close(); err != nil {
			w.t.Error(err)
		}
		wait()
	}()
	f(network, w.db.Client(func(o *dynamodb.Options) { o.HTTPClient, o.BaseEndpoint = client, aws.String(endpoint) }), func() func() {
		ctx, cancel := context.WithCancel(w.t.Context())
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/slow", http.NoBody)
		if err != nil {
			w.t.Fatal(err)
		}
		done := background(func() {
			if resp, err := client.Do(req); err == nil {
				_ = resp.Body.Close()
			}
		})
		return func() { cancel(); done() }
	})
}

// If the application uses all HTTP connections, the error must report the exhausted connection
// pool instead of suggesting that DynamoDB is unresponsive.
func TestErrorsReportExhaustedConnectionPool(t *testing.T) {
	inWorld(t, func(w *world) {
		w.withConnectionLimit(1, func(_ *pipeNetwork, client *dynamodb.Client, occupy func() func()) {
			locks, err := lockkit.New(client, table)
			if err != nil {
				t.Fatal(err)
			}
			for _, lease := range []time.Duration{lockkit.MinLease, 3 * time.Second, lease} {
				l, err := locks.Acquire(w.t.Context(), name, lease)
				if err != nil {
					t.Fatal(err)
				}
				end := occupy()
				<-l.Done()
				if err := l.Err(); !strings.Contains(err.Error(), "MaxConnsPerHost") {
					t.Errorf("a lease of %s: got %v, want an error that mentions MaxConnsPerHost", lease, err)
				}
				ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
				if _, err := locks.Acquire(ctx, name, lease); err == nil || !strings.Contains(err.Error(), "MaxConnsPerHost") {
					t.Errorf("an acquire: got %v, want an error that mentions MaxConnsPerHost", err)
				}
				cancel()
				end()
				w.release(l)
			}
		})
	})
}

// Connections must be reused. The SDK closes a request body while net/http may still be
// reading it, which can make net/http drop the connection.
func TestRequestsKeepTheirConnection(t *testing.T) {
	inWorld(t, func(w *world) {
		w.withConnectionLimit(0, func(network *pipeNetwork, client *dynamodb.Client, _ func() func()) {
			locks, err := lockkit.New(client, table)
			if err != nil {
				t.Fatal(err)
			}
			for range 500 {
				w.release(w.acquire(locks))
			}
			if n := network.dialled.Load(); n != 1 {
				t.Errorf("1000 sequential requests used %d connections, want 1", n)
			}
		})
	})
}

// corrupter is an HTTP client that corrupts responses.
type corrupter struct {
	next dynamodb.HTTPClient

	mu      sync.Mutex
	corrupt func(operation string, resp *http.Response)
}

// corruptingClient returns a corrupter and a DynamoDB client that uses it.
func (w *world) corruptingClient() (*corrupter, *dynamodb.Client) {
	x := &corrupter{next: w.db}
	return x, w.db.Client(func(o *dynamodb.Options) { o.HTTPClient = x })
}

func (x *corrupter) set(f func(operation string, resp *http.Response)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.corrupt = f
}

// corruptNext corrupts the next n responses to an operation.
func (x *corrupter) corruptNext(n int, operation string, f func(*http.Response)) {
	x.set(func(op string, resp *http.Response) {
		if op == operation && n > 0 {
			n--
			f(resp)
		}
	})
}

func (x *corrupter) Do(r *http.Request) (*http.Response, error) {
	resp, err := x.next.Do(r)
	if err != nil {
		return nil, err
	}
	_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.corrupt != nil {
		x.corrupt(operation, resp)
	}
	return resp, nil
}

func (x *corrupter) process(t *testing.T, client *dynamodb.Client) *lockkit.LockTable {
	t.Helper()
	locks, err := lockkit.New(client, table)
	if err != nil {
		t.Fatal(err)
	}
	return locks
}

func TestUnreadableResponseIsTreatedAsLost(t *testing.T) {
	for _, c := range []struct {
		name    string
		corrupt func(*http.Response)
	}{
		{"truncated at the start", func(a *http.Response) { a.Body = io.NopCloser(brokenReader{}) }},
		{"truncated in the middle", func(a *http.Response) {
			a.Body = io.NopCloser(io.MultiReader(strings.NewReader(`{"Attr`), brokenReader{}))
		}},
		{"proxy error page", func(a *http.Response) {
			a.StatusCode, a.Header = http.StatusForbidden, http.Header{"Content-Type": {"text/html"}}
			a.Body = io.NopCloser(strings.NewReader("<html>come back later</html>"))
		}},
		{"HTML with a success status", func(a *http.Response) {
			a.StatusCode, a.Body = http.StatusOK, io.NopCloser(bytes.NewReader([]byte("<html>")))
			a.Header.Del("X-Amz-Crc32")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				x, client := w.corruptingClient()
				locks := x.process(t, client)

				x.corruptNext(2, "UpdateItem", c.corrupt)
				l := w.acquire(locks)
				if o := w.item()["owner"]; o == nil || l.Err() != nil {
					t.Errorf("after Acquire: got owner %v, error %v; want an owner and a live lease", o, l.Err())
				}
				x.corruptNext(3, "TransactWriteItems", c.corrupt)
				if err := l.Transact(t.Context(), increment()); err != nil {
					t.Errorf("transact: %v", err)
				}
				if got := w.counter(); got != "1" {
					t.Errorf("the transaction was applied %s times, want 1", got)
				}
				x.corruptNext(3, "UpdateItem", c.corrupt)
				time.Sleep(2 * lease)
				if err := l.Err(); err != nil {
					t.Errorf("renewals: %v", err)
				}
				x.corruptNext(2, "UpdateItem", c.corrupt)
				w.release(l)
				if o := w.item()["owner"]; o != nil {
					t.Errorf("after Release: got owner %v, want none", o)
				}

				x.corruptNext(3, "GetItem", c.corrupt)
				if st, err := locks.State(t.Context(), name); err != nil || st.Held {
					t.Errorf("state %+v, %v; want a free lock", st, err)
				}
			})
		})
	}
}

type brokenReader struct{}

func (brokenReader) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// dateCheckingClient is an HTTP client that adds a Date header to responses. Like DynamoDB, it rejects a
// request whose signing time is off by more than five minutes.
type dateCheckingClient struct {
	db *locktest.DB

	mu       sync.Mutex
	late     time.Duration // how far in the past each response's Date header is
	rejected int
}

func (x *dateCheckingClient) Do(r *http.Request) (*http.Response, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	signed, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil {
		return nil, err
	}
	if time.Since(signed).Abs() > 5*time.Minute {
		x.rejected++
		stop := x.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "InvalidSignatureException", Message: "Signature expired"})
		defer stop()
	}
	resp, err := x.db.Do(r)
	if err != nil {
		return nil, err
	}
	resp.Header.Set("Date", time.Now().Add(-x.late).UTC().Format(http.TimeFormat))
	return resp, nil
}

// setResponseAge backdates the Date header of subsequent responses by the given duration.
func (x *dateCheckingClient) setResponseAge(late time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.late = late
}

func (x *dateCheckingClient) rejections() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.rejected
}

// A process that stalls before reading a response sees an old date, which the SDK mistakes for
// clock skew. The next request must need at most one retry.
func TestStaleResponseDateCostsOneRetry(t *testing.T) {
	for _, c := range []struct {
		name string
		next func(*testing.T, *lockkit.LockTable, *lockkit.Lease)
	}{
		{"acquire", func(t *testing.T, locks *lockkit.LockTable, _ *lockkit.Lease) {
			t.Helper()
			l, err := locks.Acquire(t.Context(), "another", lease)
			if err != nil {
				t.Fatal(err)
			}
			if err := l.Release(t.Context()); err != nil {
				t.Error(err)
			}
		}},
		{"renewal", func(*testing.T, *lockkit.LockTable, *lockkit.Lease) { time.Sleep(lease/3 + 100*time.Millisecond) }},
		{"transaction", func(t *testing.T, _ *lockkit.LockTable, l *lockkit.Lease) {
			t.Helper()
			if err := l.Transact(t.Context(), increment()); err != nil {
				t.Error(err)
			}
		}},
		{"release", func(t *testing.T, _ *lockkit.LockTable, l *lockkit.Lease) {
			t.Helper()
			if err := l.Release(t.Context()); err != nil {
				t.Error(err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				x := &dateCheckingClient{db: w.db}
				client := w.db.Client(func(o *dynamodb.Options) { o.HTTPClient = x })
				locks, err := lockkit.New(client, table)
				if err != nil {
					t.Fatal(err)
				}
				l := w.acquire(locks)
				x.setResponseAge(6 * time.Minute)
				if _, err := client.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: aws.String(table), Key: counterKey}); err != nil { // an application request
					t.Fatal(err)
				}
				x.setResponseAge(0)
				if d := elapsed(func() { c.next(t, locks, l) }); d > lease/3+100*time.Millisecond {
					t.Errorf("took %s, want at most a third of the lease", d)
				}
				if n := x.rejections(); n != 1 {
					t.Errorf("%d requests were rejected, want only the first request after the stale Date header", n)
				}
				if c.name == "release" {
					if st, err := w.process().State(t.Context(), name); err != nil || st.Held {
						t.Errorf("after Release: got %+v, %v; want a free lock", st, err)
					}
					return
				}
				time.Sleep(lease)
				if err := l.Err(); err != nil {
					t.Error(err)
				}
				w.release(l)
			})
		})
	}
}
