package singleton

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/clock"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Option configures [Handler] and [Do].
type Option func(*runner)

// WithLogger logs one "run ended" record per run. The default, nil, logs nothing.
//
// The level is Error if the run returns an error, Warn if its [Result] has a warning, error or
// gap, and Info otherwise. A [Publisher] failure is logged as "events not published".
func WithLogger(logger *slog.Logger) Option {
	return func(r *runner) {
		if logger != nil {
			r.logger = logger
		}
	}
}

// Handler returns a Lambda handler to pass to lambda.Start. It decodes each event with
// [events.Decode] and runs the job like [Do].
//
// If spec is invalid or an argument is nil, every invocation returns an error without sending
// a request. Handler does not panic, because Lambda would report only "Runtime exited". To
// fail earlier, call [job.Spec.Validate] in main, in tests or at deployment.
func Handler(locks *lockkit.LockTable, spec job.Spec, work Work, opts ...Option) func(context.Context, json.RawMessage) (Result, error) {
	r, err := newRunner(locks, spec, work, opts)
	return func(ctx context.Context, input json.RawMessage) (Result, error) {
		if err != nil {
			return r.reject(ctx, err)
		}
		ctx, cancel := r.clock.Adopt(ctx)
		defer cancel()
		tick, err := events.Decode(input, lastDay)
		if err != nil {
			return r.reject(ctx, fmt.Errorf("singleton: job %q: %w", spec.Name, err))
		}
		return r.run(ctx, tick)
	}
}

// Do runs a job for one tick outside Lambda, for example in a container or a test. Concurrent
// calls for the same job contend like separate processes.
//
// All replicas must pass the same tick, so use [Due] instead of the current time. The tick is
// truncated to milliseconds. The zero tick starts a manual run that neither reads nor changes
// the job's progress. A forced tick runs even if it is completed, and never moves progress
// backward. Do waits for a tick that is up to 5 seconds ahead of DynamoDB's clock, and rejects
// later ticks.
//
// If the lock is held, Do waits for up to the holder's lease plus the takeover delay and
// ContendMargin. The Wait and Supersede policies wait until only WorkTime is left. Do retries
// transient errors while it waits. If ctx has no deadline, the handler has no time limit, and
// Do waits for it even after ctx is canceled.
//
// An uncontended run costs one write to acquire, one to release, and one for each third of the
// lease that it runs. A completed tick or a paused job costs one rejected write. FinishWithin
// adds one read, and one write to record the tick. Do never continues a tick by itself; see
// package reconcile.
//
// Do returns an [OutcomeError] if [Outcome.Err] is true. It returns a different error if the
// run cannot start: the spec or tick is invalid, ctx is canceled, or the deadline is too
// close.
func Do(ctx context.Context, locks *lockkit.LockTable, spec job.Spec, tick events.Tick, work Work, opts ...Option) (Result, error) {
	r, err := newRunner(locks, spec, work, opts)
	if err != nil {
		return r.reject(ctx, err)
	}
	return r.run(ctx, tick)
}

// runner is a configured job. Only the contenders field changes after construction.
type runner struct {
	locks      *lockkit.LockTable
	spec       job.Spec // with defaults applied
	work       Work
	final      Work // nil: no final handler
	logger     *slog.Logger
	clock      clock.Clock
	publisher  Publisher // nil: no events are published
	concurrent bool      // the process serves concurrent invocations
	ordered    bool      // see WithTickOrder
	contenders contenders
}

// newRunner validates its arguments. It returns a runner even on error, so that the caller can
// log the error.
func newRunner(locks *lockkit.LockTable, spec job.Spec, work Work, opts []Option) (*runner, error) {
	r := &runner{
		locks: locks, spec: spec.WithDefaults(), work: work, logger: slog.New(slog.DiscardHandler), clock: clock.FromEnv(),
		concurrent: lambdacontext.MaxConcurrency() > 1,
	}
	for _, o := range opts {
		o(r)
	}
	err := spec.Validate()
	if locks == nil {
		err = errors.Join(err, errors.New("the lock table is nil: create one with lockkit.New"))
	}
	if work == nil {
		err = errors.Join(err, errors.New("work is nil: pass the job's handler"))
	}
	if r.final != nil && spec.Partitions == 0 {
		err = errors.Join(err, errors.New("a final handler requires Partitions: set it to 1 or more"))
	}
	if err != nil {
		return r, fmt.Errorf("singleton: cannot run job %q: %w", spec.Name, err)
	}
	return r, nil
}

func (r *runner) wall() time.Time { return time.Unix(0, int64(r.clock.Now().Wall)) }

