package scenario

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The demo overrides the jobs' settings with these values.
const (
	// lease determines the demo's duration, because each takeover waits for one lease.
	lease = 4 * time.Second
	// margin is the extra time allowed for a takeover.
	margin = time.Minute
	// timeout is the function timeout. It must be long enough for a frozen run to be thawed and
	// finish.
	timeout = 5 * time.Minute
	// retryDelay is long enough that retries happen only when a step triggers them.
	retryDelay = 5 * time.Minute
	// pageSize limits query results, so that a few orders span several pages.
	pageSize = 4
)

// environment holds the playground, services and observations that all scenarios share.
type environment struct {
	*playground.Playground
	tables    tables
	documents *documentServer
	scenarios []*scenario

	events record[lambda.Event]
	calls  record[endpoint.Call] // the functions' DynamoDB requests
	puts   record[put]           // in the order that the target handled them
}

// start starts the services and the playground. The returned context is canceled when the
// playground stops.
func (e *environment) start(ctx context.Context, o Options) (context.Context, error) {
	var err error
	e.documents, err = serveDocuments(ctx, o.WithoutFencing, e.observePut)
	if err != nil {
		return ctx, err
	}
	if err := e.addScenarios(time.Now(), o); err != nil {
		return ctx, err
	}
	var p project.Project
	p.Tables = e.tables.definitions()
	for _, s := range e.scenarios {
		spec, err := json.Marshal(s.spec)
		if err != nil {
			return ctx, err
		}
		s.variables[describe.Spec] = string(spec)
		p.Functions = append(p.Functions, project.Function{Spec: s.spec, Bootstrap: s.bootstrap, Env: s.variables})
	}
	opened, running, err := playground.Open(ctx, playground.Options{
		Project: p, Listen: o.Listen, Endpoint: o.Endpoint, Network: endpoint.Network{Page: pageSize},
		RetryDelays:   []time.Duration{retryDelay},
		OnLambdaEvent: e.events.add, OnRequest: e.calls.add,
	})
	if err != nil {
		return ctx, err
	}
	e.Playground = opened
	return running, nil
}

func (e *environment) close(ctx context.Context) (err error) {
	if e.Playground != nil {
		err = e.Close(ctx)
	}
	if e.documents != nil {
		err = errors.Join(err, e.documents.Close(ctx))
	}
	return err
}

func (e *environment) observePut(p put) {
	e.puts.add(p)
	verb := "accepted"
	if p.Rejected {
		verb = "REJECTED (412)"
	}
	e.Board.AddLine(functions.CacheRefresh.Name, "", fmt.Sprintf("the target %s document %s with token %d", verb, p.Document, p.Token))
}

// addScenarios creates a scenario for each job. It uses the most recent ticks, so that none is
// expired or in the future.
func (e *environment) addScenarios(now time.Time, o Options) error {
	for _, of := range []struct {
		spec  job.Spec
		every time.Duration
		ticks int
		setUp func(*scenario)
	}{
		{functions.OrderSweeper, 5 * time.Minute, 10, func(s *scenario) { setUpSweeper(s, now) }},
		{functions.NightlyReport, 5 * time.Minute, 5, setUpReport},
		{functions.CacheRefresh, time.Minute, 5, setUpCache},
	} {
		dir := of.spec.Name
		if o.WithoutFencing && dir == functions.OrderSweeper.Name {
			dir = "unfenced"
		}
		bootstrap, err := findBootstrap(o.Functions, dir)
		if err != nil {
			return err
		}
		of.spec.Lease = lease
		of.spec.ContendMargin = margin
		of.spec.Timeout = timeout
		s := &scenario{environment: e, spec: of.spec, bootstrap: bootstrap, ticks: lastTicks(now, of.every, of.ticks), interrupted: map[int]*interruptedRun{}}
		of.setUp(s)
		e.scenarios = append(e.scenarios, s)
	}
	return nil
}

// lastTicks returns the last n ticks up to now.
func lastTicks(now time.Time, every time.Duration, n int) []time.Time {
	last := now.UTC().Truncate(every)
	ticks := make([]time.Time, n)
	for i := range ticks {
		ticks[i] = last.Add(-every * time.Duration(n-1-i))
	}
	return ticks
}

const buildHint = "build it with `make functions-local`, or set --functions to a directory that contains <job>/bootstrap"

func findBootstrap(dir, function string) (string, error) {
	path := filepath.Join(dir, function, "bootstrap")
	_, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("the function %s does not exist: %s", path, buildHint)
	case err != nil:
		return "", fmt.Errorf("the function %s: %w; %s", path, err, buildHint)
	}
	return path, nil
}

// tables holds the table names. The sweeper and the report use separate order tables, so that
// they do not affect each other.
type tables struct{ orders, sales, reports string }

// nameTables uses unique names at an external endpoint, to avoid the user's existing tables.
func nameTables(endpoint string) tables {
	if endpoint == "" {
		return tables{orders: "orders", sales: "sales", reports: "reports"}
	}
	suffix := strings.ToLower(rand.Text()[:8])
	name := func(table string) string { return "solotick-demo-" + table + "-" + suffix }
	return tables{orders: name("orders"), sales: name("sales"), reports: name("reports")}
}

func (t tables) definitions() []dynamodb.CreateTableInput {
	return []dynamodb.CreateTableInput{orders.Table(t.orders), orders.Table(t.sales), {
		TableName: aws.String(t.reports), BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String(orders.AttrReport), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String(orders.AttrReport), KeyType: types.KeyTypeHash}},
	}}
}

func (e *environment) putOrder(ctx context.Context, table, id string, at time.Time, total int64) error {
	_, err := e.Client.PutItem(ctx, &dynamodb.PutItemInput{TableName: aws.String(table), Item: orders.New(id, at, total)})
	if err != nil {
		return fmt.Errorf("place order %s in table %s: %w", id, table, err)
	}
	return nil
}

// scan passes each item of a table to the given function.
func (e *environment) scan(ctx context.Context, table string, read func(map[string]types.AttributeValue) error) error {
	pages := dynamodb.NewScanPaginator(e.Client, &dynamodb.ScanInput{TableName: aws.String(table), ConsistentRead: aws.Bool(true)})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return fmt.Errorf("read table %s: %w", table, err)
		}
		for _, item := range page.Items {
			if err := read(item); err != nil {
				return fmt.Errorf("table %s: %w", table, err)
			}
		}
	}
	return nil
}

// saveLogs writes the observations to dir, if it is set.
func (e *environment) saveLogs(dir string) error {
	if dir == "" {
		return nil
	}
	return errors.Join(
		e.events.save(filepath.Join(dir, "events.jsonl")),
		e.calls.save(filepath.Join(dir, "requests.jsonl")),
		e.puts.save(filepath.Join(dir, "puts.jsonl")),
	)
}

// record is a list that is safe for concurrent use.
type record[T any] struct {
	mu      sync.Mutex
	entries []T
}

func (r *record[T]) add(entry T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, entry)
}

func (r *record[T]) all() []T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.entries)
}

// save writes the entries as JSON Lines.
func (r *record[T]) save(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("keep logs: %w", err)
	}
	encoder := json.NewEncoder(file)
	for _, entry := range r.all() {
		err = errors.Join(err, encoder.Encode(entry))
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("keep logs: %w", err)
	}
	return nil
}
