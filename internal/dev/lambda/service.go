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

// Limits of a payload in bytes.
const (
	MaxPayload      = 6 << 20 // synchronous
	MaxAsyncPayload = 1 << 20
)

// DefaultInitTimeout is Lambda's bound of the init phase.
const DefaultInitTimeout = 10 * time.Second

// Service errors, to be tested with [errors.Is]. Errors of functions are not
// among them: those are part of a [Result].
var (
	// ErrUnknownFunction is returned for a name that was not created.
	ErrUnknownFunction = errors.New("unknown function")
	// ErrUnknownEnvironment is returned for an environment that never was or is gone.
	ErrUnknownEnvironment = errors.New("unknown environment")
	// ErrThrottled is returned by Invoke when all of a function's environments are taken.
	ErrThrottled = errors.New("throttled")
	// ErrInvalid is returned for a function, a payload or a number that Lambda would refuse.
	ErrInvalid = errors.New("invalid")
	// ErrState is returned for a fault that does not fit the environment's state.
	ErrState = errors.New("wrong state")
	// ErrClosed is returned after Close, and by what Close interrupted.
	ErrClosed = errors.New("service is closed")
)

// Options of a Service; the zero value is ready.
type Options struct {
	// Observer is told everything that happens; nil: nobody. It is called from
	// one goroutine, one event at a time; it may inject faults and events, but
	// must not call Invoke, Idle or Close. While it lags, the functions' log
	// output and so their answers wait.
	Observer func(Event)
	// InitTimeout bounds the time from the start of a process until it asks for
	// its first invocation; 0 means 10 s.
	InitTimeout time.Duration
	// Region is what functions are told; empty means us-east-1.
	Region string
	// Speed divides Lambda's own waits, which are retry delays and the age
	// limit of asynchronous events: with 60 a minute takes a second. 0 means 1.
	Speed float64
}

// Service runs functions. It is safe for concurrent use; make it with [New]
// and end it with Close.
type Service struct {
	options      Options
	events       *eventQueue
	forker       forker
	closing      chan struct{}
	closeOnce    sync.Once
	queueWake    chan struct{}
	environments sync.WaitGroup // supervisors
	background   sync.WaitGroup // forks, queue

	observing sync.WaitGroup

	mu        sync.Mutex // held for steps between states, never while waiting
	closed    bool
	functions map[string]*function
	queue     []*asyncEvent // waiting, in order of arrival
	pending   int           // invocations and events that are not over
	quiet     chan struct{} // closed while pending is 0
}

// New starts a Service without functions. A negative InitTimeout or Speed
// counts as 0.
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
		quiet:     make(chan struct{}),
	}
	close(s.quiet)
	s.background.Go(s.forker.run)
	s.background.Go(s.runQueue)
	s.observing.Go(s.events.run)
	return s
}

// Create adds a function. Nothing is started before its first invocation. The
// error wraps ErrInvalid, ErrClosed or, where the local Lambda does not run,
// errors.ErrUnsupported. A name can be created once.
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
	if fn, taken := s.functions[f.Name]; taken && fn.deleted { // its last runs may still be at work
		fn.replace(f)
		return nil
	} else if taken {
		return fmt.Errorf("lambda: function %q: %w: it was created already; choose another Name", f.Name, ErrInvalid)
	}
	s.functions[f.Name] = &function{
		Function: f,
		arn:      fmt.Sprintf("arn:aws:lambda:%s:000000000000:function:%s", s.options.Region, f.Name),
	}
	return nil
}

// Update has each further invocation of a function start its program anew, as after a
// deploy, with these numbers. What runs now ends as it began.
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
	fn.Function, fn.updated, fn.deleted = f, time.Now(), false
}

// Delete removes a function with what is queued for it. What runs now ends as it began, and
// is not tried again.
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
			s.less()
		}
		return event.fn == fn
	})
	for _, e := range fn.environments {
		if e.state() == StateIdle {
			s.kill(e, ReasonRenewed)
		}
	}
	return nil
}

