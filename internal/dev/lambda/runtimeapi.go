package lambda

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/loopback"
	"github.com/solotick/solotick/internal/function/runtimeapi"
)

const (
	// maxResponse is Lambda's response size limit in bytes.
	maxResponse = MaxPayload + 100
	// drainLimit is how long a response waits for a slow observer to handle earlier log lines.
	drainLimit = 10 * time.Second
)

// runtimeAPI is the Runtime API of one environment.
type runtimeAPI struct {
	service *Service
	e       *environment
	logs    *logPipe
	server  *http.Server
	routes  http.ServeMux
	calls   sync.WaitGroup
}

func newRuntimeAPI(s *Service, e *environment) *runtimeAPI {
	a := &runtimeAPI{service: s, e: e}
	a.routes.HandleFunc("GET "+runtimeapi.Prefix+"invocation/next", a.next)
	a.routes.HandleFunc("POST "+runtimeapi.Prefix+"invocation/{id}/response", a.handleResponse)
	a.routes.HandleFunc("POST "+runtimeapi.Prefix+"invocation/{id}/error", a.handleResponse)
	a.routes.HandleFunc("POST "+runtimeapi.Prefix+"init/error", a.initError)
	a.server = &http.Server{
		Handler:           loopback.GuardAPI(a),
		ReadHeaderTimeout: time.Minute,
		ErrorLog:          slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}
	return a
}

// serve handles requests until close is called.
func (a *runtimeAPI) serve(listener net.Listener) {
	if err := a.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		_ = a.server.Close() // the process finds its connections closed and exits
	}
}

// close closes the connections and waits for their handlers.
func (a *runtimeAPI) close() {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	if a.server.Shutdown(ctx) != nil {
		_ = a.server.Close()
	}
	a.calls.Wait()
}

// ServeHTTP handles a Runtime API request. It rejects requests after the environment has shut
// down.
func (a *runtimeAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.service.mu.Lock()
	select {
	case <-a.e.gone:
		a.service.mu.Unlock()
		runtimeapi.Reply(w, invalidState("the environment has ended"))
		return
	default:
		a.calls.Add(1)
		defer a.calls.Done()
		a.service.mu.Unlock()
	}
	a.routes.ServeHTTP(w, r)
}

func invalidState(message string) *runtimeapi.Rejection {
	return runtimeapi.NewRejection(http.StatusForbidden, "InvalidStateTransition", message)
}

func invalidRequestID(format, id string) *runtimeapi.Rejection {
	return runtimeapi.NewRejection(http.StatusBadRequest, "InvalidRequestID", fmt.Sprintf(format, id))
}

// next blocks until an invocation is available and sends it.
func (a *runtimeAPI) next(w http.ResponseWriter, r *http.Request) {
	a.logs.drain(drainLimit)
	request, err := a.service.requestNext(a.e)
	if err != nil {
		runtimeapi.Reply(w, err)
		return
	}
	select {
	case inv, ok := <-request:
		if !ok {
			runtimeapi.Reply(w, invalidState("superseded by a newer request for the next invocation"))
			return
		}
		header := w.Header()
		header.Set("Content-Type", "application/json")
		header.Set("Lambda-Runtime-Aws-Request-Id", inv.id)
		header.Set("Lambda-Runtime-Deadline-Ms", strconv.FormatInt(inv.deadline.UnixMilli(), 10))
		header.Set("Lambda-Runtime-Invoked-Function-Arn", a.e.fn.arn)
		header.Set("Lambda-Runtime-Trace-Id", inv.traceID)
		_, _ = w.Write(inv.payload) // a failed write shows up later as a process exit or a timeout
	case <-r.Context().Done():
		a.service.withdraw(a.e, request)
	case <-a.e.gone:
	}
}

// handleResponse handles an invocation's response or error.
func (a *runtimeAPI) handleResponse(w http.ResponseWriter, r *http.Request) {
	id := r.PathValue("id")
	a.service.mu.Lock()
	_, rejection := a.e.pendingInvocation(id)
	a.service.mu.Unlock()
	if rejection != nil {
		runtimeapi.Reply(w, rejection) // reject before reading a large body
		return
	}
	if result, size, ok := readResult(w, r); ok {
		a.logs.drain(drainLimit)
		runtimeapi.Reply(w, a.service.acceptResult(a.e, id, result, size > maxResponse))
	}
}

// initError handles an init error report.
func (a *runtimeAPI) initError(w http.ResponseWriter, r *http.Request) {
	if result, _, ok := readResult(w, r); ok {
		a.logs.drain(drainLimit)
		runtimeapi.Reply(w, a.service.acceptInitError(a.e, result))
	}
}

