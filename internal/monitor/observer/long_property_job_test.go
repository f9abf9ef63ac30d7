package observer_test

// This file has the job of TestRecoveryProperties, and the checks of its data.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	rowsBefore  = 10 * time.Minute // the first row arrives this long before the first tick
	rowInterval = time.Minute
	pageSize    = 3
)

// ledger records what the data must look like at the end. The stack's mu guards its slices.
type ledger struct {
	progressed atomic.Int64 // handler calls that stored a cursor or committed
	rerunning  atomic.Bool

	skipped []time.Time // ticks that an operator tried to skip
	gaps    []control.Gap
	reruns  []forcedRerun
	opened  []time.Time // ticks that ran as partitions
	stale   []string    // keys of writes that must be rejected

	deliveries map[string]delivery // by rerun ID and row key
}

type forcedRerun struct {
	tick     events.Tick
	finished bool
}

type row struct {
	key string
	due time.Time
}

// rowsIn returns the rows of an interval in key order, which differs from their order in time.
func rowsIn(since, tick time.Time) (rows []row) {
	for i, due := uint32(1), night.Add(-rowsBefore); !due.After(tick); i, due = i+1, due.Add(rowInterval) {
		if due.After(since) {
			rows = append(rows, row{fmt.Sprintf("%08x", i*0x9e3779b1), due})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.key, b.key) })
	return rows
}

// workTime returns an upper bound of the time that the rows of an interval take without faults.
func (p plan) workTime(interval time.Duration) time.Duration {
	pages := int(interval/rowInterval)/pageSize + 2
	return (p.pageTime*time.Duration(pages) + time.Minute) * 11 / 10
}

// rerunID returns the ID of the forced rerun that a run belongs to, or "". With the Queue policy,
// the same invocation can continue with a scheduled tick.
func rerunID(ctx context.Context, run *singleton.Run) string {
	if tick := simulation.ProcessOf(ctx).Tick; tick.Time.Equal(run.Tick) {
		return tick.Rerun
	}
	return ""
}

func (r *trial) work(ctx context.Context, run *singleton.Run) error {
	inv, rng := simulation.ProcessOf(ctx), r.random(run.Partition)
	if _, again := r.called.LoadOrStore(inv, true); !again {
		r.checkOrder(inv)
	}
	if inv.Tick.Partitioned {
		r.locked(func() { r.opened = append(r.opened, run.Tick) })
	}
	if r.items {
		return r.loopOverItems(ctx, run)
	}
	rows := slices.DeleteFunc(rowsIn(runtest.Since(run), run.Tick), func(row row) bool { return !run.Owns(row.key) || row.key <= run.Cursor })
	for page := 0; ; page++ {
		if err := cmp.Or(r.misbehave(ctx, run), sleep(ctx, r.pageTime)); err != nil {
			return err
		}
		if page == 0 {
			r.progressed.Add(1)
		}
		if r.has(cursorEndless) { // the suffix sorts before every later key
			position := (run.Cursor + "00000000")[:8]
			return cmp.Or(run.Checkpoint(ctx, fmt.Sprint(position, "-", elapsed())), run.Yield())
		}
		var writes []types.TransactWriteItem
		for _, row := range rows[:min(pageSize, len(rows))] {
			writes = append(writes, increment(rerunID(ctx, run)+row.key))
		}
		if len(rows) <= pageSize {
			if err := run.Commit(ctx, writes...); err != nil || !r.inChaos() {
				return err
			}
			return r.writeAfterCommit(ctx, run, pick(rng, 0, 70*time.Second, 4*time.Minute, 6*time.Minute))
		}
		if err := run.Checkpoint(ctx, rows[pageSize-1].key, writes...); err != nil {
			return err
		}
		if deadline, _ := ctx.Deadline(); time.Until(deadline) < r.pageTime+time.Second {
			return run.Yield()
		}
		run.Cursor, rows = rows[pageSize-1].key, rows[pageSize:]
	}
}

func (r *trial) final(ctx context.Context, run *singleton.Run) error {
	if err := r.misbehave(ctx, run); err != nil {
		return err
	}
	return run.Commit(ctx, increment(fmt.Sprint(rerunID(ctx, run), "final ", run.Tick.Sub(night))))
}

// misbehave applies the current troubles to a page. In the chaos, any page can also fail by chance.
func (r *trial) misbehave(ctx context.Context, run *singleton.Run) error {
	chance := -1
	if r.inChaos() {
		chance = r.random(run.Partition).IntN(25)
	}
	switch inv := simulation.ProcessOf(ctx); {
	case r.has(databaseDown), chance == 0, chance == 1:
		return errDown
	case r.has(runsCrash), chance == 2:
		inv.Kill()
		return errDown
	case r.has(runsHang), chance == 3:
		<-ctx.Done()
		return ctx.Err()
	case chance == 4:
		inv.Stall(3 * time.Minute)
	case chance == 5:
		return run.Yield()
	case chance > 20 && r.ordered: // a slow run makes several ticks wait
		return sleep(ctx, 5*time.Minute)
	}
	return nil
}

