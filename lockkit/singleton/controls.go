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

// Operators pause and stop a job by attributes of the lock's item; package
// control writes them. This is how a run obeys them.

// ErrStopped is the cause of the work's context when the run was asked to stop;
// see [context.Cause]. A caller that ends the context of a run with a cause that
// matches it stops the run as well: its outcome is then not [OutOfTime] but [Stopped].
var ErrStopped = errors.New("singleton: the run was asked to stop")

// Pause is the pause of a job that refused a run.
type Pause struct {
	ID    string    `json:"id"`
	By    string    `json:"by,omitempty"`
	Why   string    `json:"why,omitempty"`
	At    time.Time `json:"at,omitzero"`
	Until time.Time `json:"until,omitzero"` // zero: until somebody resumes the job
}

func (p *Pause) attr() slog.Attr {
	const maxID = 64 // bytes. One of ours is shorter; others may have written any
	a := attrs{slog.String("id", wire.Truncate(p.ID, maxID))}
	a.text("by", p.By)
	a.text("why", p.Why)
	a.time("at", p.At)
	a.time("until", p.Until)
	return slog.GroupAttrs("paused", a...)
}

// Stop says who asked a run to stop.
type Stop struct {
	By   string    `json:"by,omitempty"`  // the operator; "" when a newer run did
	Tick time.Time `json:"tick,omitzero"` // of the newer run
}

// String names who asked.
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

// pausedError refuses a run of a paused job.
type pausedError struct{ pause wire.Pause }

func (e *pausedError) Error() string {
	return fmt.Sprintf("singleton: the job is paused by %q (%.64q): %q", e.pause.By, e.pause.ID, e.pause.Why)
}

// requireNotPaused adds the condition to a write that the job is not paused. The
// time of a pause's end is compared with this process's wall clock, which decides
// only when runs begin again. What is no pause at all refuses too: the path
// leads nowhere then, and the comparison is false.
func requireNotPaused(add *lockkit.Addition, now time.Time) {
	addCondition(add, "attribute_not_exists(#paused) OR #paused.#until <= :now")
	add.Names["#paused"], add.Names["#until"] = lockkit.AttrPaused, wire.KeyUntil
	add.Values[":now"] = attribute.Number(now.UnixMilli())
}

// requireNotStopped makes a write fail if the holder of token was asked to stop.
func requireNotStopped(add *lockkit.Addition, token int64) {
	addCondition(add, "attribute_not_exists(#stop.#token) OR #stop.#token <> :token")
	add.Names["#stop"], add.Names["#token"] = lockkit.AttrStop, wire.KeyToken
	add.Values[":token"] = attribute.Number(token)
}

// addCondition joins a condition to a write with AND. DynamoDB rejects redundant parentheses.
func addCondition(add *lockkit.Addition, condition string) {
	if add.Condition != "" {
		condition = "(" + add.Condition + ") AND (" + condition + ")"
	}
	add.Condition = condition
}

// checkPaused is the judgement of an item by requireNotPaused's condition.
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

// noteStop notes a stop that is addressed to this lease, on an item that a write of
// the lease was shown, and ends the work's context. A stop outlives the run it was meant for until the next
// acquire removes it, so only the token tells whom it is for. Once a Commit is
// under way it changes nothing: ending the ctx could only cost its answer.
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

// onStop has endWork called once, with the cause, when the run is asked to stop, or
// has been already.
func (e *runExtension) onStop(endWork func(cause error)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.endWork = endWork
	if e.stop != nil {
		endWork(fmt.Errorf("%w %s", ErrStopped, e.stop))
	}
}

// stoppedBy returns who asked the run to stop, nil when nobody did.
func (e *runExtension) stoppedBy() *Stop {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.stop
}
