package lambda

import (
	"fmt"
	"slices"
	"time"
)

// State is what an environment does.
type State string

// The states of an environment.
const (
	StateStarting State = "starting" // the process starts or is in its init phase
	StateBusy     State = "busy"     // it runs an invocation
	StateIdle     State = "idle"     // it waits for one, frozen unless it takes several at once
	StateFrozen   State = "frozen"   // it was frozen by hand
	StateEnding   State = "ending"   // it was killed or has exited, and is not yet gone
)

// Environment is a snapshot of one environment.
type Environment struct {
	ID       string `json:"id"` // the function's name and a number
	Function string `json:"function"`
	PID      int    `json:"pid"` // 0 until the process has started
	State    State  `json:"state"`
	// RequestID is that of the running invocation, of several the oldest; empty without one.
	RequestID   string    `json:"request_id,omitempty"`
	LogStream   string    `json:"log_stream"`
	Started     time.Time `json:"started"`
	Invocations int       `json:"invocations"` // handed over so far
}

// environment is one process and its place behind the Runtime API. Service.mu guards it
// from process on.
type environment struct {
	id         string
	fn         *function
	config     Function // as it was when the process was started
	logStream  string
	started    time.Time
	initLimit  time.Duration
	secondInit bool          // the init runs within the first invocation's timeout
	gone       chan struct{} // closed when the process has ended
	changed    chan struct{} // wakes the supervisor: there is a new deadline

	process     *process // nil until started
	initialised bool     // it has asked for an invocation
	initFailed  bool     // it has reported an error instead
	initEnds    time.Time
	invocations []*invocation      // what it was given, the oldest first; up to MaxConcurrency
	requests    []chan *invocation // unanswered requests for the next invocation, the oldest first
	handlers    int                // the most seen at one time, at work or asking
	debugged    bool               // a debugger is attached
	runsSince   time.Time          // as far as the debugger goes
	held        bool               // by the debugger
	suspended   bool               // SIGSTOP between invocations
	frozen      bool               // SIGSTOP by hand
	killed      string             // the reason, once it was killed
	exited      bool               // the process has ended by itself or was killed
	lastUsed    time.Time
	lastRequest string // for log lines
	handedOver  int    // invocations
}

func (e *environment) pid() int {
	if e.process == nil {
		return 0
	}
	return e.process.pid
}

func (e *environment) state() State {
	switch {
	case e.killed != "" || e.exited || e.initFailed:
		return StateEnding
	case e.frozen:
		return StateFrozen
	case !e.initialised:
		return StateStarting
	case len(e.invocations) > 0:
		return StateBusy
	default:
		return StateIdle
	}
}

// current is the oldest invocation that has not timed out, or nil.
func (e *environment) current() *invocation {
	for _, inv := range e.invocations {
		if !inv.leftRunning {
			return inv
		}
	}
	return nil
}

// hasRoom reports whether the environment takes the invocation. A process that takes
// several at once has room while one of its handlers waits, or is still to ask for the first
// time. A retry has the request id of the attempt before, whose handler may still run after
// its timeout, and whose answer would be taken for the retry's.
func (e *environment) hasRoom(inv *invocation) bool {
	most := e.config.MaxConcurrency
	if state := e.state(); state == StateEnding || state == StateFrozen || most > 1 && e.handlers == most && len(e.requests) == 0 {
		return false
	}
	return len(e.invocations) < most && !slices.ContainsFunc(e.invocations, func(other *invocation) bool { return other.id == inv.id })
}

// The methods below are steps of an environment's life. Service.mu is held;
// none of them blocks: a signal is sent, not waited for.

// emit tells the observer of an event in an environment, which belongs to the invocation;
// nil: to the current one.
func (s *Service) emit(e *environment, inv *invocation, event Event) {
	event.Function, event.Environment, event.PID = e.fn.Name, e.id, e.pid()
	if inv == nil {
		inv = e.current()
	}
	if inv != nil {
		event.RequestID, event.Attempt = inv.id, inv.attempt
	}
	s.events.put(event)
}

