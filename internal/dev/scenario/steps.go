package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// scenario is a sequence of steps for one job. The jobs have separate locks, so scenarios are
// independent.
type scenario struct {
	*environment
	spec      job.Spec
	bootstrap string
	ticks     []time.Time

	variables map[string]string // the function's environment
	steps     []step
	// collect reads the data that the job wrote, and combines it with the job's runs for the
	// final checks.
	collect func(context.Context, jobResult) (result, error)

	interrupted map[int]*interruptedRun // by tick
	expected    []expectation
	executed    []stepResult
	failed      error // the error of the step that ended the scenario
}

// step is a named sequence of actions. Actions refer to ticks by number, starting at 1.
type step struct {
	title   string
	actions []action
}

type action func(context.Context) error

func (s *scenario) runSteps(ctx context.Context) error {
	defer func() {
		for _, run := range s.interrupted {
			run.held.Release()
		}
	}()
	for _, step := range s.steps {
		if err := s.runStep(ctx, step); err != nil {
			return fmt.Errorf("step %q: %w", step.title, err)
		}
	}
	return nil
}

// stepResult lists the deliveries that a finished step made.
type stepResult struct {
	title      string
	deliveries [][]delivery // the deliveries in each group were concurrent
}

func (s *scenario) runStep(ctx context.Context, step step) error {
	s.tracef("-- %s --", step.title)
	first := len(s.expected)
	for _, do := range step.actions {
		if err := do(ctx); err != nil {
			return err
		}
	}
	result := stepResult{title: step.title}
	for _, e := range s.expected[first:] {
		result.deliveries = append(result.deliveries, e.deliveries)
	}
	s.executed = append(s.executed, result)
	return nil
}

// tracef adds a line to the trace.
func (s *scenario) tracef(format string, args ...any) {
	s.Board.AddLine(s.spec.Name, "you", fmt.Sprintf(format, args...))
}

// delivery identifies one attempt at a tick. A retry keeps the request ID.
type delivery struct {
	request string
	attempt int // starts at 1
}

// expectation lists the outcomes that the runs of one tick must have. Order is ignored,
// because either of two concurrent runs may acquire the lock first.
type expectation struct {
	what       string
	outcomes   []string // sorted
	requests   int      // exact number of lock requests; 0 means any
	takeover   bool     // the lock was taken over
	deliveries []delivery
}

func expect(what string, outcome singleton.Outcome) expectation {
	return expectation{what: what, outcomes: []string{string(outcome)}}
}

// run returns an action that delivers a tick and waits for the resulting runs to end. The
// action sends one copy of the tick for each outcome in e.
func (s *scenario) run(tick int, e expectation) action {
	return func(ctx context.Context) error {
		if err := s.deliver(tick, &e); err != nil {
			return err
		}
		s.expected = append(s.expected, e)
		for _, d := range e.deliveries {
			if err := s.awaitEnd(ctx, d); err != nil {
				return err
			}
		}
		return nil
	}
}

func (s *scenario) deliver(tick int, e *expectation) error {
	ids, err := s.Deliver(s.spec.Name, s.ticks[tick-1], len(e.outcomes))
	for _, id := range ids {
		e.deliveries = append(e.deliveries, delivery{id, 1})
	}
	return err
}

func (s *scenario) runNormally(tick int) action {
	return s.run(tick, expect("a normal run", singleton.Completed))
}

// takeOver runs a tick that must take over the lock.
func (s *scenario) takeOver(tick int) action {
	e := expect("the next tick, which takes over", singleton.Completed)
	e.takeover = true
	return s.run(tick, e)
}

// interruptedRun is a run with a request that is held in flight.
type interruptedRun struct {
	delivery
	environment string
	request     string // describes the request
	held        *endpoint.Hold
	frozen      bool
}

// holdFunc arranges for one of a run's requests to be delayed until the returned Hold is
// released.
type holdFunc func() *endpoint.Hold

// holdRequest returns a holdFunc that delays the first matching DynamoDB request.
func (s *scenario) holdRequest(matches func(endpoint.Call) bool) holdFunc {
	return func() *endpoint.Hold { return s.Endpoint.Hold(matches) }
}

// interrupt delivers a tick and delays one of the run's requests until [scenario.finish].
func (s *scenario) interrupt(tick int, e expectation, request string, hold holdFunc) action {
	return func(ctx context.Context) error {
		run := &interruptedRun{request: request, held: hold()}
		s.interrupted[tick] = run
		if err := s.deliver(tick, &e); err != nil {
			return err
		}
		run.delivery = e.deliveries[0]
		if err := waitFor(ctx, run.held.Arrived, request); err != nil {
			return err
		}
		begun, err := s.awaitRun(ctx, run.delivery, "the run to start", func(r board.Run) bool { return r.Invoked != 0 })
		run.environment = begun.Environment
		s.expected = append(s.expected, e)
		return err
	}
}

