package lockotel_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/metric"
	metricnoop "go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/trace"
	tracenoop "go.opentelemetry.io/otel/trace/noop"
)

// spans is a tracer provider that records ended spans. The tests avoid the OpenTelemetry SDK,
// because requiring it would force dependency upgrades on lockkit's users.
type spans struct {
	tracenoop.TracerProvider
	mu    sync.Mutex
	ids   uint64
	ended []*span
}

type tracer struct {
	tracenoop.Tracer
	*spans
}

type span struct {
	tracenoop.Span
	at          *spans
	name        string
	context     trace.SpanContext
	parent      trace.SpanContext
	links       []trace.Link
	attributes  []attribute.KeyValue
	code        codes.Code
	description string
}

func (s *spans) Tracer(string, ...trace.TracerOption) trace.Tracer { return tracer{spans: s} }

func (s tracer) Start(ctx context.Context, name string, opts ...trace.SpanStartOption) (context.Context, trace.Span) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := trace.NewSpanStartConfig(opts...)
	started := &span{at: s.spans, name: name, links: c.Links(), attributes: c.Attributes()}
	if !c.NewRoot() {
		started.parent = trace.SpanContextFromContext(ctx)
	}
	s.ids++
	id := trace.SpanContextConfig{TraceID: started.parent.TraceID()}
	binary.BigEndian.PutUint64(id.SpanID[:], s.ids)
	if !started.parent.IsValid() {
		copy(id.TraceID[:], id.SpanID[:])
	}
	started.context = trace.NewSpanContext(id)
	return trace.ContextWithSpan(ctx, started), started
}

// take returns and clears the recorded spans.
func (s *spans) take() []*span {
	s.mu.Lock()
	defer s.mu.Unlock()
	ended := s.ended
	s.ended = nil
	return ended
}

func (s *span) SpanContext() trace.SpanContext { return s.context }

func (s *span) SetAttributes(more ...attribute.KeyValue) {
	s.attributes = append(s.attributes, more...)
}

func (s *span) SetStatus(code codes.Code, description string) {
	s.code, s.description = code, description
}

func (s *span) End(...trace.SpanEndOption) {
	s.at.mu.Lock()
	defer s.at.mu.Unlock()
	s.at.ended = append(s.at.ended, s)
}

// counters is a meter provider that keeps a sum for each counter and attribute set.
type counters struct {
	metricnoop.MeterProvider
	mu   sync.Mutex
	sums map[string]int64
}

func (c *counters) Meter(string, ...metric.MeterOption) metric.Meter { return meter{at: c} }

type meter struct {
	metricnoop.Meter
	at *counters
}

func (m meter) Int64Counter(name string, opts ...metric.Int64CounterOption) (metric.Int64Counter, error) {
	return &counter{at: m.at, name: name, unit: metric.NewInt64CounterConfig(opts...).Unit()}, nil
}

func (m meter) Int64UpDownCounter(name string, opts ...metric.Int64UpDownCounterOption) (metric.Int64UpDownCounter, error) {
	return &upDownCounter{counter: counter{at: m.at, name: name, unit: metric.NewInt64UpDownCounterConfig(opts...).Unit()}}, nil
}

type counter struct {
	metricnoop.Int64Counter
	at         *counters
	name, unit string
}

func (c *counter) Add(_ context.Context, n int64, opts ...metric.AddOption) {
	if n < 0 {
		panic(fmt.Sprintf("monotonic counter %s decreased by %d", c.name, -n))
	}
	c.add(n, opts)
}

func (c *counter) add(n int64, opts []metric.AddOption) {
	c.at.mu.Lock()
	defer c.at.mu.Unlock()
	if c.at.sums == nil {
		c.at.sums = map[string]int64{}
	}
	attributes := metric.NewAddConfig(opts).Attributes()
	c.at.sums[fmt.Sprintf("%s %s %s", c.name, c.unit, describe(attributes.ToSlice()))] += n
}

type upDownCounter struct {
	metricnoop.Int64UpDownCounter
	counter counter
}

func (c *upDownCounter) Add(_ context.Context, n int64, opts ...metric.AddOption) {
	c.counter.add(n, opts)
}