// assign gives the invocation to the environment with room for it that was used last, or
// to a new one.
func (s *Service) assign(fn *function, inv *invocation) error {
	var warm *environment
	for _, e := range fn.environments {
		switch outdated := e.started.Before(fn.updated); {
		case outdated && e.state() == StateIdle:
			s.kill(e, ReasonRenewed)
		case !outdated && e.hasRoom(inv) && (warm == nil || e.lastUsed.After(warm.lastUsed)):
			warm = e
		}
	}
	if warm == nil {
		if len(fn.environments) >= fn.MaxEnvironments {
			return fmt.Errorf("%w: all %d environments are taken; try again later or raise MaxEnvironments", ErrThrottled, fn.MaxEnvironments)
		}
		s.startEnvironment(fn, inv)
		return nil
	}
	warm.invocations = append(warm.invocations, inv)
	if warm.suspended {
		s.resume(warm, ReasonBetween)
	}
	s.dispatch(warm)
	return nil
}

func (s *Service) startEnvironment(fn *function, inv *invocation) {
	fn.numbered++
	now, limit := time.Now(), s.options.InitTimeout
	if inv.retriesInit {
		limit = fn.Timeout
	}
	e := &environment{
		id:          fmt.Sprintf("%s-%d", fn.Name, fn.numbered),
		fn:          fn,
		config:      fn.Function,
		logStream:   now.UTC().Format("2006/01/02") + "/[$LATEST]" + randomHex(16),
		started:     now,
		gone:        make(chan struct{}),
		changed:     make(chan struct{}, 1),
		invocations: []*invocation{inv},
		initEnds:    fn.now().Add(limit),
		initLimit:   limit,
		secondInit:  inv.retriesInit,
		lastRequest: inv.id,
	}
	fn.environments = append(fn.environments, e)
	s.emit(e, inv, Event{Kind: EventStarting})
	s.environments.Go(func() { s.supervise(e) })
}

// dispatch answers the process's requests with the invocations that wait for one.
func (s *Service) dispatch(e *environment) {
	if e.awaitsDebugger() {
		return
	}
	for _, inv := range e.invocations {
		switch {
		case !inv.started.IsZero():
		case len(e.requests) > 0:
			s.handOver(e, inv)
		case e.initialised && inv.ends.IsZero() && !e.config.IgnoreTimeout: // the request broke off or is still to come: it has the timeout for that
			inv.ends = e.fn.now().Add(e.config.Timeout)
			wake(e.changed)
		}
	}
}

// handOver answers the oldest request with the invocation.
func (s *Service) handOver(e *environment, inv *invocation) {
	inv.started = time.Now()
	left := e.config.Timeout - inv.initTime
	inv.deadline = inv.started.Add(left)
	if inv.ends = e.fn.now().Add(left); e.config.IgnoreTimeout {
		inv.ends = time.Time{}
	}
	e.lastRequest = inv.id
	e.handedOver++
	wake(e.changed)
	s.emit(e, inv, Event{Kind: EventInvocation, Payload: inv.payload})
	e.requests[0] <- inv
	e.requests = e.requests[1:]
}

// finish fixes the invocation's result; only the first one counts.
func (s *Service) finish(e *environment, inv *invocation, result Result) {
	if inv.answered {
		return
	}
	inv.answered = true
	result.RequestID, result.Environment, result.Log = inv.id, e.id, inv.log
	if !inv.started.IsZero() {
		result.Duration = time.Since(inv.started)
	}
	inv.result = result
	s.emit(e, inv, Event{Kind: EventEnded, Result: &result})
}

// fail finishes all invocations that have no result yet.
func (s *Service) fail(e *environment, errorOf func(*invocation) Result) {
	for i, inv := range e.invocations {
		if inv.answered {
			continue
		}
		result := errorOf(inv)
		if i == 0 && !e.initialised {
			s.emit(e, inv, Event{Kind: EventInitFailed, Reason: result.FunctionError + ": " + result.ErrorMessage})
		}
		s.finish(e, inv, result)
	}
}

// release takes a finished invocation off the environment.
func (s *Service) release(e *environment, inv *invocation) {
	e.invocations = slices.DeleteFunc(e.invocations, func(other *invocation) bool { return other == inv })
	e.lastUsed = time.Now()
	if !inv.leftRunning {
		s.conclude(inv)
	}
	if e.fn.deleted && e.state() == StateIdle {
		s.kill(e, ReasonRenewed)
	}
}

