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

	"github.com/solotick/solotick/internal/deployed/wait"
)

const (
	// maxBody bounds a request; the service takes no more than 16 MB either.
	maxBody      = 16 << 20
	targetPrefix = "DynamoDB_20120810."
)

// Do answers one request without any socket, which makes the DB an
// aws.HTTPClient. It takes no notice of host, path or signature. It returns an
// error where an injected fault loses the connection, or when the request's
// context ends while a fault makes it wait.
func (db *DB) Do(req *http.Request) (*http.Response, error) {
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	a, err := db.handle(req)
	if err != nil {
		return nil, err
	}
	header := make(http.Header, 6)
	header.Set("Date", time.Now().UTC().Format(http.TimeFormat)) // a server of net/http sets its own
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

// ServeHTTP answers one request, which makes the DB an http.Handler. Where an
// injected fault loses the connection it closes the client's.
func (db *DB) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a, err := db.handle(r)
	if err != nil {
		closeConnection(w)
		return
	}
	a.setHeaders(w.Header())
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // the client is gone: nobody to tell
}

// closeConnection closes the connection without an answer.
func closeConnection(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // net/http's own way to break off where there is nothing to hijack (HTTP/2)
	}
	_ = conn.Close() // it is meant to break
}

// handle reads a request and serves it.
func (db *DB) handle(r *http.Request) (answer, error) {
	if r.Body != nil {
		defer func() { _ = r.Body.Close() }() // nothing of it is needed after this
	}
	body, err := readBody(r)
	if err != nil {
		return answer{}, fmt.Errorf("dynamotest: read request: %w", err)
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

// readBody reads at most one byte more than is allowed.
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

// setHeaders writes the headers of an answer. The SDK checks the checksum.
func (a answer) setHeaders(h http.Header) {
	h.Set("Content-Type", "application/x-amz-json-1.0")
	h.Set("Content-Length", strconv.Itoa(len(a.body)))
	h.Set("X-Amz-Crc32", strconv.FormatUint(uint64(crc32.ChecksumIEEE(a.body)), 10))
	h.Set("X-Amzn-Requestid", requestID())
}

// requestID makes an id as random as the service's; rand.Text never fails.
func requestID() string { return rand.Text() + rand.Text() }

// errConnectionLost is the client's error for an answer that never comes.
var errConnectionLost = fmt.Errorf("dynamotest: connection lost: %w", io.ErrUnexpectedEOF)

// answer is what goes back over the wire.
type answer struct {
	status int
	body   []byte
}

// serve takes one request through the log, the faults and the operation. An
// error means that there is no answer: the connection is lost or ctx ended.
func (db *DB) serve(ctx context.Context, operation string, body []byte) (answer, error) {
	c, decodeErr := decodeCall(operation, body)
	seen := FaultRequest{Operation: operation, Body: body}
	if decodeErr == nil {
		seen.Table = c.tableName()
	}
	f := db.faults.take(seen)
	entry := db.log.add(Request{At: time.Now(), Operation: operation, Table: seen.Table, Fault: f.Kind})
	run := func() answer {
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
	if e := f.answer(c); e != nil {
		db.log.finish(entry, e.code, false)
		return failed(e), nil
	}
	switch f.Kind {
	case FaultBlackHole:
		<-ctx.Done()
		return answer{}, context.Cause(ctx)
	case FaultLate:
		time.AfterFunc(f.Wait, func() { run() })
		return answer{}, errConnectionLost
	case FaultDelay:
		if err := sleep(ctx, f.Wait); err != nil {
			return answer{}, err
		}
		return run(), nil
	case FaultDelayAnswer:
		a := run()
		return a, sleep(ctx, f.Wait)
	case FaultDropAnswer:
		run()
		return answer{}, errors.Join(errConnectionLost, sleep(ctx, f.Wait))
	default:
		return run(), nil
	}
}

// sleep waits for d, or until ctx ends, whose cause it returns.
func sleep(ctx context.Context, d time.Duration) error {
	if wait.For(ctx, d) {
		return nil
	}
	return context.Cause(ctx)
}

// run applies a decoded request and notes its outcome.
func (db *DB) run(c call, entry *Request) answer {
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
	return answer{status: http.StatusOK, body: body}
}

// asServiceError makes sure that every failure has an answer; what is not an
// answer already is a defect of this package.
func asServiceError(err error) *serviceError {
	if e, ok := errors.AsType[*serviceError](err); ok {
		return e
	}
	e := newError(codeInternal, "%s", err.Error())
	e.status = http.StatusInternalServerError
	return e
}

func codeOf(err error) string { return asServiceError(err).code }

func failed(err error) answer {
	e := asServiceError(err)
	return answer{status: e.status, body: e.body()}
}
