package endpoint

import (
	"encoding/json"
	"slices"
	"sync"
	"time"
)

// Network is how far away the tables seem to the functions, and how large. The zero value
// is a table next door with little in it.
type Network struct {
	// Slow is what a request to a job's own tables takes on its way. Those for a lock
	// alone are as fast as ever, or nothing could be seen for all the leases that are lost.
	Slow time.Duration
	// Page is how many items an answer to Query or Scan has at most, as that of a large
	// table has its megabyte at most; 0: as many as the function asks for.
	Page int
}

// delay is what a request takes to arrive.
func (n Network) delay(c Call) time.Duration {
	if c.OnLock && len(c.Writes) == 0 {
		return 0
	}
	return n.Slow
}

// page bounds the answer to a request.
func (n Network) page(c Call, body []byte) []byte {
	if n.Page == 0 || c.Operation != "Query" && c.Operation != "Scan" {
		return body
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil || fields == nil {
		return body // DynamoDB says so
	}
	var limit int
	if json.Unmarshal(fields["Limit"], &limit) == nil && limit != 0 && limit <= n.Page {
		return body
	}
	fields["Limit"], _ = json.Marshal(n.Page) // a number can be written
	changed, err := json.Marshal(fields)
	if err != nil {
		return body
	}
	return changed
}

// Hold keeps requests back on their way to the table, as a slow network would:
// those of the first sender. All others pass.
type Hold struct {
	Arrived  chan struct{} // closed when the first is here
	Answered chan struct{} // closed when the table has answered the first
	Release  func()        // lets them go on; may be called again

	matches func(Call) bool
	gone    chan struct{} // closed by Release
	sender  string        // guarded by the endpoint's mu
}

// Hold begins to keep back the requests that match. matches is called with the
// endpoint locked, and must return at once.
func (e *Endpoint) Hold(matches func(Call) bool) *Hold {
	h := &Hold{matches: matches, Arrived: make(chan struct{}), Answered: make(chan struct{}), gone: make(chan struct{})}
	h.Release = sync.OnceFunc(func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.holds = slices.DeleteFunc(e.holds, func(other *Hold) bool { return other == h })
		close(h.gone)
	})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.holds = append(e.holds, h)
	return h
}

// waitForHold waits while a request is to be kept back, and returns what it has to tell
// about the answer, or nil. The request goes on also if its sender has given it up
// meanwhile: what is on its way arrives.
func (e *Endpoint) waitForHold(c Call) (answered func()) {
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
	<-h.gone
	if !first {
		return func() {}
	}
	return func() { close(h.Answered) }
}
