package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// scenario is a sequence of steps for one job. Each job has a lock of its own, so the
// scenarios do not affect each other.
type scenario struct {
	*environment
	spec      job.Spec
	bootstrap string
	ticks     []time.Time

	variables map[string]string // of the job's function
	steps     []step
	// collect adds what the job's own checks need to what is known of every job.
	collect func(context.Context, jobResult) (result, error)

	interrupted map[int]*interruptedRun // by tick
	expected    []expectation
	failed      error // of the first step that failed; those after it are not run
}

// step is a part of a scenario. Ticks are counted from 1.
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
		s.say("-- %s --", step.title)
		for _, do := range step.actions {
			if err := do(ctx); err != nil {
				return fmt.Errorf("step %q: %w", step.title, err)
			}
		}
	}
	return nil
}

// say adds a line about the scenario itself to the timeline.
func (s *scenario) say(format string, args ...any) {
	s.Board.Say(s.spec.Name, "you", fmt.Sprintf(format, args...))
}

// delivery identifies a delivery of a tick: a retry has the request of the first attempt.
type delivery struct {
	request string
	attempt int // from 1
}

// expectation is how deliveries must end. Their order does not count, because either of two
// simultaneous ones may win.
type expectation struct {
	what       string
	outcomes   []string // sorted
	requests   int      // exactly so many for the lock, if not 0
	takeover   bool     // the lock was taken over
	deliveries []delivery
}

// expect says that a run must end with an outcome.
func expect(what string, outcome singleton.Outcome) expectation {
	return expectation{what: what, outcomes: []string{string(outcome)}}
}

// run delivers a tick, with a copy for each outcome that is expected, and waits for the end of
// its runs.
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

// takeOver runs a tick that takes over the lock of a run which no longer renews it.
func (s *scenario) takeOver(tick int) action {
	e := expect("the next tick, which takes over", singleton.Completed)
	e.takeover = true
	return s.run(tick, e)
}

// interruptedRun is a run with a request that is held back on its way.
type interruptedRun struct {
	delivery
	environment string
	request     string // what it is
	held        *endpoint.Hold
	frozen      bool
}

// holder holds a request back, from the time when it is called.
type holder func() *endpoint.Hold

// holdRequest holds the first request to DynamoDB that matches.
func (s *scenario) holdRequest(matches func(endpoint.Call) bool) holder {
	return func() *endpoint.Hold { return s.Endpoint.Hold(matches) }
}

// interrupt delivers a tick and holds back a request of its run, until finish.
func (s *scenario) interrupt(tick int, e expectation, request string, hold holder) action {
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
		begun, err := s.awaitRun(ctx, run.delivery, "its beginning", func(r board.Run) bool { return r.Invoked != 0 })
		run.environment = begun.Environment
		s.expected = append(s.expected, e)
		return err
	}
}

// kill kills the process of a tick's run with a request on its way, which still arrives.
func (s *scenario) kill(tick int, request string, hold holder) action {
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

// freeze stops the process of a tick's run with a request on its way, until finish.
func (s *scenario) freeze(tick int, request string, hold holder) action {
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

// finish lets the request of an interrupted run arrive and then, if its process is frozen,
// that continue. It waits for the end of the run.
func (s *scenario) finish(tick int) action {
	return func(ctx context.Context) error {
		run := s.interrupted[tick]
		run.held.Release()
		if err := waitFor(ctx, run.held.Answered, "the answer to "+run.request); err != nil {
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
		s.say("Lambda's wait before its retry is cut short")
		retry := s.interrupted[tick].delivery
		if err := s.Lambda.Hurry(retry.request); err != nil {
			return err
		}
		retry.attempt++
		e := expect("Lambda's retry", outcome)
		e.takeover, e.deliveries = takeover, []delivery{retry}
		s.expected = append(s.expected, e)
		return s.awaitEnd(ctx, retry)
	}
}

// waitTimeout is far above what anything takes on a loaded machine.
const waitTimeout = time.Minute

func withTimeout(ctx context.Context, what string) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, waitTimeout, fmt.Errorf("waited %s for %s", waitTimeout, what))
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
	_, err := s.awaitRun(ctx, of, "its end", func(r board.Run) bool { return r.Ended != 0 })
	return err
}

// errNotStarted says that a function's process ended before its first delivery.
var errNotStarted = errors.New("it does not start")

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
		return run, fmt.Errorf("waited for %s, and the run ended: %s", what, run.Outcome)
	}
	return run, nil
}

// queryAfter matches the first Query of a process that has sent a certain request before.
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
