package adopt

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/base/statuscode"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Runner runs a function's events under their locks. It is safe for concurrent use if its fields
// do not change.
type Runner struct {
	Config    trigger.Config
	Variables map[string]string // from [Resolve]
	Client    *dynamodb.Client
	Logger    *slog.Logger
	// Invalid is set if the function's settings are invalid. Events with a tick and listed
	// constant inputs then fail. An adopted function's other events run without the lock.
	Invalid error

	mu     sync.Mutex
	app    *wiring.App
	margin float64 // safety margin of app.Locks
}

// Delivery is a classified event.
type Delivery struct {
	trigger.Event
	// Payload is the event without solotick's marker.
	Payload []byte
	// InitTime is the duration of the initialization if this is the process's first event.
	InitTime time.Duration
}

// For returns the handler's event for a run, which may resume an earlier tick.
func (d Delivery) For(run *singleton.Run) []byte {
	if run.Tick.IsZero() {
		return d.Payload
	}
	return trigger.ForTick(d.Payload, run.Tick)
}

// Receive classifies a payload. The caller must pass an adopted function's [trigger.Unlocked]
// event directly to the handler, and all other events to [Runner.Run].
func (r *Runner) Receive(ctx context.Context, payload []byte, initTime time.Duration) Delivery {
	d := Delivery{InitTime: initTime}
	d.Event, d.Payload = r.Config.Receive(payload)
	if r.Invalid != nil && d.Guarantee != trigger.OncePerTick && !r.Config.CallsStart() && !r.Config.Lists(payload) {
		r.Logger.LogAttrs(ctx, slog.LevelError, "invalid solotick settings; the event runs without the lock",
			slog.String("request_id", invocation(ctx).AwsRequestID), slog.String("error", withoutValues(r.Invalid).Error()))
		d.Guarantee = trigger.Unlocked
	}
	return d
}

// Run calls work under the lock of the delivery's trigger. The context must have the invocation's
// deadline and [lambdacontext.LambdaContext].
//
// Run returns the errors of [singleton.Do]. It also returns an error if it drops a tick whose work
// no later run covers.
func (r *Runner) Run(ctx context.Context, d Delivery, work singleton.Work, options ...singleton.Option) (singleton.Result, error) {
	name := r.Config.LockName(invocation(ctx).InvokedFunctionArn, d.Trigger)
	spec, err := r.spec(ctx, name, d)
	var app *wiring.App
	if err == nil {
		app, err = r.App(spec.Lease) //nolint:contextcheck // the client outlives this invocation
	}
	if err != nil {
		r.Logger.LogAttrs(ctx, slog.LevelError, "run ended",
			slog.String("job", name), slog.String("request_id", invocation(ctx).AwsRequestID), slog.String("error", err.Error()))
		return singleton.Result{}, err
	}
	options = slices.Concat(app.Options(), options, []singleton.Option{singleton.WithTickOrder()})
	if r.Config.Final && !r.Config.CallsStart() {
		options = append(options, singleton.WithFinal(work))
	}
	ctx = firstrun.With(ctx, name, r.Variables[firstrun.Variable])
	res, err := singleton.Do(ctx, app.Locks, spec, d.Tick, work, options...)
	if err == nil && !r.Config.Skips() && !r.Config.CatchesUp() {
		err = droppedError(res)
	}
	return res, err
}

// spec returns the settings for a delivery's run, or the reason that it cannot run.
func (r *Runner) spec(ctx context.Context, name string, d Delivery) (job.Spec, error) {
	if r.Invalid != nil {
		return job.Spec{}, withoutValues(r.Invalid)
	}
	deadline, ok := ctx.Deadline()
	if !ok || invocation(ctx).InvokedFunctionArn == "" {
		return job.Spec{}, errors.New("the context has no deadline or function ARN: pass on the context that Lambda provides")
	}
	if err := r.Config.CheckEvent(d.Event, d.Payload); err != nil {
		return job.Spec{}, err
	}
	return r.Config.SpecWithin(name, time.Until(deadline), d.InitTime)
}

func invocation(ctx context.Context) lambdacontext.LambdaContext {
	if lc, ok := lambdacontext.FromContext(ctx); ok {
		return *lc
	}
	return lambdacontext.LambdaContext{}
}

// App returns the dependencies for a run, with the [Margin] for its lease. It sends no request.
func (r *Runner) App(lease time.Duration) (*wiring.App, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if margin := Margin(lease); r.margin != margin {
		app, err := wiring.LoadFrom(r.Variables, r.Client, lockkit.WithSafetyMargin(margin))
		if err != nil {
			return nil, err
		}
		r.app = app
		r.margin = margin
	}
	return r.app, nil
}

// Margin returns the fraction of a lease that is reserved for ending the handler before the
// lease expires. The fraction corresponds to one second, but is limited to between 10% and
// 30%, so that there is still time to renew a short lease.
func Margin(lease time.Duration) float64 {
	return min(max(float64(time.Second)/float64(lease), 0.1), 0.3)
}

// HandlerReplies reports whether an adopted function's caller receives the last response or error
// of the handler. Otherwise the caller receives the result or error of [Runner.Run]. The failed
// argument is true if the handler's last call returned an error.
func HandlerReplies(res singleton.Result, err error, failed bool) bool {
	if failed { // a handler can use an error to stop, yield or wait for a start, which Lambda must not retry
		return res.Outcome != singleton.Stopped && res.Outcome != singleton.Continued && res.Outcome != singleton.NoStart
	}
	if _, is := errors.AsType[*statuscode.ServerError](err); is { // without solotick, Lambda does not retry it either
		return res.Outcome == singleton.Failed
	}
	return err == nil && res.Outcome == singleton.Completed
}

// droppedError returns an error if the tick was dropped without calling the handler, for
// example because the job is paused. A duplicate tick is not an error. A dropped tick needs
// attention because an adopted function without FinishWithin rarely reads its interval, so its next
// run does not catch up.
func droppedError(res singleton.Result) error {
	var reason string
	switch res.Outcome {
	case singleton.Skipped:
		reason = "another run held the lock for too long"
	case singleton.Superseded:
		reason = "a newer tick has completed"
	case singleton.Paused:
		reason = "the job is paused"
	case singleton.Expired:
		reason = "the tick is older than MaxAge"
	default:
		return nil
	}
	return &singleton.OutcomeError{Job: res.Job, Tick: res.Tick, Outcome: res.Outcome, Err: errors.New(trigger.NotRun + reason)}
}
