package control_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// stuck completes the first tick. The next tick, one minute later, fails after a checkpoint.
func (w *world) stuck() control.State {
	w.Helper()
	w.run(0, nothing)
	time.Sleep(2 * time.Minute)
	w.run(time.Minute, func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, "row-7"), errors.New("bad row"))
	})
	return w.look()
}

// call holds a handler's input, with times relative to the first tick.
type call struct {
	since, tick time.Duration
	cursor      string
}

func (w *world) wantCall(want call) {
	w.Helper()
	var got []call
	res := w.run(want.tick, func(_ context.Context, run *singleton.Run) error {
		got = append(got, call{runtest.Since(run).Sub(w.due), run.Tick.Sub(w.due), run.Cursor})
		return nil
	})
	if res.Outcome != singleton.Completed || len(got) != 1 || got[0] != want {
		w.Errorf("%s with calls %v, want completed with %v", res.Outcome, got, want)
	}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) skip(seen control.State, after time.Duration) error {
	_, err := w.ctl.Skip(w.Context(), seen, w.due.Add(after))
	return err
}

var edits = map[string]struct {
	apply func(*world, control.State) error
	next  call
}{
	"set":   {func(w *world, s control.State) error { return w.ctl.SetCursor(w.Context(), s, s.Unfinished(), "row-8") }, call{0, time.Minute, "row-8"}},
	"clear": {func(w *world, s control.State) error { return w.ctl.ClearCursor(w.Context(), s) }, call{0, time.Minute, ""}},
	"skip":  {func(w *world, s control.State) error { return w.skip(s, time.Minute) }, call{time.Minute, 2 * time.Minute, ""}},
}

func TestEditOfPausedJobSurvivesLostResponse(t *testing.T) {
	for name, e := range edits {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				seen := w.stuck()
				pause := w.pause(maintenance)
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
				w.must(e.apply(w, seen))
				if now := w.look(); now.Held() || now.Token != seen.Token+1 || *now.Prev != *seen.Prev {
					w.Errorf("state %+v, was %+v", now, seen)
				}
				w.must(w.ctl.Resume(w.Context(), report.Name, pause.ID))
				w.wantCall(e.next)
			})
		})
	}
}

func TestGuaranteeEditsTakeTheLock(t *testing.T) {
	for name, e := range edits {
		for race, interfere := range map[string]func(*world, *control.State){
			"held when read":   func(w *world, s *control.State) { *s = w.dead(time.Minute) },
			"acquired since":   func(w *world, _ *control.State) { w.dead(time.Minute) },
			"completed since":  func(w *world, _ *control.State) { w.run(time.Minute, nothing) },
			"edited meanwhile": func(w *world, s *control.State) { w.must(w.ctl.SetCursor(w.Context(), *s, s.CursorTick, "x")) },
		} {
			t.Run(name+"/"+race, func(t *testing.T) {
				inWorld(t, func(w *world) {
					seen := w.stuck()
					interfere(w, &seen)
					before := w.item()
					if err := e.apply(w, seen); !errors.Is(err, control.ErrChanged) || !reflect.DeepEqual(before, w.item()) {
						w.Errorf("error %v, state %+v", err, w.look())
					}
				})
			})
		}
	}
}

func TestEditRejectsInvalidInputWithoutRequest(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx, fresh := w.Context(), w.look()
		seen := w.stuck()
		running := w.dead(time.Minute)
		for name, err := range map[string]error{
			"empty cursor":         w.ctl.SetCursor(ctx, seen, seen.CursorTick, ""),
			"long cursor":          w.ctl.SetCursor(ctx, seen, seen.CursorTick, strings.Repeat("x", 4097)),
			"binary cursor":        w.ctl.SetCursor(ctx, seen, seen.CursorTick, "\xff"),
			"cursor of other tick": w.ctl.SetCursor(ctx, seen, w.due.Add(2*time.Minute), "x"),
			"cursor without tick":  w.ctl.SetCursor(ctx, fresh, time.Time{}, "x"),
			"no cursor to clear":   w.ctl.ClearCursor(ctx, fresh),
			"completed tick":       w.skip(seen, 0),
			"inside the interval":  w.skip(seen, time.Second),
			"future tick":          w.skip(seen, time.Hour),
			"new job has run":      w.ctl.StartFrom(ctx, seen, seen),
			"old job never ran":    w.ctl.StartFrom(ctx, fresh, fresh),
			"old job is running":   w.ctl.StartFrom(ctx, fresh, running),
		} {
			if !errors.Is(err, control.ErrInvalidEdit) {
				w.Errorf("%s: %v", name, err)
			}
		}
		w.requests("")
	})
}

