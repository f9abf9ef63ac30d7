package runapi

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	locks = "locks"
	data  = "data"
)

var (
	spec = job.Spec{Name: "report", Lease: 30 * time.Second}
	noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
)

// fixture is a run API server with an emulated lock table and data table.
type fixture struct {
	*testing.T
	db     *locktest.DB
	locks  *lockkit.LockTable
	server *Server
}

func newFixture(t *testing.T, change ...func(*Config)) *fixture {
	t.Helper()
	w, cfg := newTables(t, change...)

	var err error
	if w.server, err = Listen(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.server.Close() })
	return w
}

// newTables returns a fixture without a server, and the server's configuration.
func newTables(t *testing.T, change ...func(*Config)) (*fixture, Config) {
	t.Helper()
	w := &fixture{T: t, db: locktest.New()}
	for _, table := range []string{locks, data} {
		if err := locktest.CreateTable(t.Context(), w.db.Client(), table, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
	}
	cfg := Config{Client: w.db.Client()}
	for _, c := range change {
		c(&cfg)
	}
	var err error
	if w.locks, err = lockkit.New(cfg.Client, locks); err != nil {
		t.Fatal(err)
	}
	return w, cfg
}

// sdk returns a DynamoDB client for a path of the run API.
func (w *fixture) sdk(path string, change ...func(*dynamodb.Options)) *dynamodb.Client {
	return w.db.Client(append([]func(*dynamodb.Options){func(o *dynamodb.Options) {
		o.HTTPClient, o.BaseEndpoint = awshttp.NewBuildableClient(), aws.String(w.server.url+path)
		o.APIOptions = append(o.APIOptions, httpclient.PlainBodies)
	}}, change...)...)
}

// run calls the handler during a run of the given tick.
func (w *fixture) run(tick time.Time, handler func(run *singleton.Run) error) (singleton.Result, error) {
	w.Helper()
	return singleton.Do(w.Context(), w.locks, spec, events.Tick{Time: tick}, func(ctx context.Context, run *singleton.Run) error {
		end := w.server.Serve(ctx, run)
		return cmp.Or(handler(run), end())
	})
}

// mustComplete is like run, but fails the test unless the tick completes.
func (w *fixture) mustComplete(handler func(run *singleton.Run)) singleton.Result {
	w.Helper()
	res, err := w.run(time.Time{}, func(run *singleton.Run) error {
		handler(run)
		return nil
	})
	if err != nil || res.Outcome != singleton.Completed {
		w.Fatalf("%s, %v", res.Outcome, err)
	}
	return res
}

func key(id string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: id}, "sk": &types.AttributeValueMemberS{Value: "x"}}
}

// add increments an item's attribute n.
func add(id string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: aws.String(data), Key: key(id), UpdateExpression: aws.String("ADD n :one"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":one": &types.AttributeValueMemberN{Value: "1"}},
	}}
}

// put stores an item without the attribute n.
func (w *fixture) put(id string) {
	w.Helper()
	if err := w.db.Put(data, key(id)); err != nil {
		w.Fatal(err)
	}
}

// n returns an item's attribute n, or "" if it is absent.
func (w *fixture) n(id string) string {
	v, _ := w.db.Item(data, key(id))["n"].(*types.AttributeValueMemberN)
	if v == nil {
		return ""
	}
	return v.Value
}
