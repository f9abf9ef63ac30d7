package lambda

import (
	"sync"
	"time"
)

// EventKind says what an Event tells.
type EventKind string

// What an observer is told.
const (
	EventStarting   EventKind = "environment_starting"
	EventInitDone   EventKind = "init_done"
	EventInitFailed EventKind = "init_failed" // Reason: the error
	EventInvocation EventKind = "invocation_started"
	EventEnded      EventKind = "invocation_ended" // Result
	EventFrozen     EventKind = "frozen"           // Reason: between invocations, by hand
	EventThawed     EventKind = "thawed"           // Reason: the same
	EventKilled     EventKind = "killed"           // Reason: timeout, by hand, ...
	EventLeft       EventKind = "left_running"     // the invocation has timed out, and its handler goes on
	EventExited     EventKind = "exited"           // Reason: the exit status
	EventLog        EventKind = "log"              // Line
	EventAwaits     EventKind = "awaits_debugger"  // the invocation comes when one is attached
	EventHeld       EventKind = "held"             // a debugger has stopped the process; Reason: a fault
	EventLetGo      EventKind = "let_go"           // it runs again; Reason: a fault
	EventThrottled  EventKind = "throttled"        // an asynchronous event waits for an environment
	EventRetry      EventKind = "retry_scheduled"  // Delay; Reason: the error
	EventDeadLetter EventKind = "dead_lettered"    // DeadLetter
)

// Why a process was frozen, thawed or killed.
const (
	ReasonBetween     = "between invocations"
	ReasonByHand      = "by hand"
	ReasonTimeout     = "timeout"
	ReasonInitTimeout = "init timeout"
	ReasonInitError   = "init error"
	ReasonClosed      = "service closed"
	ReasonRenewed     = "the program is another one now"
)

// Event is one observation. Fields that do not belong to the kind are zero.
// Its slices and pointers are shared: do not change what they point to.
type Event struct {
	// Seq counts the events of a Service from 1, in the order of delivery.
	Seq  int64     `json:"seq"`
	Time time.Time `json:"time"`
	Kind EventKind `json:"kind"`

	Function    string `json:"function"`
	Environment string `json:"environment,omitempty"`
	// PID is 0 until the process has started.
	PID       int    `json:"pid,omitempty"`
	RequestID string `json:"request_id,omitempty"`
	// Attempt counts the deliveries of an asynchronous event from 1; it is 1
	// for a synchronous one.
	Attempt int `json:"attempt,omitempty"`
	// Payload is what the function was given (EventInvocation, EventThrottled).
	Payload []byte  `json:"payload,omitempty"`
	Result  *Result `json:"result,omitempty"`
	Reason  string  `json:"reason,omitempty"`
	// Line is one line of the process's standard output or error without its
	// end, cut at 64 KiB. Its RequestID is that of the invocation that runs or
	// ran last when the line is read; of several at once the one that the line
	// names as requestId, and "" if it names none.
	Line      string `json:"line,omitempty"`
	Truncated bool   `json:"truncated,omitempty"`
	// Delay is the scaled wait before the next attempt.
	Delay      time.Duration `json:"delay,omitempty"`
	DeadLetter *DeadLetter   `json:"dead_letter,omitempty"`
}

// maxQueuedEvents is where log lines begin to wait for the observer, so that
// a noisy function is slowed and does not fill the memory.
const maxQueuedEvents = 4096

// eventQueue hands events to the observer in order without making the
// service's own steps wait for it.
type eventQueue struct {
	observer func(Event) // nil: nobody

	mu      sync.Mutex
	changed sync.Cond
	queue   []func() // the calls of the observer; nil ends run
	seq     int64    // of the last event put
}

func newEventQueue(observer func(Event)) *eventQueue {
	q := &eventQueue{observer: observer}
	q.changed.L = &q.mu
	return q
}

// putLine is put for log lines: it waits while the observer lags.
func (q *eventQueue) putLine(event Event) {
	q.mu.Lock()
	for len(q.queue) >= maxQueuedEvents {
		q.changed.Wait()
	}
	q.mu.Unlock()
	q.put(event)
}

// put appends an event and stamps it; it never waits for the observer.
func (q *eventQueue) put(event Event) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.seq++
	event.Seq, event.Time = q.seq, time.Now()
	if q.observer != nil {
		q.queue = append(q.queue, func() { q.observer(event) })
		q.changed.Broadcast()
	}
}

// then has next called when the observer has seen everything put before.
func (q *eventQueue) then(next func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.queue = append(q.queue, next)
	q.changed.Broadcast()
}

// run delivers until it comes to nil.
func (q *eventQueue) run() {
	for {
		q.mu.Lock()
		for len(q.queue) == 0 {
			q.changed.Wait()
		}
		batch := q.queue
		q.queue = nil
		q.changed.Broadcast()
		q.mu.Unlock()
		for _, next := range batch {
			if next == nil {
				return
			}
			next()
		}
	}
}
