package singleton_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestHolderWithoutATickRunsTheQueuedOne(t *testing.T) {
	inQueue(t, func(q *queued) {
		out, started := make(chan singleton.Result, 1), make(chan struct{}, 9)
		work := q.work(time.Minute)
		go func() {
			res, _ := q.invoke(q.process("pod-1"), q.job, events.Tick{}, func(ctx context.Context, run *singleton.Run) error {
				started <- struct{}{}
				return work(ctx, run)
			})
			out <- res
		}()
		<-started
		q.deliver(time.Second, singleton.Queued)
		if res := <-out; !res.Marked || !res.Queued || len(q.ran) != 2 || q.ran[1] != (interval{-time.Minute, time.Second}) {
			t.Errorf("%+v, ran %v", res, q.ran)
		}
		q.wantEmptyQueue()
	})
}

// If the holder cannot run a queued tick, the next run must cover it.
func TestGuaranteeQueuedTickIsNotForgotten(t *testing.T) {
	for name, c := range map[string]struct {
		spec func(*job.Spec)
		work func(q *queued) singleton.Work
		then func(q *queued, p *process)
		want singleton.Outcome // the holder's outcome
		done time.Duration     // the last completed tick after the holder's run
	}{
		"the holder fails": {
			work: func(q *queued) singleton.Work {
				return func(ctx context.Context, run *singleton.Run) error {
					return errors.Join(q.work(time.Minute)(ctx, run), errBoom)
				}
			},
			want: singleton.Failed, done: -time.Minute,
		},
		"the holder is stopped": {
			then: func(q *queued, _ *process) {
				token, _ := q.item()["fence"].(*types.AttributeValueMemberN)
				q.put(lockkit.Item{"stop": m(lockkit.Item{"token": token})})
			},
			want: singleton.Stopped, done: -time.Minute,
		},
		"the job is paused": {
			then: func(q *queued, _ *process) { q.put(lockkit.Item{"paused": m(lockkit.Item{"id": s("p1")})}) },
			want: singleton.Completed,
		},
		"no time is left": {
			spec: func(j *job.Spec) { j.WorkTime = 250 * time.Second },
			want: singleton.Completed,
		},
		"the holder dies": {
			then: func(_ *queued, p *process) { p.kill() },
			want: singleton.Lost, done: -time.Minute,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				if c.spec != nil {
					c.spec(&q.job)
				}
				work := q.work(time.Minute)
				if c.work != nil {
					work = c.work(q)
				}
				p, holder := q.hold(work)
				time.Sleep(time.Second)
				q.deliver(5*time.Second, singleton.Queued)
				if c.then != nil {
					c.then(q, p)
				}
				if res := <-holder; res.Outcome != c.want {
					t.Errorf("holder: %+v", res)
				}
				if it := q.item(); !q.doneTick().Equal(q.due.Add(c.done)) || it["pending"] == nil || c.want != singleton.Lost && it["owner"] != nil {
					t.Errorf("done %v, item %v", q.doneTick(), it)
				}
				q.put(lockkit.Item{"paused": nil})
				// Both the holder's retry and the next tick must cover the queued tick.
				q.ran = nil
				res, err := q.invoke(q.process("pod-3"), q.job, q.scheduled(0), q.work(0))
				q.want(res, err, singleton.Completed)
				q.covered(interval{c.done, 5 * time.Second})
				if !res.RunsTick.Equal(q.due.Add(5*time.Second)) || !q.doneTick().Equal(res.RunsTick) {
					t.Errorf("%+v", res)
				}
				q.wantEmptyQueue()
			})
		})
	}
}

// If a queued tick fails, Lambda retries the original delivery. That retry must run the queued
// tick.
func TestRetryRunsFailedQueuedTick(t *testing.T) {
	inQueue(t, func(q *queued) {
		calls := 0
		_, holder := q.hold(func(ctx context.Context, run *singleton.Run) error {
			if calls++; calls == 2 {
				return errBoom
			}
			return sleepsFor(time.Minute)(ctx, run)
		})
		time.Sleep(time.Second)
		q.deliver(time.Second, singleton.Queued)
		if res := <-holder; res.Outcome != singleton.Failed || !res.Tick.Equal(q.due.Add(time.Second)) || !q.doneTick().Equal(q.due) {
			t.Fatalf("%+v, done %v", res, q.doneTick())
		}
		q.db.ResetRequests()
		res, err := q.invoke(q.process("pod-3"), q.job, q.scheduled(0), q.work(0))
		q.want(res, err, singleton.Completed)
		q.covered(interval{0, time.Second})
		q.requests("wWW")
		q.deliver(0, singleton.Superseded) // the queue is now empty
	})
}

