package lockotel_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"go.opentelemetry.io/otel/attribute"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/lockotel"
	"github.com/solotick/solotick/lockkit/locktest"
)

const (
	table = "shop"
	name  = "order-sweeper"
	lease = 30 * time.Second
)

// fixture holds a lock table on virtual time and the recorded telemetry.
type fixture struct {
	t        *testing.T
	db       *locktest.DB
	client   *dynamodb.Client
	spans    *spans
	counters *counters
	tracer   lockkit.Tracer
}

func withFixture(t *testing.T, f func(*fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, db: locktest.New(), spans: &spans{}, counters: &counters{}}
		w.client = w.db.Client()
		if err := locktest.CreateTable(t.Context(), w.client, table, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		tracer, err := lockotel.New(lockotel.WithTracerProvider(w.spans), lockotel.WithMeterProvider(w.counters))
		if err != nil {
			t.Fatal(err)
		}
		w.tracer = tracer
		f(w)
	})
}

func (w *fixture) process(client lockkit.Client, opts ...lockkit.Option) *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.New(client, table, append(opts, lockkit.WithTracer(w.tracer))...)
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}

func (w *fixture) acquire(locks *lockkit.LockTable) *lockkit.Lease {
	w.t.Helper()
	l, err := locks.Acquire(w.t.Context(), name, lease)
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

func (*fixture) key() map[string]types.AttributeValue {
	return map[string]types.AttributeValue{
		"pk": &types.AttributeValueMemberS{Value: "LOCK#" + name}, "sk": &types.AttributeValueMemberS{Value: "LOCK"},
	}
}

// occupy writes a lock item held by another process.
func (w *fixture) occupy(token string) {
	w.t.Helper()
	s := func(v string) types.AttributeValue { return &types.AttributeValueMemberS{Value: v} }
	n := func(v string) types.AttributeValue { return &types.AttributeValueMemberN{Value: v} }
	if err := w.db.Put(table, map[string]types.AttributeValue{
		"pk": s("LOCK#" + name), "sk": s("LOCK"), "_type": s("LOCK"), "owner": s("another"), "rvn": s("its-version"),
		"fence": n(token), "leaseMs": n("30000"), "holder": s(secret),
	}); err != nil {
		w.t.Fatal(err)
	}
}

// secret is a holder label that must not appear in telemetry.
const secret = "pod-7d4f"

func (w *fixture) wantSpans(want ...string) {
	w.t.Helper()
	var got []string
	for _, s := range w.spans.take() {
		line := s.name + " " + describe(s.attributes)
		if s.description != "" {
			line += " " + s.code.String() + ":" + s.description
		}
		got = append(got, line)
	}
	compare(w.t, "spans", got, want)
}

// wantMetrics checks the values of all counters. Each wanted line describes one counter with one
// set of attributes.
func (w *fixture) wantMetrics(want ...string) {
	w.t.Helper()
	compare(w.t, "metrics", w.metrics(), want)
}

func (w *fixture) metrics() []string {
	w.counters.mu.Lock()
	defer w.counters.mu.Unlock()
	var lines []string
	for counter, sum := range w.counters.sums {
		lines = append(lines, fmt.Sprintf("%s %d", counter, sum))
	}
	slices.Sort(lines)
	return lines
}

// describe formats attributes sorted by name, without the solotick.lock prefix.
func describe(attributes []attribute.KeyValue) string {
	all := map[string]string{}
	for _, a := range attributes {
		all[strings.TrimPrefix(string(a.Key), "solotick.lock.")] = fmt.Sprint(a.Value.AsInterface())
	}
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(all)) {
		parts = append(parts, k+"="+all[k])
	}
	return strings.Join(parts, " ")
}

func compare(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n\t%s\nwant:\n\t%s", what, strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}
