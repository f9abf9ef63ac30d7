package canary

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// private stands for the text of AWS and of functions, which a report must not quote.
const private = "arn:aws:sts::111122223333:assumed-role/admin/jo@example.com at 10.1.2.3"

// lookalike is a user's function.
const lookalike = "solotick-canary-0a1b2c3d-long-0a1b2c3d"

// faults are planted in a world. Set them before the canary starts.
type faults struct {
	// request can respond to any request instead of the account, or return another body.
	request func(w http.ResponseWriter, r *http.Request, body []byte) (_ []byte, handled bool)
	// function replaces an invocation, unless it returns nil.
	function func(part string) error
	// resource changes a resource before it is created. An error fails the stack.
	resource func(id string, properties object) error

	machine      string // the architecture of every function
	maxChain     int    // Lambda drops the continuations after this many
	loseEvents   bool
	forgetTicks  bool // sample.Ticks ignores the time of an event
	survivesKill bool
	stuckStacks  bool // deletions fail
}

// world is an account with the real observer, on virtual time. It runs the Go samples' code, and
// models Lambda, CloudFormation and the other samples.
type world struct {
	*testing.T
	faults
	account  *accounttest.Account
	db       *dynamotest.DB
	observer *observer.Observer
	running  sync.WaitGroup
	stop     <-chan struct{}

	mu            sync.Mutex // guards the account's resources and the following fields
	stacks        map[string]*stack
	queues        map[string][]string
	invoked       map[string]int // by function, in any way
	continuations int
	deadLetters   []error // the observer's failed events and regular checks
	alertEvents   []string
	regularChecks int
	observerLog   lockedBuffer
}

type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// inWorld runs a test, and then checks that the team was not notified about a canary.
func inWorld(t *testing.T, planted faults, test func(*world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{
			T: t, faults: planted, account: accounttest.New(), db: dynamotest.New(), stop: ctx.Done(),
			stacks: map[string]*stack{}, queues: map[string][]string{}, invoked: map[string]int{},
		}
		defer w.running.Wait()
		defer cancel()
		w.install()
		w.running.Go(func() {
			for wait.For(ctx, time.Minute) { // more often than on AWS, to meet each state of a canary
				w.toObserver([]byte(`{"overdue": []}`)) //nolint:contextcheck // an invocation outlives its caller
				w.locked(func() { w.regularChecks++ })
			}
		})
		test(w)
		cancel()
		w.running.Wait()
		w.wantTeamUndisturbed()
	})
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) install() {
	a := w.account
	w.check(dynamotest.CreateTable(w.Context(), w.db.Client(), installation.Name, partitionKey, sortKey))
	a.Function(installation.Observer)
	a.Cloud.Manifest = func() manifest.Manifest { return manifest.Manifest{Bus: installation.Name} }
	a.Cloud.Rule = func(event []byte) {
		if bytes.Contains(event, []byte(`"source":"`+installation.AlertSource+`"`)) {
			w.alertEvents = append(w.alertEvents, string(event))
		} else if !w.loseEvents {
			w.later(func() { w.toObserver(event) })
		}
	}
	a.OnInvoke = func(target string, payload []byte) {
		if w.continuations++; w.maxChain == 0 || w.continuations < w.maxChain {
			w.later(func() { _, _ = w.invoke(accounttest.FunctionARN+target, payload) })
		}
	}
	cfg := w.config(nil)
	client := dynamodb.NewFromConfig(cfg)
	locks, err := lockkit.New(client, installation.Name)
	w.check(err)
	env := map[string]string{
		"AWS_LAMBDA_FUNCTION_NAME": installation.Observer, installation.LayerVariable: "layer",
		installation.TopicVariable: "arn:aws:sns:us-east-1:000000000000:team", installation.AlertBusVariable: installation.Name,
	}
	app := &wiring.App{Locks: locks, PartitionKey: partitionKey, SortKey: sortKey, AWS: cfg, Logger: slog.New(slog.NewJSONHandler(&w.observerLog, nil))}
	w.observer, err = observer.New(func(name string) string { return env[name] }, app, client)
	w.check(err)
}

// later models an asynchronous invocation.
func (w *world) later(f func()) {
	w.running.Go(func() {
		time.Sleep(400 * time.Millisecond)
		f()
	})
}

func (w *world) toObserver(input []byte) {
	if _, err := w.observer.Serve(context.WithoutCancel(w.Context()), input); err != nil {
		w.locked(func() { w.deadLetters = append(w.deadLetters, err) })
	}
}

func (w *world) wantTeamUndisturbed() {
	w.Helper()
	notifications := w.alertEvents
	for _, m := range w.account.Messages {
		notifications = append(notifications, m.Text)
	}
	for _, text := range notifications {
		if !strings.Contains(text, lookalike) || strings.Contains(strings.ReplaceAll(text, lookalike, ""), "solotick-canary") {
			w.Errorf("the team got a notification: %s", text)
		}
	}
	if len(w.deadLetters) > 0 {
		w.Errorf("the observer's dead-letter queue got %v", w.deadLetters)
	}
	if n := strings.Count(w.observerLog.String(), `"msg":"jobs looked after"`); n != w.regularChecks {
		w.Errorf("the observer's alarm counted %d checks, want the %d regular ones", n, w.regularChecks)
	}
}

