package reconcile_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/driver"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	name = "report"
	day  = 24 * time.Hour
)

var (
	night   = time.Date(2000, 1, 1, 2, 0, 0, 0, time.UTC) // the first tick
	errDown = errors.New("the database is down")
)

func daily(within time.Duration, partitions int) job.Spec {
	return job.Spec{Name: name, Schedule: "cron(0 2 * * ? *)", Timeout: job.DefaultTimeout, FinishWithin: within, Partitions: partitions}
}

// function is a deployed job. If work is nil, it fails before sending any request, like a
// crash during init.
type function struct {
	spec        job.Spec
	work, final singleton.Work
}

// stack simulates a deployed job and its observer function. Each delivery takes one second,
// and the observer's periodic check runs at 02:05, 02:15 and so on.
type stack struct {
	*singletontest.World
	locks   *lockkit.LockTable
	ctl     *control.Controls
	pending sync.WaitGroup

	needsStart atomic.Bool // the job runs with the default of a deployed function

	mu  sync.Mutex
	fn  function
	log record
}

// record holds the invocations, events and alarms of a stack.
type record struct {
	invocations int
	failures    int
	ended       []events.RunEnded
	alarms      []time.Time
	over        bool
}

type processKey struct{}

func inStack(t *testing.T, fn function, test func(t *testing.T, s *stack)) {
	t.Helper()
	s := &stack{fn: fn}
	singletontest.Test(t, func(w *singletontest.World) {
		locks := w.Process().Locks()
		s.World, s.ctl, s.locks = w, control.New(locks), locks
		w.CreateTable("data", "pk", "")
		time.Sleep(time.Until(night))
		ctx, cancel := context.WithCancel(w.T.Context())
		s.pending.Go(func() {
			for d := overdue.Every / 2; wait.For(ctx, d); d = overdue.Every {
				s.check() //nolint:contextcheck // a separate actor, which uses the test's context
			}
		})
		defer s.pending.Wait()
		defer cancel()
		defer s.update(func() { s.log.over = true })
		test(w.T, s)
	})
}

func (s *stack) update(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *stack) seen() (r record) {
	s.update(func() { r = s.log })
	return r
}

func (s *stack) deployed() (fn function) {
	s.update(func() { fn = s.fn })
	return fn
}

func (s *stack) ok(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Error(err)
	}
}

func (s *stack) look() control.State {
	state, err := s.ctl.Look(s.T.Context(), name)
	s.ok(err)
	return state
}

// check runs the observer's periodic check.
func (s *stack) check() {
	j := overdue.NewJob(s.deployed().spec, 0, false)
	described, err := catalog.FromEntry(j)
	s.ok(err)
	report := health.Assess(health.Input{Job: described, Lock: s.look(), Watched: history.Watched{Since: night.Add(-time.Hour)}, Now: time.Now()})
	if !report.Overdue.IsZero() {
		s.update(func() { s.log.alarms = append(s.log.alarms, time.Now()) })
	}
	s.observe(s.T.Context(), nil, report.Undelivered)
}

func (s *stack) later(f func()) {
	if !s.seen().over {
		s.pending.Go(func() { time.Sleep(time.Second); f() })
	}
}

// observe handles an event, or runs a check if the event is nil.
func (s *stack) observe(ctx context.Context, event events.Detail, missed time.Time) {
	d := driver.Driver[any]{Locks: s.locks, Job: reconcile.JobOf(s.deployed().spec), Period: overdue.Every, Missed: missed}
	ticks, err := d.Reconcile(ctx, event)
	s.ok(err)
	for _, tick := range ticks {
		s.invoke(tick) //nolint:contextcheck // an invocation outlives its request
	}
}

func (s *stack) invoke(tick events.Tick) { s.later(func() { _, _ = s.run(tick) }) }

// Publish implements singleton.Publisher.
func (s *stack) Publish(ctx context.Context, details ...events.Detail) error {
	for _, d := range details {
		if ended, ok := d.(events.RunEnded); ok {
			s.update(func() { s.log.ended = append(s.log.ended, ended) })
		}
		s.later(func() { s.observe(context.WithoutCancel(ctx), d, time.Time{}) })
	}
	return nil
}

