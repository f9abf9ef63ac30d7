package lambda

import "time"

const (
	// pollInterval is how often a process at work is checked for a debugger.
	pollInterval = 100 * time.Millisecond
	// attachedPollInterval is the same once a debugger is attached.
	attachedPollInterval = 10 * time.Millisecond
	// minRun is how long a process that was held must run until it counts as released. Steps
	// from line to line are one standstill, in which no lease has to be renewed.
	minRun = 100 * time.Millisecond
)

// checkDebugger notes what a debugger does with a process that has an invocation, and
// returns the time until the next check.
func (s *Service) checkDebugger(e *environment, process *process) time.Duration {
	if e.config.Standstill == "" {
		return time.Hour
	}
	attached, stopped := process.debugged()
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.current() == nil || e.killed != "" {
		s.letGo(e)
		return time.Hour // the next invocation wakes its supervisor
	}
	now := time.Now()
	if attached != e.debugged || stopped {
		e.debugged, e.runsSince = attached, now
	}
	switch runs := now.Sub(e.runsSince) >= minRun; {
	case stopped && !e.frozen: // one that was frozen by hand is to run into its timeout
		s.hold(e, now)
	case runs && e.initialised && e.handedOver == 0: // its invocations await a debugger
		if attached {
			s.dispatch(e)
		}
	case runs:
		s.letGo(e)
	}
	if attached || e.held {
		return attachedPollInterval
	}
	return pollInterval
}

// hold has the function's time stand still; s.mu is held.
func (s *Service) hold(e *environment, now time.Time) {
	if e.held {
		return
	}
	e.held = true
	if still := &e.fn.standstill; still.Since.IsZero() {
		still.Since = now
	}
	s.writeStandstill(e, EventHeld)
}

// letGo ends what hold began, unless a debugger holds another process of the function too;
// s.mu is held.
func (s *Service) letGo(e *environment) {
	if !e.held {
		return
	}
	e.held = false
	if still := &e.fn.standstill; !e.fn.held() {
		still.Past, still.Since = still.Total(time.Now()), time.Time{}
	}
	s.writeStandstill(e, EventLetGo)
}

// writeStandstill writes the record where the function's processes read it. One that is held finds
// it there when it is let go.
func (s *Service) writeStandstill(e *environment, kind EventKind) {
	reason := ""
	if err := e.fn.standstill.Write(e.fn.Standstill); err != nil {
		reason = "its lease goes on: " + err.Error()
	}
	s.emit(e, nil, Event{Kind: kind, Reason: reason})
}

// held reports whether a debugger holds a process of the function.
func (fn *function) held() bool {
	for _, e := range fn.environments {
		if e.held {
			return true
		}
	}
	return false
}

// Held reports whether a debugger holds a process of a function, whose time stands still
// then. It is false for an unknown function.
func (s *Service) Held(function string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, known := s.functions[function]
	return known && fn.held()
}

// awaitsDebugger reports whether invocations are kept back until a debugger is attached.
func (e *environment) awaitsDebugger() bool {
	return e.config.AwaitDebugger && e.handedOver == 0 && !e.debugged
}
