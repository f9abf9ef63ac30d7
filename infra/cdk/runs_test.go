package cdk_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/logfilter"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// runs executes jobs on virtual time and captures their logs.
type runs struct {
	*testing.T
	client *dynamodb.Client
	locks  *lockkit.LockTable
	now    time.Time
	log    bytes.Buffer
	keys   *slog.HandlerOptions
}

// handlers lists the supported log formats: Lambda's and slog's default.
var handlers = map[string]*slog.HandlerOptions{
	"lambdacontext": {ReplaceAttr: lambdacontext.ReplaceAttr},
	"plain slog":    nil,
}

// captureLogs runs a scenario and returns its log lines, oldest first.
func captureLogs(t *testing.T, keys *slog.HandlerOptions, scenario func(r *runs)) (lines []logfilter.Line) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &runs{T: t, client: locktest.New().Client(), now: time.Now(), keys: keys}
		if err := locktest.CreateTable(t.Context(), r.client, "locks", "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		var err error
		if r.locks, err = lockkit.New(r.client, "locks"); err != nil {
			t.Fatal(err)
		}
		scenario(r)
		for raw := range bytes.Lines(r.log.Bytes()) {
			line, err := logfilter.Read(raw)
			if err != nil {
				t.Fatal(err)
			}
			lines = append(lines, line)
		}
	})
	return lines
}

// run runs the job for a tick at the given offset from the start of the scenario.
func (r *runs) run(s job.Spec, due time.Duration, work singleton.Work, opts ...singleton.Option) {
	r.Helper()
	logger := slog.New(slog.NewJSONHandler(&r.log, r.keys))
	ctx, cancel := context.WithTimeout(r.Context(), s.Timeout)
	defer cancel()
	tick := events.Tick{Time: r.now.Add(due), Source: events.KindSchedule}
	// Ignore the result. The tests check the run's log line, which includes any error.
	_, _ = singleton.Do(ctx, r.locks, s, tick, work, append(opts, singleton.WithLogger(logger))...)
}

// failingBus is an event bus that rejects every event.
type failingBus struct{}

func (failingBus) Publish(context.Context, ...events.Detail) error { return errors.New("no such bus") }

func done(context.Context, *singleton.Run) error { return nil }

// waitForCancel blocks until ctx is canceled or a minute passes.
func waitForCancel(ctx context.Context, _ *singleton.Run) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(time.Minute):
		return nil
	}
}

// duringRun starts a run and calls the given function while the run holds the lock.
func (r *runs) duringRun(s job.Spec, meanwhile func()) {
	r.Helper()
	first := make(chan struct{})
	go func() { defer close(first); r.run(s, 0, waitForCancel) }()
	time.Sleep(time.Second)
	meanwhile()
	<-first
}

// scenarios maps each outcome to a scenario that produces it.
var scenarios = map[string]func(r *runs, s job.Spec){
	"completed": func(r *runs, s job.Spec) { r.run(s, 0, done) },
	"continued": func(r *runs, s job.Spec) {
		s.FinishWithin, s.Retries = time.Hour, 0
		r.run(s, 0, func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Checkpoint(ctx, "page 2"), run.Yield())
		})
	},
	"failed": func(r *runs, s job.Spec) {
		r.run(s, 0, func(context.Context, *singleton.Run) error { return errors.New("no paper") })
	},
	"duplicate":  func(r *runs, s job.Spec) { r.run(s, 0, done); r.run(s, 0, done) },
	"superseded": func(r *runs, s job.Spec) { r.run(s, time.Second, done); r.run(s, 0, done) },
	"expired":    func(r *runs, s job.Spec) { r.run(s, -s.MaxAge-time.Second, done) },
	"out_of_time": func(r *runs, s job.Spec) {
		r.run(s, 0, func(ctx context.Context, _ *singleton.Run) error { <-ctx.Done(); return ctx.Err() })
	},
	"paused": func(r *runs, s job.Spec) {
		if _, err := control.New(r.locks).Pause(r.Context(), s.Name, control.Pause{By: "ana", Why: "moving"}); err != nil {
			r.Fatal(err)
		}
		r.run(s, 0, done)
	},
	"stopped": func(r *runs, s job.Spec) {
		r.duringRun(s, func() {
			c := control.New(r.locks)
			state, err := c.Look(r.Context(), s.Name)
			if err == nil {
				err = c.Stop(r.Context(), s.Name, state.Token, "ana")
			}
			if err != nil {
				r.Error(err)
			}
		})
	},
	"lost": func(r *runs, s job.Spec) {
		r.duringRun(s, func() {
			if err := locktest.SimulateDelete(r.Context(), r.client, "locks", s.Name); err != nil {
				r.Error(err)
			}
		})
	},
	"skipped": func(r *runs, s job.Spec) {
		r.duringRun(s, func() { r.run(s, time.Second, done) })
	},
	"queued": func(r *runs, s job.Spec) {
		s.Policy = job.Queue
		r.duringRun(s, func() { r.run(s, time.Second, done) })
	},
	"blocked": func(r *runs, s job.Spec) {
		if _, err := locktest.SimulateHolder(r.Context(), r.client, "locks", s.Name, time.Hour, "dotnet"); err != nil {
			r.Fatal(err)
		}
		r.run(s, 0, done)
	},
	// A takeover completes after the dead holder's lease expires.
	"taken over": func(r *runs, s job.Spec) {
		if _, err := locktest.SimulateHolder(r.Context(), r.client, "locks", s.Name, s.Lease, "dotnet"); err != nil {
			r.Fatal(err)
		}
		r.run(s, 0, done)
	},
}