func TestHandoverSurvivesLostResponse(t *testing.T) {
	for name, fault := range map[string]locktest.Fault{
		"applied":     {Kind: locktest.FaultDropAnswer},
		"not applied": {Kind: locktest.FaultFailBefore},
		"throttled":   {Kind: locktest.FaultThrottle, Count: 4},
	} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				_, holder := q.hold(q.work(15*time.Second, 15*time.Second))
				q.deliver(time.Second, singleton.Queued)
				// Inject the fault only into the renewal that starts the queued tick.
				fault.Operation, fault.Match = "UpdateItem", func(r locktest.FaultRequest) bool {
					return strings.Contains(string(r.Body), "#prev = :prev, #run = :run")
				}
				q.db.Inject(fault)
				res := <-holder
				q.covered(interval{-time.Minute, 0}, interval{0, time.Second})
				if res.Outcome != singleton.Completed || !res.Marked || res.Warning != "" {
					t.Errorf("%+v", res)
				}
				q.wantEmptyQueue()
			})
		})
	}
}

// If the renewal that starts the queued tick times out, the release completes the first tick
// and leaves the other tick queued.
func TestHandoverTimeoutLeavesTickQueued(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(15 * time.Second))
		q.deliver(time.Second, singleton.Queued)
		q.db.Inject(locktest.Fault{Operation: "UpdateItem", Count: -1, Kind: locktest.FaultFailBefore, Match: func(r locktest.FaultRequest) bool {
			return strings.Contains(string(r.Body), "#prev = :prev, #run = :run")
		}})
		res := <-holder
		q.covered(interval{-time.Minute, 0})
		if it := q.item(); res.Outcome != singleton.Completed || !res.Marked || it["owner"] != nil || it["pending"] == nil || !q.doneTick().Equal(q.due) {
			t.Errorf("%+v, item %v", res, it)
		}
	})
}

// Each tick has its own Commit and its own cursor.
func TestQueuedTickStartsWithFreshState(t *testing.T) {
	for name, commits := range map[string]bool{"after Commit": true, "after returning nil": false} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				var before *singleton.Run
				_, holder := q.hold(func(ctx context.Context, run *singleton.Run) error {
					if run.Cursor != "" || q.item()["cursor"] != nil {
						t.Errorf("cursor %q of tick %v, item %v", run.Cursor, run.Tick, q.item())
					}
					if before != nil && before.Checkpoint(ctx, "a stray of the finished tick") == nil {
						t.Error("a finished tick's checkpoint succeeded")
					}
					before = run
					if err := run.Checkpoint(ctx, "page 2"); err != nil {
						return err
					}
					err := q.work(time.Minute)(ctx, run)
					if commits {
						err = errors.Join(err, run.Commit(ctx))
					}
					return err
				})
				time.Sleep(time.Second)
				q.deliver(time.Second, singleton.Queued)
				res := <-holder
				q.covered(interval{-time.Minute, 0}, interval{0, time.Second})
				if res.Committed != commits || !res.Marked || q.item()["cursor"] != nil {
					t.Errorf("%+v, item %v", res, q.item())
				}
				q.wantEmptyQueue()
			})
		})
	}
}

func TestPanicOfAHolderLeavesTheQueuedTick(t *testing.T) {
	inQueue(t, func(q *queued) {
		started := make(chan struct{})
		panicked := make(chan any, 1)
		go func() {
			defer func() { panicked <- recover() }()
			_, _ = q.invoke(q.process("pod-1"), q.job, q.scheduled(0), func(ctx context.Context, run *singleton.Run) error {
				close(started)
				_ = sleepsFor(time.Minute)(ctx, run)
				_ = run.Commit(ctx)
				panic("boom")
			})
		}()
		<-started
		q.deliver(time.Second, singleton.Queued)
		if v := <-panicked; v != "boom" {
			t.Errorf("panicked with %v", v)
		}
		if it := q.item(); it["pending"] == nil || it["owner"] != nil {
			t.Errorf("item %v", it)
		}
	})
}

