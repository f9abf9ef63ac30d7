package singleton_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestConcurrentInvocationsInOneProcessAreOneAtATime(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.process("a")
		var working, most atomic.Int64
		work := func(ctx context.Context, run *singleton.Run) error {
			most.Store(max(most.Load(), working.Add(1)))
			defer working.Add(-1)
			return sleepsFor(20*time.Second)(ctx, run)
		}
		got := make(chan singleton.Result, 2)
		for i := range 2 {
			go func() {
				res, _ := w.invoke(p, spec, w.scheduled(time.Duration(i)*time.Second), work)
				got <- res
			}()
		}
		a, b := <-got, <-got
		if most.Load() != 1 || a.Outcome != singleton.Skipped || b.Outcome != singleton.Completed {
			t.Errorf("%d at a time: %+v, %+v", most.Load(), a, b)
		}
	})
}

func TestJobsOfOneProcessDoNotDisturbEachOther(t *testing.T) {
	inWorld(t, func(w *world) {
		p, other := w.process("a"), spec
		other.Name = "other"
		got := make(chan singleton.Result, 1)
		go func() { res, _ := w.invoke(p, other, w.scheduled(0), sleepsFor(time.Minute)); got <- res }()
		res, err := w.invoke(p, spec, w.scheduled(0), sleepsFor(time.Minute))
		w.want(res, err, singleton.Completed)
		if res := <-got; res.Outcome != singleton.Completed {
			t.Errorf("%+v", res)
		}
	})
}

func TestFrozenEnvironmentServesALaterInvocation(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.process("a")
		for i := range 3 {
			w.db.ResetRequests()
			res, err := w.invoke(p, spec, w.scheduled(time.Duration(i)*24*time.Hour), sleepsFor(15*time.Second))
			w.want(res, err, singleton.Completed)
			w.requests("WWW") // acquire, one renewal, release; nothing in between invocations
			time.Sleep(24*time.Hour - 15*time.Second)
		}
		w.requests("WWW")
	})
}

func TestNoGoroutineIsLeftBehind(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.process("a")
		_, _ = w.invoke(p, spec, w.scheduled(0), sleepsFor(time.Minute))
		synctest.Wait()
		before := trial.Goroutines()
		for i := range 50 {
			_, _ = w.invoke(p, spec, w.scheduled(time.Duration(i)*time.Second), sleepsFor(time.Minute))
		}
		synctest.Wait()
		if after := trial.Goroutines(); after > before {
			t.Errorf("%d goroutines, %d before", after, before)
		}
	})
}

// invokeResult is the result of an invocation. In Lambda, a panic would exit the process.
type invokeResult struct {
	res      singleton.Result
	err      error
	panicked any
	at       time.Time
}

type handler = func(context.Context, json.RawMessage) (singleton.Result, error)

// serve starts a concurrent invocation of h.
func (w *world) serve(h handler, request string) <-chan invokeResult {
	out := make(chan invokeResult, 1)
	go func() {
		var a invokeResult
		defer func() { a.panicked, a.at = recover(), time.Now(); out <- a }()
		ctx, cancel := context.WithTimeout(w.lambda(request), spec.Timeout)
		defer cancel()
		a.res, a.err = h(ctx, json.RawMessage("{}"))
	}()
	return out
}

// The process holds the lock until it exits, so an invocation waiting for that lock would
// delay the exit.
func TestStuckHandlerCancelsWaitsInProcess(t *testing.T) {
	inWorld(t, func(w *world) {
		patient := spec
		patient.Policy = job.Wait
		free := make(chan struct{})
		defer close(free)
		h := singleton.Handler(w.process("a").locks, patient, func(context.Context, *singleton.Run) error { <-free; return nil })
		stuck := w.serve(h, "req-1")
		time.Sleep(time.Minute)
		waits := w.serve(h, "req-2")
		first, second := <-stuck, <-waits
		if err, _ := first.panicked.(error); !errors.Is(err, singleton.ErrStillWorking) {
			t.Errorf("panicked with %v", first.panicked)
		}
		if second.panicked != nil || second.res.Outcome != singleton.Blocked || !errors.Is(second.err, singleton.ErrExiting) || !second.at.Equal(first.at) {
			t.Errorf("%+v, %s after the first invocation ended", second, second.at.Sub(first.at))
		}
	})
}

