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
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// These variables make the test binary a Lambda function.
const (
	workEnv     = "INTEGRATION_DOES"  // what the first run of the process does, a key of works
	tableEnv    = "INTEGRATION_TABLE" // that holds the lock
	endpointEnv = "INTEGRATION_DYNAMODB"
	soakEnv     = "INTEGRATION_SOAK" // every run notes its interval, and takes its time
)

// testJob is the job of the function: a crash costs its next run three seconds, and a
// run has as much for its work. With a shorter lease, a busy machine would cost
// runs theirs.
var testJob = job.Spec{Name: "cut-off", Lease: stableLease, Timeout: 8 * time.Second, Reserve: time.Second}

// atWork is the log line with which a work begins.
const atWork = "at work"

// commits is the default work: it counts its run.
func commits(ctx context.Context, run *singleton.Run) error {
	return run.Commit(ctx, count(os.Getenv(tableEnv), "runs"))
}

// works are what the first run of a process can do.
var works = map[string]singleton.Work{
	"commits": commits,
	"fails":   func(context.Context, *singleton.Run) error { return errors.New("out of order") },
	"commits in the end, whatever its context says": func(ctx context.Context, run *singleton.Run) error {
		// Until the test has frozen it for longer than its lease, however late: what
		// follows comes as soon as it thaws, before the process has looked around.
		for before := time.Now(); ctx.Err() == nil && time.Since(before) <= lease; {
			before = time.Now()
			time.Sleep(lease / 100)
		}
		return commits(context.WithoutCancel(ctx), run)
	},
	"waits for the end of its context": func(ctx context.Context, _ *singleton.Run) error {
		<-ctx.Done()
		return nil
	},
	"ignores its context": func(context.Context, *singleton.Run) error { select {} },
	"panics":              func(context.Context, *singleton.Run) error { panic("out of luck") },
	"panics on a goroutine of its own": func(ctx context.Context, _ *singleton.Run) error {
		go func() { panic("out of sight") }()
		<-ctx.Done()
		return nil
	},
}

func TestMain(m *testing.M) {
	var err error
	switch {
	case os.Getenv(endpointEnv) != "":
		err = beFunction()
	case os.Getenv(contenderEnv) != "":
		err = beContender(os.Getenv(contenderEnv))
	default:
		os.Exit(runTests(m))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func beFunction() error {
	locks, err := lockkit.New(plainClient(os.Getenv(endpointEnv), nil), os.Getenv(tableEnv), lockkit.WithHolderLabel(os.Getenv("AWS_LAMBDA_LOG_STREAM_NAME")))
	if err != nil {
		return err
	}
	spec, otherwise := testJob, commits
	if os.Getenv(soakEnv) != "" {
		spec.Lease, otherwise = lease, covers
	}
	var runs atomic.Int64
	work := func(ctx context.Context, run *singleton.Run) error {
		fmt.Println(atWork)
		if do, ok := works[os.Getenv(workEnv)]; ok && runs.Add(1) == 1 {
			return do(ctx, run)
		}
		return otherwise(ctx, run)
	}
	lambda.Start(singleton.Handler(locks, spec, work, singleton.WithLogger(slog.New(slog.NewJSONHandler(os.Stdout, nil)))))
	return nil
}

// runTests runs the tests. Where some failed on a machine that was suspended
// meanwhile, or whose clock was set, all run once more: a lease ends by that, as it
// should, and a test that needs it then says nothing about the lock.
func runTests(m *testing.M) int {
	began := time.Now()
	code := m.Run()
	leap := time.Since(began.Round(0)) - time.Since(began) // without and with the monotonic clock
	if code == 0 || leap.Abs() < lease/10 {
		return code
	}
	fmt.Fprintf(os.Stderr, "The wall clock moved %s further than the monotonic one: this machine was suspended, or its clock was set. All tests run once more.\n", leap)
	return m.Run()
}

// firstEnvironment is the local Lambda's name for the function's first process.
const firstEnvironment = "cut-off-1"

// service is the function behind the local Lambda, in real processes. The first run of the
// first process does the work that a test names.
type service struct {
	*local.Service
	t          *testing.T
	url, table string
	tick       []byte // as Scheduler sends it
	then       func(*service, string)

	mu     sync.Mutex
	events []local.Event
}

// newService starts one. Once that run has begun, then is called with the process's
// environment, if it is not nil. The function may be changed before it is created.
func newService(t *testing.T, first string, then func(*service, string), change ...func(*local.Function)) *service {
	t.Helper()
	if _, ok := works[first]; !ok {
		t.Fatalf("there is no work %q", first)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := &service{t: t, url: endpoint(t), then: then}
	s.table = newTable(t, s.url)
	s.due(time.Now().Add(-time.Second))
	s.Service = local.New(local.Options{Observer: s.observe})
	t.Cleanup(func() { _ = s.Close() })
	function := local.Function{
		Name: testJob.Name, Bootstrap: self, Timeout: testJob.Timeout,
		Env: map[string]string{endpointEnv: s.url, tableEnv: s.table, "AWS_LAMBDA_LOG_FORMAT": "JSON", "GORACE": "atexit_sleep_ms=0"},
		EnvFor: func(environment string) map[string]string {
			if environment == firstEnvironment {
				return map[string]string{workEnv: first}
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

// due sets the tick that is delivered from now on.
func (s *service) due(at time.Time) {
	s.tick = []byte(`{"tick":"` + at.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano) + `","execution_id":"e1","attempt":"1"}`)
}

func (s *service) observe(e local.Event) {
	s.mu.Lock()
	s.events = append(s.events, e)
	first := s.then != nil && e.Line == atWork && e.Environment == firstEnvironment
	then := s.then
	if first {
		s.then = nil
	}
	s.mu.Unlock()
	if first {
		then(s, e.Environment)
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

// deliver invokes the function with the tick and waits for the end.
func (s *service) deliver() local.Result {
	s.t.Helper()
	result, err := s.Invoke(s.t.Context(), testJob.Name, s.tick)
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

// eventsOf returns the events of that kind, in their order.
func (s *service) eventsOf(kind local.EventKind) []local.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.events), func(e local.Event) bool { return e.Kind != kind })
}

// outcome is that of the run's log line, "" for a run that wrote none.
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

// mustComplete checks that a run did the tick.
func (s *service) mustComplete(result local.Result) singleton.Result {
	s.t.Helper()
	var res singleton.Result
	if err := json.Unmarshal(result.Payload, &res); err != nil || result.FunctionError != "" || res.Outcome != singleton.Completed || !res.Marked {
		s.t.Fatalf("%v, %s %s: %+v", err, result.FunctionError, result.ErrorMessage, res)
	}
	return res
}
