//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	locks        = "locks"   // lock table
	historyTable = "history" // history table; deployments usually share the lock table
	expiry       = "expires"
)

var report = job.Spec{Name: "report", Lease: 30 * time.Second, Timeout: 5 * time.Minute, ExpectedInterval: time.Hour}

// world runs jobs against an in-memory DynamoDB in virtual time.
type world struct {
	*testing.T
	db    *locktest.DB
	table *lockkit.LockTable
	ctl   *control.Controls
	keeps *history.Store
	due   time.Time

	mu     sync.Mutex
	events []json.RawMessage // published events, as a consumer receives them
	left   *snapshot         // snapshot taken at the simulated crash
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{T: t, db: locktest.New(), due: time.Now().UTC().Truncate(time.Second)}
	client := w.db.Client()
	for _, name := range []string{locks, historyTable} {
		if err := locktest.CreateTable(t.Context(), client, name, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if w.table, err = lockkit.New(client, locks, lockkit.WithHolderLabel("2000/01/01/report[$LATEST]4f1c"), lockkit.WithTTL(expiry, 0)); err != nil {
		t.Fatal(err)
	}
	w.ctl = control.New(w.table)
	if w.keeps, err = history.New(client, history.Config{Table: historyTable, PartitionKey: "pk", SortKey: "sk", TTLAttribute: expiry}); err != nil {
		t.Fatal(err)
	}
	return w
}

func (w *world) items(table string) []json.RawMessage { return scan(w.T, w.db, table) }

// run invokes the job as Lambda would, for the tick at the given offset from the first tick.
func (w *world) run(after time.Duration, policy job.Policy, work singleton.Work) singleton.Result {
	time.Sleep(time.Until(w.due.Add(after))) // a tick cannot run before it is due
	spec := report
	spec.Policy = policy
	return w.invoke(spec, events.Tick{Time: w.due.Add(after), Source: events.KindSchedule, ID: "e1", Attempt: 1}, work)
}

func (w *world) invoke(spec job.Spec, tick events.Tick, work singleton.Work) singleton.Result {
	ctx, cancel := context.WithTimeout(lambdacontext.NewContext(w.Context(), &lambdacontext.LambdaContext{AwsRequestID: "6f1c7a52-0f0e-4c5a-9d0f-3f0a1c2b4d5e"}), spec.Timeout)
	defer cancel()

	result, err := singleton.Do(ctx, w.table, spec, tick, work, singleton.WithPublisher(w))
	if (err != nil) != result.Outcome.IsError() {
		w.Errorf("%+v: %v", result, err)
	}
	return result
}

// Publish stores events in EventBridge's delivery format and adds them to the history.
func (w *world) Publish(ctx context.Context, details ...events.Detail) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, d := range details {
		detail, err := events.EncodeDetail(d)
		if err != nil {
			return err
		}
		envelope, err := json.Marshal(map[string]any{
			"version": "0", "id": string(rune('a' + len(w.events))), "detail-type": d.DetailType(), "source": events.Source, "account": "123456789012",
			"time": time.Now().UTC().Format(time.RFC3339), "region": "eu-central-1", "resources": []string{}, "detail": json.RawMessage(detail),
		})
		if err != nil {
			return err
		}
		w.events = append(w.events, envelope)
		e, err := events.DecodeOutbound(envelope)
		if err != nil {
			return err
		}
		if _, err := w.keeps.Put(ctx, e); err != nil {
			return err
		}
	}
	return nil
}
