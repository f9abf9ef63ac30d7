package control_test

import (
	"context"
	"errors"
	"reflect"
	"testing"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestLook(t *testing.T) {
	inWorld(t, func(w *world) {
		if got := w.look(); !reflect.DeepEqual(got, control.State{Job: report.Name, Table: table}) {
			t.Errorf("without an item: %+v", got)
		}
		w.requests("R")
		w.run(0, func(ctx context.Context, run *singleton.Run) error {
			if err := run.Checkpoint(ctx, "page 2"); err != nil {
				t.Error(err)
			}
			got := w.lookContext(ctx)
			if got.Run == nil {
				t.Error("Run = nil, want the run in progress")
			} else if got.Run.Owner != got.Owner {
				t.Errorf("Run.Owner = %q, want %q", got.Run.Owner, got.Owner)
			}
			if got.Prev != nil {
				t.Errorf("Prev = %+v, want nil", got.Prev)
			}
			if got.Cursor != "page 2" {
				t.Errorf(`Cursor = %q, want "page 2"`, got.Cursor)
			}
			if !got.CursorTick.Equal(w.due) {
				t.Errorf("CursorTick = %s, want %s", got.CursorTick, w.due)
			}
			if got.Step != 1 {
				t.Errorf("Step = %d, want 1", got.Step)
			}
			if got.Token != run.Token() {
				t.Errorf("Token = %d, want %d", got.Token, run.Token())
			}
			if got.Renewed.IsZero() {
				t.Error("Renewed is zero, want the time of the last heartbeat")
			}
			return errors.New("boom")
		})
		got := w.look()
		if got.Held() || got.Run != nil || got.Prev == nil || got.Prev.Outcome != "failed" || got.Prev.Err != "boom" || !got.Tick.IsZero() {
			t.Errorf("%+v, prev %+v", got, got.Prev)
		}
		w.run(0, nothing)
		got = w.look()
		if !got.Tick.Equal(w.due) {
			t.Errorf("Tick = %s, want %s", got.Tick, w.due)
		}
		if got.Cursor != "" {
			t.Errorf("Cursor = %q, want empty", got.Cursor)
		}
		if got.Prev == nil {
			t.Fatal("Prev = nil, want the completed run")
		}
		if got.Prev.Outcome != "completed" {
			t.Errorf(`Prev.Outcome = %q, want "completed"`, got.Prev.Outcome)
		}
		if got.Faults != nil {
			t.Errorf("Faults = %+v, want nil", got.Faults)
		}

		it := w.item()
		it["tick"], it["step"], it["cursor"], it["pending"] = s("x"), s("x"), s("x"), n("1764554400123")
		w.put(it)
		if got := w.look(); len(got.Faults) != 3 || got.LastQueued.UnixMilli() != 1764554400123 {
			t.Errorf("faults %q, %+v", got.Faults, got)
		}
	})
}

// Other lock clients leave the previous run's record in place.
func TestLookDistinguishesHolderFromStaleRecord(t *testing.T) {
	inWorld(t, func(w *world) {
		was, result := w.hold()
		it := w.item()
		it["owner"], it["rvn"] = s("foreign"), s("v1")
		w.put(it)
		if got := w.look(); got.Run != nil || got.Prev == nil || got.Prev.Owner != was.Owner {
			t.Errorf("%+v", got)
		}
		<-result
	})
}
