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

// Option changes how jobs are run.
type Option func(*runner)

// WithLogger writes one line per run, message "run ended", to the logger: at
// level error for outcomes that are errors and for runs that were refused, as a
// warning for others that have a warning, an error or a gap in their [Result], as
// information otherwise. A line "events not published" tells of a [Publisher] that
// failed. Without it, or with nil, nothing is logged.
func WithLogger(logger *slog.Logger) Option {
	return func(r *runner) {
		if logger != nil {
			r.logger = logger
		}
	}
}

// Handler returns the handler of a Lambda function that runs one job, for
// lambda.Start. It decodes the tick with [events.Decode] and runs the job as
// [Do] does.
//
// A spec that is not valid, or an argument that is nil, is the error of every
// invocation, before any request. It is not a panic: Lambda starts the process
// only when an invocation waits for it, so that a panic would come no earlier,
// and would be reported as "Runtime exited" instead of by the list of
// faults. To fail before lambda.Start, call spec.Validate; the job's tests and
// the program that deploys it should, too.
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

// Do runs a job once for a tick, outside Lambda: in a container, from a cron
// line, in a test. Replicas that are to run the job once between them must name the
// same tick, which their own time of day is not: [Due] makes it of that. The tick's
// time is truncated to milliseconds; the zero tick is a manual run. Without a deadline
// in ctx there is no limit to the work, and Do returns only after the work has.
//
// The error is an [OutcomeError] for the outcomes that are errors, and another
// for a run that was refused before it began: an invalid spec, a tick that
// [events.Tick.Check] refuses, a ctx that has ended or leaves too little time.
func Do(ctx context.Context, locks *lockkit.LockTable, spec job.Spec, tick events.Tick, work Work, opts ...Option) (Result, error) {
	r, err := newRunner(locks, spec, work, opts)
	if err != nil {
		return r.reject(ctx, err)
	}
	return r.run(ctx, tick)
}

// runner is a job that is ready to run. It is not changed once it is made, but for the
// list of the invocations that contend.
type runner struct {
	locks      *lockkit.LockTable
	spec       job.Spec // with its defaults
	work       Work
	logger     *slog.Logger
	clock      clock.Clock
	publisher  Publisher // nil: no events are published
	concurrent bool      // Lambda gives this process more than one invocation at a time
	contenders contenders
}

// newRunner returns a runner that can at least log, also beside an error.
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
		err = errors.Join(err, errors.New("the lock table is nil: make one with lockkit.New"))
	}
	if work == nil {
		err = errors.Join(err, errors.New("the work is nil: pass the function that does the job"))
	}
	if err != nil {
		return r, fmt.Errorf("singleton: cannot run job %q: %w", spec.Name, err)
	}
	return r, nil
}

func (r *runner) wall() time.Time { return time.Unix(0, int64(r.clock.Now().Wall)) }

// invocation is one call of the handler. It may run several ticks in sequence, in which case
// the fields describe the current one.
type invocation struct {
	*runner
	tick       events.Tick
	budget     budget
	serverTime *serverTime
	ext        *runExtension // what the run adds to the lease's writes
	outbox     *outbox       // nil: no events are published
	res        Result
	// expired are ticks that waited for this run and were too old when their turn came.
	expired []time.Time

	requests       atomic.Int64 // sent for the lock
	requestsBefore int64        // of those, for the ticks before this one
}

// run takes a tick through its phases, each of which has a file: contend for the lock,
// work, release, and tell the result.
func (r *runner) run(ctx context.Context, tick events.Tick) (res Result, err error) {
	began := time.Now()
	if !tick.Time.IsZero() {
		tick.Time = tick.Time.UTC().Truncate(time.Millisecond) // as the item stores it
	}
	if tick.Source == "" {
		tick.Source = events.KindManual
	}
	if err := tick.Check(lastDay); err != nil {
		return r.reject(ctx, fmt.Errorf("singleton: job %q: %w", r.spec.Name, err))
	}
	inv := r.newInvocation(ctx, tick, began)
	if inv.outbox != nil {
		defer func() { res.Unpublished = inv.outbox.flush(ctx, r.spec.Name, inv.budget.publishEnd(time.Now())) }() // also while a work's panic goes on
	}
	if !tick.Manual() && tooOld(tick.Time, r.spec.MaxAge, r.wall()) {
		return inv.finish(ctx, Expired, nil, "")
	}
	if inv.budget, err = newBudget(ctx, r.clock, r.spec, r.locks.TakeoverDelay(), began); err != nil {
		return r.reject(ctx, err)
	}
	lease, outcome, err := inv.contend(ctx)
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
	inv.res = Result{
		Job: r.spec.Name, Tick: tick.Time, Source: tick.Source, Attempt: tick.Attempt, Forced: tick.Force,
		RequestID: req.id,
	}
	if r.publisher != nil {
		inv.outbox = &outbox{publisher: r.publisher, logger: r.logger, holder: inv.label(), logStream: req.logStream, began: began, runID: newRunID(began)}
	}
	return inv
}

// runTick runs the work for one tick under the lease, releases that, and tells the result.
// next says that another tick follows under the same lease.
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
		panic(w.value) // as if nothing had recovered it; the stack is in the log
	}
	return res, next, err
}

// request names the Lambda invocation; outside Lambda it is the zero value.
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

// label is the holder label that operators see on the lock. Where the process has several
// invocations at a time, the beginning of the request's id tells which one it is; the log
// has the whole id.
func (inv *invocation) label() string {
	const maxLabel = 256 // characters that lockkit takes
	label, id := inv.locks.HolderLabel(), inv.res.RequestID
	if label == "" || id == "" || !inv.concurrent {
		return label
	}
	if full := label + "#" + id[:min(len(id), 8)]; utf8.RuneCountInString(full) <= maxLabel {
		return full
	}
	return label
}
