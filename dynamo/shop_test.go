package dynamo_test

// This file has the tests' fixture.

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/dynamo"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var (
	onEmulator     = flag.Bool("emulator", false, "keep the rows on the server at DYNAMODB_ENDPOINT, and only the lock in memory")
	printsRequests = flag.Bool("requests", false, "print the operation and index of the outbox's requests, for make test-iam")
)

var tick = time.Date(2001, 2, 1, 4, 0, 0, 0, time.UTC)

var (
	errTimeout = errors.New("504, after the charge")
	errDown    = errors.New("500")
	errInvalid = solotick.Skip(errors.New("invalid card"))
)

type values = map[string]any

// schema describes the table. Its index "due" has the keys status and due.
type schema struct {
	sortKey   string
	numberDue bool
}

// shop has a table of rows, and a job that sends them.
type shop[T any] struct {
	*singletontest.World
	spec    job.Spec
	outbox  dynamo.Outbox[T]
	send    func(ctx context.Context, m *T) error
	options []func(*dynamodb.Options)

	mu   sync.Mutex
	keys []string // of each call
}

var spec = job.Spec{Name: "bill", Schedule: "rate(5 minutes)", FinishWithin: time.Hour, Timeout: 5 * time.Minute}

func newShop[T any](w *singletontest.World, table schema, mark func(*T, time.Time)) *shop[T] {
	s := &shop[T]{
		World: w, spec: spec,
		outbox: dynamo.Outbox[T]{Table: "subs", Index: "due", Pending: "active", Claim: "sending", Mark: mark},
		send:   func(context.Context, *T) error { return nil },
	}
	if *onEmulator {
		s.outbox.Table += rand.Text()
	}
	if *printsRequests {
		s.intercept(printRequest)
	}
	s.createTable(table)
	return s
}

func printRequest(input any, next func() (any, error)) (any, error) {
	resource := "table"
	if index := reflect.ValueOf(input).Elem().FieldByName("IndexName"); index.IsValid() && !index.IsNil() {
		resource += "/index/" + index.Elem().String()
	}
	fmt.Println("request", operation(input), resource)
	return next()
}

func operation(input any) string {
	return strings.TrimSuffix(reflect.TypeOf(input).Elem().Name(), "Input")
}

func simulate[T any](t *testing.T, table schema, mark func(*T, time.Time), scenario func(*shop[T])) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) { scenario(newShop(w, table, mark)) })
}

// client is subject to a process's faults, unless that is nil.
func (s *shop[T]) client(p *singletontest.Process, options ...func(*dynamodb.Options)) *dynamodb.Client {
	var server http.RoundTripper = &http.Transport{DisableKeepAlives: true} // an idle connection would stop virtual time
	newClient := s.DB.Client
	if p != nil {
		server = p.Transport(server)
		newClient = p.Client
	}

	if !*onEmulator {
		return newClient(options...)
	}
	endpoint := os.Getenv("DYNAMODB_ENDPOINT")
	if endpoint == "" {
		s.T.Fatal("DYNAMODB_ENDPOINT is not set: run make integration")
	}
	return newClient(slices.Insert(options, 0, func(o *dynamodb.Options) {
		o.BaseEndpoint = &endpoint
		o.HTTPClient = &http.Client{Transport: server}
		o.APIOptions = append(o.APIOptions, httpclient.PlainBodies)
	})...)
}

func (s *shop[T]) must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Error(err)
	}
}