// invocation is one Lambda invocation or call of Do. It may run several ticks in sequence, in
// which case the fields describe the current tick.
type invocation struct {
	*runner
	tick       events.Tick
	budget     budget
	serverTime *serverTime
	ext        *runExtension // adds the job's state to the lease's writes
	outbox     *outbox       // nil: no events are published
	res        Result
	// expired lists queued ticks that exceeded MaxAge before they could run.
	expired []time.Time

	requests       atomic.Int64 // lock requests sent so far
	requestsBefore int64        // lock requests sent for earlier ticks
}

// run acquires the lock, calls the handler, releases the lock and reports the result.
func (r *runner) run(ctx context.Context, tick events.Tick) (res Result, err error) {
	began := time.Now()
	if !tick.Time.IsZero() {
		tick.Time = tick.Time.UTC().Truncate(time.Millisecond) // the precision stored on the item
	}
	if tick.Source == "" {
		tick.Source = events.KindManual
	}
	if err := tick.Check(lastDay); err != nil {
		return r.reject(ctx, fmt.Errorf("singleton: job %q: %w", r.spec.Name, err))
	}
	inv := r.newInvocation(ctx, tick, began)
	if inv.outbox != nil {
		defer func() { res.Unpublished = inv.outbox.flush(ctx, r.spec.Name, inv.budget.publishEnd(time.Now())) }() // runs even if the handler panics
	}
	if !inv.isContinuation() && !tick.Manual() && tooOld(tick.Time, r.spec.MaxAge, r.wall()) {
		return inv.finish(ctx, Expired, nil, "")
	}
	if inv.budget, err = newBudget(ctx, r.clock, r.spec, r.locks.TakeoverDelay(), began); err != nil {
		return r.reject(ctx, err)
	}
	lease, outcome, err := inv.acquire(ctx)
	inv.res.WaitedMS = time.Since(began).Milliseconds()
	if lease == nil {
		return inv.finish(ctx, outcome, err, "")
	}
	inv.res.Token, inv.res.Takeover = lease.Token(), inv.ext.takeover(lease)
	for {
		res, next, err := inv.runTick(ctx, lease)
		if !next {
			return res, err
		}
		inv.beginNextTick()
	}
}

func (r *runner) newInvocation(ctx context.Context, tick events.Tick, began time.Time) *invocation {
	req := requestFrom(ctx)
	inv := &invocation{runner: r, tick: tick, serverTime: &serverTime{wall: r.wall}}
	inv.ext = newRunExtension(r.spec, tick, req, inv.serverTime, began)
	inv.ext.ordered = r.ordered && inv.ext.once()
	inv.res = Result{
		Job: r.spec.Name, Tick: tick.Time, Source: tick.Source, Attempt: tick.Attempt, Forced: tick.Force,
		RequestID: req.id,
	}
	if tick.Partitioned {
		inv.res.Partition = &tick.Partition
	}
	if r.publisher != nil {
		inv.outbox = &outbox{publisher: r.publisher, logger: r.logger, holder: inv.label(), logStream: req.logStream, began: began, runID: newRunID(began)}
	}
	return inv
}

// runTick calls the handler for one tick, releases the lock and reports the result. The boolean
// result is true if the lease is still held for another tick.
func (inv *invocation) runTick(ctx context.Context, lease *lockkit.Lease) (_ Result, next bool, _ error) {
	working, stop := inv.workContext(ctx, lease)
	defer stop()
	w := inv.runWork(ctx, working, lease)
	outcome, next, err := inv.release(ctx, w)
	if inv.reportBacklog(ctx, outcome, next, err) {
		if next {
			return inv.res, true, nil
		}
		outcome, err = inv.notStarted(w)
	}
	res, err := inv.finish(ctx, outcome, err, w.stack)
	inv.reportExpired(ctx)
	if w.panicked {
		panic(w.value) // the original stack is in the log
	}
	return res, next, err
}

// request identifies the Lambda invocation. It is zero outside Lambda.
type request struct{ id, logStream, function string }

func requestFrom(ctx context.Context) request {
	lc, ok := lambdacontext.FromContext(ctx)
	if !ok {
		return request{}
	}
	_, qualified, _ := strings.Cut(lc.InvokedFunctionArn, ":function:")
	function, _, _ := strings.Cut(qualified, ":") // versions and aliases are the same function
	return request{id: lc.AwsRequestID, logStream: lambdacontext.LogStreamName, function: cmp.Or(function, lambdacontext.FunctionName)}
}

// label returns the holder label that operators see. If the process serves concurrent
// invocations, the label ends with # and the first 8 characters of the request ID.
func (inv *invocation) label() string {
	const maxLabel = 256 // lockkit's limit, in characters
	label, id := inv.locks.HolderLabel(), inv.res.RequestID
	if label == "" || id == "" || !inv.concurrent {
		return label
	}
	if full := label + "#" + id[:min(len(id), 8)]; utf8.RuneCountInString(full) <= maxLabel {
		return full
	}
	return label
}
