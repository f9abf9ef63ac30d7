package lambda

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// Payload size limits in bytes.
const (
	MaxPayload      = 6 << 20 // synchronous
	MaxAsyncPayload = 1 << 20
)

// DefaultInitTimeout is Lambda's time limit for the init phase.
const DefaultInitTimeout = 10 * time.Second

// Service errors, for use with [errors.Is]. Function errors are reported in a [Result]
// instead.
var (
	// ErrUnknownFunction is returned for a name that was not created.
	ErrUnknownFunction = errors.New("unknown function")
	// ErrUnknownEnvironment is returned for an environment that does not exist.
	ErrUnknownEnvironment = errors.New("unknown environment")
	// ErrThrottled is returned by Invoke when all of a function's environments are busy.
	ErrThrottled = errors.New("throttled")
	// ErrInvalid is returned for a setting or payload that Lambda would reject.
	ErrInvalid = errors.New("invalid")
	// ErrState is returned for an operation that is invalid in the current state.
	ErrState = errors.New("invalid state")
	// ErrClosed is returned by calls that follow Close or are interrupted by it.
	ErrClosed = errors.New("service is closed")
)

// Options configures a Service. The zero value is ready to use.
type Options struct {
	// Observer, if set, receives every event in order, on one goroutine. It can inject faults
	// and events, but must not call Invoke, Idle or Close. A slow observer delays log output and
	// responses.
	Observer func(Event)
	// InitTimeout limits the time between a process's start and its first request for an
	// invocation. The default is 10 seconds.
	InitTimeout time.Duration
	// Region is the functions' Region. The default is us-east-1.
	Region string
	// Speed divides retry delays and the maximum event age. At 60, a minute takes one second.
	// The default is 1.
	Speed float64
}

// Service runs functions. It is safe for concurrent use. Create it with [New] and stop it with
// Close.
type Service struct {
	options      Options
	events       *eventQueue
	forker       forker
	closing      chan struct{}
	closeOnce    sync.Once
	queueWake    chan struct{}
	environments sync.WaitGroup // one supervise goroutine per environment
	background   sync.WaitGroup // the forker and runQueue

	observing sync.WaitGroup

	mu        sync.Mutex // held for state transitions, never while waiting
	closed    bool
	functions map[string]*function
	queue     []*asyncEvent // waiting, in order of arrival
	pending   int           // unfinished invocations and events
	idle      chan struct{} // closed while pending is 0
}

// New starts a Service with no functions. A negative InitTimeout or Speed selects the default.
func New(options Options) *Service {
	if options.InitTimeout <= 0 {
		options.InitTimeout = DefaultInitTimeout
	}
	options.Region = cmp.Or(options.Region, "us-east-1")
	if options.Speed <= 0 {
		options.Speed = 1
	}
	s := &Service{
		options:   options,
		events:    newEventQueue(options.Observer),
		forker:    make(forker),
		closing:   make(chan struct{}),
		queueWake: make(chan struct{}, 1),
		functions: make(map[string]*function),
		idle:      make(chan struct{}),
	}
	close(s.idle)
	s.background.Go(s.forker.run)
	s.background.Go(s.runQueue)
	s.observing.Go(s.events.run)
	return s
}

// Create adds a function with a unique name. No process starts until the first invocation. Any
// error wraps ErrInvalid, ErrClosed or, on an unsupported system, errors.ErrUnsupported.
func (s *Service) Create(f Function) error {
	f, err := f.prepare()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return fmt.Errorf("lambda: function %q: %w", f.Name, ErrClosed)
	}
	if fn, taken := s.functions[f.Name]; taken && fn.deleted { // its last invocations may still be running
		fn.replace(f)
		return nil
	} else if taken {
		return fmt.Errorf("lambda: function %q: %w Name: the function already exists", f.Name, ErrInvalid)
	}
	s.functions[f.Name] = &function{
		Function: f,
		arn:      fmt.Sprintf("arn:aws:lambda:%s:000000000000:function:%s", s.options.Region, f.Name),
	}
	return nil
}

// Update replaces a function's code and settings, like a deployment. Later invocations use new
// processes. Running invocations are not affected.
func (s *Service) Update(f Function) error {
	f, err := f.prepare()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, err := s.lookup(f.Name)
	if err != nil {
		return fmt.Errorf("lambda: update %q: %w", f.Name, err)
	}
	fn.replace(f)
	return nil
}

func (fn *function) replace(f Function) {
	fn.Function = f
	fn.updated = time.Now()
	fn.deleted = false
}

// Delete removes a function and its queued events. Running invocations finish but are not
// retried.
func (s *Service) Delete(function string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, err := s.lookup(function)
	if err != nil {
		return fmt.Errorf("lambda: delete %q: %w", function, err)
	}
	fn.deleted = true
	s.queue = slices.DeleteFunc(s.queue, func(event *asyncEvent) bool {
		if event.fn == fn {
			s.donePending()
		}
		return event.fn == fn
	})
	for _, e := range fn.environments {
		if e.state() == StateIdle {
			s.kill(e, ReasonUpdated)
		}
	}
	return nil
}

