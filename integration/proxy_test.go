//go:build integration

package integration

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// proxy forwards requests to an endpoint and injects faults.
type proxy struct {
	url       string // URL for clients
	endpoint  string
	gap       time.Duration // delay used by the split, slow and late faults
	dropItems bool          // omit the item from failed-condition responses
	upstream  *http.Transport
	serving   sync.WaitGroup

	mu    sync.Mutex
	fault func(operation string) fault
	seen  int // number of requests
	conns map[*proxyConn]struct{}
	ended bool
}

// proxyConn is a client connection. A dead connection ignores all input, as if a router had
// dropped it.
type proxyConn struct {
	net.Conn
	dead bool
}

func newProxy(t *testing.T, endpoint string) *proxy {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &proxy{
		url: "http://" + listener.Addr().String(), endpoint: endpoint,
		upstream: &http.Transport{MaxIdleConnsPerHost: 10}, conns: map[*proxyConn]struct{}{},
	}
	w.serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			c := &proxyConn{Conn: conn}
			w.mu.Lock()
			if w.ended {
				_ = c.Close()
			}
			w.conns[c] = struct{}{}
			w.mu.Unlock()
			w.serving.Go(func() { w.serve(c) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		w.mu.Lock()
		w.ended = true
		w.mu.Unlock()
		w.each(func(c *proxyConn) { _ = c.Close() })
		w.serving.Wait()
		w.upstream.CloseIdleConnections()
	})
	return w
}

// named returns the proxy's URL with a host name for a [nameserver] to resolve.
func (w *proxy) named() string { return strings.Replace(w.url, "127.0.0.1", "dynamodb.example", 1) }

func (w *proxy) each(f func(*proxyConn)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.conns {
		f(c)
	}
}

// setFault sets the function that chooses each request's fault. Nil disables faults.
func (w *proxy) setFault(f func(operation string) fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fault = f
}

// faultMost applies a fault to two out of every three requests.
func (w *proxy) faultMost(h fault) {
	n := 0
	w.setFault(func(string) fault {
		if n++; n%3 == 0 {
			return pass
		}
		return h
	})
}

// faultNext applies a fault to the next request of an operation only.
func (w *proxy) faultNext(operation string, h fault) {
	done := false
	w.setFault(func(op string) fault {
		if done || op != operation {
			return pass
		}
		done = true
		return h
	})
}

// requests returns the number of requests received.
func (w *proxy) requests() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen
}

// open returns the number of open client connections.
func (w *proxy) open() (n int) {
	w.each(func(*proxyConn) { n++ })
	return n
}

// closeAll closes every connection normally, like a server's idle timeout.
func (w *proxy) closeAll() { w.each(func(c *proxyConn) { _ = c.Close() }) }

// resetAll ends every connection with a reset.
func (w *proxy) resetAll() { w.each(func(c *proxyConn) { reset(c.Conn) }) }

// blackHoleAll makes every connection a black hole that stays open.
func (w *proxy) blackHoleAll() { w.each(func(c *proxyConn) { c.dead = true }) }

func reset(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

func (w *proxy) serve(c *proxyConn) {
	defer func() {
		_ = c.Close()
		w.mu.Lock()
		delete(w.conns, c)
		w.mu.Unlock()
	}()
	for r := bufio.NewReader(c.Conn); ; {
		request, err := http.ReadRequest(r)
		if err != nil {
			return
		}
		body, err := io.ReadAll(request.Body)
		if err != nil || !w.handle(c, request, body) {
			return
		}
	}
}

// fault is a network failure that the proxy applies to one request.
type fault int

const (
	pass       fault = iota
	cutBefore        // close the connection without forwarding the request
	cutAfter         // forward the request, then close the connection without responding
	resetAfter       // like cutAfter, but reset the connection
	cutInHead        // send only half of the response headers
	cutInBody        // send the headers and half of the body
	split            // delay the headers, then delay the body
	slow             // delay the request and the response
	late             // close the connection immediately and forward the request later
	blackHole        // drop the request and keep the connection open
	failed           // return an internal server error without forwarding the request
)

func (h fault) String() string {
	return [...]string{"pass", "cut before", "cut after", "reset after", "cut in the head", "cut in the body", "split", "slow", "late", "swallow", "failed"}[h]
}

// handle serves one request with its fault and reports whether the connection stays open.
func (w *proxy) handle(c *proxyConn, request *http.Request, body []byte) bool {
	_, operation, _ := strings.Cut(request.Header.Get("X-Amz-Target"), ".")
	w.mu.Lock()
	w.seen++
	h := pass
	if w.fault != nil {
		h = w.fault(operation)
	}
	if c.dead {
		h = blackHole
	}
	w.mu.Unlock()
	switch h {
	case cutBefore:
		return false
	case blackHole:
		_, _ = io.Copy(io.Discard, c.Conn) // until the client disconnects
		return false
	case failed:
		const message = `{"__type":"com.amazonaws.dynamodb.v20120810#InternalServerError","message":"Internal server error"}`
		_, err := fmt.Fprintf(c.Conn, "HTTP/1.1 500 Internal Server Error\r\nContent-Type: application/x-amz-json-1.0\r\nContent-Length: %d\r\n\r\n%s", len(message), message)
		return err == nil
	case late:
		w.serving.Go(func() {
			time.Sleep(w.gap)
			_, _, _ = w.forward(request, body)
		})
		return false
	case slow:
		time.Sleep(w.gap)
	default:
	}
	head, response, err := w.forward(request, body)
	if err != nil {
		return false
	}
	switch h {
	case cutAfter:
		return false
	case resetAfter:
		reset(c.Conn)
		return false
	case cutInHead:
		_, _ = c.Write(head[:len(head)/2])
		return false
	case cutInBody:
		_, _ = c.Write(append(head, response[:len(response)/2]...))
		return false
	case split:
		time.Sleep(w.gap)
		_, err = c.Write(head)
		time.Sleep(w.gap)
		_, second := c.Write(response)
		err = errors.Join(err, second)
	case slow:
		time.Sleep(w.gap)
		fallthrough
	default:
		_, err = c.Write(append(head, response...))
	}
	return err == nil
}

// forward sends a request to the endpoint and returns the response's headers and body.
func (w *proxy) forward(request *http.Request, body []byte) (head, response []byte, err error) {
	if w.dropItems {
		body = bytes.ReplaceAll(body, []byte(`"ReturnValuesOnConditionCheckFailure":"ALL_OLD"`), []byte(`"ReturnValuesOnConditionCheckFailure":"NONE"`))
	}
	out, err := http.NewRequestWithContext(request.Context(), request.Method, w.endpoint+request.URL.Path, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	out.Header = request.Header
	in, err := w.upstream.RoundTrip(out)
	if err != nil {
		return nil, nil, err
	}
	defer in.Body.Close()
	if response, err = io.ReadAll(in.Body); err != nil {
		return nil, nil, err
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "HTTP/1.1 %s\r\n", in.Status)
	in.Header.Set("Content-Length", fmt.Sprint(len(response)))
	_ = in.Header.Write(&b)
	b.WriteString("\r\n")
	return b.Bytes(), response, nil
}
