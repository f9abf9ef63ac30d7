package operator

import (
	"context"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Lambda keeps no dead letter of an event whose sender waited for the answer. So who waited is the
// only one who knows that a run has died at work.

// WhyHeld returns what [Client.Why] answers about a run that was invoked and has ended, if it
// still holds the lock, as one does that was killed. Nil: it does not, or nobody can tell.
func (c *Client) WhyHeld(ctx context.Context, j manifest.Job, requestID string, typed func(args ...string) string) *why.Answer {
	state, err := c.Look(ctx, j.Spec.Name)
	if err != nil || requestID == "" || state.Run == nil || state.Run.RequestID != requestID {
		return nil
	}
	f := c.facts(j, typed)
	f.State, f.Now, f.Tick, f.Dead = state, c.Now(), state.Run.Tick, true
	if due, err := c.dueTimes(ctx, j, state); err == nil { // without it the answer says less
		f.NextTick, f.NextSince = due.next(f.Now), due.nextSince(j, state, f.Now)
	}
	answer := why.Decide(f)
	return &answer
}

// hasAnswered reports whether somebody had an answer from the run that holds the lock, which has
// ended then. It stands in the record of who asked for that run.
func (c *Client) hasAnswered(ctx context.Context, s control.State) bool {
	if c.history == nil || s.Run == nil || s.Run.RequestID == "" {
		return false
	}
	// It may have waited for the lock.
	near, _ := c.history.List(ctx, s.Job, history.Query{From: s.Run.Started.Add(-job.MaxTimeout), To: s.Run.Started.Add(slowStart)})
	for _, e := range near {
		if asked, is := e.Detail.(events.ControlChanged); is && asked.RequestID == s.Run.RequestID && asked.Outcome != "" {
			return true
		}
	}
	return false
}
