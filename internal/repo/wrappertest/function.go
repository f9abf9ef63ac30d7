// Package wrappertest runs functions behind the wrapper in the local Lambda, with a
// DynamoDB in memory that each of their environments can be cut off from.
package wrappertest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Table is the name of the table with the locks.
const Table = "locks"

// Function is one function of a local Lambda.
type Function struct {
	testing.TB
	DB      *dynamotest.DB
	Service *lambda.Service

	over chan struct{} // the test is

	mu      sync.Mutex
	seen    []lambda.Event
	servers []*httptest.Server // of DynamoDB, one for each environment
	cut     map[string]bool    // the environments without a DynamoDB
}

// New makes a function, whose Bootstrap is the wrapper. Its environment has what that needs
// but for the job.
func New(tb testing.TB, of lambda.Function) *Function {
	tb.Helper()
	f := &Function{TB: tb, DB: dynamotest.New(), over: make(chan struct{}), cut: map[string]bool{}}
	if err := dynamotest.CreateTable(tb.Context(), f.DB.Client(), Table, "pk", "sk"); err != nil {
		tb.Fatal(err)
	}
	f.Service = lambda.New(lambda.Options{Region: "eu-central-1", Speed: 600, Observer: f.observe})
	tb.Cleanup(func() {
		close(f.over)
		_ = f.Service.Close()
		for _, s := range f.servers {
			s.Close()
		}
	})
	env := map[string]string{"SOLOTICK_LOCK_TABLE": Table}
	maps.Copy(env, of.Env)
	of.Name, of.Env, of.EnvFor, of.Retries = "function", env, f.endpoint, 2
	if err := f.Service.Create(of); err != nil {
		tb.Fatal(err)
	}
	return f
}

// endpoint gives an environment an address of DynamoDB of its own.
func (f *Function) endpoint(environment string) map[string]string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		cut := f.cut[environment]
		f.mu.Unlock()
		if !cut {
			f.DB.ServeHTTP(w, r)
			return
		}
		select {
		case <-r.Context().Done():
		case <-f.over:
		}
	}))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.servers = append(f.servers, server)
	return map[string]string{"AWS_ENDPOINT_URL_DYNAMODB": server.URL}
}

// Cut takes DynamoDB away from an environment: its requests get no answer any more.
func (f *Function) Cut(environment string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cut[environment] = true
}

func (f *Function) observe(e lambda.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seen = append(f.seen, e)
}

// Seen are the events of a kind so far.
func (f *Function) Seen(kind lambda.EventKind) []lambda.Event {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.seen), func(e lambda.Event) bool { return e.Kind != kind })
}

// Await returns the first event that a condition holds for, once it is there.
func (f *Function) Await(what string, is func(lambda.Event) bool) lambda.Event {
	f.Helper()
	for begin := time.Now(); time.Since(begin) < time.Minute; time.Sleep(time.Millisecond) {
		f.mu.Lock()
		i := slices.IndexFunc(f.seen, is)
		if i >= 0 {
			defer f.mu.Unlock()
			return f.seen[i]
		}
		f.mu.Unlock()
	}
	f.Fatalf("%s: not within a minute; printed:\n%s", what, f.Printed())
	return lambda.Event{}
}

// Printed is what the function's processes have printed so far.
func (f *Function) Printed() string {
	var text strings.Builder
	for _, e := range f.Seen(lambda.EventLog) {
		text.WriteString(e.Line + "\n")
	}
	return text.String()
}

// Answer is the answer of a run that is no error.
type Answer struct {
	singleton.Result
	Response json.RawMessage `json:"response"`
}

// Invoke invokes the function with an event and returns what Lambda got.
func (f *Function) Invoke(event string) lambda.Result {
	f.Helper()
	told, err := f.Service.Invoke(f.Context(), "function", []byte(event))
	if err != nil {
		f.Fatal(err)
	}
	return told
}

// Answered is the answer to an event, of a run with this outcome.
func (f *Function) Answered(event string, want singleton.Outcome) Answer {
	f.Helper()
	told := f.Invoke(event)
	var a Answer
	if err := json.Unmarshal(told.Payload, &a); err != nil || told.FunctionError != "" || a.Outcome != want {
		f.Fatalf("%s: %q, expected %q: %s: %s\n%s", event, a.Outcome, want, told.FunctionError, told.Payload, f.Printed())
	}
	return a
}

// Failed is the error of a run, of the type that Lambda got, with this text in its message.
func (f *Function) Failed(event, kind, message string) lambda.Result {
	f.Helper()
	told := f.Invoke(event)
	if told.FunctionError != kind || !strings.Contains(told.ErrorMessage, message) {
		f.Fatalf("%s: %s, expected %s with %q: %s\n%s", event, told.FunctionError, kind, message, told.Payload, f.Printed())
	}
	return told
}

// Tick is an event for the tick of a minute, as EventBridge Scheduler sends it, with fields
// of the function's own: "do" and whatever own has.
func Tick(minute int, do, own string) string {
	if own != "" {
		own = ", " + own
	}
	return fmt.Sprintf(`{"do": %q, "tick": "2026-12-01T02:%02d:00Z", "execution_id": "e%d", "attempt": "1"%s}`, do, minute, minute, own)
}