func (s *stack) run(tick events.Tick) (singleton.Result, error) {
	time.Sleep(time.Until(tick.Time))
	s.update(func() { s.log.invocations++ })
	fn, p := s.deployed(), s.Process()
	ctx, cancel := context.WithTimeout(context.WithValue(s.T.Context(), processKey{}, p), fn.spec.Timeout)
	defer cancel()
	if s.needsStart.Load() {
		ctx = firstrun.With(ctx, name, "")
	}
	input, err := events.Encode(tick, time.Now())
	s.ok(err)
	res, err := singleton.Handler(p.Locks(), fn.spec, fn.work, singleton.WithFinal(fn.final), singleton.WithPublisher(s))(ctx, input)
	if err != nil {
		s.update(func() { s.log.failures++ })
	}
	return res, err
}

func (s *stack) want(tick events.Tick, outcome singleton.Outcome) {
	s.T.Helper()
	if res, err := s.run(tick); res.Outcome != outcome {
		s.T.Fatalf("delivery of %+v: %q (%v), want %s", tick, res.Outcome, err, outcome)
	}
}

// wantCompleted waits for a tick, which must be completed within the given time from now.
func (s *stack) wantCompleted(tick time.Time, within time.Duration) {
	s.T.Helper()
	for end := time.Now().Add(within); s.Completed(name).Before(tick); time.Sleep(time.Second) {
		if !time.Now().Before(end) {
			s.T.Fatalf("tick %s is not completed after %s: %+v", tick, within, s.look().Chain)
		}
	}
}

// wantInvocations waits for the duration d, and checks how often the job was invoked in that
// time.
func (s *stack) wantInvocations(want int, d time.Duration) {
	s.T.Helper()
	before := s.seen().invocations
	time.Sleep(d)
	if got := s.seen().invocations - before; got != want {
		s.T.Errorf("%d invocations in %s, want %d", got, d, want)
	}
}

func (s *stack) events(outcome singleton.Outcome) []events.RunEnded {
	return slices.DeleteFunc(slices.Clone(s.seen().ended), func(e events.RunEnded) bool { return e.Outcome != string(outcome) })
}

func scheduled(after time.Duration) events.Tick { return singletontest.At(night.Add(after)) }

func continuation() events.Tick { return events.Tick{Time: night, Source: events.KindContinuation} }

func counterKey(tick time.Time, id any) lockkit.Item {
	return lockkit.Item{"pk": attribute.String(fmt.Sprint(tick.Unix(), "/", id))}
}

func increment(tick time.Time, id any) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: new("data"), Key: counterKey(tick, id), UpdateExpression: new("ADD n :one"),
		ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1)},
	}}
}

func counter(w *singletontest.World, tick time.Time, id any) int64 {
	n, _ := attribute.Integer(w.DB.Item("data", counterKey(tick, id))["n"])
	return n
}

func checkPages(w *singletontest.World, tick time.Time, total int) error {
	for page := range total {
		if n := counter(w, tick, page); n != 1 {
			return fmt.Errorf("page %d of tick %s was written %d times", page, tick, n)
		}
	}
	return nil
}

// pages returns a handler that writes its partition's share of the pages. The handler yields
// if there is no time left for another page.
func pages(total int, each time.Duration) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		from, _ := strconv.Atoi(run.Cursor)
		for page := max(from, run.Partition); page < total; page += run.Partitions {
			if end, _ := ctx.Deadline(); time.Until(end) <= each {
				return run.Yield()
			}
			if !wait.For(ctx, each) {
				return ctx.Err()
			}
			if err := run.Checkpoint(ctx, strconv.Itoa(page+run.Partitions), increment(run.Tick, page)); err != nil {
				return err
			}
		}
		return nil
	}
}

// step returns a handler that writes one page per invocation.
func step(total int) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		from, _ := strconv.Atoi(run.Cursor)
		page := max(from, run.Partition)
		if page+run.Partitions >= total {
			return run.Commit(ctx, increment(run.Tick, page))
		}
		if err := run.Checkpoint(ctx, strconv.Itoa(page+run.Partitions), increment(run.Tick, page)); err != nil {
			return err
		}
		return run.Yield()
	}
}

func combine(ctx context.Context, run *singleton.Run) error {
	return run.Commit(ctx, increment(run.Tick, fmt.Sprint("final of ", run.Partitions)))
}

func fails(context.Context, *singleton.Run) error { return errDown }
