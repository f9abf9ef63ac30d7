package lockotel_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"

	"github.com/aws/smithy-go"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/lockotel"
)

// global creates a tracer and then sets the global providers. OpenTelemetry redirects existing
// tracers only the first time that providers are set, so repeated test runs share this value.
var global = sync.OnceValue(func() *fixture {
	tracer, err := lockotel.New(lockotel.WithTracerProvider(nil), lockotel.WithMeterProvider(nil))
	if err != nil {
		panic(err)
	}
	w := &fixture{spans: &spans{}, counters: &counters{}, tracer: tracer}
	otel.SetTracerProvider(w.spans)
	otel.SetMeterProvider(w.counters)
	return w
})

// The tracer uses the global providers by default and if given nil providers. They may be set
// after New.
func TestGlobalProviders(t *testing.T) {
	w := global()
	w.t, w.counters.sums = t, nil
	ctx := w.tracer.TraceStart(t.Context(), lockkit.TraceStart{Operation: lockkit.OpRenew, Lock: name, Table: table})
	w.tracer.TraceEnd(ctx, lockkit.TraceEnd{Operation: lockkit.OpRenew, Lock: name, Table: table})
	w.wantSpans("Lock.Renew db.collection.name=shop name=order-sweeper")
	w.wantMetrics("solotick.lock.renewals {renewal} db.collection.name=shop 1")
}

// failingProvider is a meter provider that fails to create counters.
type failingProvider struct{ noop.MeterProvider }

func (failingProvider) Meter(string, ...metric.MeterOption) metric.Meter { return failingMeter{} }

type failingMeter struct{ noop.Meter }

func (failingMeter) Int64Counter(string, ...metric.Int64CounterOption) (metric.Int64Counter, error) {
	return nil, io.ErrUnexpectedEOF
}

func TestNewReturnsInstrumentError(t *testing.T) {
	if _, err := lockotel.New(lockotel.WithMeterProvider(failingProvider{})); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("error %v, want io.ErrUnexpectedEOF", err)
	}
}

type ownError struct{}

func (ownError) Error() string { return "own" }

func TestErrorType(t *testing.T) {
	for want, err := range map[string]error{
		"deleted":                    fmt.Errorf("renew: %w", &lockkit.EndedError{Reason: lockkit.ReasonDeleted, Err: io.EOF}),
		"not_a_lock":                 &lockkit.NotALockError{},
		"held":                       fmt.Errorf("acquire: %w", &lockkit.HeldError{}),
		"ThrottlingException":        fmt.Errorf("send: %w", &smithy.GenericAPIError{Code: "ThrottlingException"}),
		"canceled":                   &smithy.CanceledError{Err: io.EOF},
		"timeout":                    fmt.Errorf("send: %w", context.DeadlineExceeded),
		"lockotel_test.ownError":     errors.Join(fmt.Errorf("a: %w, b: %w", fmt.Errorf("c: %w", ownError{}), io.EOF)),
		"_OTHER":                     fmt.Errorf("x: %w", io.EOF),
		"*smithy.OperationError":     &smithy.OperationError{Err: errors.New("x")},
		"*smithy.SerializationError": &smithy.OperationError{Err: &smithy.SerializationError{Err: errors.New("x")}},
	} {
		recorded := &spans{}
		tracer, failed := lockotel.New(lockotel.WithTracerProvider(recorded))
		if failed != nil {
			t.Fatal(failed)
		}
		end := lockkit.TraceEnd{Operation: lockkit.OpRelease, Err: err}
		tracer.TraceEnd(tracer.TraceStart(t.Context(), lockkit.TraceStart{Operation: lockkit.OpRelease}), end)
		if got := recorded.take()[0].description; got != want {
			t.Errorf("%v is %q, want %q", err, got, want)
		}
	}
}
