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
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The jobs' settings, in the place of their own.
const (
	// lease is what the scenarios take: they wait for one five times, twice in a row. A
	// process that gets no CPU for so long loses its lock.
	lease = 4 * time.Second
	// margin is how much longer a run may take to take over.
	margin = time.Minute
	// timeout also has to cover the time that a run is frozen.
	timeout = 5 * time.Minute
	// retryDelay is longer than the steps between a failed run and its retry, which is
	// triggered by hand.
	retryDelay = 5 * time.Minute
	// pageSize is how many items a query returns, so that few orders are several pages.
	pageSize = 4
)

// environment is what all scenarios share: the playground with the functions, the services
// that they use, and a record of what was observed.
type environment struct {
	*playground.Playground
	tables    tables
	documents *documentServer
	scenarios []*scenario

	events record[lambda.Event]
	calls  record[endpoint.Call] // of the functions
	puts   record[put]           // in the order in which the target decided on them
}

// start starts the services and the playground. No function's process runs before the
// first tick. The context that it returns ends with the playground.
func (e *environment) start(ctx context.Context, o Options) (context.Context, error) {
	var err error
	if e.documents, err = serveDocuments(ctx, o.WithoutFencing, e.observePut); err != nil {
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

// close stops what was started, in the reverse order.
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
	verb := "took"
	if p.Refused {
		verb = "REFUSED (412)"
	}
	e.Board.Say(functions.CacheRefresh.Name, "", fmt.Sprintf("the target %s document %s of token %d", verb, p.Document, p.Token))
}

// addScenarios makes a scenario for each job. The ticks are the last times at which the job
// could have been due: none is too old to be run, and none is in the future.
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
		folder := of.spec.Name
		if o.WithoutFencing && folder == functions.OrderSweeper.Name {
			folder = "careless"
		}
		bootstrap, err := findBootstrap(o.Functions, folder)
		if err != nil {
			return err
		}
		of.spec.Lease, of.spec.ContendMargin, of.spec.Timeout = lease, margin, timeout
		s := &scenario{environment: e, spec: of.spec, bootstrap: bootstrap, ticks: lastTicks(now, of.every, of.ticks), interrupted: map[int]*interruptedRun{}}
		of.setUp(s)
		e.scenarios = append(e.scenarios, s)
	}
	return nil
}

// lastTicks are the last n times at which a job was due, the newest not later than now.
func lastTicks(now time.Time, every time.Duration, n int) []time.Time {
	last := now.UTC().Truncate(every)
	ticks := make([]time.Time, n)
	for i := range ticks {
		ticks[i] = last.Add(-every * time.Duration(n-1-i))
	}
	return ticks
}

const buildHint = "build it with `make functions-local`, or name the folder that has <job>/bootstrap by --functions"

func findBootstrap(folder, function string) (string, error) {
	path := filepath.Join(folder, function, "bootstrap")
	_, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("the function %s does not exist: %s", path, buildHint)
	case err != nil:
		return "", fmt.Errorf("the function %s: %w; %s", path, err, buildHint)
	}
	return path, nil
}

// tables are the names of the jobs' tables. The two jobs that read orders have a table
// each, so that neither changes what the other one counts.
type tables struct{ orders, sales, reports string }

// nameTables makes names that are unique in a DynamoDB of the user's, where the playground
// would otherwise use a table of his.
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

// scan passes each item of a table to read.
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

// saveLogs writes what was observed to a folder; "": nowhere.
func (e *environment) saveLogs(folder string) error {
	if folder == "" {
		return nil
	}
	return errors.Join(
		e.events.save(filepath.Join(folder, "events.jsonl")),
		e.calls.save(filepath.Join(folder, "requests.jsonl")),
		e.puts.save(filepath.Join(folder, "puts.jsonl")),
	)
}

// record is a list that several goroutines add to.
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

// save writes the entries as JSON, one a line.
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
