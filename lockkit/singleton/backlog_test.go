package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// leaveBacklog completes the first tick, and leaves the tick one minute later unfinished at
// cursor "2".
func (w *world) leaveBacklog(j job.Spec) {
	w.Helper()
	res, err := w.invoke(w.process("a"), j, w.scheduled(0), sleepsFor(0))
	w.want(res, err, singleton.Completed)
	res, err = w.invoke(w.process("a"), j, w.scheduled(time.Minute), pages(3, 2, yields))
	w.want(res, err, singleton.OutOfTime)
}

// wantCalls completes a tick and compares the handler's calls, each written as
// "(since,tick]cursor" in minutes after the first tick.
func (w *world) wantCalls(j job.Spec, tick events.Tick, want string, opts ...singleton.Option) singleton.Result {
	w.Helper()
	var calls []string
	res, err := w.invoke(w.process("b"), j, tick, func(_ context.Context, run *singleton.Run) error {
		calls = append(calls, fmt.Sprintf("(%v,%v]%s", runtest.Since(run).Sub(w.due).Minutes(), run.Tick.Sub(w.due).Minutes(), run.Cursor))
		if run.Cursor != "" && !run.CursorTick.Equal(run.Tick) {
			w.Errorf("tick %s got the cursor of %s", run.Tick, run.CursorTick)
		}
		return nil
	}, opts...)
	w.want(res, err, singleton.Completed)
	if got := strings.Join(calls, " "); got != want {
		w.Errorf("handler calls %s, want %s", got, want)
	}
	return res
}

func TestGuaranteeStartedIntervalIsFixed(t *testing.T) {
	for _, policy := range []job.Policy{job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue, job.Supersede} {
		inWorld(t, func(w *world) {
			w.leaveBacklog(with(policy))
			w.db.ResetRequests()
			res := w.wantCalls(with(policy), w.scheduled(5*time.Minute), "(0,1]2 (1,5]")
			w.requests("WWW")
			if !res.Marked {
				t.Errorf("%v: Marked = false, want true", policy)
			}
			if res.Queued {
				t.Errorf("%v: Queued = true, want false", policy)
			}
			if res.Attempt != 1 {
				t.Errorf("%v: Attempt = %d, want 1", policy, res.Attempt)
			}
			if !res.RunsTick.IsZero() {
				t.Errorf("%v: RunsTick = %s, want zero", policy, res.RunsTick)
			}
			if done := w.doneTick(); !done.Equal(res.Tick) {
				t.Errorf("%v: completed tick = %s, want %s", policy, done, res.Tick)
			}
		})
	}
}

func TestBacklogKeepsItsGapAndReportsItsOwnTick(t *testing.T) {
	inWorld(t, func(w *world) {
		limited := spec
		limited.CatchUp = 2 * time.Minute
		w.wantCalls(limited, w.scheduled(0), "(-2,0]")
		_, _ = w.invoke(w.process("a"), limited, w.scheduled(5*time.Minute), pages(3, 2, yields))
		var mu sync.Mutex
		var got []string
		ids := map[string]bool{}
		w.wantCalls(spec, w.scheduled(9*time.Minute), "(3,5]2 (5,9]", singleton.WithPublisher(publisher(func(d events.Detail) {
			mu.Lock()
			defer mu.Unlock()
			switch d := d.(type) {
			case events.RunStarted:
				got, ids[d.RunID] = append(got, fmt.Sprint("started ", d.Tick.Sub(w.due))), true
			case events.RunEnded:
				got, ids[d.RunID] = append(got, fmt.Sprint(d.Outcome+" ", d.Tick.Sub(w.due))), true
			case events.Gap:
				got = append(got, fmt.Sprint("gap ", d.From.Sub(w.due), d.To.Sub(w.due)))
			}
		})))
		slices.Sort(got)
		if want := []string{"completed 5m0s", "completed 9m0s", "gap 0s 3m0s", "started 9m0s"}; !slices.Equal(got, want) || len(ids) != 2 {
			t.Errorf("events %q of %d runs, want %q of 2", got, len(ids), want)
		}
	})
}

func TestCursorWithoutSinceDerivesItFromItsTick(t *testing.T) {
	inWorld(t, func(w *world) {
		j := spec
		j.CatchUp = 2 * time.Minute
		w.wantCalls(j, w.scheduled(0), "(-2,0]")
		w.put(lockkit.Item{"cursor": m(lockkit.Item{"tick": n(w.due.Add(5 * time.Minute).UnixMilli()), "data": s("x")})})
		w.wantCalls(j, w.scheduled(9*time.Minute), "(3,5]x (7,9]")
	})
}

