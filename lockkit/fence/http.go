package fence

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"net/http"
	"strconv"
	"strings"

	"github.com/solotick/solotick/internal/base/cut"
)

// Header is the HTTP header that carries the writer's token. In the response to a stale
// request, it carries the highest token seen. The value is a decimal integer from 1 to
// 9223372036854775807, without a sign.
const Header = "Fencing-Token"

// SetToken sets the request's token, replacing any existing value. The server rejects a token
// below 1.
func SetToken(r *http.Request, token int64) {
	if r.Header == nil {
		r.Header = http.Header{}
	}
	r.Header.Set(Header, strconv.FormatInt(token, 10))
}

// CheckResponse returns a [StaleError] if the server rejected the token as stale. It returns
// nil for every other response, so the caller must still check the status. The resource name
// is used in the error. CheckResponse does not read or close the body.
//
// A rejection has status 412 and the highest token in [Header]. A 412 without that header is
// also treated as a rejection, unless the request had another precondition such as If-Match.
func CheckResponse(resp *http.Response, resource string) error {
	if resp.StatusCode != http.StatusPreconditionFailed {
		return nil
	}
	highest, err := parseToken(resp.Header.Values(Header))
	if err != nil && hasPrecondition(resp.Request) {
		return nil // the 412 may be for another precondition, such as If-Match
	}
	stale := &StaleError{Resource: resource, Highest: highest}
	if resp.Request != nil {
		stale.Token, _ = parseToken(resp.Request.Header.Values(Header))
	}
	return stale
}

// hasPrecondition reports whether a request has a precondition besides the token.
func hasPrecondition(r *http.Request) bool {
	if r == nil {
		return true // the request is unknown, so assume that it had a precondition
	}
	for _, name := range []string{"If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range", "If"} {
		if r.Header.Get(name) != "" {
			return true
		}
	}
	return false
}

// parseToken parses the values of [Header]. It accepts exactly one value made of digits.
// Guessing the meaning of a malformed value could admit a stale write.
func parseToken(values []string) (int64, error) {
	switch len(values) {
	case 0:
		return 0, fmt.Errorf("missing %s header: %s", Header, tokenFormat)
	case 1:
	default:
		return 0, fmt.Errorf("header %s appears %d times: %s", Header, len(values), tokenFormat)
	}
	v := values[0]
	if v == "" || strings.Trim(v, "0123456789") != "" {
		return 0, fmt.Errorf("invalid %s header %s: %s", Header, cut.Quote(v, maxShown), tokenFormat)
	}
	token, err := strconv.ParseInt(v, 10, 64)
	if err != nil || token < 1 {
		return 0, fmt.Errorf("invalid %s header %s: %s", Header, cut.Quote(v, maxShown), tokenFormat)
	}
	return token, nil
}

// maxShown limits the client input in an error response, in bytes.
const maxShown = 40

var tokenFormat = fmt.Sprintf("must be a single decimal integer from 1 to %d", int64(math.MaxInt64))

// DefaultMaxBody is the default request body limit of [Handler], 1 MiB. Use [MaxBody] to
// change the limit.
const DefaultMaxBody = 1 << 20

// Handler passes a request to the next handler if the token in [Header] is at least the highest
// token that the resource has seen.
//
// Authenticate and authorize requests before they reach Handler, as the example does. Handler
// records a token even if the next handler responds with 401, so any caller that reaches it can
// lock out the real holder with a high token.
//
// Never use Handler as Echo or Gin middleware, where it can commit a failed handler's write and
// respond with 200. Wrap an [http.Handler] that writes its own error status. Mount the result
// behind your authentication with echo.WrapHandler or gin.WrapH. Both drop the router's path
// parameters, so copy the service in the repository's integration/samples/accounts.
//
// Every request needs a token. Handler reports failures with these status codes:
//
//	400  the header is missing, repeated or invalid
//	412  the token is stale; the body and [Header] contain the highest token
//	413  the request body exceeds [MaxBody]
//	503  the store failed, or the request was canceled while waiting for an earlier request
//
// After a 503, the write may have been applied. The client can retry with the same token.
//
// Handler reads the whole request body first, so a stalled client does not block others and a
// truncated request has no effect. It then runs the next handler inside [Store.Do]. Only work
// that finishes before that handler returns is protected.
//
// The response is buffered until the store succeeds, so the next handler cannot stream or hijack
// the connection. If the next handler responds with status 400 or above, a transactional store
// rolls back that handler's changes. The store still records the request's token. For example, a
// new holder's GET blocks stale writers even if it returns 404.
//
// By default, the resource name is the decoded request path. Paths are not normalized: /x, /x/
// and //x have separate marks. If the next handler treats them as one resource, use
// [ResourceBy]. All writers of a resource must get their tokens from the same lock.
//
// The store and the next handler must not be nil. The returned handler is safe for concurrent
// use if both are.
func Handler(store Store, next http.Handler, opts ...HandlerOption) http.Handler {
	h := &handler{
		store: store, next: next,
		resource: func(r *http.Request) string { return r.URL.Path },
		maxBody:  DefaultMaxBody,
		logger:   slog.New(slog.DiscardHandler),
	}
	for _, opt := range opts {
		opt(h)
	}
	return h
}

