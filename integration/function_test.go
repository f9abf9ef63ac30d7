//go:build integration

package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambda"

	local "github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Environment variables that configure the test binary when it runs as a Lambda function.
const (
	handlerEnv  = "INTEGRATION_DOES"  // key in handlers; selects the handler for the process's first run
	tableEnv    = "INTEGRATION_TABLE" // lock table
	endpointEnv = "INTEGRATION_DYNAMODB"
	soakEnv     = "INTEGRATION_SOAK" // the job's FinishWithin; if set, runs are slow and record their intervals
)

// testJob allows three seconds for a takeover and another three for the handler. With a
// shorter lease, runs would lose the lock on a busy machine.
var testJob = job.Spec{Name: "cut-off", Lease: stableLease, Timeout: 8 * time.Second, Reserve: time.Second}

// startedMessage is logged when a handler starts.
const startedMessage = "handler started"

// commits is the default handler. It commits a counter increment.
func commits(ctx context.Context, run *singleton.Run) error {
	return run.Commit(ctx, count(os.Getenv(tableEnv), "runs"))
}

// handlers holds the job handlers that a test can select, by name, for a process's first run.
var handlers = map[string]singleton.Work{
	"commits": commits,
	"fails":   func(context.Context, *singleton.Run) error { return errors.New("out of order") },
	"commits after cancellation": func(ctx context.Context, run *singleton.Run) error {
		// Wait until the test has frozen the process for longer than the lease. The commit then
		// follows immediately, before the process notices that it lost the lease.
		for before := time.Now(); ctx.Err() == nil && time.Since(before) <= lease; {
			before = time.Now()
			time.Sleep(lease / 100)
		}
		return commits(context.WithoutCancel(ctx), run)
	},
	"waits for cancellation": func(ctx context.Context, _ *singleton.Run) error {
		<-ctx.Done()
		return nil
	},
	"ignores its context": func(context.Context, *singleton.Run) error { select {} },
	"panics":              func(context.Context, *singleton.Run) error { panic("out of luck") },
	"panics in a goroutine": func(ctx context.Context, _ *singleton.Run) error {
		go func() { panic("out of sight") }()
		<-ctx.Done()
		return nil
	},
}

