// Package runtimeapi proxies the Lambda Runtime API. [Client] talks to Lambda, and [Server]
// serves the function's runtime.
//
// Requests unrelated to an invocation are forwarded unchanged. Init errors are forwarded with their
// type added to the message. An extension inside the runtime keeps its registration if the runtime
// is restarted, provided that it registers under the same name.
package runtimeapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	// Prefix is the common prefix of Runtime API paths.
	Prefix = "/2018-06-01/runtime/"

	headers      = "Lambda-Runtime-" // common prefix
	requestID    = headers + "Aws-Request-Id"
	deadline     = headers + "Deadline-Ms"
	functionARN  = headers + "Invoked-Function-Arn"
	invocationID = headers + "Invocation-Id" // must be echoed in the response
	errorType    = headers + "Function-Error-Type"
	errorBody    = headers + "Function-Error-Body" // in trailers, as base64
	errorCause   = headers + "Function-Xray-Error-Cause"
	contentType  = "Content-Type"
	asJSON       = "application/json"
)

// Invocation is an event received from Lambda.
type Invocation struct {
	ID       string
	Function string // invoked ARN
	Deadline time.Time
	Event    []byte

	header http.Header
}

// Failure is an error in the Runtime API's format.
type Failure struct {
	Type   string // overrides the errorType in Report, unless empty
	Report []byte // JSON with errorMessage, errorType and a runtime-specific stack trace

	cause string // the runtime's X-Ray error cause
}

// Report holds the fields common to all error reports.
type Report struct {
	Message string `json:"errorMessage"`
	Type    string `json:"errorType"`
}

// Text returns the error's type and message. The message alone can be unclear: for a Python
// KeyError, it is only the key.
func (f Failure) Text() string {
	var report Report
	switch {
	case json.Unmarshal(f.Report, &report) != nil || report == (Report{}):
		return "the function failed: " + string(f.Report)
	case report.Type == "" || report.Message == "":
		return report.Type + report.Message
	}
	return report.Type + ": " + report.Message
}

// NewFailure returns a Failure with the given type and message.
func NewFailure(kind, message string) Failure {
	report, _ := json.Marshal(Report{message, kind}) // strings always encode
	return Failure{Type: kind, Report: report}
}

// WithMessage returns a copy of f with the message replaced.
func (f Failure) WithMessage(message string) Failure {
	var report map[string]json.RawMessage
	if json.Unmarshal(f.Report, &report) != nil || report == nil {
		other := NewFailure(f.Type, message)
		other.cause = f.cause
		return other
	}
	report["errorMessage"], _ = json.Marshal(message) // strings always encode
	if encoded, err := json.Marshal(report); err == nil {
		f.Report = encoded
	}
	return f
}

// Client calls Lambda's Runtime API. Its methods are not safe for concurrent use, but a
// [Server] can forward requests at any time.
type Client struct {
	address    string
	transport  *http.Transport
	extensions extensions
}

// NewClient returns the client for the address in AWS_LAMBDA_RUNTIME_API.
func NewClient(address string) *Client {
	// There are no timeouts. An idle or frozen environment can wait indefinitely for an event,
	// and Lambda enforces the function's timeout.
	return &Client{
		address: address, transport: &http.Transport{DisableCompression: true},
		extensions: extensions{accepted: map[setup]response{}, byID: map[string]*extension{}},
	}
}

// Next waits for an event. The call tells Lambda that init or the previous invocation has
// finished.
func (c *Client) Next(ctx context.Context) (*Invocation, error) {
	res, body, err := c.send(ctx, http.MethodGet, "invocation/next", nil, http.Header{})
	if err != nil {
		return nil, err
	}
	ms, err := strconv.ParseInt(res.Header.Get(deadline), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("runtime API: invalid event deadline %q: must be a Unix time in milliseconds", res.Header.Get(deadline))
	}
	return &Invocation{
		ID: res.Header.Get(requestID), Function: res.Header.Get(functionARN), Deadline: time.UnixMilli(ms), Event: body, header: res.Header,
	}, nil
}

// Respond ends an invocation with a response. The default content type is JSON.
func (c *Client) Respond(ctx context.Context, inv *Invocation, a Result) error {
	header := inv.replyHeader()
	header.Set(contentType, a.contentType)
	_, _, err := c.send(ctx, http.MethodPost, "invocation/"+inv.ID+"/response", a.Response, header)
	return err
}

// Fail ends an invocation with an error.
func (c *Client) Fail(ctx context.Context, inv *Invocation, f Failure) error {
	_, _, err := c.send(ctx, http.MethodPost, "invocation/"+inv.ID+"/error", f.Report, f.addTo(inv.replyHeader()))
	return err
}

// FailInit reports an init error. It is valid only before the first call to Next.
func (c *Client) FailInit(ctx context.Context, f Failure) error {
	_, _, err := c.send(ctx, http.MethodPost, "init/error", f.Report, f.addTo(http.Header{}))
	return err
}

func (inv *Invocation) replyHeader() http.Header {
	header := http.Header{}
	if id := inv.header.Get(invocationID); id != "" {
		header.Set(invocationID, id)
	}
	return header
}

func (f Failure) addTo(header http.Header) http.Header {
	if f.Type != "" {
		header.Set(errorType, f.Type)
	}
	if f.cause != "" {
		header.Set(errorCause, f.cause)
	}
	return header
}

func (c *Client) send(ctx context.Context, method, path string, body []byte, header http.Header) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.address+Prefix+path, bytes.NewReader(body))
	if err != nil {
		return nil, nil, fmt.Errorf("runtime API: %w", err)
	}
	req.Header = header
	if body != nil && header.Get(contentType) == "" {
		header.Set(contentType, asJSON)
	}
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, nil, fmt.Errorf("runtime API: %s: %w", path, err)
	}
	defer res.Body.Close()
	content, err := read(res.Body, res.ContentLength)
	if err != nil {
		return nil, nil, fmt.Errorf("runtime API: %s: %w", path, err)
	}
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusAccepted {
		return nil, nil, fmt.Errorf("runtime API: %s: Lambda returned %s: %s", path, res.Status, strings.TrimSpace(string(content)))
	}
	return res, content, nil
}

// read reads a body. A length of -1 means unknown.
func read(body io.Reader, length int64) ([]byte, error) {
	if length < 0 {
		return io.ReadAll(body)
	}
	all := make([]byte, length)
	_, err := io.ReadFull(body, all)
	return all, err
}

// passthrough returns a handler that forwards requests to Lambda unchanged.
func (c *Client) passthrough() http.Handler {
	return &httputil.ReverseProxy{Transport: c.transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: c.address})
		r.Out.Trailer = r.In.Trailer // share the map: a streamed response adds error trailers later
	}}
}