// HandlerOption configures [Handler].
type HandlerOption func(*handler)

// ResourceBy sets the function that maps a request to a resource name. Requests that modify
// the same data must map to the same name, or their tokens are not compared. The function must
// not be nil. It is called once per request, on the request's goroutine.
func ResourceBy(name func(*http.Request) string) HandlerOption {
	return func(h *handler) { h.resource = name }
}

// MaxBody sets the maximum size of a request body. A limit below 1 allows only empty bodies.
// Each request in flight can use this much memory.
func MaxBody(bytes int64) HandlerOption {
	return func(h *handler) { h.maxBody = max(bytes, 0) }
}

// WithLogger sets the logger for store failures, which clients see only as a 503. By default,
// or if logger is nil, nothing is logged.
func WithLogger(logger *slog.Logger) HandlerOption {
	return func(h *handler) {
		if logger != nil {
			h.logger = logger
		}
	}
}

type handler struct {
	store    Store
	next     http.Handler
	resource func(*http.Request) string
	maxBody  int64
	logger   *slog.Logger
}

// errErrorResponse makes the store roll back after the handler writes an error response.
var errErrorResponse = errors.New("handler returned an error status")

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	token, err := parseToken(r.Header.Values(Header))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, h.maxBody))
	if tooLong, ok := errors.AsType[*http.MaxBytesError](err); ok {
		http.Error(w, fmt.Sprintf("request body exceeds the limit of %d bytes", tooLong.Limit), http.StatusRequestEntityTooLarge)
		return
	}
	if err != nil {
		http.Error(w, "cannot read the request body, so nothing was written: "+err.Error(), http.StatusBadRequest)
		return
	}

	resource := h.resource(r)
	var a *bufferedResponse
	err = h.store.Do(r.Context(), resource, token, func(ctx context.Context) error {
		a = &bufferedResponse{header: http.Header{}}
		whole := r.WithContext(ctx)
		whole.Body = io.NopCloser(bytes.NewReader(body))
		whole.ContentLength = int64(len(body))
		whole.TransferEncoding = nil

		h.next.ServeHTTP(a, whole)
		if a.status >= http.StatusBadRequest {
			return errErrorResponse
		}
		return nil
	})

	stale, isStale := errors.AsType[*StaleError](err)
	switch {
	case err == nil || errors.Is(err, errErrorResponse):
		a.send(w)
	case isStale:
		if stale.Highest != 0 {
			w.Header().Set(Header, strconv.FormatInt(stale.Highest, 10))
		}
		http.Error(w, stale.Error(), http.StatusPreconditionFailed)
	default:
		h.logger.LogAttrs(r.Context(), slog.LevelError, "store failed", slog.String("resource", resource), slog.Int64("token", token), slog.Any("error", err))
		http.Error(w, "the write may or may not have been applied; retry with the same token", http.StatusServiceUnavailable)
	}
}

// bufferedResponse holds a handler's response until the store succeeds.
type bufferedResponse struct {
	header http.Header
	status int // 0 until the header is written
	body   bytes.Buffer
	sent   http.Header // snapshot of header, taken by WriteHeader
}

// Header implements http.ResponseWriter.
func (a *bufferedResponse) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter. It ignores 1xx responses.
func (a *bufferedResponse) WriteHeader(status int) {
	if a.status != 0 || status < http.StatusOK {
		return
	}
	a.status = status
	a.sent = a.header.Clone()
}

// Write implements http.ResponseWriter.
func (a *bufferedResponse) Write(p []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	return a.body.Write(p)
}

func (a *bufferedResponse) send(w http.ResponseWriter) {
	a.WriteHeader(http.StatusOK) // in case the handler wrote nothing
	maps.Copy(w.Header(), a.sent)
	w.WriteHeader(a.status)
	// Ignore write errors. The store has already committed, even if the client has disconnected.
	_, _ = a.body.WriteTo(w)
}
