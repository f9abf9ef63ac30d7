package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	testStack = "solotick-test"
	testTable = "locks" // the lock table of the stack
)

// testAccount is a fake AWS account with one stack. It serves DynamoDB and the other services
// that the CLI uses on one loopback address, or in memory in virtual time. Published events go
// straight into the history.
type testAccount struct {
	URL      string
	DB       *dynamotest.DB
	Locks    *lockkit.LockTable
	History  *history.Store
	Manifest manifest.Manifest

	OnEvent func(events.Detail) // optional; called after an event is stored

	tb        testing.TB
	inMemory  *aws.Config // nil in real time
	account   *accounttest.Account
	cloud     *cloud.Account // the same as account.Cloud
	published atomic.Int64   // numbers the events
	mu        sync.Mutex
	handlers  map[string]singleton.Work      // by function
	returns   map[string]json.RawMessage     // return values of non-Go functions
	killed    map[string]bool                // functions that crash during their next run
	letters   map[string][]lambda.DeadLetter // by function
}

// newAccount starts a fake account for the duration of the test. Its jobs complete immediately
// by default.
func newAccount(tb testing.TB, specs ...job.Spec) *testAccount {
	tb.Helper()
	a := &testAccount{
		tb: tb, DB: dynamotest.New(), handlers: map[string]singleton.Work{}, returns: map[string]json.RawMessage{}, killed: map[string]bool{}, letters: map[string][]lambda.DeadLetter{},
		Manifest: manifest.Manifest{Table: manifest.Table{Name: testTable, PartitionKey: "pk", SortKey: "sk"}, Bus: "events"},
	}
	for _, s := range specs {
		a.Manifest.Jobs = append(a.Manifest.Jobs, manifest.Job{
			Spec: s, Function: "f-" + s.Name, Schedule: "s-" + s.Name, Logs: "/logs/" + s.Name,
			Failed: "https://sqs/failed-" + s.Name, Undelivered: "https://sqs/undelivered-" + s.Name,
		})
	}
	client := a.DB.Client()
	if err := dynamotest.CreateTable(tb.Context(), client, testTable, "pk", "sk"); err != nil {
		tb.Fatal(err)
	}
	var err error
	if a.Locks, err = lockkit.New(client, testTable, lockkit.WithHolderLabel("2026/12/17/[$LATEST]4f1c")); err != nil {
		tb.Fatal(err)
	}
	if a.History, err = history.New(client, history.Config{Table: testTable, PartitionKey: "pk", SortKey: "sk"}); err != nil {
		tb.Fatal(err)
	}
	a.account = accounttest.New()
	a.account.DB, a.cloud = a.DB, a.account.Cloud
	a.cloud.Lambda, a.cloud.Stack, a.cloud.Rule = a, testStack, a.observe
	a.cloud.Manifest = func() manifest.Manifest { return a.Manifest }
	if isVirtualTime() {
		a.inMemory = connectInMemory(tb, a.account)
		a.URL = *a.inMemory.BaseEndpoint
		return a
	}
	server := httptest.NewServer(a.account)
	tb.Cleanup(server.Close)
	a.URL = server.URL
	return a
}

// SetHandler sets a job's handler.
func (a *testAccount) SetHandler(name string, work singleton.Work) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.handlers["f-"+name] = work
}

// SetResponse makes a job respond like a non-Go function that returned response.
func (a *testAccount) SetResponse(name, response string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.returns["f-"+name] = json.RawMessage(response)
}

// Kill makes the job's next invocation crash in its handler.
func (a *testAccount) Kill(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.killed["f-"+name] = true
}

// Deny makes an operation fail with an error code. An empty code allows the operation again.
func (a *testAccount) Deny(operation, code string) { a.account.Fail(operation, code) }

// ExhaustRetries adds a dead letter, as Lambda does after the last attempt.
func (a *testAccount) ExhaustRetries(name string, tick time.Time, message string) {
	a.addDeadLetter(name, tick, lambda.DeadLetter{Reason: lambda.RetriesExhausted, Attempts: 3, ErrorType: lambda.ErrorExit, ErrorMessage: message})
}

// Throttle adds the dead letter that Lambda creates if reserved concurrency is 0.
func (a *testAccount) Throttle(name string, tick time.Time) {
	a.addDeadLetter(name, tick, lambda.DeadLetter{Reason: "ZeroReservedConcurrency"})
}

func (a *testAccount) addDeadLetter(name string, tick time.Time, l lambda.DeadLetter) {
	a.mu.Lock()
	defer a.mu.Unlock()
	letters := a.letters["f-"+name]
	l.Function, l.RequestID, l.Time = "f-"+name, fmt.Sprint(name, len(letters)), time.Now()
	l.Payload = scheduled(a.tb, tick)
	a.letters["f-"+name] = append(letters, l)
}

// InvokeAsync fails, because commands invoke functions synchronously.
func (a *testAccount) InvokeAsync(string, []byte, int) ([]string, error) {
	return nil, lambda.ErrInvalid
}

// DeadLetters returns a function's dead letters.
func (a *testAccount) DeadLetters(function string) []lambda.DeadLetter {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.letters[function])
}

