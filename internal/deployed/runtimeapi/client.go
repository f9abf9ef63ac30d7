// Package runtimeapi is both sides of Lambda's Runtime API for a process that stands
// between Lambda and a function's own runtime: a [Client] of Lambda's, and the [Server]
// that the runtime takes for Lambda's.
//
// What is not about an invocation passes through: extensions inside of the runtime, and what
// Lambda may add. So does the error of an init, under a message that has its type.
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
	// Prefix is the beginning of all paths.
	Prefix = "/2018-06-01/runtime/"

	headers      = "Lambda-Runtime-" // how all those of the API begin
	requestID    = headers + "Aws-Request-Id"
	deadline     = headers + "Deadline-Ms"
	functionARN  = headers + "Invoked-Function-Arn"
	invocationID = headers + "Invocation-Id" // to be sent back with the answer
	errorType    = headers + "Function-Error-Type"
	errorBody    = headers + "Function-Error-Body" // in trailers, as base64
	errorCause   = headers + "Function-Xray-Error-Cause"
	contentType  = "Content-Type"
	asJSON       = "application/json"
)

// Invocation is an event to work on, as Lambda sent it.
type Invocation struct {
	ID       string
	Function string // its ARN, as it was invoked
	Deadline time.Time
	Event    []byte

	header http.Header
}

// Failure is an error as the Runtime API takes it.
type Failure struct {
	Type   string // "": the report has one
	Report []byte // JSON with errorMessage, errorType and a stack in the runtime's own form

	cause string // for X-Ray, as the runtime wrote it
}

// Report is what all reports of errors have.
type Report struct {
	Message string `json:"errorMessage"`
	Type    string `json:"errorType"`
}

// Text is what a person has to know of the error: the message alone may be no more than a name,
// as that of a KeyError in Python.
func (f Failure) Text() string {
	var said Report
	switch {
	case json.Unmarshal(f.Report, &said) != nil || said == (Report{}):
		return "the function failed: " + string(f.Report)
	case said.Type == "" || said.Message == "":
		return said.Type + said.Message
	}
	return said.Type + ": " + said.Message
}

// NewFailure makes a Failure of a type and a message.
func NewFailure(kind, message string) Failure {
	report, _ := json.Marshal(Report{message, kind}) //nolint:errchkjson // two texts have a JSON form
	return Failure{Type: kind, Report: report}
}

// WithMessage returns the failure with another message, and all else that the runtime reported.
func (f Failure) WithMessage(message string) Failure {
	var report map[string]json.RawMessage
	if json.Unmarshal(f.Report, &report) != nil || report == nil {
		other := NewFailure(f.Type, message)
		other.cause = f.cause
		return other
	}
	report["errorMessage"], _ = json.Marshal(message) //nolint:errchkjson // a text has a JSON form
	if said, err := json.Marshal(report); err == nil {
		f.Report = said
	}
	return f
}

// Client speaks with Lambda. Its methods are for one goroutine at a time, but for what the
// [Server] passes on.
type Client struct {
	address   string
	transport *http.Transport
}

// NewClient returns the client for the address in AWS_LAMBDA_RUNTIME_API.
func NewClient(address string) *Client {
	// Nothing here has a timeout: an event may take as long as the environment is idle or
	// frozen, and Lambda ends the process when an answer is late.
	return &Client{address: address, transport: &http.Transport{DisableCompression: true}}
}

// Next waits for an event. Lambda takes the call for the end of the init or of the
// invocation before.
func (c *Client) Next(ctx context.Context) (*Invocation, error) {
	res, body, err := c.send(ctx, http.MethodGet, "invocation/next", nil, http.Header{})
	if err != nil {
		return nil, err
	}
	ms, err := strconv.ParseInt(res.Header.Get(deadline), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("runtime API: an event with the deadline %q, expected milliseconds", res.Header.Get(deadline))
	}
	return &Invocation{
		ID: res.Header.Get(requestID), Function: res.Header.Get(functionARN), Deadline: time.UnixMilli(ms), Event: body, header: res.Header,
	}, nil
}

// Answer ends an invocation with a response. The default content type is JSON.
func (c *Client) Answer(ctx context.Context, inv *Invocation, a Answer) error {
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

// FailInit tells that the process cannot work, before it has asked for an event.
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
	if req.Header = header; body != nil && header.Get(contentType) == "" {
		header.Set(contentType, asJSON)
	}
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, nil, fmt.Errorf("runtime API: %s: %w", path, err)
	}
	defer res.Body.Close()
	said, err := read(res.Body, res.ContentLength)
	if err != nil {
		return nil, nil, fmt.Errorf("runtime API: %s: %w", path, err)
	}
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusAccepted {
		return nil, nil, fmt.Errorf("runtime API: %s: Lambda answers %s: %s", path, res.Status, strings.TrimSpace(string(said)))
	}
	return res, said, nil
}

// read reads a body of which the length may be known; -1: it is not.
func read(body io.Reader, length int64) ([]byte, error) {
	if length < 0 {
		return io.ReadAll(body)
	}
	all := make([]byte, length)
	_, err := io.ReadFull(body, all)
	return all, err
}

// passthrough passes requests on to Lambda as they are.
func (c *Client) passthrough() http.Handler {
	return &httputil.ReverseProxy{Transport: c.transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: c.address})
		r.Out.Trailer = r.In.Trailer // a stream's error arrives after the request was cloned
	}}
}