func (s *shop[T]) createTable(table schema) {
	keys := func(names ...string) (keys []types.KeySchemaElement) {
		for i, name := range slices.DeleteFunc(names, func(name string) bool { return name == "" }) {
			keys = append(keys, types.KeySchemaElement{AttributeName: &name, KeyType: []types.KeyType{"HASH", "RANGE"}[i]})
		}
		return keys
	}
	keysOnly := &types.Projection{ProjectionType: types.ProjectionTypeKeysOnly}
	in := &dynamodb.CreateTableInput{
		TableName: &s.outbox.Table, KeySchema: keys("id", table.sortKey), BillingMode: types.BillingModePayPerRequest,
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{
			{IndexName: new("due"), KeySchema: keys("status", "due"), Projection: keysOnly},
			{IndexName: new("sending"), KeySchema: keys("sending"), Projection: keysOnly},
		},
	}

	kinds := map[string]types.ScalarAttributeType{"id": "S", table.sortKey: "S", "status": "S", "due": "S", "sending": "S"}
	delete(kinds, "")
	if table.numberDue {
		kinds["due"] = "N"
	}
	for name, kind := range kinds {
		in.AttributeDefinitions = append(in.AttributeDefinitions, types.AttributeDefinition{AttributeName: &name, AttributeType: kind})
	}
	if _, err := s.client(nil).CreateTable(s.T.Context(), in); err != nil {
		s.T.Fatal(err)
	}
}

func (s *shop[T]) marshal(v any) solotick.Key {
	item, err := attributevalue.MarshalMap(v)
	s.must(err)
	return item
}

func (s *shop[T]) put(rows ...any) {
	db := s.client(nil)
	for _, row := range rows {
		_, err := db.PutItem(s.T.Context(), &dynamodb.PutItemInput{TableName: &s.outbox.Table, Item: s.marshal(row)})
		s.must(err)
	}
}

// get returns nil for a missing row.
func (s *shop[T]) get(id string) (row values) {
	out, err := s.client(nil).GetItem(s.T.Context(), &dynamodb.GetItemInput{TableName: &s.outbox.Table, Key: s.marshal(values{"id": id}), ConsistentRead: new(true)})
	if err == nil && len(out.Item) > 0 {
		err = attributevalue.UnmarshalMap(out.Item, &row)
	}
	s.must(err)
	return row
}

// update is the application's write, without a condition. A name can be a path, and nil removes an attribute.
func (s *shop[T]) update(id string, changes values) {
	in := &dynamodb.UpdateItemInput{TableName: &s.outbox.Table, Key: s.marshal(values{"id": id}), ExpressionAttributeNames: map[string]string{}}
	clauses, operands := map[string][]string{}, values{}
	for path, value := range changes {
		for name := range strings.SplitSeq(path, ".") {
			in.ExpressionAttributeNames["#"+name] = name
		}

		path = "#" + strings.ReplaceAll(path, ".", ".#")
		if value == nil {
			clauses["REMOVE"] = append(clauses["REMOVE"], path)
			continue
		}
		operand := fmt.Sprint(":v", len(operands))
		operands[operand] = value
		clauses["SET"] = append(clauses["SET"], path+" = "+operand)
	}

	var expression []string
	for verb, parts := range clauses {
		expression = append(expression, verb, strings.Join(parts, ", "))
	}
	in.UpdateExpression = new(strings.Join(expression, " "))
	if len(operands) > 0 {
		in.ExpressionAttributeValues = s.marshal(operands)
	}
	_, err := s.client(nil).UpdateItem(s.T.Context(), in)
	s.must(err)
}

func (s *shop[T]) remove(id string) {
	_, err := s.client(nil).DeleteItem(s.T.Context(), &dynamodb.DeleteItemInput{TableName: &s.outbox.Table, Key: s.marshal(values{"id": id})})
	s.must(err)
}

func (s *shop[T]) program(p *singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error {
		return s.outbox.SendDue(ctx, run, s.client(p, s.options...), func(ctx context.Context, m *T, key string) error {
			s.mu.Lock()
			s.keys = append(s.keys, key)
			s.mu.Unlock()
			return s.send(ctx, m)
		})
	}
}

// run makes one attempt at a tick.
func (s *shop[T]) run(at time.Time) error {
	return s.Deliver(s.spec, s.program, singletontest.At(at)).Err
}