// connection is a process's access to the account.
type connection struct {
	world  *world
	broken *atomic.Bool
}

// config returns a configuration whose requests fail while broken is set. The argument can be nil.
func (w *world) config(broken *atomic.Bool) aws.Config {
	cfg := w.account.Config()
	cfg.HTTPClient, cfg.RetryMaxAttempts = connection{w, broken}, 1
	return cfg
}

var errKilled = errors.New("killed")

func (c connection) Do(r *http.Request) (*http.Response, error) {
	if c.broken != nil && c.broken.Load() {
		return nil, errKilled
	}
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	response, handled := httptest.NewRecorder(), false
	if c.world.request != nil {
		body, handled = c.world.request(response, r, body)
	}
	if r.Body = io.NopCloser(bytes.NewReader(body)); !handled {
		c.world.serve(response, r, body) //nolint:contextcheck // an invocation outlives its caller
	}
	return response.Result(), r.Context().Err()
}

func operation(r *http.Request) string {
	_, name, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	return name
}

func deny(w http.ResponseWriter) {
	w.Header().Set("X-Amzn-Errortype", "AccessDeniedException")
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprintf(w, `{"__type": "AccessDeniedException", "message": %q}`, private)
}

func (w *world) serve(out http.ResponseWriter, r *http.Request, body []byte) {
	switch target := r.Header.Get("X-Amz-Target"); {
	case strings.HasPrefix(target, "DynamoDB"):
		w.db.ServeHTTP(out, r)
	case strings.HasSuffix(r.URL.Path, "/invocations") && r.Header.Get("X-Amz-Invocation-Type") == "":
		response, err := w.invoke(strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/2015-03-31/functions/"), "/invocations"), body)
		if err != nil {
			out.Header().Set("X-Amz-Function-Error", "Unhandled")
			response = object{"errorType": "Runtime.ExitError", "errorMessage": err.Error()}
		}
		_ = json.NewEncoder(out).Encode(response)
	case strings.HasPrefix(target, "AmazonSQS"):
		w.locked(func() { w.serveQueue(out, operation(r), body) })
	default:
		w.locked(func() { w.account.ServeHTTP(out, r) })
	}
}

func (w *world) serveQueue(out http.ResponseWriter, operation string, body []byte) {
	var in struct{ QueueURL, MessageBody string }
	_ = json.Unmarshal(body, &in)
	name, messages := path.Base(in.QueueURL), []object{}
	switch queued, exists := w.queues[name]; {
	case !exists:
		deny(out)
		return
	case operation == "SendMessage":
		w.queues[name] = append(queued, in.MessageBody)
	case len(queued) > 0:
		messages, w.queues[name] = []object{{"Body": queued[0]}}, queued[1:]
	}
	_ = json.NewEncoder(out).Encode(object{"Messages": messages})
}

// invoke runs a function in a new process.
func (w *world) invoke(target string, payload []byte) (any, error) {
	const timeout = 30 * time.Second
	ctx, name := context.WithoutCancel(w.Context()), discovery.FunctionName(target)
	var function object
	w.locked(func() { function = w.account.Functions[name]; w.invoked[name]++ })
	_, part := installation.ParseCanary(name)
	if w.function != nil {
		if err := w.function(part); err != nil {
			return nil, err
		}
	}
	if name == installation.Observer {
		return w.observer.Serve(ctx, payload)
	}
	if function == nil {
		return nil, errors.New("the function does not exist")
	}
	config, err := trigger.Load(func(name string) string { text, _ := variablesOf(function)[name].(string); return text })
	event, killed := config.Classify(payload), new(atomic.Bool)
	if w.forgetTicks && part == sample.Ticks {
		event.Tick.Time = time.Now()
	}
	spec, specErr := config.Spec(config.LockName(target, event.Trigger), timeout)
	cfg := w.config(killed)
	client := dynamodb.NewFromConfig(cfg)
	locks, locksErr := lockkit.New(client, installation.Name)
	publisher, busErr := bus.New(installation.Name, func() bus.Client { return eventbridge.NewFromConfig(cfg) })
	if err := errors.Join(err, specErr, locksErr, busErr); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{AwsRequestID: rand.Text(), InvokedFunctionArn: target}), timeout)
	defer cancel()
	var response any
	result, err := singleton.Do(ctx, locks, spec, event.Tick, func(ctx context.Context, run *singleton.Run) (err error) {
		if function["Layers"] != nil {
			response = object{"sample_token": run.Token(), "machine": w.machineOf(function)}
			return nil
		}
		response, err = sample.Function{Name: name, Client: client, Kill: func() error { killed.Store(!w.survivesKill); return nil }}.Run(ctx, run)
		return err
	}, singleton.WithTickOrder(), singleton.WithPublisher(publisher), singleton.WithLogger(slog.New(slog.DiscardHandler)))
	if result.Outcome != singleton.Completed {
		response = result
	}
	return response, err
}

func variablesOf(function object) object {
	environment, _ := function["Environment"].(object)
	variables, _ := environment["Variables"].(object)
	return variables
}

func (w *world) machineOf(function object) string {
	switch {
	case w.machine != "":
		return w.machine
	case function["Architectures"] != nil:
		return "aarch64"
	}
	return x86
}
