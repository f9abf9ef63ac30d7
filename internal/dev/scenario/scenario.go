// Package scenario runs the sample's jobs through the failures that a scheduled function can
// meet, with real processes on this machine, and checks what is in the tables afterwards:
//
//   - order-sweeper: normal runs, a tick delivered twice at the same time and again later,
//     an overlap, a kill -9 in the middle of a run, and a holder that is frozen and taken
//     over while one of its writes is on its way;
//   - nightly-report: a kill -9 between two pages, after which Lambda's retry, or the next
//     tick, continues after the last page that was stored;
//   - cache-refresh: a holder that is frozen while it sends a document to a target outside
//     of DynamoDB, and taken over.
//
// The functions are the binaries that are deployed, unchanged, and run in the playground.
// The scenarios of the three jobs run in parallel.
//
// # Independent of speed
//
// A run is caught in the middle of its work by holding back one of its requests, a Lambda
// retry is triggered when it is needed, and each step waits for the event that it depends on.
// Only one number depends on speed: a process that gets no CPU for a whole lease loses it.
//
// The verdict is based on the tables and the target, not on what the scenario did.
package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// Options of a scenario.
type Options struct {
	// Functions is the folder with <job>/bootstrap, built for this machine.
	Functions string
	// WithoutFencing replaces order-sweeper by a program without the held check, and makes
	// the target of cache-refresh ignore the tokens. The verdict must then be FAILED, which
	// shows that the checks can fail.
	WithoutFencing bool
	// Listen is the loopback address of the playground; a port of 0 takes a free one.
	Listen string
	// Endpoint is the URL of another DynamoDB to use; "": one in memory. The
	// tables made there have names of their own and are deleted at the end.
	Endpoint string
	// KeepLogs is a folder to write every event and request to; "": none.
	KeepLogs string
	// Out gets the timeline and the report.
	Out io.Writer
}

// Run runs the scenarios and reports whether every check passed. An error says why there is
// no verdict: it is the cause of ctx, at whose end everything that was started is stopped, or
// names what was wrong, such as an endpoint that has stopped answering.
func Run(ctx context.Context, o Options) (ok bool, err error) {
	if o.KeepLogs != "" { // checked before all the work
		if err := os.MkdirAll(o.KeepLogs, 0o755); err != nil {
			return false, fmt.Errorf("--keep-logs: %w; name a folder that can be made or written", err)
		}
	}
	e := &environment{tables: nameTables(o.Endpoint)}
	running, err := e.start(ctx, o)
	if err == nil {
		ok, err = e.runScenarios(running, o)
	}
	if err != nil && running.Err() != nil {
		err = context.Cause(running)
	}
	return ok, errors.Join(err, e.close(context.WithoutCancel(ctx)), e.saveLogs(o.KeepLogs))
}

func (e *environment) runScenarios(ctx context.Context, o Options) (bool, error) {
	line := newTimeline(o.Out, e.scenarios)
	line.printf("DynamoDB %s at %s, lease %s, functions in %s\n", e.Endpoint.Kind, e.URL, lease, o.Functions)
	if o.WithoutFencing {
		line.printf("WITHOUT FENCING: a careless program looks, works and writes in the place of order-sweeper; the target of cache-refresh ignores the tokens\n")
	}
	following, stop := context.WithCancel(ctx)
	var printing sync.WaitGroup
	printing.Go(func() { line.follow(following, e.Board) })
	err := e.runSteps(ctx)
	stop()
	printing.Wait()
	if err != nil {
		return false, err
	}
	var results []result
	for _, s := range e.scenarios {
		common, err := s.jobResult(ctx)
		if err != nil {
			return false, err
		}
		r, err := s.collect(ctx, common)
		if err != nil {
			return false, err
		}
		results = append(results, r)
	}
	line.printCosts(results)
	return line.printVerdict(results), nil
}

// runSteps runs the scenarios in parallel. A step that fails is left to the verdict; a
// function that does not start ends all of them.
func (e *environment) runSteps(ctx context.Context) error {
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var all sync.WaitGroup
	for _, s := range e.scenarios {
		all.Go(func() {
			if s.failed = s.runSteps(running); errors.Is(s.failed, errNotStarted) {
				stop(fmt.Errorf("function %s, %s: %w; %s", s.spec.Name, s.bootstrap, s.failed, buildHint))
			}
		})
	}
	all.Wait()
	return context.Cause(running)
}
