package singleton_test

import (
	"time"

	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// rowsEdits are the deviations from exactly-once handling that an operator asked for. Each is
// recorded before its request, because an edit whose response is lost may have been applied.
type rowsEdits struct {
	skippedTicks []time.Time
	skippedRows  []dataRow
	repeats      map[dataRow]int64
}

// awaitUnfinished waits up to one period for a free lock with an unfinished tick.
func (w *rowsWorld) awaitUnfinished() (_ control.State, _ wire.Cursor, ok bool) {
	for range 6 {
		state, err := w.operator.Look(w.T.Context(), w.plan.spec.Name)
		if err == nil && !state.Held() && !state.Unfinished().IsZero() {
			cursor, err := wire.ReadCursor(w.Lock(state.Job))
			return state, cursor, err == nil
		}
		time.Sleep(rowsPeriod / 6)
	}
	return control.State{}, wire.Cursor{}, false
}

func (w *rowsWorld) skipTick(s rowsStep) {
	state, _, ok := w.awaitUnfinished()
	if !ok {
		return
	}
	tick := pick(s.rng, state.Unfinished(), rowsTick(s.tick), rowsTick(s.tick-2))
	w.collectGap()
	w.mu.Lock()
	w.edits.skippedTicks = append(w.edits.skippedTicks, tick)
	w.mu.Unlock()
	_, err := w.operator.Skip(w.T.Context(), state, tick)
	w.tracef("skip %s: %v", hour(tick), err)
}

// skipRow moves the cursor past one row. No other row may be affected.
func (w *rowsWorld) skipRow(rowsStep) {
	state, cursor, ok := w.awaitUnfinished()
	page, _ := w.readPage(span{cursor.Since, cursor.Tick}, cursor.Data)
	if !ok || len(page) == 0 || !cursor.Tick.After(state.Tick) {
		return
	}
	w.mu.Lock()
	w.edits.skippedRows = append(w.edits.skippedRows, page[0])
	w.mu.Unlock()
	w.tracef("skip row %s: %v", page[0].key, w.operator.SetCursor(w.T.Context(), state, cursor.Tick, w.position(page[0])))
}

// clearCursor allows the rows before the cursor to be handled once more.
func (w *rowsWorld) clearCursor(rowsStep) {
	state, cursor, ok := w.awaitUnfinished()
	if !ok {
		return
	}
	w.mu.Lock()
	for _, r := range w.plan.rows {
		if cursor.Tick.After(state.Tick) && r.in(span{cursor.Since, cursor.Tick}) && w.position(r) <= cursor.Data {
			w.edits.repeats[r]++
		}
	}
	w.mu.Unlock()
	w.tracef("clear cursor: %v", w.operator.ClearCursor(w.T.Context(), state))
}