// conclude tells the caller that the invocation is over, and has a failed event retried.
func (s *Service) conclude(inv *invocation) {
	if inv.event != nil {
		s.attempted(inv.event, inv.result)
	} else {
		s.less()
	}
	close(inv.done)
	s.wakeQueue()
}

// suspend is the freeze between invocations. Managed instances have none, and a debugger
// that is attached would not let go of a process that was stopped.
func (s *Service) suspend(e *environment) {
	if e.config.MaxConcurrency == 1 && e.state() != StateEnding && !e.suspended && !e.debugged && e.process.stop() == nil {
		e.suspended = true
		s.emit(e, nil, Event{Kind: EventFrozen, Reason: ReasonBetween})
	}
}

// resume undoes the freeze with that reason.
func (s *Service) resume(e *environment, reason string) {
	if reason == ReasonByHand {
		e.frozen = false
	} else {
		e.suspended = false
	}
	if e.process != nil && !e.suspended && !e.frozen && e.process.resume() == nil {
		s.emit(e, nil, Event{Kind: EventThawed, Reason: reason})
	}
}

// kill ends the process without any clean-up; its supervisor does the rest.
func (s *Service) kill(e *environment, reason string) {
	if e.killed != "" {
		return
	}
	e.killed = reason
	s.emit(e, nil, Event{Kind: EventKilled, Reason: reason})
	if e.process != nil {
		e.process.kill()
	}
}

// Environments lists a function's environments in the order of their start.
// It is empty for an unknown function.
func (s *Service) Environments(function string) []Environment {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, known := s.functions[function]
	if !known {
		return nil
	}
	list := make([]Environment, 0, len(fn.environments))
	for _, e := range fn.environments {
		snapshot := Environment{
			ID: e.id, Function: fn.Name, PID: e.pid(), State: e.state(),
			LogStream: e.logStream, Started: e.started, Invocations: e.handedOver,
		}
		if inv := e.current(); inv != nil {
			snapshot.RequestID = inv.id
		}
		list = append(list, snapshot)
	}
	return list
}

// Kill ends an environment's process with SIGKILL, whatever it does. A running
// invocation fails with Runtime.ExitError. It returns at once; a second call is
// ErrState or, when the process is gone, ErrUnknownEnvironment.
func (s *Service) Kill(id string) error {
	return s.fault("kill", id, func(e *environment) error {
		s.kill(e, ReasonByHand)
		return nil
	})
}

// Freeze stops an environment's process with SIGSTOP in the middle of its
// invocation or init. Its deadline goes on and may kill it; see
// Function.IgnoreTimeout. An idle environment is frozen anyway: ErrState.
func (s *Service) Freeze(id string) error {
	return s.fault("freeze", id, func(e *environment) error {
		if state := e.state(); state != StateBusy && state != StateStarting {
			return fmt.Errorf("%w: it is %s, expected it to run an invocation", ErrState, state)
		}
		if e.process == nil {
			return fmt.Errorf("%w: its process is about to start; try again", ErrState)
		}
		if err := e.process.stop(); err != nil {
			return err
		}
		e.frozen = true
		s.emit(e, nil, Event{Kind: EventFrozen, Reason: ReasonByHand})
		return nil
	})
}

// Thaw lets a process that Freeze stopped go on; without that it is ErrState.
func (s *Service) Thaw(id string) error {
	return s.fault("thaw", id, func(e *environment) error {
		if !e.frozen {
			return fmt.Errorf("%w: it is %s, expected it to be frozen by hand", ErrState, e.state())
		}
		s.resume(e, ReasonByHand)
		s.wakeQueue() // it may be idle by now
		return nil
	})
}

func (s *Service) fault(verb, id string, act func(*environment) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, fn := range s.functions {
		for _, e := range fn.environments {
			if e.id != id {
				continue
			}
			if e.state() == StateEnding {
				return fmt.Errorf("lambda: %s environment %q: %w: it is ending already", verb, id, ErrState)
			}
			if err := act(e); err != nil {
				return fmt.Errorf("lambda: %s environment %q: %w", verb, id, err)
			}
			return nil
		}
	}
	return fmt.Errorf("lambda: %s environment %q: %w; Environments lists those that are there", verb, id, ErrUnknownEnvironment)
}
