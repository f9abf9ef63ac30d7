package singleton_test

import (
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton"
)

// rowsEdits records the ticks and rows that an operator deliberately skipped or repeated, so
// that they do not count as violations. Each edit is recorded before it is sent, because it
// may be applied even if its response is lost.
type rowsEdits struct {
	skippedTicks []time.Time
	skippedRows  []dataRow
	repeats      map[dataRow]int64
}

// awaitUnfinished waits up to one period for a free lock with an unfinished tick.
func (w *rowsWorld) awaitUnfinished() (_ control.State, ok bool) {
	for range 6 {
		state, err := w.operator.Look(w.T.Context(), w.plan.spec.Name)
		if err == nil && !state.Held() && !state.Unfinished().IsZero() {
			return state, true
		}
		time.Sleep(rowsPeriod / 6)
	}
	return control.State{}, false
}

// awaitCursor waits for an unfinished tick, and returns the state of the job or of a random
// partition. It also returns a Run with the interval and position of the stored cursor.
func (w *rowsWorld) awaitCursor(s rowsStep) (_ control.State, _ *singleton.Run, ok bool) {
	state, ok := w.awaitUnfinished()
	partition, partitions := 0, len(state.Partitions)
	if partitions > 0 {
		partition = s.rng.IntN(partitions)
		state = state.Partitions[partition].State
	}
	cursor, err := wire.ReadCursor(w.Lock(state.Job))
	run := singleton.NewRun(cursor.Since, cursor.Tick)
	run.Cursor = cursor.Data
	run.Partition = partition
	run.Partitions = partitions
	return state, run, ok && err == nil && !state.Held()
}

func (w *rowsWorld) skipTick(s rowsStep) {
	state, ok := w.awaitUnfinished()
	if !ok {
		return
	}
	tick := pick(s.rng, state.Unfinished(), rowsTick(s.tick), rowsTick(s.tick-2))
	w.collectGap()
	w.mu.Lock()
	w.edits.skippedTicks = append(w.edits.skippedTicks, tick)
	if len(state.Partitions) > 0 { // an interrupted skip covers only the open tick
		w.edits.skippedTicks = append(w.edits.skippedTicks, state.CursorTick)
	}
	w.mu.Unlock()
	_, err := w.operator.Skip(w.T.Context(), state, tick)
	w.tracef("skip %s: %v", hour(tick), err)
}

// skipRow moves the cursor past one row. No other row may be affected.
func (w *rowsWorld) skipRow(s rowsStep) {
	state, run, ok := w.awaitCursor(s)
	page, _ := w.readPage(run, run.Cursor)
	if !ok || len(page) == 0 || !run.Tick.After(state.Tick) {
		return
	}
	w.mu.Lock()
	w.edits.skippedRows = append(w.edits.skippedRows, page[0])
	w.mu.Unlock()
	w.tracef("skip row %s: %v", page[0].key, w.operator.SetCursor(w.T.Context(), state, run.Tick, w.position(page[0])))
}

// clearCursor clears the cursor as an operator would, and records that each row up to the
// cursor may now be handled one more time.
func (w *rowsWorld) clearCursor(s rowsStep) {
	state, run, ok := w.awaitCursor(s)
	if !ok {
		return
	}
	w.mu.Lock()
	if n := len(w.reruns); n > 0 && !run.Tick.After(state.Tick) { // without a scheduled tick's cursor, the edit restarts a rerun
		w.reruns[n-1].restarts++
	}
	for _, r := range w.plan.rows {
		if run.Tick.After(state.Tick) && r.in(span{runtest.Since(run), run.Tick}) && run.Owns(r.customer()) && w.position(r) <= run.Cursor {
			w.edits.repeats[r]++
		}
	}
	w.mu.Unlock()
	w.tracef("clear cursor: %v", w.operator.ClearCursor(w.T.Context(), state))
}