// writeAfterCommit sends a fenced write after a delay. A long delay is a stall, which outlasts the
// lease. The write must be rejected if the partition's tick or a later tick was completed meanwhile.
func (r *trial) writeAfterCommit(ctx context.Context, run *singleton.Run, delay time.Duration) error {
	inv := simulation.ProcessOf(ctx)
	key, before := fmt.Sprint("after commit ", run.Partition, " ", elapsed()), r.Completed(jobName)
	judge := func() {
		if done := r.Completed(jobName); (done.After(before) || inv.Tick.Partitioned && !done.Before(run.Tick)) && r.counter(key) == 0 {
			r.locked(func() { r.stale = append(r.stale, key) })
		}
	}
	if delay > r.spec.Timeout && !inv.Halted() {
		inv.Stall(delay)
		time.AfterFunc(delay-time.Millisecond, judge)
		return run.Write(ctx, increment(key))
	}
	if err := sleep(ctx, delay); err != nil {
		return err
	}
	judge()
	return run.Write(ctx, increment(key))
}

// checkOrder fails the test if inv has acquired the lock ahead of an older tick that is waiting.
func (r *trial) checkOrder(inv *simulation.Process) {
	if !r.ordered || inv.Tick.Force || inv.Halted() {
		return
	}
	for _, other := range r.invokedSince(0) {
		_, called := r.called.Load(other)
		waits := !called && !other.Ended() && !other.Halted() && arrival(other) < elapsed()-2*time.Second
		older := !other.Tick.Force && other.Tick.Time.Before(inv.Tick.Time) && other.Tick.Time.After(r.Completed(jobName))
		if waits && older && !r.had(tableUnreliable, arrival(other), elapsed()) {
			r.Errorf("at %s, tick %s overtook tick %s, which arrived at %s", elapsed(), inv.Tick.Time.Sub(night), other.Tick.Time.Sub(night), arrival(other))
		}
	}
}

// collectGap saves the job's gap, because the lock item stores only the newest gap.
func (r *trial) collectGap() {
	state, err := r.controls.Look(r.Context(), jobName)
	for ; err != nil; state, err = r.controls.Look(r.Context(), jobName) {
		time.Sleep(time.Second)
	}
	if gap := state.Gap; gap != nil && !gap.From.IsZero() {
		r.locked(func() {
			if !slices.Contains(r.gaps, *gap) {
				r.gaps = append(r.gaps, *gap)
			}
		})
	}
}

func (l *ledger) inGap(at time.Time) bool {
	return slices.ContainsFunc(l.gaps, func(g control.Gap) bool { return at.After(g.From) && !at.After(g.To) })
}

// checkData checks the rows up to a completed tick.
func (r *trial) checkData(t *testing.T, tick time.Duration) {
	t.Helper()
	r.collectGap()
	r.mu.Lock()
	defer r.mu.Unlock()
	t.Logf("%d gaps, %d reruns, %d stale writes", len(r.gaps), len(r.reruns), len(r.stale))
	for _, gap := range r.gaps {
		if !slices.ContainsFunc(r.skipped, gap.To.Equal) {
			t.Errorf("gap %v, but the operator skipped only %v", gap, r.skipped)
		}
	}
	for _, row := range rowsIn(time.Time{}, night.Add(tick)) {
		if n := r.timesHandled("", row); n > 1 || n == 0 && !r.inGap(row.due) {
			t.Errorf("the row of %s was handled %d times; gaps: %v", row.due.Sub(night), n, r.gaps)
		}
	}
	for _, rerun := range r.reruns {
		for _, row := range rowsIn(rerun.tick.Since, rerun.tick.Time) {
			if n := r.timesHandled(rerun.tick.Rerun, row); n > 1 || n == 0 && rerun.finished {
				t.Errorf("%s handled the row of %s %d times; finished: %t", rerun.tick.Rerun, row.due.Sub(night), n, rerun.finished)
			}
		}
	}
	for _, opened := range r.opened {
		if n := r.counter(fmt.Sprint("final ", opened.Sub(night))); n > 1 || n == 0 && !r.inGap(opened) && opened.Sub(night) <= tick {
			t.Errorf("the final handler of tick %s committed %d times", opened.Sub(night), n)
		}
	}
	for _, key := range r.stale {
		if r.counter(key) > 0 {
			t.Errorf("the write %q was applied after its tick was closed", key)
		}
	}
}