// kill returns an action that kills a run while one of its requests is delayed. The request is
// delivered after the process has been killed.
func (s *scenario) kill(tick int, request string, hold holdFunc) action {
	interrupt := s.interrupt(tick, expect("the run that is killed", board.Killed), request, hold)
	return func(ctx context.Context) error {
		if err := interrupt(ctx); err != nil {
			return err
		}
		run := s.interrupted[tick]
		if err := s.Lambda.Kill(run.environment); err != nil {
			return err
		}
		if err := s.awaitEnd(ctx, run.delivery); err != nil {
			return err
		}
		return s.finish(tick)(ctx)
	}
}

// freeze suspends a run while a request is in flight. [scenario.finish] resumes the run.
func (s *scenario) freeze(tick int, request string, hold holdFunc) action {
	interrupt := s.interrupt(tick, expect("the run that is frozen", singleton.Lost), request, hold)
	return func(ctx context.Context) error {
		if err := interrupt(ctx); err != nil {
			return err
		}
		run := s.interrupted[tick]
		if err := s.Lambda.Freeze(run.environment); err != nil {
			return err
		}
		run.frozen = true
		s.Board.AddSent(run.environment, request)
		return nil
	}
}

// finish releases the held request, resumes the process if it is frozen, and waits for the run
// to end.
func (s *scenario) finish(tick int) action {
	return func(ctx context.Context) error {
		run := s.interrupted[tick]
		run.held.Release()
		if err := waitFor(ctx, run.held.Responded, "the response to "+run.request); err != nil {
			return err
		}
		if run.frozen {
			if err := s.Lambda.Thaw(run.environment); err != nil {
				return err
			}
		}
		return s.awaitEnd(ctx, run.delivery)
	}
}

// retry triggers Lambda's retry of an interrupted run and waits for its end.
func (s *scenario) retry(tick int, outcome singleton.Outcome, takeover bool) action {
	return func(ctx context.Context) error {
		s.tracef("skipping Lambda's retry delay")
		retry := s.interrupted[tick].delivery
		if err := s.Lambda.SkipRetryDelay(retry.request); err != nil {
			return err
		}
		retry.attempt++
		e := expect("Lambda's retry", outcome)
		e.takeover = takeover
		e.deliveries = []delivery{retry}
		s.expected = append(s.expected, e)
		return s.awaitEnd(ctx, retry)
	}
}

// continuation returns an action that resumes an unfinished tick, as the observer function
// does on AWS. The action calls Reconcile until Reconcile invokes the job, and then waits for
// that run.
func (s *scenario) continuation(takeover bool) action {
	return func(ctx context.Context) error {
		ctx, cancel := withTimeout(ctx, "the observer to continue the tick")
		defer cancel()
		for wait.For(ctx, 100*time.Millisecond) {
			requests, err := s.Reconcile(ctx, s.spec.Name)
			if err != nil {
				return err
			}
			if len(requests) > 0 {
				e := expect("the observer's continuation", singleton.Completed)
				e.takeover = takeover
				e.deliveries = []delivery{{requests[0], 1}}
				s.expected = append(s.expected, e)
				return s.awaitEnd(ctx, e.deliveries[0])
			}
		}
		return context.Cause(ctx)
	}
}

// waitTimeout is generous enough for a heavily loaded machine.
const waitTimeout = time.Minute

func withTimeout(ctx context.Context, what string) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, waitTimeout, fmt.Errorf("timed out after %s waiting for %s", waitTimeout, what))
}

func waitFor(ctx context.Context, event <-chan struct{}, what string) error {
	ctx, cancel := withTimeout(ctx, what)
	defer cancel()
	select {
	case <-event:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s *scenario) awaitEnd(ctx context.Context, of delivery) error {
	_, err := s.awaitRun(ctx, of, "the run to end", func(r board.Run) bool { return r.Ended != 0 })
	return err
}

// errNotStarted means that a function exited before its first invocation.
var errNotStarted = errors.New("the function failed to start")

// awaitRun waits until the run of a delivery matches, and returns it.
func (s *scenario) awaitRun(ctx context.Context, of delivery, what string, matches func(board.Run) bool) (board.Run, error) {
	ctx, cancel := withTimeout(ctx, fmt.Sprintf("%s (request %s, attempt %d)", what, of.request, of.attempt))
	defer cancel()
	run, err := s.Board.Await(ctx, func(r board.Run) bool {
		return r.Request == of.request && r.Attempt == of.attempt && (r.Ended != 0 || matches(r))
	})
	switch {
	case err != nil:
		return run, err
	case run.Outcome == board.NotStarted:
		return run, fmt.Errorf("%w: %s", errNotStarted, run.Why)
	case !matches(run):
		return run, fmt.Errorf("waited for %s, but the run ended: %s", what, run.Outcome)
	}
	return run, nil
}

// queryAfter returns a matcher for a Query request. The Query matches only if the same process
// has already sent a request for which the given function returned true.
func queryAfter(earlier func(endpoint.Call) bool) func(endpoint.Call) bool {
	sender := ""
	return func(c endpoint.Call) bool {
		if earlier(c) {
			sender = c.Caller
			return false
		}
		return sender != "" && c.Caller == sender && c.Operation == "Query"
	}
}