// readResult returns a response and its size. It rejects a truncated body.
func readResult(w http.ResponseWriter, r *http.Request) (result Result, size int64, ok bool) {
	// Read at most one byte past the limit, because the body could be endless.
	r.Body = io.NopCloser(io.LimitReader(r.Body, maxResponse+1))
	r.ContentLength = min(r.ContentLength, maxResponse+1)
	response, rejection := runtimeapi.ReadResult(r, maxResponse)
	if rejection != nil {
		runtimeapi.Reply(w, rejection)
		return Result{}, 0, false
	}
	if response.Failure != nil {
		return reported(response.Failure), int64(len(response.Failure.Report)), true
	}
	return Result{Payload: response.Response}, response.Size, true
}

// The methods below perform state transitions under Service.mu. The HTTP handlers do any
// waiting.

// requestNext registers a request for the next invocation. The request signals that init or
// the previous invocation has finished.
//
// The returned channel delivers the invocation. If a process makes more concurrent requests
// than MaxConcurrency allows, the channel of the oldest request is closed.
func (s *Service) requestNext(e *environment) (chan *invocation, *runtimeapi.Rejection) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var running, returned []*invocation
	for _, inv := range e.invocations {
		switch {
		case inv.started.IsZero():
		case inv.finished:
			returned = append(returned, inv)
		default:
			running = append(running, inv)
		}
	}

	limit := e.config.MaxConcurrency
	switch {
	case len(running) >= limit:
		return nil, invalidState("invocation " + running[0].id + " has no response yet")
	case e.initFailed:
		return nil, invalidState("the init has failed")
	case e.killed != "":
		return nil, invalidState("the process was killed: " + e.killed)
	}

	if len(running)+len(e.requests) >= limit {
		close(e.requests[0])
		e.requests = e.requests[1:]
	}
	request := make(chan *invocation, 1)
	e.requests = append(e.requests, request)
	e.handlers = max(e.handlers, len(running)+len(e.requests))

	first := !e.initialized
	e.initialized = true
	if first {
		s.emit(e, nil, Event{Kind: EventInitDone})
		if inv := e.current(); e.secondInit && inv != nil {
			inv.initTime = e.initLimit - e.initEnds.Sub(e.fn.now())
		}
	}

	// Each handler either runs an invocation or waits for the next one. If invocations and
	// waiting requests together exceed the concurrency limit, the handlers of that many finished
	// invocations must have returned. Release those invocations.
	for _, inv := range returned[:max(0, len(running)+len(returned)+len(e.requests)-limit)] {
		s.release(e, inv)
	}

	switch {
	case len(e.invocations) == 0:
		s.suspend(e)
	case first && e.awaitsDebugger():
		s.emit(e, nil, Event{Kind: EventAwaitingDebugger})
	default:
		s.dispatch(e)
	}

	return request, nil
}

// withdraw removes a pending request for the next invocation after the process has closed the
// connection.
func (s *Service) withdraw(e *environment, request chan *invocation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.requests = slices.DeleteFunc(e.requests, func(other chan *invocation) bool { return other == request })
}

// pendingInvocation returns the invocation with this ID if it can still accept a response.
func (e *environment) pendingInvocation(id string) (*invocation, *runtimeapi.Rejection) {
	for _, inv := range e.invocations {
		switch {
		case inv.id != id || inv.started.IsZero():
		case inv.leftRunning:
			return nil, runtimeapi.NewRejection(http.StatusGone, "InvokeTimeout", fmt.Sprintf("invocation %q has timed out", id))
		case inv.finished:
			return nil, invalidRequestID("invocation %q has finished", id)
		default:
			return inv, nil
		}
	}
	return nil, invalidRequestID("invocation %q is not running in this environment", id)
}

// acceptResult sets the result of a running invocation.
func (s *Service) acceptResult(e *environment, id string, result Result, tooLarge bool) *runtimeapi.Rejection {
	s.mu.Lock()
	defer s.mu.Unlock()
	inv, err := e.pendingInvocation(id)
	if err != nil {
		return err
	}
	if tooLarge {
		message := fmt.Sprintf("Exceeded maximum allowed payload size (%d bytes).", maxResponse)
		result = failure(inv, ErrorResponseSize, message)
		err = runtimeapi.NewRejection(http.StatusRequestEntityTooLarge, "RequestEntityTooLarge", message)
	}
	s.finish(e, inv, result)
	if e.config.MaxConcurrency > 1 { // with one handler, the release waits until the process requests its next invocation
		s.release(e, inv)
	}
	return err
}

// acceptInitError fails the init with the error that the function reported. The process is
// killed if it does not exit within exitTime.
func (s *Service) acceptInitError(e *environment, result Result) *runtimeapi.Rejection {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.initialized || e.initFailed {
		return invalidState("init has already finished")
	}
	s.fail(e, func(*invocation) Result { return result })
	e.initFailed = true
	if end := e.fn.now().Add(exitTime); end.Before(e.initEnds) {
		e.initEnds = end
		wake(e.changed)
	}
	return nil
}
