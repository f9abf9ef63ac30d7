package dynamotest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
)

const (
	// maxBody is DynamoDB's request size limit, 16 MB.
	maxBody      = 16 << 20
	targetPrefix = "DynamoDB_20120810."
)

// Do implements aws.HTTPClient without sockets. It ignores the request's host, path and
// signature. It returns an error if a fault drops the connection, or if the context is
// canceled before the request or during an injected delay.
func (db *DB) Do(req *http.Request) (*http.Response, error) {
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	a, err := db.handle(req)
	if err != nil {
		return nil, err
	}
	header := make(http.Header, 6)
	header.Set("Date", time.Now().UTC().Format(http.TimeFormat)) // http.Server would add this header
	a.setHeaders(header)
	return &http.Response{
		Status:        strconv.Itoa(a.status) + " " + http.StatusText(a.status),
		StatusCode:    a.status,
		Proto:         "HTTP/1.1",
		ProtoMajor:    1,
		ProtoMinor:    1,
		Header:        header,
		Body:          io.NopCloser(bytes.NewReader(a.body)),
		ContentLength: int64(len(a.body)),
		Request:       req,
	}, nil
}

// ServeHTTP implements [http.Handler]. Faults that drop the connection close the client's
// socket.
func (db *DB) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a, err := db.handle(r)
	if err != nil {
		closeConnection(w)
		return
	}
	a.setHeaders(w.Header())
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // fails only if the client disconnected
}

// closeConnection closes the connection without responding.
func closeConnection(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // HTTP/2 cannot be hijacked, so abort the stream
	}
	_ = conn.Close()
}

// handle reads a request and serves it.
func (db *DB) handle(r *http.Request) (response, error) {
	if r.Body != nil {
		defer func() { _ = r.Body.Close() }()
	}
	body, err := readBody(r)
	if err != nil {
		return response{}, fmt.Errorf("dynamotest: read request: %w", err)
	}
	if len(body) > maxBody {
		e := newError(codeSerialization, "Request is larger than 16 MB")
		e.status = http.StatusRequestEntityTooLarge
		return failed(e), nil
	}
	operation, ok := strings.CutPrefix(r.Header.Get("X-Amz-Target"), targetPrefix)
	if !ok || r.Method != http.MethodPost {
		return failed(newError(codeUnknown, "")), nil
	}
	return db.serve(r.Context(), operation, body)
}

// readBody reads up to maxBody+1 bytes, so that the caller can detect an oversized body.
func readBody(r *http.Request) ([]byte, error) {
	if r.Body == nil {
		return nil, nil
	}
	var body bytes.Buffer
	if r.ContentLength > 0 {
		body.Grow(int(min(r.ContentLength, maxBody)) + bytes.MinRead)
	}
	_, err := body.ReadFrom(io.LimitReader(r.Body, maxBody+1))
	return body.Bytes(), err
}

// setHeaders sets the response headers, including the checksum that the SDK verifies.
func (a response) setHeaders(h http.Header) {
	h.Set("Content-Type", "application/x-amz-json-1.0")
	h.Set("Content-Length", strconv.Itoa(len(a.body)))
	h.Set("X-Amz-Crc32", strconv.FormatUint(uint64(crc32.ChecksumIEEE(a.body)), 10))
	h.Set("X-Amzn-Requestid", requestID())
}

// requestID returns a random ID that resembles a DynamoDB request ID.
func requestID() string { return rand.Text() + rand.Text() }

// errConnectionLost is returned to the client when a fault drops the connection.
var errConnectionLost = fmt.Errorf("dynamotest: connection lost: %w", io.ErrUnexpectedEOF)

// response is an HTTP status and body.
type response struct {
	status int
	body   []byte
}

// serve logs a request, applies any fault and runs the operation. It returns an error if the
// connection is dropped or ctx is canceled.
func (db *DB) serve(ctx context.Context, operation string, body []byte) (response, error) {
	c, decodeErr := db.decode(operation, body)
	seen := FaultRequest{Operation: operation, Body: body}
	if decodeErr == nil {
		seen.Table = c.tableName()
	}
	f := db.faults.take(seen)
	entry := db.log.add(Request{At: time.Now(), Operation: operation, Table: seen.Table, Fault: f.Kind})
	run := func() response {
		if decodeErr != nil {
			db.log.finish(entry, codeOf(decodeErr), false)
			return failed(decodeErr)
		}
		return db.run(c, entry)
	}

	if b, ok := c.(batchCall); ok && f.Kind == FaultThrottle && f.Code == "" && b.size() > 1 {
		b.throttle()
		return run(), nil
	}
	if e := f.response(c); e != nil {
		db.log.finish(entry, e.code, false)
		return failed(e), nil
	}
	switch f.Kind {
	case FaultBlackHole:
		<-ctx.Done()
		return response{}, context.Cause(ctx)
	case FaultLate:
		time.AfterFunc(f.Wait, func() { run() })
		return response{}, errConnectionLost
	case FaultDelay:
		if err := sleep(ctx, f.Wait); err != nil {
			return response{}, err
		}
		return run(), nil
	case FaultDelayAnswer:
		a := run()
		return a, sleep(ctx, f.Wait)
	case FaultDropAnswer:
		run()
		return response{}, errors.Join(errConnectionLost, sleep(ctx, f.Wait))
	default:
		return run(), nil
	}
}

// sleep waits for d. If ctx is canceled first, sleep returns the cause.
func sleep(ctx context.Context, d time.Duration) error {
	if wait.For(ctx, d) {
		return nil
	}
	return context.Cause(ctx)
}

// run applies a decoded request and logs its outcome.
func (db *DB) run(c call, entry *Request) response {
	var out any
	err := db.mutate(func() (err error) {
		out, err = c.run(db)
		return err
	})
	if err != nil {
		db.log.finish(entry, codeOf(err), false)
		return failed(err)
	}
	_, writes := c.(writeCall)
	if r, ok := out.(interface{ repeats() bool }); ok && r.repeats() {
		writes = false
	}
	db.log.finish(entry, "", writes)
	body, err := json.Marshal(out)
	if err != nil {
		return failed(err)
	}
	return response{status: http.StatusOK, body: body}
}

// asServiceError returns err as a serviceError. Any other error type indicates a bug in this
// package and becomes an InternalServerError.
func asServiceError(err error) *serviceError {
	if e, ok := errors.AsType[*serviceError](err); ok {
		return e
	}
	e := newError(codeInternal, "%s", err.Error())
	e.status = http.StatusInternalServerError
	return e
}

func codeOf(err error) string { return asServiceError(err).code }

func failed(err error) response {
	e := asServiceError(err)
	return response{status: e.status, body: e.body()}
}