func TestSkipMergesAdjacentGaps(t *testing.T) {
	inWorld(t, func(w *world) {
		w.must(w.skip(w.stuck(), time.Minute))
		end := w.due.Add(2 * time.Minute)
		gap, err := w.ctl.Skip(w.Context(), w.look(), end)
		w.must(err)
		if stored := *w.look().Gap; gap != (control.Gap{From: w.due.Add(time.Minute), To: end}) || stored != (control.Gap{From: w.due, To: end}) {
			w.Errorf("returned %v, stored %v", gap, stored)
		}
	})
}

func TestMalformedCursorCanBeClearedAndSet(t *testing.T) {
	inWorld(t, func(w *world) {
		w.stuck()
		item := w.item()
		item[lockitem.AttrCursor] = s("malformed")
		w.put(item)
		w.must(w.ctl.ClearCursor(w.Context(), w.look()))
		seen := w.look()
		if len(seen.Faults) > 0 {
			w.Errorf("faults remain: %v", seen.Faults)
		}
		w.must(w.ctl.SetCursor(w.Context(), seen, seen.Unfinished(), "row-1"))
		w.wantCall(call{0, time.Minute, "row-1"})
	})
}

func TestStartFromCopiesTickCursorAndToken(t *testing.T) {
	var old control.State
	inWorld(t, func(w *world) { old = w.stuck() })
	old.Token *= 2
	inWorld(t, func(w *world) {
		time.Sleep(2 * time.Minute)
		fresh := w.look()
		w.must(w.ctl.StartFrom(w.Context(), fresh, old))
		if token := w.look().Token; token <= old.Token {
			w.Errorf("token %d, want more than %d", token, old.Token)
		}
		w.wantCall(call{0, time.Minute, "row-7"})
		if err := w.ctl.StartFrom(w.Context(), fresh, old); !errors.Is(err, control.ErrChanged) {
			w.Errorf("second call: %v", err)
		}
	})
}

func TestStartFromRemovesFailureOfCompletedTick(t *testing.T) {
	var old control.State
	inWorld(t, func(w *world) {
		w.run(0, nothing)
		old = w.look()
	})

	for offset, wantKept := range map[time.Duration]bool{-time.Minute: false, 0: false, time.Minute: true} {
		inWorld(t, func(w *world) {
			time.Sleep(2 * time.Minute)
			w.run(offset, func(context.Context, *singleton.Run) error { return errors.New("no access") })
			before := w.look()

			w.must(w.ctl.StartFrom(w.Context(), before, old))
			want := *before.Prev
			if !wantKept {
				want = control.Record{Owner: want.Owner, Started: want.Started, Ended: want.Ended, Outcome: string(singleton.Completed)}
			}
			if last := w.look().Prev; last == nil || *last != want {
				w.Errorf("failure %s after the copied tick: got the last run %+v, want %+v", offset, last, want)
			}
		})
	}
}

func TestSkipOfFirstTickRecordsItsWholeInterval(t *testing.T) {
	inWorld(t, func(w *world) {
		spec := report
		spec.ExpectedInterval = time.Hour
		res, _ := singleton.Do(w.Context(), w.locks(), spec, events.Tick{Time: w.due, Source: events.KindManual}, func(_ context.Context, run *singleton.Run) error { return run.Yield() })
		w.must(w.skip(w.look(), 0))
		if gap := *w.look().Gap; res.Since.IsZero() || gap != (control.Gap{From: res.Since, To: w.due}) || w.item()[lockitem.AttrStart] != nil {
			w.Errorf("gap %v, want one from %s", gap, res.Since)
		}
	})
}
