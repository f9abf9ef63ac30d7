//go:build bench

package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/bench/testdata/outbox/jobs"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// dueTable is the table "messages" on DynamoDB. Its rows are a millisecond apart.
type dueTable struct {
	t     *testing.T
	db    *dynamotest.DB
	rows  int
	first time.Time

	mu            sync.Mutex
	created, read int
}

// newDueTable creates no row yet.
func newDueTable(t *testing.T, rows int, first time.Time) *dueTable {
	t.Helper()
	key := func(name string, kind types.KeyType) types.KeySchemaElement {
		return types.KeySchemaElement{AttributeName: &name, KeyType: kind}
	}
	index := func(name string, keys ...types.KeySchemaElement) types.GlobalSecondaryIndex {
		return types.GlobalSecondaryIndex{IndexName: &name, KeySchema: keys, Projection: &types.Projection{ProjectionType: types.ProjectionTypeKeysOnly}}
	}

	in := &dynamodb.CreateTableInput{
		TableName: new("messages"), KeySchema: []types.KeySchemaElement{key("id", "HASH")}, BillingMode: types.BillingModePayPerRequest,
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{index("due", key("phase", "HASH"), key("due", "RANGE")), index("sending", key("sending", "HASH"))},
	}
	for _, name := range []string{"id", "phase", "due", "sending"} {
		in.AttributeDefinitions = append(in.AttributeDefinitions, types.AttributeDefinition{AttributeName: &name, AttributeType: types.ScalarAttributeTypeS})
	}

	d := &dueTable{t: t, db: dynamotest.New(), rows: rows, first: first}
	if _, err := d.db.Client().CreateTable(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	return d
}

const dueLayout = "2006-01-02T15:04:05.000Z"

// createUpTo gives each row an ID as long as a UUID.
func (d *dueTable) createUpTo(n int) {
	for ; d.created < min(n, d.rows); d.created++ {
		due := d.first.Add(time.Duration(d.created) * time.Millisecond).UTC().Format(dueLayout)
		item := lockkit.Item{"id": attribute.String(fmt.Sprintf("%036d", d.created)), "phase": attribute.String("pending"), "due": attribute.String(due)}
		if err := d.db.Put("messages", item); err != nil {
			d.t.Error(err)
		}
	}
}

// ServeHTTP counts the rows that are read. It creates rows only as the reads approach them, so a million cost little.
func (d *dueTable) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const overOnePage = 15_000 // a page has at most 1 MB
	if target := r.Header.Get("X-Amz-Target"); !strings.HasSuffix(target, ".Query") && !strings.HasSuffix(target, ".Scan") {
		unlogged{d.db}.ServeHTTP(w, r)
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.createUpTo(d.read + overOnePage)

	response := httptest.NewRecorder()
	d.db.ServeHTTP(response, r)
	var page struct{ ScannedCount int }
	if err := json.Unmarshal(response.Body.Bytes(), &page); err != nil {
		d.t.Error(err)
	}
	d.read += page.ScannedCount

	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	w.Write(response.Body.Bytes())
}

// serve returns the URL of a server that also has the lock table.
func (d *dueTable) serve() (url string, locks *lockkit.LockTable) {
	server := httptest.NewServer(d)
	d.t.Cleanup(server.Close)
	return server.URL, newLocks(d.t, loopbackClient(server.URL))
}

// pendingQuery lists the rows that are due.
func pendingQuery() *dynamodb.QueryInput {
	return &dynamodb.QueryInput{
		TableName: new("messages"), IndexName: new("due"), Limit: new(int32(1000)),
		KeyConditionExpression:    new("phase = :pending AND due <= :now"),
		ExpressionAttributeValues: lockkit.Item{":pending": attribute.String("pending"), ":now": attribute.String(time.Now().UTC().Format(dueLayout))},
	}
}

// countedClient counts the requests of a client.
type countedClient struct {
	dynamodb.HTTPClient
	requests *atomic.Int64
}

func (c countedClient) Do(r *http.Request) (*http.Response, error) {
	c.requests.Add(1)
	return c.HTTPClient.Do(r)
}

func TestOutboxOnDynamoDB(t *testing.T) {
	for _, c := range campaigns() {
		outbox := measureOnDynamoDB(t, c, func(db *dynamodb.Client, locks *lockkit.LockTable) error {
			return runTick(t.Context(), locks, jobs.Dynamo(db, c.workers, func() { time.Sleep(c.call) }))
		})
		plain := measureOnDynamoDB(t, c, func(db *dynamodb.Client, _ *lockkit.LockTable) error {
			return sendPlainlyOnDynamoDB(t.Context(), c, db)
		})

		c.reportResult(t, "dynamo.Outbox", outbox)
		c.reportResult(t, "plain DynamoDB loop", plain)
		c.reportRatio(t, goalOutbox, "dynamo.Outbox, relative to the plain loop", outbox, plain, c.plainLimit())
	}
}

func measureOnDynamoDB(t *testing.T, c campaign, send func(*dynamodb.Client, *lockkit.LockTable) error) result {
	t.Helper()
	table := newDueTable(t, c.rows, time.Now().Add(-time.Hour))
	table.createUpTo(c.rows)

	var requests atomic.Int64
	db := dynamodb.New(delayedClient(table.db, dynamoLatency).Options(), func(o *dynamodb.Options) { o.HTTPClient = countedClient{o.HTTPClient, &requests} })
	locks := newLocks(t, db)
	requests.Store(0)

	began := time.Now()
	if err := send(db, locks); err != nil {
		t.Fatal(err)
	}
	r := result{time.Since(began).Seconds(), requests.Load()}

	if left, err := db.Query(t.Context(), pendingQuery()); err != nil || left.Count > 0 {
		t.Fatalf("%s: rows are still pending, or the query failed: %v", c, err)
	}
	return r
}

func sendPlainlyOnDynamoDB(ctx context.Context, c campaign, db *dynamodb.Client) error {
	pages := dynamodb.NewQueryPaginator(db, pendingQuery())
	nextPage := func() ([]lockkit.Item, error) {
		if !pages.HasMorePages() {
			return nil, nil
		}
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		return page.Items, nil
	}

	return sendPlainly(ctx, c, nextPage, func(ctx context.Context, item lockkit.Item) error {
		_, err := db.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: new("messages"), Key: lockkit.Item{"id": item["id"]}, UpdateExpression: new("REMOVE phase")})
		return err
	})
}

func TestOutboxIdleOnDynamoDB(t *testing.T) {
	const goal = 1000
	table := newDueTable(t, scaled(1_000_000, 200), time.Now().Add(time.Hour))
	url, locks := table.serve()
	if err := runTick(t.Context(), locks, jobs.Dynamo(loopbackClient(url), 1, func() { t.Error("a future row was sent") })); err != nil {
		t.Fatal(err)
	}

	table.mu.Lock()
	defer table.mu.Unlock()
	what := fmt.Sprintf("dynamo.Outbox: reads of an idle tick, with %d future rows", table.rows)
	report(t, row{goalOutboxIdle, what, fmt.Sprint("at most ", goal), fmt.Sprint(table.read, " rows"), check(table.read <= goal)})
}
