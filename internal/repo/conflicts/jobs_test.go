package conflicts

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// workload is a handler that increments one counter for each row, without pausing between rows.
type workload struct {
	name    string
	resumes bool // a later run continues from a cursor
	work    func(ctx context.Context, m *Model, run *singleton.Run, rows []types.TransactWriteItem) error
}

var workloads = []workload{
	{"Pages", true, func(ctx context.Context, _ *Model, run *singleton.Run, rows []types.TransactWriteItem) error {
		return singleton.Pages(ctx, run, func(_ context.Context, i int) ([]types.TransactWriteItem, int, error) {
			return rows[i : i+1], (i + 1) % len(rows), nil
		})
	}},
	{"Checkpoint", true, func(ctx context.Context, _ *Model, run *singleton.Run, rows []types.TransactWriteItem) error {
		last := len(rows) - 1
		for i, _ := strconv.Atoi(run.Cursor); i < last; i++ {
			if err := run.Checkpoint(ctx, strconv.Itoa(i+1), rows[i]); err != nil {
				return err
			}
		}
		return run.Commit(ctx, rows[last])
	}},
	{"Write", false, func(ctx context.Context, _ *Model, run *singleton.Run, rows []types.TransactWriteItem) error {
		for _, row := range rows {
			if err := run.Write(ctx, row); err != nil {
				return err
			}
		}
		return nil
	}},
	{"ConditionCheck", false, func(ctx context.Context, m *Model, run *singleton.Run, rows []types.TransactWriteItem) error {
		for _, row := range rows {
			if err := m.Transact(ctx, run.ConditionCheck(), row); err != nil {
				return err
			}
		}
		return nil
	}},
}

// trial is a job whose first tick keeps its lock item busy.
type trial struct {
	*Model

	load     workload
	stalls   bool
	spec     job.Spec
	tick     time.Time
	rows     int
	controls *control.Controls
}

// deliver runs a tick in a new process. Only the first tick has rows.
func (r *trial) deliver(offset time.Duration) <-chan singleton.Result {
	work := func(ctx context.Context, run *singleton.Run) error {
		if !run.Tick.Equal(r.tick) {
			return nil
		}
		rows := make([]types.TransactWriteItem, r.rows)
		for i := range rows {
			rows[i] = Increment(strconv.Itoa(i))
		}
		return r.load.work(ctx, r.Model, run, rows)
	}

	locks := r.Process()
	result := make(chan singleton.Result, 1)
	r.running.Go(func() {
		ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Minute)
		defer cancel()
		res, _ := singleton.Do(ctx, locks, r.spec, events.Tick{Time: r.tick.Add(offset), Source: events.KindSchedule, Attempt: 1}, work)
		result <- res
	})
	return result
}

// start delivers the first tick with the given amount of work, and returns during a transaction.
func (r *trial) start(work time.Duration) <-chan singleton.Result {
	r.rows = int(work / (r.duration + RoundTrip))
	result := r.deliver(0)

	r.SleepAbout(300 * time.Millisecond)
	if r.stalls {
		r.StallNext()
	}
	<-r.Began()
	return result
}

func (r *trial) wantOutcome(result <-chan singleton.Result, want singleton.Outcome) {
	r.t.Helper()
	if res := <-result; res.Outcome != want {
		r.t.Fatalf("got outcome %q (%s), want %q", res.Outcome, res.Error, want)
	}
}

func (r *trial) state() control.State {
	r.t.Helper()
	state, err := r.controls.Look(r.t.Context(), lockName)
	must(r.t, err)
	return state
}

// wantFinished checks that the tick at the offset is completed, and that each row was written once.
func (r *trial) wantFinished(offset time.Duration) {
	r.t.Helper()
	state := r.state()
	if state.Held() {
		r.t.Error("the lock is still held")
	}
	if want := r.tick.Add(offset); !state.Tick.Equal(want) {
		r.t.Errorf("got completed tick %s, want %s", state.Tick, want)
	}

	for i := range r.rows {
		if n := r.Counter(strconv.Itoa(i)); n != 1 {
			r.t.Fatalf("row %d was written %d times, want once", i, n)
		}
	}
}

// sweep runs a scenario with each workload, with and without a stall. The seed rotates the
// durations of a transaction among these cases.
func sweep(t *testing.T, scenario func(*trial)) {
	t.Helper()
	slow.SkipIfShort(t)

	n := seed.First(t)
	for range seed.Cases(t, 1) {
		for _, load := range workloads {
			for _, stalls := range []bool{false, true} {
				n++
				blocking := blockings[n%uint64(len(blockings))]
				t.Run(fmt.Sprintf("%s,%s,stall=%t", load.name, blocking, stalls), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						m := New(t, blocking, n)
						scenario(&trial{
							Model: m, load: load, stalls: stalls, controls: control.New(m.Process()),
							spec: job.Spec{Name: lockName, Lease: 15 * time.Second}, tick: time.Now().Add(-time.Minute).UTC(),
						})
					})
				})
			}
		}
	}
}

func TestBusyJobSkipsDuplicate(t *testing.T) {
	sweep(t, func(r *trial) {
		first := r.start(6 * time.Second) // includes a heartbeat
		r.wantOutcome(r.deliver(0), singleton.Duplicate)

		r.wantOutcome(first, singleton.Completed)
		r.wantFinished(0)
	})
}

func TestBusyJobRunsOverlappingTick(t *testing.T) {
	for _, policy := range []job.Policy{job.Wait, job.Queue} {
		t.Run(fmt.Sprint(policy), func(t *testing.T) {
			sweep(t, func(r *trial) {
				r.spec.Policy = policy
				first := r.start(2 * time.Second)
				<-r.deliver(time.Minute)

				r.wantOutcome(first, singleton.Completed)
				r.wantFinished(time.Minute)
			})
		})
	}
}

func TestBusyJobPauses(t *testing.T) {
	sweep(t, func(r *trial) {
		first := r.start(2 * time.Second)
		_, err := r.controls.Pause(r.t.Context(), lockName, control.Pause{By: "operator", Why: "test"})
		must(r.t, err)
		r.wantOutcome(r.deliver(time.Minute), singleton.Paused)

		r.wantOutcome(first, singleton.Completed)
		r.wantFinished(0)
	})
}

func TestBusyJobStops(t *testing.T) {
	sweep(t, func(r *trial) {
		first := r.start(time.Minute)
		must(r.t, r.controls.Stop(r.t.Context(), lockName, r.state().Token, "operator"))
		r.wantOutcome(first, singleton.Stopped)
		if !r.load.resumes {
			return
		}

		written := 0
		for r.Counter(strconv.Itoa(written)) > 0 {
			written++
		}
		r.rows = written + 10 // a few more rows show where the next run resumes
		r.wantOutcome(r.deliver(0), singleton.Completed)
		r.wantFinished(0)
	})
}
