package singleton

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
)

// This file describes the pauses and stop requests that package control writes to the lock
// item. Other clients of the lock ignore them.

// ErrStopped is the [context.Cause] of the handler's context after a stop request. A run
// notices the request at its next heartbeat or Checkpoint, within a third of the lease. The
// run then rejects Commit and Checkpoint and does not complete its tick.
//
// A caller can also stop a run by canceling its context with a cause that matches ErrStopped.
// The outcome is then [Stopped] instead of [OutOfTime].
var ErrStopped = errors.New("singleton: the run was asked to stop")

// Pause describes the pause that prevented a run. A pause also applies to manual runs. It does
// not affect a run in progress.
type Pause struct {
	ID    string    `json:"id"`
	By    string    `json:"by,omitempty"`
	Why   string    `json:"why,omitempty"`
	At    time.Time `json:"at,omitzero"`
	Until time.Time `json:"until,omitzero"` // zero if the pause is indefinite
}

func (p *Pause) attr() slog.Attr {
	const maxID = 64 // bytes; other clients can write longer IDs
	a := attrs{slog.String("id", cut.Prefix(p.ID, maxID))}
	a.text("by", p.By)
	a.text("why", p.Why)
	a.time("at", p.At)
	a.time("until", p.Until)
	return slog.GroupAttrs("paused", a...)
}

// Stop identifies the sender of a stop request.
type Stop struct {
	By   string    `json:"by,omitempty"`  // the operator, if an operator sent it
	Tick time.Time `json:"tick,omitzero"` // the newer run's tick, if a run sent it
}

// String describes the sender.
func (s *Stop) String() string {
	if s.Tick.IsZero() {
		return fmt.Sprintf("by %q", s.By)
	}
	return "by the run of tick " + s.Tick.Format(time.RFC3339Nano)
}

func (s *Stop) attr() slog.Attr {
	var a attrs
	a.text("by", s.By)
	a.time("tick", s.Tick)
	return slog.GroupAttrs("stopped", a...)
}

// stopError is the cause with which a stop request cancels the handler's context.
type stopError struct{ Stop }

func (e *stopError) Error() string { return fmt.Sprintf("%v %s", ErrStopped, &e.Stop) }
func (e *stopError) Unwrap() error { return ErrStopped }
