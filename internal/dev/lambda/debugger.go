package lambda

import "time"

const (
	// pollInterval is how often a busy process is checked for a debugger.
	pollInterval = 100 * time.Millisecond
	// attachedPollInterval replaces pollInterval after a debugger attaches.
	attachedPollInterval = 10 * time.Millisecond
	// minRun is how long a process must run before its debugger pause counts as ended. This
	// makes a series of single steps one pause, so that a lease cannot expire between steps.
	minRun = 100 * time.Millisecond
)

// checkDebugger updates a busy process's debugger state and returns the time until the next
// check.
func (s *Service) checkDebugger(e *environment, process *process) time.Duration {
	if e.config.PauseFile == "" {
		return time.Hour
	}

	attached, stopped := process.debugged()

	s.mu.Lock()
	defer s.mu.Unlock()
	if e.current() == nil || e.killed != "" {
		s.endPause(e)
		return time.Hour // the next invocation wakes the supervisor
	}

	now := time.Now()
	if attached != e.debugged || stopped {
		e.debugged = attached
		e.runsSince = now
	}

	switch runs := now.Sub(e.runsSince) >= minRun; {
	case stopped && !e.frozen: // a manually frozen process must still time out
		s.beginPause(e, now)
	case runs && e.initialized && e.delivered == 0: // the first invocation is waiting for a debugger
		if attached {
			s.dispatch(e)
		}
	case runs:
		s.endPause(e)
	}

	if attached || e.paused {
		return attachedPollInterval
	}
	return pollInterval
}

// beginPause records the start of a debugger pause. Paused time does not count toward the
// function's timeouts. s.mu must be held.
func (s *Service) beginPause(e *environment, now time.Time) {
	if e.paused {
		return
	}
	e.paused = true
	if pauses := &e.fn.pauses; pauses.Since.IsZero() {
		pauses.Since = now
	}
	s.writePauses(e, EventDebuggerPaused)
}

// endPause resumes the function's clock, unless a debugger has paused another of its processes.
// s.mu must be held.
func (s *Service) endPause(e *environment) {
	if !e.paused {
		return
	}
	e.paused = false
	if pauses := &e.fn.pauses; !e.fn.paused() {
		pauses.Past = pauses.Total(time.Now())
		pauses.Since = time.Time{}
	}
	s.writePauses(e, EventDebuggerResumed)
}

// writePauses saves the debugger pauses to Function.PauseFile and emits an event. The function
// reads that file to exclude the paused time from its lease.
func (s *Service) writePauses(e *environment, kind EventKind) {
	reason := ""
	if err := e.fn.pauses.Write(e.fn.PauseFile); err != nil {
		reason = "(cannot write the pause file, so the lease can still expire: " + err.Error() + ")"
	}
	s.emit(e, nil, Event{Kind: kind, Reason: reason})
}

// paused reports whether a debugger has paused any of the function's processes.
func (fn *function) paused() bool {
	for _, e := range fn.environments {
		if e.paused {
			return true
		}
	}
	return false
}

// PausedInDebugger reports whether a debugger has paused any of a function's processes. It returns false
// for an unknown function.
func (s *Service) PausedInDebugger(function string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, known := s.functions[function]
	return known && fn.paused()
}

// awaitsDebugger reports whether invocations must wait for a debugger to attach.
func (e *environment) awaitsDebugger() bool {
	return e.config.AwaitDebugger && e.delivered == 0 && !e.debugged
}
