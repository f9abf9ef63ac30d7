// Command observer is the Lambda function that keeps the history of the jobs: it
// stores each event of the bus, in any order and however often it comes. Every ten
// minutes it looks whether each job has completed the ticks that were due; package
// overdue says what that means. It is no singleton and needs no lock.
//
// It knows no job by itself: the stack tells it which there are. It reads the
// variables that the functions of jobs read, see the package comment of solotick.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/aws/aws-lambda-go/lambda"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func main() {
	client := wiring.Client()
	app, err := wiring.Load(client, nil)
	if err != nil {
		fmt.Fprintln(os.Stderr, "observer:", err)
		os.Exit(1)
	}
	store, err := history.New(client, history.Config{
		Table: app.Locks.Table(), PartitionKey: app.PartitionKey, SortKey: app.SortKey, TTLAttribute: app.Locks.TTLAttribute(),
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "observer:", err)
		os.Exit(1)
	}
	o := &observer{history: store, controls: control.New(app.Locks), logger: app.Logger}
	lambda.Start(o.handle)
}

type observer struct {
	history  *history.Store
	controls *control.Controls
	logger   *slog.Logger
}

// handle stores an event, or looks after the jobs that its input names, as in
// {"overdue":[{"job":"report","schedule":"cron(0 2 * * ? *)","takes_s":360}]}. An event of
// a newer producer that has no name here yet is left out; every other failure is returned,
// so that the event comes again or ends in the dead-letter queue.
func (o *observer) handle(ctx context.Context, input json.RawMessage) error {
	var jobs struct{ Overdue json.RawMessage }
	if json.Unmarshal(input, &jobs) == nil && jobs.Overdue != nil {
		return o.checkJobs(ctx, jobs.Overdue, time.Now())
	}
	e, err := events.DecodeOutbound(input)
	if errors.Is(err, events.ErrUnknownType) {
		o.logger.LogAttrs(ctx, slog.LevelWarn, "event left out", slog.String("error", err.Error()))
		return nil
	}
	if err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	kept, err := o.history.Put(ctx, e)
	if err != nil {
		return err
	}
	o.logger.LogAttrs(ctx, slog.LevelDebug, "event", slog.String("id", e.ID), slog.String("type", e.Detail.DetailType()),
		slog.String("job", e.Detail.About().Job), slog.Bool("kept", kept))
	if d, is := e.Detail.(events.ControlChanged); is && d.Control == events.ControlResume {
		return o.watchSince(ctx, d.Job, d.At)
	}
	return nil
}

// watchSince notes that a job was resumed, and when. Its pause may have begun and ended between
// two looks, and have held a tick back that is not missed then.
func (o *observer) watchSince(ctx context.Context, job string, resumed time.Time) error {
	noted, err := o.history.Watched(ctx, job)
	if err != nil || noted.Since.IsZero() || !resumed.After(noted.Since) { // zero: the first look will note it
		return err
	}
	noted.Since, noted.Rests = resumed, false
	return o.history.Watch(ctx, job, noted)
}

// checkJobs logs each of the jobs that is overdue, which its alarm counts, and at the end that
// it has looked at all, whose absence is an alarm too.
func (o *observer) checkJobs(ctx context.Context, input json.RawMessage, now time.Time) error {
	var jobs []overdue.Job
	var names []string
	err := json.Unmarshal(input, &jobs)
	switch {
	case json.Unmarshal(input, &names) == nil, slices.ContainsFunc(jobs, func(j overdue.Job) bool { return j.Schedule == "" }):
		// Older stacks send these, until their deployment is complete.
		o.logger.LogAttrs(ctx, slog.LevelWarn, "jobs not looked after: deploy the stack again, which says when each is due", slog.String("jobs", string(input)))
		return nil
	case err != nil:
		return fmt.Errorf("observer: the jobs to look after are %s (%w): expected a list of objects with job, schedule and takes_s; deploy the stack and its functions together", input, err)
	}
	var failures []error
	for _, j := range jobs {
		failures = append(failures, o.checkJob(ctx, j, now))
	}
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	o.logger.LogAttrs(ctx, slog.LevelInfo, "jobs looked after", slog.Int("jobs", len(jobs)))
	return nil
}

func (o *observer) checkJob(ctx context.Context, j overdue.Job, now time.Time) error {
	w, err := j.Watch()
	if err != nil {
		return err
	}
	state, err := o.controls.Look(ctx, j.Name)
	if _, broken := errors.AsType[*lockkit.NotALockError](err); err != nil && !broken { // no run gets a broken lock: its ticks are missed
		return err
	}
	noted, err := o.history.Watched(ctx, j.Name)
	if err != nil {
		return err
	}
	if current := watched(noted, j.Rhythm(), state, now); current != noted {
		if err := o.history.Watch(ctx, j.Name, current); err != nil {
			return err
		}
		noted = current
	}
	if j.Disabled {
		return nil
	}
	if p := state.Paused; p != nil && state.Rests {
		o.logger.LogAttrs(ctx, slog.LevelInfo, "job paused", slog.String("job", j.Name), slog.String("by", p.By), slog.Time("paused_at", p.At))
		return nil
	}
	w.Since, w.Done = noted.Since, state.Tick
	if _, rate := w.Schedule.Every(); rate {
		if w.Delivered, err = o.history.Delivered(ctx, j.Name, noted.Changed); err != nil {
			return err
		}
	}
	if w.Overdue(now) {
		o.logger.LogAttrs(ctx, slog.LevelError, "job overdue", slog.String("job", j.Name), slog.Time("due", w.Awaited()), slog.Time("last_completed", state.Tick))
	}
	return nil
}

// watched returns what is known of a job after another look at it. One whose rhythm has
// changed is watched from now on, and one that was paused from the end of that.
func watched(w history.Watched, rhythm string, s control.State, now time.Time) history.Watched {
	now = now.UTC().Truncate(time.Millisecond) // as it is kept
	if w.Rhythm != rhythm {
		return history.Watched{Rhythm: rhythm, Changed: now, Since: now, Rests: s.Rests}
	}
	if p := s.Paused; p != nil && !s.Rests && p.Until.After(w.Since) { // it has ended by itself
		w.Rests, w.Since = false, p.Until
	}
	if w.Rests != s.Rests {
		w.Rests, w.Since = s.Rests, now
	}
	return w
}