// Invoke runs a function and waits for it: until it has answered and its
// environment is at rest or gone. An error of the function is in the Result. The
// error is of the service: ErrUnknownFunction, ErrInvalid (the payload is not
// JSON or above 6 MB), ErrThrottled, ErrClosed, or the cause of ctx, after
// which the invocation goes on, as in Lambda. An empty payload means {}.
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
		return Result{}, fmt.Errorf("lambda: invoke %q, request %s (it goes on): %w", function, inv.id, context.Cause(ctx))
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
	s.more(1)
	return nil
}

// lookup finds a function while the service is open; s.mu is held.
func (s *Service) lookup(name string) (*function, error) {
	if s.closed {
		return nil, ErrClosed
	}
	fn, known := s.functions[name]
	if !known || fn.deleted {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.functions)), func(name string) bool { return s.functions[name].deleted })
		return nil, fmt.Errorf("%w, expected one of [%s]; Create it first", ErrUnknownFunction, strings.Join(names, ", "))
	}
	return fn, nil
}

func checkPayload(payload []byte, limit int) ([]byte, error) {
	switch {
	case len(payload) == 0:
		return []byte("{}"), nil
	case len(payload) > limit:
		return nil, fmt.Errorf("%w: the payload has %d bytes, expected at most %d", ErrInvalid, len(payload), limit)
	case !json.Valid(payload):
		return nil, fmt.Errorf("%w: the payload %.60q is not JSON; a string needs its quotes", ErrInvalid, payload)
	}
	return slices.Clone(payload), nil
}

// Idle waits until no invocation runs, is queued or waits for a retry, and the
// observer has seen what happened until then. It returns the cause of ctx, or
// ErrClosed.
func (s *Service) Idle(ctx context.Context) error {
	s.mu.Lock()
	quiet := s.quiet
	s.mu.Unlock()
	select {
	case <-quiet:
	case <-ctx.Done():
		s.mu.Lock()
		pending := s.pending
		s.mu.Unlock()
		return fmt.Errorf("lambda: idle, %d invocations or events pending: %w", pending, context.Cause(ctx))
	case <-s.closing:
		return fmt.Errorf("lambda: idle: %w", ErrClosed)
	}
	seen := make(chan struct{})
	s.events.then(func() { close(seen) })
	select {
	case <-seen:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("lambda: idle, the observer lags: %w", context.Cause(ctx))
	case <-s.closing:
		return fmt.Errorf("lambda: idle: %w", ErrClosed)
	}
}

// more and less count what Idle waits for; s.mu is held.
func (s *Service) more(n int) {
	if s.pending == 0 && n > 0 {
		s.quiet = make(chan struct{})
	}
	s.pending += n
}

func (s *Service) less() {
	if s.pending--; s.pending == 0 {
		close(s.quiet)
	}
}

// Close kills what the Service started, drops what is queued, and returns when
// every process and goroutine has ended and the observer has seen all events.
// Running Invoke calls return ErrClosed. A second call waits for the first. The
// error is always nil.
func (s *Service) Close() error {
	s.closeOnce.Do(func() {
		s.mu.Lock()
		s.closed = true
		close(s.closing)
		for range s.queue {
			s.less()
		}
		s.queue = nil
		for _, fn := range s.functions {
			for _, e := range fn.environments {
				for _, inv := range e.invocations {
					inv.interrupted = !inv.answered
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

// forker starts all processes from one operating system thread, because the
// kernel's kill of orphans (PR_SET_PDEATHSIG) watches the thread that forked
// and not its process: on any other thread it would fire when the Go runtime
// ends that thread, or be lost with it. Close it when every process has ended.
type forker chan func()

// run serves until the forker is closed. It keeps the thread to itself to the end.
func (f forker) run() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for fork := range f {
		fork()
	}
}

// do returns when fork has been called; run must be running.
func (f forker) do(fork func()) {
	done := make(chan struct{})
	f <- func() { fork(); close(done) }
	<-done
}
