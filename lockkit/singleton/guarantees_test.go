package singleton_test

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// This file tests guarantees that span all outcomes. Other guarantees are tested with their
// features.

// ends lists the ways in which a run can end without completing its tick.
var ends = map[string]func(w *world){
	"error": func(w *world) {
		res, err := w.invoke(w.process("a"), spec, w.scheduled(0), func(context.Context, *singleton.Run) error { return errBoom })
		w.want(res, err, singleton.Failed)
	},
	"panic": func(w *world) {
		defer func() {
			if recover() == nil {
				w.Error("the panic did not propagate")
			}
		}()
		_, _ = w.invoke(w.process("a"), spec, w.scheduled(0), func(context.Context, *singleton.Run) error { panic("boom") })
	},
	"out of time": func(w *world) {
		res, err := w.invoke(w.process("a"), spec, w.scheduled(0), func(ctx context.Context, _ *singleton.Run) error { <-ctx.Done(); return ctx.Err() })
		w.want(res, err, singleton.OutOfTime)
	},
}

func TestGuaranteeAtLeastOnce(t *testing.T) {
	first := map[string]func(w *world){
		"crash": func(w *world) { w.crash("a", spec, w.scheduled(0)) },
		"taken over": func(w *world) {
			res, err := w.invoke(w.process("a"), spec, w.scheduled(0), func(ctx context.Context, _ *singleton.Run) error {
				w.foreign(spec.Lease)
				<-ctx.Done()
				return nil
			})
			w.want(res, err, singleton.Lost)
		},
		"never begun": func(w *world) {
			w.foreign(24 * time.Hour)
			res, err := w.invoke(w.process("a"), spec, w.scheduled(0), mustNotRun(t))
			w.want(res, err, singleton.Blocked)
			w.foreign(spec.Lease)
		},
	}
	maps.Copy(first, ends)
	for name, end := range first {
		for covered, by := range map[string]time.Duration{"delivered again": 0, "covered by a later tick": time.Minute} {
			t.Run(name+", "+covered, func(t *testing.T) {
				inWorld(t, func(w *world) {
					end(w)
					calls := 0
					res, err := w.invoke(w.process("b"), spec, w.scheduled(by), func(context.Context, *singleton.Run) error { calls++; return nil })
					w.want(res, err, singleton.Completed)
					if calls != 1 || !w.doneTick().Equal(w.due.Add(by)) {
						t.Errorf("%d calls, done %v", calls, w.doneTick())
					}
				})
			})
		}
	}
}

func TestGuaranteeLeaseEndsWithTheHandler(t *testing.T) {
	all := map[string]func(w *world){
		"completed": func(w *world) {
			res, err := w.invoke(w.process("a"), spec, w.scheduled(0), sleepsFor(time.Minute))
			w.want(res, err, singleton.Completed)
		},
	}
	maps.Copy(all, ends)
	for name, end := range all {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				end(w)
				if w.held() {
					t.Errorf("still held: %v", w.item())
				}
				w.db.ResetRequests()
				res, err := w.invoke(w.process("b"), spec, w.scheduled(time.Minute), sleepsFor(0))
				w.want(res, err, singleton.Completed)
				w.requests("WW") // no takeover wait and no leftover heartbeat
				if res.WaitedMS != 0 || res.Takeover != nil {
					t.Errorf("%+v", res)
				}
			})
		})
	}
}

// short is the property test's job. Its short lease and timeout make takeovers frequent.
var short = job.Spec{Name: spec.Name, Lease: 10 * time.Second, Timeout: time.Minute}

// delivery describes one invocation in a new process and its faults.
type delivery struct {
	at, tick, work time.Duration
	killed         time.Duration // delay before the process is killed; 0 for never
	fails          bool
}

func (d delivery) String() string {
	return fmt.Sprintf("at %s tick %s work %s killed %s fails %v", d.at, d.tick, d.work, d.killed, d.fails)
}

// history checks invariants across all runs as they execute.
type history struct {
	mu         sync.Mutex
	working    int
	token      int64
	marked     time.Time          // the newest tick whose Result had Marked set
	done       map[time.Time]bool // ticks whose handler returned nil before cancellation
	queues     bool               // the job uses Queue, so one lease may run several ticks
	violations []string
}

func (h *history) violatef(format string, args ...any) {
	h.violations = append(h.violations, fmt.Sprintf(format, args...))
}