func TestDeliveredTickThatCannotStartAfterBacklog(t *testing.T) {
	for outcome, after := range map[singleton.Outcome]func(context.Context, *world, *singleton.Run) error{
		singleton.OutOfTime: func(context.Context, *world, *singleton.Run) error {
			time.Sleep(spec.Timeout - 30*time.Second)
			return nil
		},
		singleton.Stopped: func(ctx context.Context, w *world, run *singleton.Run) error {
			return control.New(w.process("operator").locks).Stop(ctx, spec.Name, run.Token(), "operator")
		},
		singleton.Paused: func(ctx context.Context, w *world, _ *singleton.Run) error {
			_, err := control.New(w.process("operator").locks).Pause(ctx, spec.Name, control.Pause{By: "operator", Why: "test", Until: time.Now().Add(time.Minute)})
			return err
		},
		singleton.Lost: func(ctx context.Context, w *world, run *singleton.Run) error {
			defer w.foreign(time.Second)
			return run.Commit(ctx)
		},
	} {
		t.Run(string(outcome), func(t *testing.T) {
			inWorld(t, func(w *world) {
				j := spec
				j.WorkTime = time.Minute
				w.leaveBacklog(j)
				tick := w.scheduled(2 * time.Minute)
				res, err := w.invoke(w.process("b"), j, tick, func(ctx context.Context, run *singleton.Run) error { return after(ctx, w, run) })
				w.want(res, err, outcome)
				if res.Marked {
					t.Error("Marked = true, want false")
				}
				if res.Committed {
					t.Error("Committed = true, want false")
				}
				if !res.Tick.Equal(tick.Time) {
					t.Errorf("Tick = %s, want %s", res.Tick, tick.Time)
				}
				wantOutOfTime := outcome == singleton.OutOfTime
				if got := errors.Is(err, singleton.ErrOutOfTime); got != wantOutOfTime {
					t.Errorf("errors.Is(%v, ErrOutOfTime) = %t, want %t", err, got, wantOutOfTime)
				}

				time.Sleep(time.Minute)
				w.wantCalls(j, tick, "(1,2]")
			})
		})
	}
}

func TestFailedBacklogFailsTheDelivery(t *testing.T) {
	inWorld(t, func(w *world) {
		w.leaveBacklog(spec)
		res, err := w.invoke(w.process("b"), spec, w.scheduled(2*time.Minute), func(context.Context, *singleton.Run) error { return errBoom })
		w.want(res, err, singleton.Failed)
		if !res.RunsTick.Equal(w.due.Add(time.Minute)) {
			t.Errorf("%+v", res)
		}
		res, err = w.invoke(w.process("b"), spec, w.scheduled(time.Hour), mustNotRun(t))
		if _, early := errors.AsType[*events.InputError](err); !early {
			t.Errorf("a tick that is not due: %+v", res)
		}
		w.wantCalls(spec, events.Tick{Time: w.due.Add(3 * time.Minute), Force: true}, "(0,1]2 (1,3]")
	})
}

func TestBacklogHandoverSurvivesNetworkFaults(t *testing.T) {
	for _, kind := range []locktest.FaultKind{locktest.FaultFailBefore, locktest.FaultDropAnswer, locktest.FaultLate} {
		inWorld(t, func(w *world) {
			w.leaveBacklog(spec)
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Skip: 1, Kind: kind, Wait: 10 * time.Millisecond})
			w.wantCalls(spec, w.scheduled(2*time.Minute), "(0,1]2 (1,2]")
			time.Sleep(time.Second) // wait for the delayed request
		})
	}
}

func TestRerunCursorIsResumedOrReportedAsDiscarded(t *testing.T) {
	for _, c := range []struct {
		tick, since time.Duration // offsets from w.due; a since of 0 leaves Tick.Since unset
		calls       string
		discards    bool
	}{
		{0, -2 * time.Minute, "(-2,0]2", false},
		{0, 0, "(-2,0]2", false},
		{0, -3 * time.Minute, "(-3,0]", true},
		{-time.Minute, -2 * time.Minute, "(-2,-1]", true},
		{time.Minute, 0, "(0,1]", false},
	} {
		inWorld(t, func(w *world) {
			_, _ = w.invoke(w.process("a"), spec, w.scheduled(0), sleepsFor(0))
			_, _ = w.invoke(w.process("a"), spec, events.Tick{Time: w.due, Since: w.due.Add(-2 * time.Minute), Force: true}, pages(3, 2, yields))
			tick := events.Tick{Time: w.due.Add(c.tick), Force: c.tick <= 0}
			if c.since != 0 {
				tick.Since = w.due.Add(c.since)
			}
			if res := w.wantCalls(spec, tick, c.calls); res.Discards.Equal(w.due) != c.discards || (res.Warning != "") != c.discards {
				t.Errorf("%s: %+v", c.calls, res)
			}
		})
	}
}