func TestMain(m *testing.M) {
	var err error
	switch {
	case os.Getenv(endpointEnv) != "":
		err = runFunction()
	case os.Getenv(contenderEnv) != "":
		err = runContender(os.Getenv(contenderEnv))
	default:
		awsenv.Clear()
		os.Exit(runTests(m))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runFunction() error {
	locks, err := lockkit.New(plainClient(os.Getenv(endpointEnv), nil), os.Getenv(tableEnv), lockkit.WithHolderLabel(os.Getenv("AWS_LAMBDA_LOG_STREAM_NAME")))
	if err != nil {
		return err
	}
	spec, otherwise := testJob, commits
	if within := os.Getenv(soakEnv); within != "" {
		spec.Lease, otherwise = lease, recordInterval
		if spec.FinishWithin, err = time.ParseDuration(within); err != nil {
			return err
		}
	}
	var runs atomic.Int64
	work := func(ctx context.Context, run *singleton.Run) error {
		fmt.Println(startedMessage)
		if do, ok := handlers[os.Getenv(handlerEnv)]; ok && runs.Add(1) == 1 {
			return do(ctx, run)
		}
		return otherwise(ctx, run)
	}
	lambda.Start(singleton.Handler(locks, spec, work, singleton.WithLogger(slog.New(slog.NewJSONHandler(os.Stdout, nil)))))
	return nil
}

// runTests runs the tests, and runs them once more if they failed while the wall clock jumped.
// Leases are designed to end after a system suspend or clock change, so such a failure does not
// indicate a bug.
func runTests(m *testing.M) int {
	began := time.Now()
	code := m.Run()
	jump := time.Since(began.Round(0)) - time.Since(began) // wall time minus monotonic time
	if code == 0 || jump.Abs() < lease/10 {
		return code
	}
	fmt.Fprintf(os.Stderr, "The wall clock jumped by %s because of a suspend or a clock change. Running all tests again.\n", jump)
	return m.Run()
}

// firstEnvironment is the Lambda emulator's name for the function's first process.
const firstEnvironment = "cut-off-1"

// service runs testJob in real processes under the Lambda emulator. Each test chooses the handler
// for the first run.
type service struct {
	*local.Service
	t          *testing.T
	url, table string
	tick       []byte // Scheduler event payload
	onStart    func(*service, string)

	mu     sync.Mutex
	events []local.Event
}

// newService starts a service. If onStart is not nil, it is called with the environment's name
// after the first run starts. The change callbacks can modify the function before it is
// created.
func newService(t *testing.T, first string, onStart func(*service, string), change ...func(*local.Function)) *service {
	t.Helper()
	if _, ok := handlers[first]; !ok {
		t.Fatalf("unknown handler %q", first)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := &service{t: t, url: endpoint(t), onStart: onStart}
	s.table = newTable(t, s.url)
	s.due(time.Now().Add(-time.Second))
	s.Service = local.New(local.Options{Observer: s.observe})
	t.Cleanup(func() { _ = s.Close() })
	function := local.Function{
		Name: testJob.Name, Bootstrap: self, Timeout: testJob.Timeout,
		Env: map[string]string{endpointEnv: s.url, tableEnv: s.table, "AWS_LAMBDA_LOG_FORMAT": "JSON", "GORACE": "atexit_sleep_ms=0"},
		EnvFor: func(environment string) map[string]string {
			if environment == firstEnvironment {
				return map[string]string{handlerEnv: first}
			}
			return nil
		},
	}
	for _, f := range change {
		f(&function)
	}
	if err := s.Create(function); err != nil {
		t.Fatal(err)
	}
	return s
}

// due sets the tick time that later calls to deliver send to the function.
func (s *service) due(at time.Time) {
	s.tick = []byte(`{"tick":"` + at.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano) + `","execution_id":"e1","attempt":"1"}`)
}

func (s *service) observe(e local.Event) {
	s.mu.Lock()
	s.events = append(s.events, e)
	first := s.onStart != nil && e.Line == startedMessage && e.Environment == firstEnvironment
	onStart := s.onStart
	if first {
		s.onStart = nil
	}
	s.mu.Unlock()
	if first {
		onStart(s, e.Environment)
	}
}

func (s *service) kill(environment string) {
	if err := s.Kill(environment); err != nil {
		s.t.Error(err)
	}
}

func (s *service) freeze(environment string) {
	if err := s.Freeze(environment); err != nil {
		s.t.Error(err)
	}
}

// invoke limits the wait for a result, because some tests turn off the function's timeout.
func (s *service) invoke(tick []byte) (local.Result, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*waitLimit) // a frozen run also waits for its successor
	defer cancel()
	return s.Invoke(ctx, testJob.Name, tick)
}

// startRun delivers the tick in the background, and returns after started is closed. It fails the test
// if the run ends first. The returned function waits for the run's result.
func (s *service) startRun(started <-chan struct{}) (await func() local.Result) {
	s.t.Helper()
	var result local.Result
	var err error
	tick := s.tick
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		result, err = s.invoke(tick)
	}()
	s.t.Cleanup(func() { <-ended })

	await = func() local.Result {
		s.t.Helper()
		<-ended
		if err != nil {
			s.t.Fatal(err)
		}
		return result
	}

	select {
	case <-started:
	case <-ended:
		early := await()
		s.t.Fatalf("the run ended before the test saw its handler start: %s\n%s", early.Payload, early.Log)
	}
	return await
}

// deliver invokes the function with the tick and waits for the result.
func (s *service) deliver() local.Result {
	s.t.Helper()
	result, err := s.invoke(s.tick)
	if err != nil {
		s.t.Fatal(err)
	}
	s.waitIdle()
	return result
}

// waitIdle waits until no invocation runs or is queued.
func (s *service) waitIdle() {
	s.t.Helper()
	if err := s.Idle(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// eventsOf returns the events of the given kind, in order.
func (s *service) eventsOf(kind local.EventKind) []local.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.events), func(e local.Event) bool { return e.Kind != kind })
}

// outcome returns a run's logged outcome, or "" if it logged none.
func (s *service) outcome(request string) string {
	s.t.Helper()
	var found string
	for _, e := range s.eventsOf(local.EventLog) {
		var line struct{ Outcome string }
		if e.RequestID == request && json.Unmarshal([]byte(e.Line), &line) == nil && line.Outcome != "" {
			found += line.Outcome
		}
	}
	return found
}

func (s *service) printed(text string) bool {
	return slices.ContainsFunc(s.eventsOf(local.EventLog), func(e local.Event) bool { return strings.Contains(e.Line, text) })
}

// mustComplete checks that a run completed its tick.
func (s *service) mustComplete(result local.Result) singleton.Result {
	s.t.Helper()
	var res singleton.Result
	if err := json.Unmarshal(result.Payload, &res); err != nil || result.FunctionError != "" || res.Outcome != singleton.Completed || !res.Marked {
		s.t.Fatalf("%v, %s %s: %+v", err, result.FunctionError, result.ErrorMessage, res)
	}
	return res
}