// Invoke runs a function and logs its input.
func (a *testAccount) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	out := lambda.Result{RequestID: rand.Text(), Log: fmt.Appendf(nil, "START\tVersion: 1\n\x1binput %s\n", input)}
	ctx = lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{AwsRequestID: out.RequestID})
	a.mu.Lock()
	killed, returned := a.killed[function], a.returns[function]
	delete(a.killed, function)
	a.mu.Unlock()
	if killed {
		a.tb.Cleanup(a.begin(context.WithoutCancel(ctx), function, input))
		out.FunctionError, out.Payload = "Runtime.ExitError", []byte(`{"errorType":"Runtime.ExitError","errorMessage":"Runtime exited with error: signal: killed"}`)
		return out, nil
	}
	res, err := a.run(ctx, function, input)
	var response any = struct {
		singleton.Result
		Response json.RawMessage `json:"response,omitempty"`
	}{res, returned}
	if err != nil {
		out.FunctionError = "OutcomeError"
		response = map[string]string{"errorMessage": err.Error(), "errorType": out.FunctionError}
	}
	out.Payload, err = json.Marshal(response)
	return out, err
}

// Deliver runs a job's function for a tick, as Lambda does for a schedule.
func (a *testAccount) Deliver(ctx context.Context, name string, tick time.Time) (singleton.Result, error) {
	return a.run(ctx, "f-"+name, scheduled(a.tb, tick))
}

// Begin starts a run that blocks. Calling the returned function unblocks the run and waits for
// it.
func (a *testAccount) Begin(ctx context.Context, name string, tick time.Time) (end func()) {
	a.tb.Helper()
	return a.begin(ctx, "f-"+name, scheduled(a.tb, tick))
}

func (a *testAccount) begin(ctx context.Context, function string, input []byte) (end func()) {
	a.tb.Helper()
	working, done, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	a.SetHandler(strings.TrimPrefix(function, "f-"), func(ctx context.Context, _ *singleton.Run) error {
		close(working)
		select {
		case <-done:
		case <-ctx.Done():
		}
		return nil
	})
	go func() {
		_, err := a.run(ctx, function, input)
		ended <- err
	}()
	select {
	case <-working:
	case err := <-ended: // for example, it ran out of time on a busy machine
		a.tb.Errorf("%s did not start its handler: %v", function, err)
		return func() {}
	}
	return func() {
		a.tb.Helper()
		close(done)
		if err := <-ended; err != nil {
			a.tb.Error(err)
		}
	}
}

// scheduled returns Scheduler's payload for a tick.
func scheduled(tb testing.TB, tick time.Time) []byte {
	tb.Helper()
	input, err := events.Encode(events.Tick{Time: tick, Source: events.KindSchedule, ID: "x", Attempt: 1}, time.Now())
	if err != nil {
		tb.Fatal(err)
	}
	return input
}

func (a *testAccount) run(ctx context.Context, function string, input []byte) (singleton.Result, error) {
	a.mu.Lock()
	work := a.handlers[function]
	a.mu.Unlock()
	if work == nil {
		work = func(context.Context, *singleton.Run) error { return nil }
	}
	for _, j := range a.Manifest.Jobs {
		if j.Function == function {
			ctx, cancel := context.WithTimeout(ctx, j.Spec.Timeout)
			defer cancel()
			return singleton.Handler(a.Locks, j.Spec, work, singleton.WithPublisher(a))(ctx, input)
		}
	}
	return singleton.Result{}, fmt.Errorf("no function %q", function)
}

// Publish puts events into the history, as the bus and the observer do.
func (a *testAccount) Publish(ctx context.Context, details ...events.Detail) error {
	time.Sleep(a.account.Latency)
	for _, d := range details {
		id := fmt.Sprintf("%s-%06d", d.DetailType(), a.published.Add(1))
		if _, err := a.History.Put(ctx, events.Envelope{ID: id, Detail: d}); err != nil {
			return err
		}
		if a.OnEvent != nil {
			a.OnEvent(d)
		}
	}
	return nil
}

// observe receives the events published to the fake event bus, as the observer function does.
func (a *testAccount) observe(event []byte) {
	e, err := events.DecodeOutbound(event)
	if err == nil {
		_, err = a.History.Put(context.Background(), e)
	}
	if err != nil {
		a.tb.Errorf("store event: %v", err)
	} else if a.OnEvent != nil {
		a.OnEvent(e.Detail)
	}
}

// BackdateHeartbeat edits a job's lock so that the last heartbeat has the given age.
func (a *testAccount) BackdateHeartbeat(name string, ago time.Duration) {
	a.tb.Helper()
	key, err := a.Locks.Key(name)
	if err != nil {
		a.tb.Fatal(err)
	}
	item := a.DB.Item(testTable, key)
	item[lockitem.AttrAt] = &types.AttributeValueMemberM{Value: lockkit.Item{
		"owner": item[lockitem.AttrOwner],
		"ms":    &types.AttributeValueMemberN{Value: strconv.FormatInt(time.Now().Add(-ago).UnixMilli(), 10)},
	}}
	if err := a.DB.Put(testTable, item); err != nil {
		a.tb.Fatal(err)
	}
}
