package singleton

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
)

// Publisher takes the events of runs. *bus.Bus of package events/bus is one.
type Publisher interface {
	// Publish sends the events and returns when they are accepted, or why some are
	// not. It must return soon after ctx has ended and leave nothing behind that
	// still sends: the run waits for it, because Lambda freezes a process whose
	// handler has returned. Two calls may be under way at a time. An error that has the
	// method Unpublished() int tells how many were not accepted; any other counts for
	// all of the call.
	Publish(ctx context.Context, details ...events.Detail) error
}

// WithPublisher publishes what becomes of each run; see Events in the package
// comment. Without it, or with nil, nothing is published, and costs nothing.
func WithPublisher(p Publisher) Option {
	return func(r *runner) { r.publisher = p }
}

// maxPublishing bounds what events may add to a run once its lock is released.
const maxPublishing = 500 * time.Millisecond

var errPublishing = errors.New("the time for publishing is over")

// outbox holds the events of one invocation until they are sent. Its methods are
// called by the run's own goroutine; a nil one takes no events.
type outbox struct {
	publisher         Publisher
	logger            *slog.Logger
	holder, logStream string

	began   time.Time // the run
	runID   string
	started string // the last run ID whose start was published
	unsent  []events.Detail
	sending sync.WaitGroup // calls beside the work
	stops   []context.CancelCauseFunc

	mu          sync.Mutex
	unpublished int // events that were not accepted
	errs        []error
}

// header is what all events of a run have.
func (o *outbox) header(r *Result, at time.Time) events.Header {
	return events.Header{
		Job: r.Job, Tick: r.Tick, Token: r.Token, Holder: o.holder,
		RequestID: r.RequestID, RunID: o.runID, At: at,
	}
}

// publishStarted says beside the work that it begins, and what became of the ticks
// before it under the same lease.
func (o *outbox) publishStarted(ctx context.Context, r *Result) {
	if o == nil {
		return
	}
	details := o.unsent
	o.unsent = nil
	if o.started != o.runID { // a run starts once, even if it finishes a backlog first
		o.started = o.runID
		details = append(details, events.RunStarted{
			Header: o.header(r, time.Now()), Began: o.began, TickSource: r.Source, Attempt: r.Attempt, Forced: r.Forced,
			Since: r.Since, RunsTick: r.RunsTick, Queued: r.Queued, LogStream: o.logStream,
		})
	}
	ctx, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	o.stops = append(o.stops, stop)
	o.sending.Go(func() {
		defer stop(nil)
		o.send(ctx, details)
	})
}

// runEnded makes the events of a run that has ended, or of a tick that waited and
// was too old, from its result.
func (o *outbox) runEnded(r *Result) {
	if o == nil {
		return
	}
	now := time.Now()
	h := o.header(r, now)
	d := events.RunEnded{
		Header: h, Began: o.began, Outcome: string(r.Outcome), TickSource: r.Source, Attempt: r.Attempt, Forced: r.Forced,
		Since: r.Since, RunsTick: r.RunsTick, Queued: r.Queued, Marked: r.Marked, Committed: r.Committed,
		HeldBy: r.Holder, HeldSince: r.HeldSince, DoneTick: r.DoneTick,
		WaitedMS: r.WaitedMS, WorkedMS: r.WorkedMS, Requests: r.Requests, Counts: r.Counts,
		LogStream: o.logStream, Warning: r.Warning, Error: r.Error,
	}
	if p := r.Paused; p != nil {
		d.PausedBy, d.PausedWhy, d.PausedAt, d.PausedUntil = p.By, p.Why, p.At, p.Until
	}
	if s := r.Stopped; s != nil {
		d.StoppedBy, d.StoppedFor = s.By, s.Tick
	}
	if t := r.Takeover; t != nil {
		d.Takeover = &events.Takeover{
			Holder: t.Holder, Token: t.Token, UnknownClient: t.UnknownClient, Tick: t.Tick, Started: t.Started, RequestID: t.RequestID, LogStream: t.LogStream,
		}
		taken := h
		taken.At = d.Began.Add(time.Duration(r.WaitedMS) * time.Millisecond)
		o.unsent = append(o.unsent, events.LockTakenOver{
			Header: taken, FormerHolder: t.Holder, FormerToken: t.Token, UnknownClient: t.UnknownClient, FormerTick: t.Tick,
			FormerStarted: t.Started, FormerRequestID: t.RequestID, FormerLogStream: t.LogStream,
		})
	}
	if g := r.Gap; g != nil {
		o.unsent = append(o.unsent, events.Gap{Header: h, From: g.From, To: g.To})
	}
	o.unsent = append(o.unsent, d)
	o.runID = newRunID(now) // of the next tick under the same lease
}

// backlogEnded makes the events of a completed backlog. They get a separate run ID, because
// the delivered tick's run has not ended.
func (o *outbox) backlogEnded(r *Result) {
	if o == nil {
		return
	}
	delivered := o.runID
	o.runID = newRunID(o.began)
	o.runEnded(r)
	o.runID = delivered
}

// newRunID returns an id that sorts behind those of the runs that began before, so
// that a history which is sorted by it shows the tries of a tick in their order.
func newRunID(began time.Time) string {
	return strconv.FormatInt(began.UnixMilli(), 32) + "-" + rand.Text()[:16] // nine digits until the year 3084
}

// flush sends what is left, once the lock is released and the line of the run
// is logged, and joins what was sent beside the work. ctx may have ended. It
// returns how many events of the invocation were not published by the given time.
func (o *outbox) flush(ctx context.Context, job string, end time.Time) (unpublished int) {
	ctx = context.WithoutCancel(ctx)
	bounded, cancel := context.WithDeadlineCause(ctx, end, errPublishing)
	defer cancel()
	defer context.AfterFunc(bounded, func() {
		for _, stop := range o.stops {
			stop(errPublishing)
		}
	})()
	o.send(bounded, o.unsent)
	o.sending.Wait()
	if o.unpublished > 0 {
		o.logger.LogAttrs(ctx, slog.LevelWarn, "events not published",
			slog.String("job", job), slog.Int("events", o.unpublished), slog.String("error", errorText(errors.Join(o.errs...))))
	}
	return o.unpublished
}

func (o *outbox) send(ctx context.Context, details []events.Detail) {
	if len(details) == 0 {
		return
	}
	err := o.publisher.Publish(ctx, details...)
	if err == nil {
		return
	}
	unpublished := len(details)
	if some, ok := errors.AsType[interface {
		error
		Unpublished() int
	}](err); ok {
		unpublished = some.Unpublished()
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.unpublished += unpublished
	o.errs = append(o.errs, err)
}
