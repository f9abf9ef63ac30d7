package lockkit

import "context"

// Operation identifies a traced call.
type Operation string

// The lock operations that are reported to a [Tracer].
const (
	OpTryAcquire Operation = "TryAcquire"
	OpAcquire    Operation = "Acquire" // one Acquire call, including all of its polls
	OpRenew      Operation = "Renew"   // by the heartbeat or by a caller
	OpRelease    Operation = "Release"
)

// TraceStart describes the start of an operation.
type TraceStart struct {
	Operation Operation
	Lock      string
	Table     string
	// Acquired is the context that the tracer returned for the acquire. It is set only for
	// heartbeat renewals. The acquire's span may have ended long ago, so link to it instead of
	// using it as the parent.
	Acquired context.Context
}

// TraceEnd describes an operation that has ended.
type TraceEnd struct {
	Operation Operation
	Lock      string
	Table     string
	Err       error
	// Benign is true if Err is an expected outcome: a held lock, a tick that needs no run, a
	// canceled context, or a renewal interrupted by Release.
	Benign bool
	Lease  *Lease // set after a successful acquire
}

// Loss describes a lease that ended before it was released.
type Loss struct {
	Lock   string
	Table  string
	Reason Reason
}

// ContentionRetry describes a transient acquire error that an election will retry.
type ContentionRetry struct {
	Lock  string
	Table string
	Err   error
}

// Tracer observes a [LockTable] to record spans and metrics. Each TraceStart call has one
// matching TraceEnd call. DynamoDB requests use the context that TraceStart returns.
//
// Methods are called synchronously, must not block, and must be safe for concurrent use. Embed
// [NoTracer] to stay compatible if methods are added.
type Tracer interface {
	TraceStart(ctx context.Context, start TraceStart) context.Context
	TraceEnd(ctx context.Context, end TraceEnd)
	TraceLoss(ctx context.Context, loss Loss)
	TraceContentionRetry(ctx context.Context, retry ContentionRetry)
}

// NoTracer is a [Tracer] that does nothing. Embed it and override the methods you need.
type NoTracer struct{}

var _ Tracer = NoTracer{}

// TraceStart returns ctx.
func (NoTracer) TraceStart(ctx context.Context, _ TraceStart) context.Context { return ctx }

// TraceEnd does nothing.
func (NoTracer) TraceEnd(context.Context, TraceEnd) {}

// TraceLoss does nothing.
func (NoTracer) TraceLoss(context.Context, Loss) {}

// TraceContentionRetry does nothing.
func (NoTracer) TraceContentionRetry(context.Context, ContentionRetry) {}

// WithTracer reports lock operations to tracer. See package lockotel for OpenTelemetry.
func WithTracer(tracer Tracer) Option { return func(c *config) { c.tracer = tracer } }

func (t *LockTable) traceStart(ctx context.Context, s TraceStart) context.Context {
	if t.cfg.tracer == nil {
		return ctx
	}
	s.Table = t.table
	return t.cfg.tracer.TraceStart(ctx, s)
}

func (t *LockTable) traceEnd(ctx context.Context, e TraceEnd) {
	if t.cfg.tracer == nil {
		return
	}
	e.Table = t.table
	t.cfg.tracer.TraceEnd(ctx, e)
}