// finish requires that a tick completes.
func (s *shop[T]) finish(at time.Time) {
	s.T.Helper()
	runs := s.Finish(s.spec, s.program, singletontest.At(at))
	if s.Completed(s.spec.Name).Before(at) {
		s.T.Fatalf("tick %s is not completed: %v", at, runs[len(runs)-1])
	}
}

// wantCalls compares the idempotency keys since its last call. They omit the job's name.
func (s *shop[T]) wantCalls(want ...string) {
	s.T.Helper()
	got := strings.ReplaceAll(strings.Join(s.keys, " "), s.spec.Name+"/", "")
	s.keys = nil
	if got != strings.Join(want, " ") {
		s.T.Errorf("sent %q, want %q", got, want)
	}
}

func (s *shop[T]) wantCallCount(want int) {
	s.T.Helper()
	if len(s.keys) != want {
		s.T.Errorf("got %d calls, want %d", len(s.keys), want)
	}
	s.keys = nil
}

// wantRow compares a whole row. Later arguments override earlier ones, and nil is a missing attribute.
func (s *shop[T]) wantRow(layers ...values) {
	s.T.Helper()
	want := with(layers...)
	if got := s.get(fmt.Sprint(want["id"])); fmt.Sprint(got) != fmt.Sprint(want) {
		s.T.Errorf("got the row %v, want %v", got, want)
	}
}

func with(layers ...values) values {
	row := values{}
	for _, layer := range layers {
		maps.Copy(row, layer)
	}
	maps.DeleteFunc(row, func(_ string, value any) bool { return value == nil })
	return row
}

func (s *shop[T]) skipped() (text string) {
	for _, item := range wire.ReadSkips(s.Lock(s.spec.Name)).Items {
		text += item.Key + ": " + item.Reason + "\n"
	}
	return text
}

// wantSkipped looks for a text in the skipped items. An empty text requires that there are none.
func (s *shop[T]) wantSkipped(want string) {
	s.T.Helper()
	if got := s.skipped(); !strings.Contains(got, want) || want == "" && got != "" {
		s.T.Errorf("got the skipped items %q, want %q", got, want)
	}
}

func (s *shop[T]) wantError(err error, want string) {
	s.T.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		s.T.Errorf("got the error %v, want %q", err, want)
	}
}

// intercept passes each of the job's requests for its rows through f.
func (s *shop[T]) intercept(f func(input any, next func() (any, error)) (any, error)) {
	step := middleware.InitializeMiddlewareFunc(fmt.Sprint("intercept", len(s.options)), func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		result, err := f(in.Parameters, func() (any, error) {
			out, _, err := next.HandleInitialize(ctx, in)
			return out.Result, err
		})
		return middleware.InitializeOutput{Result: result}, middleware.Metadata{}, err
	})
	s.options = append(s.options, dynamodb.WithAPIOptions(func(stack *middleware.Stack) error { return stack.Initialize.Add(step, middleware.Before) }))
}

// loseResponse drops the response to the job's nth successful UpdateItem, and calls meanwhile before the SDK's retry.
func (s *shop[T]) loseResponse(n int, meanwhile func()) {
	s.onUpdate(func(server dynamodb.HTTPClient, r *http.Request) (*http.Response, error) {
		response, err := server.Do(r)
		if err != nil || response.StatusCode != http.StatusOK {
			return response, err
		}

		n--
		if n != 0 {
			return response, nil
		}
		meanwhile()
		return nil, errors.Join(syscall.ECONNRESET, response.Body.Close())
	})

	s.T.Cleanup(func() {
		if n > 0 {
			s.T.Error("no response was lost")
		}
	})
}

// onUpdate handles each attempt of the job's UpdateItem requests.
func (s *shop[T]) onUpdate(handle func(dynamodb.HTTPClient, *http.Request) (*http.Response, error)) {
	s.options = append(s.options, func(o *dynamodb.Options) {
		server := o.HTTPClient
		o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.Header.Get("X-Amz-Target"), "UpdateItem") {
				return handle(server, r)
			}
			return server.Do(r)
		})
	})
}
