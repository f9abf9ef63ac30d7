package singleton

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/clock"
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

// WithTickOrder makes waiting runs acquire the lock oldest tick first. Without it, a newer tick
// can win and supersede the others, which loses work if the handler ignores [Run.Interval].
//
// It applies to jobs with the Wait policy and no FinishWithin, except for forced runs and runs
// without a tick. It orders up to 16 waiting runs. A run that waits costs one more write, and
// six rejected writes per lease while an older tick waits. If a waiting run dies, it delays
// newer ticks until it would have stopped waiting.
//
// With any policy, a tick from an EventBridge rule is also a duplicate if the last completed tick
// came from a rule and is less than 30 seconds away.
func WithTickOrder() Option {
	return func(r *runner) { r.inOrder = true }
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
// adds one read, and one write to record the tick. Do never continues a tick by itself: call it
// again with the same tick.
//
// Do returns an [OutcomeError] if [Outcome.IsError] is true. It returns a different error if the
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
	inOrder    bool      // see WithTickOrder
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
