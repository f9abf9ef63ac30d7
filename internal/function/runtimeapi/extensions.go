package runtimeapi

import (
	"context"
	"maps"
	"net/http"
	"sync"
)

const (
	extensionName = "Lambda-Extension-Name"
	extensionID   = "Lambda-Extension-Identifier"
	registerPath  = "/2020-01-01/extension/register"
	eventPath     = "/2020-01-01/extension/event/next"
)

// extensions lets internal extensions, which run inside the runtime, outlive a restart of the
// runtime. Lambda accepts registrations and subscriptions only during initialization, and ends an
// invocation only after every extension has asked for its next event.
//
// Replacing the whole environment is not an option: Lambda would count the exit as a failure of
// the invocation, and could retry a run that was stopped on purpose.
type extensions struct {
	mu       sync.Mutex
	accepted map[setup]response    // what Lambda accepted during initialization
	repeat   map[setup]response    // what the current runtime has yet to repeat
	byID     map[string]*extension // registered extensions
}

// setup identifies an extension's registration, or its subscription to logs or telemetry.
type setup struct{ path, name, id string }

type extension struct {
	polling bool          // a request for the next event is in flight
	event   chan response // holds the event until the current runtime asks for it
}

// response is a complete response from Lambda.
type response struct {
	status int
	header http.Header
	body   []byte
}

func (r response) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), r.header)
	w.WriteHeader(r.status)
	_, _ = w.Write(r.body) // a write fails if the runtime exited, which the wrapper detects itself
}

// RuntimeEnded prepares for another runtime in the same environment. It asks for the next event on
// behalf of the old runtime's extensions. Call it before [Client.Next].
func (c *Client) RuntimeEnded() {
	x := &c.extensions
	x.mu.Lock()
	defer x.mu.Unlock()
	x.repeat = maps.Clone(x.accepted)
	for id, e := range x.byID {
		e.event = make(chan response, 1) // the old runtime's request may still wait on the old channel
		c.poll(id, e)
	}
}

// serveExtension handles a request of an internal extension. It reports false for other requests.
func (c *Client) serveExtension(w http.ResponseWriter, r *http.Request) bool {
	s := setup{path: r.URL.Path, name: r.Header.Get(extensionName), id: r.Header.Get(extensionID)}
	registers := r.Method == http.MethodPost && s.path == registerPath
	subscribes := r.Method == http.MethodPut && s.id != ""
	if registers || subscribes {
		c.setUp(s, r).write(w)
		return true
	}
	if r.Method != http.MethodGet || s.path != eventPath {
		return false
	}
	event, registered := c.nextEvent(s.id) //nolint:contextcheck // the poll outlives this request
	if registered {
		select {
		case res := <-event:
			res.write(w)
		case <-r.Context().Done():
		}
	}
	return registered
}

// setUp forwards a registration or subscription, or repeats Lambda's response to an earlier runtime.
func (c *Client) setUp(s setup, r *http.Request) response {
	x := &c.extensions
	if res, found := x.repeated(s); found {
		return res
	}
	req := r.Clone(r.Context())
	req.RequestURI = ""
	req.URL.Scheme = "http"
	req.URL.Host = c.address
	req.Host = ""
	res := c.relay(req)
	if res.status == http.StatusOK || res.status == http.StatusAccepted {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.accepted[s] = res
		if s.path == registerPath {
			x.byID[res.header.Get(extensionID)] = &extension{event: make(chan response, 1)}
		}
	}
	return res
}

func (x *extensions) repeated(s setup) (response, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	res, found := x.repeat[s]
	delete(x.repeat, s)
	return res, found
}

// nextEvent returns the channel that receives an extension's next event.
func (c *Client) nextEvent(id string) (_ <-chan response, registered bool) {
	x := &c.extensions
	x.mu.Lock()
	defer x.mu.Unlock()
	e, registered := x.byID[id]
	if !registered {
		return nil, false
	}
	c.poll(id, e)
	return e.event, true
}

// poll asks Lambda for an extension's next event, unless one is requested or undelivered. The
// request outlives the runtime, and ends at the latest with the environment. The caller must hold
// the mutex.
func (c *Client) poll(id string, e *extension) {
	if e.polling || len(e.event) > 0 {
		return
	}
	e.polling = true
	go func() {
		res := response{status: http.StatusBadGateway}
		if req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+c.address+eventPath, nil); err == nil {
			req.Header.Set(extensionID, id)
			res = c.relay(req)
		}
		c.extensions.mu.Lock()
		defer c.extensions.mu.Unlock()
		e.polling = false
		e.event <- res // the channel is empty during a poll
	}()
}

// relay sends a request to Lambda. Like a proxy, it turns a network error into status 502.
func (c *Client) relay(req *http.Request) response {
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return response{status: http.StatusBadGateway}
	}
	defer res.Body.Close()
	body, err := read(res.Body, res.ContentLength)
	if err != nil {
		return response{status: http.StatusBadGateway}
	}
	return response{status: res.StatusCode, header: res.Header, body: body}
}
