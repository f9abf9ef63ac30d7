package endpoint

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"time"

	"github.com/solotick/solotick/lockkit/fence"
)

// Relay describes an HTTP service that a job sends fenced writes to.
type Relay struct {
	Origin *url.URL
	// Sender returns the [Call.Caller] of the run with a fencing token, or "" if there is none.
	Sender func(token int64) string
	// Unreachable receives the error of each request that got no response.
	Unreachable func(error)
}

// rewrite changes only a request's destination, because a signature can cover the Host header, and the query
// parameters and headers that the proxy has removed.
func (to Relay) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme = to.Origin.Scheme
	r.Out.URL.Host = to.Origin.Host
	r.Out.URL.RawQuery = r.In.URL.RawQuery

	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values, has := r.In.Header[name]; has {
			r.Out.Header[name] = values
		}
	}
}

// dropConnection ends a request without a response, because a status would look like the service's response.
func dropConnection(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		w.WriteHeader(http.StatusBadGateway) // the server would otherwise send 200
		return
	}
	_ = conn.Close() // the client gets an error in any case
}

// Relay returns a handler that forwards requests to a service. It treats a write that has a fencing token like
// a DynamoDB request: a [Hold] can delay it, and the observer receives it.
func (e *Endpoint) Relay(to Relay) http.Handler {
	proxy := &httputil.ReverseProxy{
		Rewrite:   to.rewrite,
		Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			if r.Context().Err() == nil {
				to.Unreachable(err)
			}
			dropConnection(w)
		},
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, err := strconv.ParseInt(r.Header.Get(fence.Header), 10, 64)
		if err != nil || r.Method == http.MethodGet || r.Method == http.MethodHead {
			proxy.ServeHTTP(w, r)
			return
		}

		c := Call{Sent: time.Now(), Caller: to.Sender(token), Operation: r.Method, Relayed: true, Writes: []Item{{Table: to.Origin.Host, Key: r.URL.Path}}}
		body, err := io.ReadAll(r.Body) // the sender may be frozen while the request is delayed
		if err != nil {
			return // the client disconnected
		}
		r.Body = io.NopCloser(bytes.NewReader(body))

		if responded := e.waitForHold(c); responded != nil {
			defer responded()
			ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), RequestTimeout)
			defer cancel()
			r = r.WithContext(ctx)
		}

		c.At = time.Now()
		observed := *proxy
		observed.ModifyResponse = func(resp *http.Response) error {
			if resp.StatusCode >= http.StatusMultipleChoices {
				c.ErrorCode = resp.Status
			}
			c.Stale = fence.CheckResponse(resp, "") != nil
			e.observe(c)
			return nil
		}
		observed.ServeHTTP(w, r)
	})
}
