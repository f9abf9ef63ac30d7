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

// runManually calls run and records who requested it, why, and the outcome. It publishes one
// event at the start, so a record exists even if the CLI is killed, and one at the end. A
// failure to publish does not prevent the run.
func (c *Client) runManually(ctx context.Context, j manifest.Job, tick events.Tick, by, reason string, run func() (Answer, error)) (Answer, error) {
	asked := events.ControlChanged{
		Header: events.Header{Job: j.Spec.Name, Tick: tick.Time, At: c.Now()}, Control: events.ControlRun, ControlID: rand.Text(), By: by, Why: reason, Forced: tick.Force,
	}
	var missing error
	var first sync.WaitGroup
	first.Go(func() { missing = c.record(ctx, asked) })
	out, err := run()
	first.Wait()
	if _, refused := errors.AsType[smithy.APIError](err); err == nil || refused { // After any other error, the function may still be running.
		missing = c.record(ctx, ended(asked, out, err))
	}
	if missing != nil {
		out.Warning = "the request for this run is missing from the history: " + missing.Error()
	}
	return out, err
}

// ended adds the function's outcome or error to the run request.
func ended(asked events.ControlChanged, out Answer, err error) events.ControlChanged {
	asked.RequestID = out.RequestID
	ran := out.result()
	switch {
	case err != nil:
		asked.Outcome, asked.Error = noOutcome, err.Error()
	case ran.Outcome == "":
		asked.Outcome, asked.Error = noOutcome, "the function did not return a run result"
	default:
		asked.Outcome, asked.Error = ran.Outcome, ran.Error
	}
	if ran.Result != nil {
		asked.Token, asked.RequestID = ran.Result.Token, cmp.Or(ran.Result.RequestID, out.RequestID)
	}
	return asked
}

// operators caches manual run requests to look up who started a run.
type operators struct {
	*Client
	asked map[string]events.ControlChanged // keyed by Lambda request ID
}

// see caches d if it is a manual run request.
func (o operators) see(d events.Detail) {
	if asked, is := d.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.RequestID != "" {
		o.asked[asked.RequestID] = asked
	}
}

// entry converts a stored event for output. A manual run and its request can be far apart in
// the history, so entry adds the operator to the run and the outcome to the request.
func (o operators) entry(ctx context.Context, e history.Entry) (Entry, error) {
	entry := Entry{Type: e.Detail.DetailType(), ID: e.EventID, Detail: e.Detail}
	o.see(e.Detail)
	if asked, is := e.Detail.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.Outcome == "" {
		whole, err := o.withOutcome(ctx, asked)
		entry.Detail = whole
		return entry, err
	}
	if !late(e.Detail) { // The run is listed next to its request.
		return entry, nil
	}
	asked, err := o.of(ctx, e.Detail)
	entry.By = asked.By
	return entry, err
}

// slowStart is the longest expected delay between a request and the start of its run.
const slowStart = time.Minute

// withOutcome looks up the outcome of a request whose caller did not wait for the response.
func (o operators) withOutcome(ctx context.Context, asked events.ControlChanged) (events.ControlChanged, error) {
	at := history.Query{From: asked.Tick, To: asked.Tick}
	if asked.Tick.IsZero() { // A run without a tick is stored under its start time.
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

// of returns the request that started a manual run. Requests are stored under their own time,
// not under the tick. The result is zero unless the solotick CLI requested the run.
func (o operators) of(ctx context.Context, run events.Detail) (found events.ControlChanged, err error) {
	began, source := beginOf(run)
	h := run.About()
	if source != events.KindManual || h.RequestID == "" { // For exec, the holder label names the operator.
		return found, nil
	}
	if asked, is := o.asked[h.RequestID]; is {
		return asked, nil
	}
	near, err := o.history.List(ctx, h.Job, history.Query{From: began.Add(-slowStart), To: began.Add(slowStart)})
	for _, e := range near {
		o.see(e.Detail)
		// The record has no request ID if the caller did not wait for the response.
		if asked, is := e.Detail.(events.ControlChanged); is && asked.Control == events.ControlRun && asked.RequestID == "" && asked.Tick.Equal(h.Tick) {
			found = asked
		}
	}
	if asked, is := o.asked[h.RequestID]; is {
		found = asked
	}
	return found, err
}

// manualRequest returns the request for the newest manual run that acquired the lock, or nil.
func (c *Client) manualRequest(ctx context.Context, runs ...events.Detail) (*events.ControlChanged, error) {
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
	return nil, nil //nolint:nilnil // nil means no manual run
}

// beginOf returns the start time and tick source of a run.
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

// late reports whether a run started more than a minute after its tick.
func late(run events.Detail) bool {
	began, _ := beginOf(run)
	tick := run.About().Tick
	return !tick.IsZero() && began.Sub(tick) > time.Minute
}
