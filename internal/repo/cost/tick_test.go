package cost

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// usage is the billable usage of one tick.
type usage struct {
	requests int     // lock requests
	units    float64 // lock write units
	events   int
	history  float64 // write units
}

// world runs a job and stores its events as the observer does.
type world struct {
	*testing.T
	spec     job.Spec
	source   events.Kind
	db       *dynamotest.DB
	lock     *meter
	locks    *lockkit.LockTable
	observer *meter
	history  *history.Store
	count    atomic.Int64 // published events
	log      strings.Builder
}

var report = job.Spec{Name: "nightly-report", Lease: 30 * time.Second, Timeout: 5 * time.Minute, MaxAge: time.Hour}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{T: t, spec: report, source: events.KindSchedule, db: dynamotest.New(), lock: &meter{table: "locks"}, observer: &meter{table: "locks"}}
	for _, table := range []string{"locks", "reports"} {
		if err := dynamotest.CreateTable(t.Context(), w.db.Client(), table, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if w.locks, err = lockkit.New(w.db.Client(w.lock.watch), "locks", lockkit.WithHolderLabel("2026/12/01/solotick-prod-nightlyreportFunction9B57F97F-A1B2C3D4E5F6[$LATEST]58419525dade4d17a495dceeeed44708")); err != nil {
		t.Fatal(err)
	}
	if w.history, err = history.New(w.db.Client(w.observer.watch), history.Config{Table: "locks", PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"}); err != nil {
		t.Fatal(err)
	}
	return w
}

// Publish writes the events directly to the history.
func (w *world) Publish(ctx context.Context, details ...events.Detail) error {
	for _, d := range details {
		w.count.Add(1)
		if _, err := w.history.Put(ctx, events.Envelope{ID: "6a7e8feb-b491-4cf7-a9f1-bf3703460001", Detail: d}); err != nil {
			return err
		}
	}
	return nil
}

func (w *world) tick(due time.Time, want singleton.Outcome, work singleton.Work) usage {
	w.Helper()
	w.lock.reset()
	w.observer.reset()
	w.count.Store(0)
	ctx := lambdacontext.NewContext(w.Context(), &lambdacontext.LambdaContext{AwsRequestID: "8f5b9d2c-3a52-4c49-9a1e-6b8f3f3f7d10"})
	res, err := singleton.Do(ctx, w.locks, w.spec, events.Tick{Time: due, Source: w.source, ID: "e", Attempt: 1}, work, singleton.WithPublisher(w), singleton.WithLogger(slog.New(slog.NewJSONHandler(&w.log, &slog.HandlerOptions{ReplaceAttr: inUTC}))))
	if res.Outcome != want {
		w.Fatalf("%+v, %v, want %s", res, err, want)
	}
	return usage{w.lock.requests, w.lock.units, int(w.count.Load()), w.observer.units}
}

func TestTickCostTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		due := time.Now().Truncate(time.Minute)
		next := func() time.Time {
			due = due.Add(time.Minute)
			time.Sleep(time.Until(due))
			return due
		}
		nothing := func(context.Context, *singleton.Run) error { return nil }
		w.tick(next(), singleton.Completed, nothing) // creates the lock item
		commit := func(ctx context.Context, run *singleton.Run) error {
			return run.Commit(ctx, types.TransactWriteItem{Put: &types.Put{TableName: aws.String("reports"), Item: lockkit.Item{
				"pk": &types.AttributeValueMemberS{Value: "a"}, "sk": &types.AttributeValueMemberS{Value: "b"},
			}}})
		}
		fail := func(context.Context, *singleton.Run) error {
			return fmt.Errorf("%s", strings.Repeat("out of luck ", 10))
		}
		var rows []string
		row := func(name string, c usage) {
			if c.history != float64(c.events) {
				t.Errorf("%s: got %g history write units for %d events, want one per event", name, c.history, c.events)
			}
			rows = append(rows, fmt.Sprintf("| %s | %d | %g | %d | $%.2f | $%.2f |", name, c.requests, c.units, c.events, c.units*writeUnit, float64(c.events)*storedEvent))
		}
		w.tick(next(), singleton.Completed, nothing) // warm up, so that the lock item's size includes a previous run
		row("completed", w.tick(next(), singleton.Completed, nothing))
		row("completed with `Commit`", w.tick(next(), singleton.Completed, commit))
		row("failed", w.tick(next(), singleton.Failed, fail))
		row("duplicate", w.tick(due.Add(-time.Minute), singleton.Duplicate, nothing))
		if _, err := control.New(w.locks).Pause(t.Context(), report.Name, control.Pause{By: "ana", Why: "moving"}); err != nil {
			t.Fatal(err)
		}
		row("paused", w.tick(next(), singleton.Paused, nothing))
		row("expired", w.tick(due.Add(-2*time.Hour), singleton.Expired, nothing))
		w.spec.Name, w.spec.FinishWithin = "long-report", time.Hour
		w.tick(next(), singleton.Completed, nothing)
		w.tick(next(), singleton.Completed, nothing)
		row("completed with `FinishWithin`", w.tick(next(), singleton.Completed, nothing))
		checkTable(t, "tick", "| Outcome | Lock requests | Write units | Events | Lock cost per million ticks | Event cost per million ticks |", rows...)
	})
}

// inUTC logs times in UTC, as Lambda does, so that the log size does not depend on the time zone.
func inUTC(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindTime {
		return slog.Time(a.Key, a.Value.Time().UTC())
	}
	return a
}