// Invoke runs a function and waits until it has responded and its environment is idle or has
// exited. An empty payload means {}. Function errors are reported in the Result.
//
// Invoke returns ErrInvalid if the payload is not JSON or exceeds 6 MB. Other errors are
// ErrUnknownFunction, ErrThrottled and ErrClosed. If ctx is canceled, Invoke returns its cause
// and the invocation continues, as in Lambda.
func (s *Service) Invoke(ctx context.Context, function string, payload []byte) (Result, error) {
	if err := ctx.Err(); err != nil {
		return Result{}, fmt.Errorf("lambda: invoke %q: %w", function, context.Cause(ctx))
	}
	payload, err := checkPayload(payload, MaxPayload)
	if err != nil {
		return Result{}, fmt.Errorf("lambda: invoke %q: %w", function, err)
	}
	inv := newInvocation(newRequestID(), payload)
	if err := s.begin(function, inv); err != nil { //nolint:contextcheck // the environment outlives this call
		return Result{}, fmt.Errorf("lambda: invoke %q: %w", function, err)
	}
	select {
	case <-inv.done:
	case <-ctx.Done():
		return Result{}, fmt.Errorf("lambda: invoke %q, request %s (still running): %w", function, inv.id, context.Cause(ctx))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if inv.interrupted {
		return Result{}, fmt.Errorf("lambda: invoke %q, request %s: %w", function, inv.id, ErrClosed)
	}
	return inv.result, nil
}

func (s *Service) begin(function string, inv *invocation) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn, err := s.lookup(function)
	if err != nil {
		return err
	}
	if err := s.assign(fn, inv); err != nil {
		return err
	}
	s.addPending(1)
	return nil
}

// lookup returns the named function, or an error if the service is closed. s.mu must be held.
func (s *Service) lookup(name string) (*function, error) {
	if s.closed {
		return nil, ErrClosed
	}
	fn, known := s.functions[name]
	if !known || fn.deleted {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.functions)), func(name string) bool { return s.functions[name].deleted })
		return nil, fmt.Errorf("%w: must be one of [%s]", ErrUnknownFunction, strings.Join(names, ", "))
	}
	return fn, nil
}

func checkPayload(payload []byte, limit int) ([]byte, error) {
	switch {
	case len(payload) == 0:
		return []byte("{}"), nil
	case len(payload) > limit:
		return nil, fmt.Errorf("%w payload of %d bytes: must be at most %d bytes", ErrInvalid, len(payload), limit)
	case !json.Valid(payload):
		return nil, fmt.Errorf("%w payload %.60q: must be JSON (strings need quotes)", ErrInvalid, payload)
	}
	return slices.Clone(payload), nil
}

// Idle waits until no invocation is running, queued or awaiting a retry, and Options.Observer
// has received all events. It returns the cause of ctx if ctx is canceled, or ErrClosed after
// Close.
func (s *Service) Idle(ctx context.Context) error {
	s.mu.Lock()
	idle := s.idle
	s.mu.Unlock()
	select {
	case <-idle:
	case <-ctx.Done():
		s.mu.Lock()
		pending := s.pending
		s.mu.Unlock()
		return fmt.Errorf("lambda: wait until idle: %d invocations or events pending: %w", pending, context.Cause(ctx))
	case <-s.closing:
		return fmt.Errorf("lambda: wait until idle: %w", ErrClosed)
	}
	seen := make(chan struct{})
	s.events.then(func() { close(seen) })
	select {
	case <-seen:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("lambda: wait until idle: the event callback has unprocessed events: %w", context.Cause(ctx))
	case <-s.closing:
		return fmt.Errorf("lambda: wait until idle: %w", ErrClosed)
	}
}

// addPending increases the count that Idle waits on. s.mu must be held.
func (s *Service) addPending(n int) {
	if s.pending == 0 && n > 0 {
		s.idle = make(chan struct{})
	}
	s.pending += n
}

func (s *Service) donePending() {
	s.pending--
	if s.pending == 0 {
		close(s.idle)
	}
}

// Close kills all processes and drops queued events. It waits for all goroutines and for the
// observer to catch up. Running Invoke calls return ErrClosed. Close can be called more than
// once and always returns nil.
func (s *Service) Close() error {
	s.closeOnce.Do(func() {
		s.mu.Lock()
		s.closed = true
		close(s.closing)
		for range s.queue {
			s.donePending()
		}
		s.queue = nil
		for _, fn := range s.functions {
			for _, e := range fn.environments {
				for _, inv := range e.invocations {
					inv.interrupted = !inv.finished
				}
				s.kill(e, ReasonClosed)
			}
		}
		s.mu.Unlock()
		s.environments.Wait()
		close(s.forker)
		s.background.Wait()
		s.events.then(nil)
		s.observing.Wait()
	})
	return nil
}

// forker starts all processes from one OS thread. PR_SET_PDEATHSIG fires when the forking
// thread exits, so that thread must outlive the children. Close the forker only after every
// process has exited.
type forker chan func()

// run calls each function that is sent to f, always on the same OS thread, until f is closed.
func (f forker) run() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for fork := range f {
		fork()
	}
}

// do calls the given function on the forker's thread and waits for it.
func (f forker) do(fork func()) {
	done := make(chan struct{})
	f <- func() { fork(); close(done) }
	<-done
}
