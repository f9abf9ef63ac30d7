package singleton

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// This file enforces the pauses and stop requests that package control writes to the lock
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
	a := attrs{slog.String("id", wire.Truncate(p.ID, maxID))}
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

// pausedError rejects a run of a paused job.
type pausedError struct{ pause wire.Pause }

func (e *pausedError) Error() string {
	return fmt.Sprintf("singleton: the job is paused by %q (%.64q): %q", e.pause.By, e.pause.ID, e.pause.Why)
}

// requireNotPaused makes a write fail if the job is paused or the pause attribute is
// malformed. The pause's expiry is compared with the local clock. Clock skew is harmless here,
// because it only makes the job resume early or late.
func requireNotPaused(add *lockkit.Addition, now time.Time) {
	addCondition(add, "attribute_not_exists(#paused) OR #paused.#until <= :now")
	add.Names["#paused"], add.Names["#until"] = lockkit.AttrPaused, wire.KeyUntil
	add.Values[":now"] = attribute.Number(now.UnixMilli())
}

// requireNotStopped makes a write fail if the holder of the token was asked to stop.
func requireNotStopped(add *lockkit.Addition, token int64) {
	addCondition(add, "attribute_not_exists(#stop.#token) OR #stop.#token <> :token")
	add.Names["#stop"], add.Names["#token"] = lockkit.AttrStop, wire.KeyToken
	add.Values[":token"] = attribute.Number(token)
}

// addCondition appends a condition to a write's condition with AND. It does not parenthesize a
// lone condition, because DynamoDB rejects redundant parentheses.
func addCondition(add *lockkit.Addition, condition string) {
	if add.Condition != "" {
		condition = "(" + add.Condition + ") AND (" + condition + ")"
	}
	add.Condition = condition
}

// checkPaused returns an error if item has an active or malformed pause. It mirrors the
// condition that requireNotPaused sends to DynamoDB.
func checkPaused(item lockkit.Item, now time.Time) error {
	pause, paused, err := wire.Paused(item[lockkit.AttrPaused], now)
	if err != nil {
		return fmt.Errorf("singleton: %w", err)
	}
	if paused {
		return &pausedError{pause: pause}
	}
	return nil
}

// noteStop cancels the handler's context if item has a stop request for this lease. It
// compares tokens, because a request stays on the item until the next acquire. It ignores
// requests once a Commit has started. Canceling would not undo the Commit, but would hide its
// result.
func (e *runExtension) noteStop(w lockkit.Write, item lockkit.Item) {
	stop, err := wire.ReadStop(item[lockkit.AttrStop])
	if err != nil || stop.Token != w.Token || e.stop != nil || e.transactions.committing() {
		return
	}
	e.stop = &Stop{By: stop.By, Tick: stop.Tick}
	if e.endWork != nil {
		e.endWork(fmt.Errorf("%w %s", ErrStopped, e.stop))
	}
}

// onStop registers endWork to be called once when a stop request arrives. If a request has
// already arrived, it calls endWork immediately.
func (e *runExtension) onStop(endWork func(cause error)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.endWork = endWork
	if e.stop != nil {
		endWork(fmt.Errorf("%w %s", ErrStopped, e.stop))
	}
}

// stoppedBy returns the run's stop request, or nil.
func (e *runExtension) stoppedBy() *Stop {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.stop
}
