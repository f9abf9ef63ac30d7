package control_test

import (
	"errors"
	"maps"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

var (
	freeLock = lockkit.Item{"_type": s("LOCK"), "fence": n("7")}
	liveRun  = lockkit.Item{"owner": s("o"), "rvn": s("v1"), "leaseMs": n("30000"), "run": wire.Record{Owner: "o"}.Value()}
)

// change sets attributes of the existing lock item, as another client would.
func (w *world) change(attrs lockkit.Item) {
	w.Helper()
	item := w.item()
	maps.Copy(item, attrs)
	w.put(item)
}

// A real acquire changes several attributes, so one comparison can hide the absence of another.
func TestControlsCompareEachObservedAttribute(t *testing.T) {
	controls := maps.Clone(conditionalControls)
	controls["edit"] = func(w *world, seen control.State, _ control.Pause) error {
		return w.ctl.SetCursor(w.Context(), seen, w.due, "row-8")
	}
	controls["select"] = func(w *world, seen control.State, _ control.Pause) error {
		return w.ctl.SelectSkipped(w.Context(), seen, "retry", nil)
	}

	changes := map[string]struct {
		attrs lockkit.Item
		want  error
	}{
		"type":         {lockkit.Item{"_type": s("ORDER")}, lockkit.ErrNotALock},
		"lower token":  {lockkit.Item{"fence": n("6")}, control.ErrChanged},
		"higher token": {lockkit.Item{"fence": n("8")}, control.ErrChanged},
		"holder":       {liveRun, control.ErrChanged},
	}

	for op, c := range map[string]struct {
		holder  lockkit.Item
		rejects []string
	}{
		"release":             {liveRun, []string{"type", "lower token", "higher token"}},
		"stop":                {liveRun, []string{"type", "lower token", "higher token"}},
		"replacing the pause": {nil, []string{"type"}},
		"edit":                {nil, []string{"type", "lower token", "holder"}},
		"select":              {nil, []string{"lower token", "higher token"}},
	} {
		for _, name := range c.rejects {
			t.Run(op+", "+name, func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.put(freeLock)
					w.change(c.holder)
					pause := w.pause(maintenance)
					seen := w.look()

					w.change(changes[name].attrs)
					before := w.item()

					if err := controls[op](w, seen, pause); !errors.Is(err, changes[name].want) {
						w.Errorf("error = %v, want %v", err, changes[name].want)
					}
					if !reflect.DeepEqual(w.item(), before) {
						w.Error("the item was changed")
					}
				})
			})
		}
	}
}

func TestSelectSkippedKeepsItemsSkippedDuringItsWrite(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put(freeLock)
		w.change(lockkit.Item{"skipped": wire.Skips{Tick: w.due, Total: 1}.Value()})
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelay, Wait: 2 * time.Second})
		time.AfterFunc(time.Second, func() {
			w.change(lockkit.Item{"skipped": wire.Skips{Tick: w.due, Total: 2}.Value()})
		})

		if err := w.ctl.SelectSkipped(w.Context(), w.look(), "retry", nil); !errors.Is(err, control.ErrChanged) {
			w.Errorf("error = %v, want ErrChanged", err)
		}
		if got := wire.ReadSkips(w.item()).Total; got != 2 {
			w.Errorf("%d skipped items, want 2", got)
		}
	})
}

func TestSelectSkippedDoesNotCreateLock(t *testing.T) {
	inWorld(t, func(w *world) {
		if err := w.ctl.SelectSkipped(w.Context(), w.look(), "retry", nil); !errors.Is(err, control.ErrChanged) {
			w.Errorf("error = %v, want ErrChanged", err)
		}
		if w.look().Exists {
			w.Error("the lock item was created")
		}
	})
}

// If Stop ended only the run, the observer would invoke the job again.
func TestStopAlsoStopsChainThatJustStarted(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put(freeLock)
		w.change(liveRun)
		seen := w.look()
		w.change(lockkit.Item{"chain": wire.Chain{Within: time.Hour}.Value(), "pending": n(strconv.FormatInt(w.due.UnixMilli(), 10))})

		w.must(w.ctl.Stop(w.Context(), report.Name, seen.Token, "jane"))
		if by := w.look().Chain.StoppedBy; by != "jane" {
			w.Errorf("the chain was stopped by %q, want jane", by)
		}
	})
}

func TestPauseOverwritesPauseThatExpiredEarlier(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pause(control.Pause{By: "joe", Why: "a deployment", Until: time.Now().Add(time.Minute)})
		time.Sleep(time.Hour)

		want := w.pause(maintenance)
		if got := *w.look().Paused; got != want {
			w.Errorf("pause = %v, want %v", got, want)
		}
	})
}
