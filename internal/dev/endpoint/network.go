package endpoint

import (
	"encoding/json"
	"slices"
	"sync"
	"time"
)

// Network simulates latency and pagination for functions. The zero value changes nothing.
type Network struct {
	// Slow delays requests to a job's data tables. Lock-only requests are not delayed, because
	// runs would keep losing their leases.
	Slow time.Duration
	// Page limits the items in a Query or Scan response, to simulate a large table. Zero means
	// no limit.
	Page int
}

// delay returns the simulated latency of a request.
func (n Network) delay(c Call) time.Duration {
	if c.OnLock && len(c.Writes) == 0 {
		return 0
	}
	return n.Slow
}

// page lowers a request's Limit to the page size.
func (n Network) page(c Call, body []byte) []byte {
	isUnpaged := c.Operation != "Query" && c.Operation != "Scan"
	if n.Page == 0 || isUnpaged {
		return body
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil || fields == nil {
		return body // DynamoDB reports the error
	}
	var limit int
	if json.Unmarshal(fields["Limit"], &limit) == nil && limit != 0 && limit <= n.Page {
		return body
	}
	fields["Limit"], _ = json.Marshal(n.Page) // an int always encodes
	changed, err := json.Marshal(fields)
	if err != nil {
		return body
	}
	return changed
}

// Hold delays matching requests until Release is called. It applies only to the first caller
// that sends a matching request.
type Hold struct {
	Arrived   chan struct{} // closed when the first request arrives
	Responded chan struct{} // closed when the table responds to the first request
	Release   func()        // forwards the held requests; idempotent

	matches  func(Call) bool
	released chan struct{} // closed by Release
	sender   string        // guarded by the endpoint's mu
}

// Hold starts delaying requests that match. The matches function runs under the endpoint's
// mutex and must not block.
func (e *Endpoint) Hold(matches func(Call) bool) *Hold {
	h := &Hold{matches: matches, Arrived: make(chan struct{}), Responded: make(chan struct{}), released: make(chan struct{})}
	h.Release = sync.OnceFunc(func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.holds = slices.DeleteFunc(e.holds, func(other *Hold) bool { return other == h })
		close(h.released)
	})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.holds = append(e.holds, h)
	return h
}

// waitForHold blocks a request that matches a [Hold] until the hold is released, even if the
// sender disconnects. If the returned function is not nil, call it after DynamoDB has
// responded.
func (e *Endpoint) waitForHold(c Call) (responded func()) {
	e.mu.Lock()
	i := slices.IndexFunc(e.holds, func(h *Hold) bool { return (h.sender == "" || h.sender == c.Caller) && h.matches(c) })
	if i < 0 {
		e.mu.Unlock()
		return nil
	}
	h := e.holds[i]
	first := h.sender == ""
	if first {
		h.sender = c.Caller
		close(h.Arrived)
	}
	e.mu.Unlock()
	<-h.released
	if !first {
		return func() {}
	}
	return func() { close(h.Responded) }
}
