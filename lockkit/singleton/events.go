package singleton

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/wire"
)

// Publisher sends run events. The Bus type in package events/bus implements it.
type Publisher interface {
	// Publish sends the events and waits until they are accepted. It must be safe for concurrent
	// use. It must stop sending and return promptly when ctx is canceled, because Lambda freezes
	// the process after the invocation.
	//
	// To report a partial failure, return an error with the method Unpublished() int. Any other
	// error counts all events in the call as unpublished.
	Publish(ctx context.Context, details ...events.Detail) error
}

// WithPublisher publishes the events of each run to p. The default, nil, publishes nothing.
//
// A run publishes "run started" concurrently with the handler. After releasing the lock it
// publishes "run ended", and "lock taken over" and "gap" if they apply. A killed run publishes
// only its start. A run without an outcome publishes nothing.
//
// Publishing is best effort and never changes the outcome. It adds at most half a second to an
// invocation. Events that are not sent by then are dropped, logged, and counted in
// [Result.Unpublished].
func WithPublisher(p Publisher) Option {
	return func(r *runner) { r.publisher = p }
}

// maxPublishing limits the time spent publishing after the release.
const maxPublishing = 500 * time.Millisecond

var errPublishing = errors.New("publishing timed out")

// outbox buffers the events of one invocation. Only the run's goroutine adds events. A nil
// outbox discards them.
type outbox struct {
	publisher         Publisher
	logger            *slog.Logger
	holder, logStream string

	began   time.Time // start of the current run
	runID   string
	started string       // the last run ID whose start was published
	ignored wire.Ignored // see [outbox.noteIgnored]
	unsent  []events.Detail
	sending sync.WaitGroup // Publish calls running in the background
	stops   []context.CancelCauseFunc

	mu          sync.Mutex
	unpublished int // events that were not accepted
	errs        []error
}

// header returns the fields common to all events of a run.
func (o *outbox) header(r *Result, at time.Time) events.Header {
	return events.Header{
		Job: r.Job, Tick: r.Tick, Token: r.Token, Holder: o.holder,
		RequestID: r.RequestID, RunID: o.runID, At: at,
	}
}

// publishStarted publishes "run started" in the background, along with any buffered events
// from earlier ticks under this lease.
func (o *outbox) publishStarted(ctx context.Context, r *Result) {
	if o == nil {
		return
	}
	details := o.unsent
	o.unsent = nil
	if o.started != o.runID { // publish one start event, even if an older tick runs first
		o.started = o.runID
		details = append(details, events.RunStarted{
			Header: o.header(r, time.Now()), Began: o.began, TickSource: r.Source, Attempt: r.Attempt, Forced: r.Forced,
			Since: r.Since, RunsTick: r.RunsTick, Queued: r.Queued, LogStream: o.logStream,
			Partition: r.Partition, Partitions: r.Partitions, Final: r.Final,
		})
	}
	ctx, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	o.stops = append(o.stops, stop)
	o.sending.Go(func() {
		defer stop(nil)
		o.send(ctx, details)
	})
}

// runEnded buffers the events for a finished run or an expired queued tick.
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
		WaitedMS: r.WaitedMS, WorkedMS: r.WorkedMS, Requests: r.Requests, Counts: r.Counts, Skipped: r.Skipped,
		LogStream: o.logStream, Warning: r.Warning, Error: r.Error,
		Partition: r.Partition, Partitions: r.Partitions, Final: r.Final, PartitionDone: r.PartitionDone,
	}
	if i := o.ignored; i.Exists() && i.Tick.Equal(cmp.Or(r.RunsTick, r.Tick)) {
		d.Ignored = &events.IgnoredError{Error: i.Err, AfterCommit: i.AfterCommit}
	}
	if p := r.Paused; p != nil {
		d.PausedBy = p.By
		d.PausedWhy = p.Why
		d.PausedAt = p.At
		d.PausedUntil = p.Until
	}
	if s := r.Stopped; s != nil {
		d.StoppedBy = s.By
		d.StoppedFor = s.Tick
	}

	if t := r.Takeover; t != nil {
		d.Takeover = &events.Takeover{
			Holder: t.Holder, Token: t.Token, UnknownClient: t.UnknownClient, Tick: t.Tick, Started: t.Started, RequestID: t.RequestID, LogStream: t.LogStream,
		}
		taken := h
		taken.At = d.Began.Add(time.Duration(r.WaitedMS) * time.Millisecond)
		o.unsent = append(o.unsent, events.LockTakenOver{
			Header: taken, FormerHolder: t.Holder, FormerToken: t.Token, UnknownClient: t.UnknownClient, FormerTick: t.Tick,
			FormerStarted: t.Started, FormerRequestID: t.RequestID, FormerLogStream: t.LogStream, Partition: r.Partition,
		})
	}

	if g := r.Gap; g != nil {
		o.unsent = append(o.unsent, events.Gap{Header: h, From: g.From, To: g.To})
	}

	o.unsent = append(o.unsent, d)
	o.runID = newRunID(now) // for the next tick under this lease
}

// backlogEnded buffers the events of an older tick that the invocation finished before
// starting the delivered tick. They get a separate run ID, because the delivered tick's run
// has not ended.
func (o *outbox) backlogEnded(r *Result) {
	if o == nil {
		return
	}
	delivered := o.runID
	o.runID = newRunID(o.began)
	o.runEnded(r)
	o.runID = delivered
}

// noteIgnored adds a run's ignored error, which may be zero, to the event that ends the run.
func (o *outbox) noteIgnored(i wire.Ignored) {
	if o != nil {
		o.ignored = i
	}
}

// newRunID returns an ID that sorts by start time, so that the history lists a tick's attempts
// in order.
func newRunID(began time.Time) string {
	return strconv.FormatInt(began.UnixMilli(), 32) + "-" + rand.Text()[:16] // nine digits until the year 3084
}

// flush sends the buffered events and waits for background sends, even if ctx is canceled. It
// returns the number of events that were not published by the given time. Call it after
// releasing the lock and logging the result.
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