// The holder starts a queued tick with a renewal instead of an acquire, so that renewal must
// also check for pauses and stop requests.
func TestStopOrPausePreventsHandover(t *testing.T) {
	stop := func(q *queued) { q.requestStop(numberIn(q.item()["fence"])) }
	pause := func(q *queued) { q.put(lockkit.Item{"paused": m(lockkit.Item{"id": s("p1")})}) }
	commits := func(ctx context.Context, run *singleton.Run) error { return run.Commit(ctx) }
	returns := func(context.Context, *singleton.Run) error { return nil }
	for name, c := range map[string]struct {
		ends   singleton.Work
		happen func(q *queued)
		late   bool // write the pause or stop just before the queued tick starts
	}{
		"stopped after its Commit":                       {commits, stop, false},
		"stopped at the last moment":                     {returns, stop, true},
		"stopped after Commit, just before the handover": {commits, stop, true},
		"paused at the last moment":                      {returns, pause, true},
	} {
		t.Run(name, func(t *testing.T) {
			inQueue(t, func(q *queued) {
				work := q.work(15 * time.Second)
				_, holder := q.hold(func(ctx context.Context, run *singleton.Run) error {
					if err := work(ctx, run); err != nil {
						return err
					}
					err := c.ends(ctx, run)
					if !c.late {
						c.happen(q)
					}
					return err
				})
				q.deliver(time.Second, singleton.Queued)
				if c.late {
					q.atHandover(locktest.FaultFailBefore, func() { c.happen(q) })
				}
				res := <-holder
				q.covered(interval{-time.Minute, 0})
				if it := q.item(); res.Outcome != singleton.Completed || !res.Marked || res.Stopped != nil || it["owner"] != nil || it["pending"] == nil || !q.doneTick().Equal(q.due) {
					t.Errorf("%+v, item %v", res, it)
				}
			})
		})
	}
}

// The run loses its lease during a queued tick. The lock item still has the first tick's
// record, with this run's owner ID. The run must not mistake that record for a successful
// release.
func TestLostQueuedTickIgnoresPreviousRecord(t *testing.T) {
	inQueue(t, func(q *queued) {
		work := q.work(15 * time.Second)
		_, holder := q.hold(func(ctx context.Context, run *singleton.Run) error {
			err := work(ctx, run)
			if !run.Tick.Equal(q.due) {
				q.foreign(time.Minute) // take the lock away just before the release
			}
			return err
		})
		q.deliver(time.Second, singleton.Queued)
		if res := <-holder; res.Outcome != singleton.Lost || res.Marked || !q.doneTick().Equal(q.due) {
			t.Errorf("%+v, done %v", res, q.doneTick())
		}
	})
}

// A failure to start must be recorded for the queued tick, not the previous tick.
func TestStartFailureIsRecordedForQueuedTick(t *testing.T) {
	inQueue(t, func(q *queued) {
		q.put(lockkit.Item{"cursor": s("x")})
		res, err := q.invoke(q.process("a"), q.job, q.scheduled(0), mustNotRun(t))
		q.want(res, err, singleton.Failed)
		q.recorded(q.due, singleton.Failed)
		q.put(lockkit.Item{"cursor": nil})

		work := q.work(15 * time.Second)
		_, holder := q.hold(func(ctx context.Context, run *singleton.Run) error {
			err := work(ctx, run)
			q.atHandover(locktest.FaultFailBefore, func() { q.put(lockkit.Item{"pending": s("x")}) })
			return err
		})
		q.deliver(time.Second, singleton.Queued)
		if res := <-holder; res.Outcome != singleton.Failed {
			t.Errorf("%+v", res)
		}
		q.recorded(q.due.Add(time.Second), singleton.Failed)
	})
}

func TestHandoverTimeoutRespectsDeadline(t *testing.T) {
	inQueue(t, func(q *queued) {
		q.job.Reserve = 10 * time.Second
		begin, out := time.Now(), make(chan time.Duration, 1)
		work := q.work(q.job.Timeout - q.job.Reserve - time.Second)
		go func() {
			_, _ = q.invoke(q.process("pod-1"), q.job, q.scheduled(0), func(ctx context.Context, run *singleton.Run) error {
				err := work(ctx, run)
				q.db.Inject(locktest.Fault{Skip: 1, Count: -1, Kind: locktest.FaultBlackHole}) // everything after the rejected release
				return err
			})
			out <- time.Since(begin)
		}()
		time.Sleep(time.Second)
		q.deliver(time.Second, singleton.Queued)
		if took := <-out; took >= q.job.Timeout {
			t.Errorf("ended after %s of %s", took, q.job.Timeout)
		}
	})
}

// atHandover injects a fault into the renewal that starts the queued tick, and calls the given
// function before that renewal is retried.
func (q *queued) atHandover(kind locktest.FaultKind, then func()) {
	q.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: kind, Match: func(r locktest.FaultRequest) bool {
		is := strings.Contains(string(r.Body), "#prev = :prev, #run = :run")
		if is {
			time.AfterFunc(time.Millisecond, then)
		}
		return is
	}})
}

// recorded checks the record of the last run on the item.
func (w *world) recorded(tick time.Time, outcome singleton.Outcome) {
	w.Helper()
	prev := w.item()["prev"].(*types.AttributeValueMemberM).Value
	if got := numberIn(prev["t"]); got != tick.UnixMilli() || textIn(prev["o"]) != string(outcome) {
		w.Errorf("the record has tick %d and outcome %s, want %d and %s", got, textIn(prev["o"]), tick.UnixMilli(), outcome)
	}
}
