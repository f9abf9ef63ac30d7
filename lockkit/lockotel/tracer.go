package lockotel

import (
	"context"
	"fmt"
	"sync"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/solotick/solotick/internal/base/releasehook"
	"github.com/solotick/solotick/lockkit"
)

// scope is the OpenTelemetry instrumentation scope.
const scope = "github.com/solotick/solotick/lockkit/lockotel"

// Attributes of spans and metrics.
const (
	keyTable      = attribute.Key("db.collection.name")
	keyErrorType  = attribute.Key("error.type")
	keyName       = attribute.Key("solotick.lock.name")          // used on spans, not on metrics
	keyAcquired   = attribute.Key("solotick.lock.acquired")      // used on spans, not on metrics
	keyToken      = attribute.Key("solotick.lock.fencing_token") // used on spans, not on metrics
	keyTakeover   = attribute.Key("solotick.lock.takeover")
	keyLossReason = attribute.Key("solotick.lock.loss_reason")
)

// Option configures [New].
type Option func(*config)

type config struct {
	tracers trace.TracerProvider
	meters  metric.MeterProvider
}

// WithTracerProvider sends spans to p instead of the global provider. A nil p is ignored.
func WithTracerProvider(p trace.TracerProvider) Option {
	return func(c *config) {
		if p != nil {
			c.tracers = p
		}
	}
}

// WithMeterProvider sends metrics to p instead of the global provider. A nil p is ignored.
func WithMeterProvider(p metric.MeterProvider) Option {
	return func(c *config) {
		if p != nil {
			c.meters = p
		}
	}
}

// tracer implements lockkit.Tracer. All per-operation state is stored in the span.
type tracer struct {
	lockkit.NoTracer // provides defaults for hooks added later
	spans            trace.Tracer

	acquisitions, renewals, releases, losses, retries metric.Int64Counter

	held metric.Int64UpDownCounter
}

// New returns a tracer for [lockkit.WithTracer]. By default, the tracer reports to the global
// providers, even if they are set later. Several lock tables can share a tracer. It starts no
// goroutines and does not need to be closed.
//
// New returns an error if the meter provider fails to create an instrument.
func New(opts ...Option) (lockkit.Tracer, error) {
	c := config{tracers: otel.GetTracerProvider(), meters: otel.GetMeterProvider()}
	for _, o := range opts {
		o(&c)
	}
	t := &tracer{spans: c.tracers.Tracer(scope)}
	meter := c.meters.Meter(scope)
	for _, counter := range []struct {
		at                      *metric.Int64Counter
		name, unit, description string
	}{
		{&t.acquisitions, "acquisitions", "{lease}", "Leases acquired"},
		{&t.renewals, "renewals", "{renewal}", "Lease renewals, including failures"},
		{&t.releases, "releases", "{release}", "Lease releases, including failures"},
		{&t.losses, "losses", "{lease}", "Leases lost before they were released"},
		{&t.retries, "contention_retries", "{retry}", "Election retries after a transient acquisition error"},
	} {
		instrument, err := meter.Int64Counter("solotick.lock."+counter.name, metric.WithUnit(counter.unit), metric.WithDescription(counter.description))
		if err != nil {
			return nil, fmt.Errorf("lockotel: create counter solotick.lock.%s: %w", counter.name, err)
		}
		*counter.at = instrument
	}
	var err error
	t.held, err = meter.Int64UpDownCounter("solotick.lock.active_leases", metric.WithUnit("{lease}"), metric.WithDescription("Leases that this process holds"))
	if err != nil {
		return nil, fmt.Errorf("lockotel: create up-down counter solotick.lock.active_leases: %w", err)
	}
	return t, nil
}

// TraceStart begins the span of an operation.
func (t *tracer) TraceStart(ctx context.Context, s lockkit.TraceStart) context.Context {
	opts := []trace.SpanStartOption{trace.WithAttributes(keyName.String(s.Lock), keyTable.String(s.Table))}
	if s.Acquired != nil {
		opts = append(opts, trace.WithNewRoot())
		if acquired := trace.SpanContextFromContext(s.Acquired); acquired.IsValid() {
			opts = append(opts, trace.WithLinks(trace.Link{SpanContext: acquired}))
		}
	}
	ctx, _ = t.spans.Start(ctx, "Lock."+string(s.Operation), opts...) // TraceEnd ends it
	return ctx
}

// TraceEnd ends the span that TraceStart stored in ctx and updates the metrics.
func (t *tracer) TraceEnd(ctx context.Context, e lockkit.TraceEnd) {
	span := trace.SpanFromContext(ctx)
	defer span.End()

	attributes := []attribute.KeyValue{keyTable.String(e.Table)}
	failed := e.Err != nil && !e.Benign
	switch e.Operation {
	case lockkit.OpAcquire, lockkit.OpTryAcquire:
		span.SetAttributes(keyAcquired.Bool(e.Lease != nil))
		if e.Lease != nil {
			_, takeover := e.Lease.Takeover()
			span.SetAttributes(keyTakeover.Bool(takeover), keyToken.Int64(e.Lease.Token()))
			t.acquisitions.Add(ctx, 1, metric.WithAttributes(append(attributes, keyTakeover.Bool(takeover))...))
			t.trackActive(ctx, e.Lease, metric.WithAttributes(keyTable.String(e.Table)))
		}
	case lockkit.OpRenew:
		if e.Benign {
			break // do not count a renewal that a release interrupted
		}
		if failed {
			attributes = append(attributes, keyErrorType.String(errorType(e.Err)))
		}
		t.renewals.Add(ctx, 1, metric.WithAttributes(attributes...))
	case lockkit.OpRelease:
		if failed {
			attributes = append(attributes, keyErrorType.String(errorType(e.Err)))
		}
		t.releases.Add(ctx, 1, metric.WithAttributes(attributes...))
	default: // operations added to lockkit later get a span but no metric
	}

	if failed {
		kind := errorType(e.Err)
		span.SetAttributes(keyErrorType.String(kind))
		span.SetStatus(codes.Error, kind)
	}
}

// trackActive counts the lease as active until it ends. The count is decremented exactly once,
// whether the lease is released or lost, and at the latest before Release returns.
func (t *tracer) trackActive(ctx context.Context, lease *lockkit.Lease, attributes metric.MeasurementOption) {
	ctx = context.WithoutCancel(ctx)
	t.held.Add(ctx, 1, attributes)
	decrement := sync.OnceFunc(func() { t.held.Add(ctx, -1, attributes) })

	held, cancel := lease.Context(releasehook.Parent{Context: ctx, Hook: decrement})
	context.AfterFunc(held, func() { //nolint:contextcheck // held derives from ctx
		cancel()
		decrement()
	})
}

// TraceLoss counts a lease that was lost.
func (t *tracer) TraceLoss(ctx context.Context, l lockkit.Loss) {
	t.losses.Add(ctx, 1, metric.WithAttributes(keyTable.String(l.Table), keyLossReason.String(string(l.Reason))))
}

// TraceContentionRetry counts an election retry.
func (t *tracer) TraceContentionRetry(ctx context.Context, r lockkit.ContentionRetry) {
	t.retries.Add(ctx, 1, metric.WithAttributes(keyTable.String(r.Table), keyErrorType.String(errorType(r.Err))))
}
