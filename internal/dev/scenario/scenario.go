// Package scenario implements the demo. It runs the sample jobs as real processes, injects
// failures, and checks the resulting data:
//
//   - order-sweeper: duplicate ticks, an overlap, a crash, and a stale write after a takeover.
//   - nightly-report: a crash between pages, after which the observer or the next tick resumes.
//   - cache-refresh: a stale write to an HTTP service.
//
// The three jobs run concurrently. Steps delay requests and wait for events instead of
// sleeping. Timing affects the verdict only if a process gets no CPU time for a whole lease.
package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// Options configure the demo.
type Options struct {
	// Functions is the directory that contains <job>/bootstrap, built for the local platform.
	Functions string
	// WithoutFencing runs a sweeper with unfenced writes and a cache target that ignores tokens.
	// The verdict must then be FAILED, which proves that the checks work.
	WithoutFencing bool
	// Listen is the playground's loopback address. Port 0 selects a free port.
	Listen string
	// Endpoint is the URL of a DynamoDB to use instead of the in-memory one. Tables created
	// there have unique names and are deleted afterward.
	Endpoint string
	// KeepLogs is an optional directory that receives every event and request.
	KeepLogs string
	// Trace also prints every event and the request counts of every run.
	Trace bool
	// Out receives the progress and the report.
	Out io.Writer
}

// Run runs the scenarios and reports whether every check passed. An error means that there is
// no verdict, for example because ctx was canceled or the endpoint stopped responding.
func Run(ctx context.Context, o Options) (ok bool, err error) {
	if o.KeepLogs != "" { // fail early
		if err := os.MkdirAll(o.KeepLogs, 0o755); err != nil {
			return false, fmt.Errorf("invalid --keep-logs: %w; must be a writable directory", err)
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
	line.printf("Injecting failures into %d jobs (DynamoDB %s, lease %s)\n", len(e.scenarios), e.Endpoint.Kind, lease)
	if o.WithoutFencing {
		line.printf("WITHOUT FENCING: order-sweeper's writes are unfenced, and the cache target ignores tokens\n")
	}

	following, stop := context.WithCancel(ctx)
	var printing sync.WaitGroup
	printing.Go(func() {
		if o.Trace {
			line.printf("Web UI at %s, functions in %s\n", e.URL, o.Functions)
			line.follow(following, e.Board)
		} else {
			line.showProgress(following)
		}
	})

	err := e.runSteps(ctx)
	stop()
	printing.Wait()
	if errors.Is(err, errNotStarted) {
		line.print(e.Board.Since(0)) // the trace has the function's output
	}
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

	if o.Trace {
		line.printCosts(results)
	}
	return line.printVerdict(results), nil
}

// runSteps runs the scenarios concurrently. If a step fails, the other scenarios continue and
// the verdict reports the failure. If a function cannot start, all scenarios are canceled.
func (e *environment) runSteps(ctx context.Context) error {
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var all sync.WaitGroup
	for _, s := range e.scenarios {
		all.Go(func() {
			s.failed = s.runSteps(running)
			if errors.Is(s.failed, errNotStarted) {
				stop(fmt.Errorf("job %s (%s): %w; %s", s.spec.Name, s.bootstrap, s.failed, buildHint))
			}
		})
	}
	all.Wait()
	return context.Cause(running)
}