func (h *history) begins(run *singleton.Run) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.working++; h.working > 1 {
		h.violatef("%d runs at a time at tick %v", h.working, run.Tick)
	}
	if run.Token() < h.token || run.Token() == h.token && !h.queues {
		h.violatef("token %d after %d", run.Token(), h.token)
	}
	h.token = run.Token()
	if !run.Tick.After(h.marked) {
		h.violatef("tick %v runs after %v was marked", run.Tick, h.marked)
	}
	if runtest.Since(run).Before(h.marked) || !runtest.Since(run).IsZero() && !h.done[runtest.Since(run)] {
		h.violatef("tick %v runs since %v: marked is %v, done are %v", run.Tick, runtest.Since(run), h.marked, h.done)
	}
}

func (h *history) ends(run *singleton.Run, done bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.working--
	if done {
		h.done[run.Tick] = true
	}
}

func (h *history) recordResult(res singleton.Result) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if res.Outcome == singleton.Completed && res.Marked && res.Tick.After(h.marked) {
		h.marked = res.Tick
	}
}

// TestGuaranteeOneRunAtATime uses random deliveries, crashes and network faults. Runs must not
// overlap, and a marked tick must not run again. It does not stall processes, because stalled
// runs can overlap.
func TestGuaranteeOneRunAtATime(t *testing.T) {
	slow.SkipIfRace(t)
	trial.Few(t, 40)
	seconds := func(most int) *rapid.Generator[time.Duration] {
		return rapid.Map(rapid.IntRange(0, most*10), func(n int) time.Duration { return time.Duration(n) * 100 * time.Millisecond })
	}
	deliveries := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) delivery {
		d := delivery{
			at: seconds(200).Draw(t, "at"), tick: time.Duration(rapid.IntRange(0, 5).Draw(t, "tick")) * 40 * time.Second,
			work: seconds(60).Draw(t, "work"), fails: rapid.IntRange(0, 4).Draw(t, "fails") == 4,
		}
		d.at = max(d.at, d.tick)
		if rapid.IntRange(0, 2).Draw(t, "dies") == 2 {
			d.killed = time.Millisecond + seconds(60).Draw(t, "killed")
		}
		return d
	}), 1, 12)
	kinds := []locktest.FaultKind{locktest.FaultDropAnswer, locktest.FaultFailBefore, locktest.FaultBlackHole, locktest.FaultLate, locktest.FaultThrottle, locktest.FaultConflict}
	faults := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) locktest.Fault {
		return locktest.Fault{
			Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), Skip: rapid.IntRange(0, 30).Draw(t, "skip"),
			Count: rapid.IntRange(1, 3).Draw(t, "count"), Wait: seconds(8).Draw(t, "wait"),
		}
	}), 0, 6)
	seed.Check(t, func(rt *rapid.T) {
		plan, disturb := deliveries.Draw(rt, "deliveries"), faults.Draw(rt, "faults")
		j := short
		j.Policy = rapid.SampledFrom([]job.Policy{job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue, job.Supersede}).Draw(rt, "policy")
		h := &history{done: map[time.Time]bool{}, queues: j.Policy == job.Queue}
		var last singleton.Result
		var lastErr error
		var done time.Time
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			var removeFaults []func()
			for _, f := range disturb {
				removeFaults = append(removeFaults, w.db.Inject(f))
			}
			var all sync.WaitGroup
			for _, d := range plan {
				all.Go(func() { h.deliver(w, j, d) })
			}
			all.Wait()
			for _, stop := range removeFaults {
				stop()
			}
			time.Sleep(time.Minute)
			// A final tick without faults must run within one lease.
			last, lastErr = w.invoke(w.process("last"), j, w.scheduled(5*time.Minute), sleepsFor(0))
			done = w.doneTick()
		})
		for _, f := range h.violations {
			rt.Error(f)
		}
		if last.Outcome != singleton.Completed || !last.Marked || done != last.Tick {
			rt.Errorf("the last tick: %+v, %v, done %v", last, lastErr, done)
		}
	})
}

func (h *history) deliver(w *world, j job.Spec, d delivery) {
	time.Sleep(d.at)
	p := w.process("")
	if d.killed > 0 {
		time.AfterFunc(d.killed, p.kill)
	}
	res, _ := w.invoke(p, j, w.scheduled(d.tick), func(ctx context.Context, run *singleton.Run) error {
		h.begins(run)
		err := sleepsFor(d.work)(ctx, run)
		if err == nil && d.fails {
			err = errBoom
		}
		h.ends(run, err == nil)
		return err
	})
	h.recordResult(res)
}
