package operator

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// byHand runs a job's function, and leaves on record who did, when, why and what came of it.
// The first event is for whoever looks while the function works, and for a terminal that is
// gone before its end. Neither event keeps the function from running.
func (c *Client) byHand(ctx context.Context, j manifest.Job, tick events.Tick, by, reason string, run func() (Answer, error)) (Answer, error) {
	asked := events.ControlChanged{
		Header: events.Header{Job: j.Spec.Name, Tick: tick.Time, At: c.Now()}, Control: events.ControlRun, ControlID: rand.Text(), By: by, Why: reason, Forced: tick.Force,
	}
	var missing error
	var first sync.WaitGroup
	first.Go(func() { missing = c.record(ctx, asked) })
	out, err := run()
	first.Wait()
	if _, refused := errors.AsType[smithy.APIError](err); err == nil || refused { // else the function may go on
		missing = c.record(ctx, ended(asked, out, err))
	}
	if missing != nil {
		out.Warning = "the history does not say who ran it: " + missing.Error()
	}
	return out, err
}

// ended adds to the record of a run what its function answered, or why it did not.
func ended(asked events.ControlChanged, out Answer, err error) events.ControlChanged {
	asked.RequestID = out.RequestID
	ran := out.became()
	switch {
	case err != nil:
		asked.Outcome, asked.Error = noOutcome, err.Error()
	case ran.Outcome == "":
		asked.Outcome, asked.Error = noOutcome, "its function did not answer with the result of a run"
	default:
		asked.Outcome, asked.Error = ran.Outcome, ran.Error
	}
	if ran.Result != nil {
		asked.Token, asked.RequestID = ran.Result.Token, cmp.Or(ran.Result.RequestID, out.RequestID)
	}
	return asked
}

// operators knows who asked for runs by hand, from the records that it has seen.
type operators struct {
	*Client
	asked map[string]events.ControlChanged // by the id of the request
}

// see keeps what an entry of the history tells of that.
func (o operators) see(d events.Detail) {
	if asked, is := d.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.RequestID != "" {
		o.asked[asked.RequestID] = asked
	}
}

// entry is an entry of the history for people and programs. The two records of a run by hand, of
// who asked for it and of itself, may be far from each other, so each tells what matters of the
// other.
func (o operators) entry(ctx context.Context, e history.Entry) (Entry, error) {
	entry := Entry{Type: e.Detail.DetailType(), ID: e.EventID, Detail: e.Detail}
	o.see(e.Detail)
	if asked, is := e.Detail.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.Outcome == "" {
		whole, err := o.withOutcome(ctx, asked)
		entry.Detail = whole
		return entry, err
	}
	if !late(e.Detail) { // both are at the same place
		return entry, nil
	}
	asked, err := o.of(ctx, e.Detail)
	entry.By = asked.By
	return entry, err
}

// slowStart is how long a function may take to begin with what it was given.
const slowStart = time.Minute

// withOutcome adds to the record of a run whose end nobody waited for how it ended, if that is
// known.
func (o operators) withOutcome(ctx context.Context, asked events.ControlChanged) (events.ControlChanged, error) {
	at := history.Query{From: asked.Tick, To: asked.Tick}
	if asked.Tick.IsZero() { // it stands where it began
		at = history.Query{From: asked.At.Add(-slowStart), To: asked.At.Add(slowStart)}
	}
	runs, err := o.history.List(ctx, asked.Job, at)
	nearest := slowStart
	for _, e := range runs {
		run, is := e.Detail.(events.RunEnded)
		if !is || run.TickSource != events.KindManual || !run.Tick.Equal(asked.Tick) {
			continue
		}
		if apart := run.Began.Sub(asked.At).Abs(); apart < nearest {
			nearest = apart
			asked.RequestID, asked.Token, asked.Outcome, asked.Error = run.RequestID, run.Token, run.Outcome, run.Error
		}
	}
	return asked, err
}

// of returns the record of who asked for a run. It stands at the time when that was, and not at
// the run's due time. There is none of a run that nobody asked for by hand, nor of one that
// another program than solotick did.
func (o operators) of(ctx context.Context, run events.Detail) (found events.ControlChanged, err error) {
	began, source := beginOf(run)
	h := run.About()
	if source != events.KindManual || h.RequestID == "" { // such as a run of exec, whose holder has the name
		return found, nil
	}
	if asked, is := o.asked[h.RequestID]; is {
		return asked, nil
	}
	near, err := o.history.List(ctx, h.Job, history.Query{From: began.Add(-slowStart), To: began.Add(slowStart)})
	for _, e := range near {
		o.see(e.Detail)
		// Where nobody waited for the end, the record does not name the request.
		if asked, is := e.Detail.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.RequestID == "" && asked.Tick.Equal(h.Tick) {
			found = asked
		}
	}
	if asked, is := o.asked[h.RequestID]; is {
		found = asked
	}
	return found, err
}

// askedFor returns the record of who asked for the newest of the runs that somebody did by hand
// and that worked; nil without one.
func (c *Client) askedFor(ctx context.Context, runs ...events.Detail) (*events.ControlChanged, error) {
	for _, run := range runs {
		if run.About().Token == 0 {
			continue
		}
		asked, err := operators{c, map[string]events.ControlChanged{}}.of(ctx, run)
		if err != nil {
			return nil, err
		}
		if asked.By != "" {
			return &asked, nil
		}
	}
	return nil, nil //nolint:nilnil // as it says
}

// beginOf returns when a run began, and who asked for it.
func beginOf(run events.Detail) (time.Time, events.Kind) {
	switch d := run.(type) {
	case events.RunStarted:
		return d.Began, d.TickSource
	case events.RunEnded:
		return d.Began, d.TickSource
	default:
		return time.Time{}, ""
	}
}

// late reports whether a run began so long after its due time that the two are told apart.
func late(run events.Detail) bool {
	began, _ := beginOf(run)
	tick := run.About().Tick
	return !tick.IsZero() && began.Sub(tick) > time.Minute
}