// After a timeout, Lambda can reuse a process whose old handler is still running. The new
// invocation must succeed, and the old handler's writes must be rejected.
func TestGuaranteeTimedOutHandlerIsFenced(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.process("a")
		put := func(run *singleton.Run, by string) error {
			return run.Write(w.Context(), types.TransactWriteItem{Put: &types.Put{TableName: new(table), Item: map[string]types.AttributeValue{
				"pk": &types.AttributeValueMemberS{Value: "REPORT"}, "sk": &types.AttributeValueMemberS{Value: "1"}, "by": &types.AttributeValueMemberS{Value: by},
			}}})
		}
		var rejected error
		later, tried := make(chan struct{}), make(chan struct{})
		h := singleton.Handler(p.locks, spec, func(_ context.Context, run *singleton.Run) error {
			if run.RequestID == "req-1" {
				<-later // ignores cancellation
				rejected = put(run, "old")
				close(tried)
				return nil
			}
			close(later)
			<-tried
			return put(run, "new")
		})
		old := w.serve(h, "req-1")
		time.Sleep(time.Second)
		p.dead.Store(true) // stall for longer than the lease
		time.Sleep(2 * spec.Lease)
		p.dead.Store(false)
		next := <-w.serve(h, "req-2")
		if next.err != nil || next.res.Outcome != singleton.Completed || next.res.Takeover == nil {
			t.Errorf("the next invocation: %+v", next)
		}
		if !errors.Is(rejected, lockkit.ErrLeaseLost) {
			t.Errorf("the old handler's write: %v", rejected)
		}
		if was := <-old; was.panicked != nil || was.res.Outcome != singleton.Lost {
			t.Errorf("the old invocation: %+v", was)
		}
	})
}

func TestLabelIdentifiesInvocation(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct {
			label, want string
			opts        []singleton.Option
		}{
			{"stream", "stream", nil},
			{"stream", "stream#0a1b2c3d", []singleton.Option{singleton.WithConcurrency()}},
			{"", "", []singleton.Option{singleton.WithConcurrency()}},
			{strings.Repeat("é", 250), strings.Repeat("é", 250), []singleton.Option{singleton.WithConcurrency()}},
		} {
			locks := w.process(c.label).locks
			h := singleton.Handler(locks, spec, func(ctx context.Context, _ *singleton.Run) error {
				if s, err := locks.State(ctx, spec.Name); err != nil || s.Holder != c.want {
					t.Errorf("held by %q, want %q; %v", s.Holder, c.want, err)
				}
				return nil
			}, c.opts...)
			if a := <-w.serve(h, "0a1b2c3d-4e5f-6071-8293-a4b5c6d7e8f9"); a.err != nil || a.panicked != nil {
				t.Errorf("%+v", a)
			}
		}
	})
}

// A handler that runs its own job again must not wait for the lock, which would deadlock. The
// context already shows that the holder is alive.
func TestRecursiveRunReturnsImmediately(t *testing.T) {
	for policy, want := range map[job.Policy]struct {
		outcome singleton.Outcome
		err     error
	}{
		job.SkipWhenAlive: {singleton.Duplicate, nil},
		job.Wait:          {singleton.Blocked, lockkit.ErrDeadlock},
	} {
		inWorld(t, func(w *world) {
			p := w.process("a")
			s := spec
			s.Policy = policy
			tick := w.scheduled(0)
			res, err := w.invoke(p, s, tick, func(ctx context.Context, _ *singleton.Run) error {
				began := time.Now()
				inner, err := singleton.Do(ctx, p.locks, s, tick, func(context.Context, *singleton.Run) error { return nil })
				if inner.Outcome != want.outcome || !errors.Is(err, want.err) || time.Since(began) > time.Second {
					t.Errorf("%s, after %s: %s, %v", policy, time.Since(began), inner.Outcome, err)
				}
				return nil
			})
			w.want(res, err, singleton.Completed)
		})
	}
}
