package control_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// conditionalControls lists the controls that are conditional on an observed holder or pause.
var conditionalControls = map[string]func(w *world, was control.State, p control.Pause) error{
	"resume": func(w *world, _ control.State, p control.Pause) error {
		return w.ctl.Resume(w.Context(), report.Name, p.ID)
	},
	"replacing the pause": func(w *world, _ control.State, p control.Pause) error {
		_, err := w.ctl.Replace(w.Context(), report.Name, p.ID, maintenance)
		return err
	},
	"stop": func(w *world, was control.State, _ control.Pause) error {
		return w.ctl.Stop(w.Context(), report.Name, was.Token, "jane")
	},
	"release": func(w *world, was control.State, _ control.Pause) error {
		return w.ctl.Release(w.Context(), was, "jane", "the host is gone")
	},
}

func TestGuaranteeControlsRequireObservedState(t *testing.T) {
	meanwhile := map[string]func(w *world, p control.Pause){
		"another holder, another pause": func(w *world, p control.Pause) {
			w.dead(time.Minute)
			if _, err := w.ctl.Replace(w.Context(), report.Name, p.ID, control.Pause{By: "joe", Why: "his own reason"}); err != nil {
				w.Fatal(err)
			}
		},
		"free and resumed": func(w *world, p control.Pause) {
			if err := errors.Join(locktest.SimulateRelease(w.Context(), w.db.Client(), table, report.Name), w.ctl.Resume(w.Context(), report.Name, p.ID)); err != nil {
				w.Fatal(err)
			}
		},
		"no item": func(w *world, _ control.Pause) {
			if err := locktest.SimulateDelete(w.Context(), w.db.Client(), table, report.Name); err != nil {
				w.Fatal(err)
			}
		},
	}
	for name, do := range conditionalControls {
		for what, change := range meanwhile {
			t.Run(name+", "+what, func(t *testing.T) {
				inWorld(t, func(w *world) {
					was := w.dead(time.Minute)
					p := w.pause(maintenance)
					change(w, p)
					before := w.item()
					w.db.ResetRequests()
					err := do(w, was, p)
					changed, ok := errors.AsType[*control.ChangedError](err)
					if !ok {
						t.Fatalf("error = %v, want a ChangedError", err)
					}
					if !errors.Is(err, control.ErrChanged) {
						t.Fatalf("error = %v, want ErrChanged", err)
					}
					if changed.Op != name {
						t.Fatalf("ChangedError.Op = %q, want %q", changed.Op, name)
					}
					if !strings.HasPrefix(changed.Want, "the ") {
						t.Fatalf(`ChangedError.Want = %q, want the prefix "the "`, changed.Want)
					}
					if now := w.look(); !reflect.DeepEqual(changed.Now, now) {
						t.Errorf("ChangedError.Now = %+v, want %+v", changed.Now, now)
					}
					if after := w.item(); !reflect.DeepEqual(before, after) {
						t.Errorf("the item was changed: %v, before %v", after, before)
					}
				})
			})
		}
	}
}

func TestGuaranteePauseBeforeFirstRun(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.pause(maintenance)
		w.requests("W")
		if it := w.item(); it["expires"] != nil || it["owner"] != nil || it["rvn"] != nil {
			t.Errorf("item %v", it)
		}
		time.Sleep(time.Hour)
		if res := w.run(0, nothing); res.Outcome != singleton.Paused || res.Paused == nil || *res.Paused != singleton.Pause(p) {
			t.Fatalf("%+v, paused %+v, want %+v", res, res.Paused, p)
		}
		if err := w.ctl.Resume(w.Context(), report.Name, p.ID); err != nil {
			t.Fatal(err)
		}
		// Pause created the lock item, so fencing tokens start from the time of the pause.
		if res := w.run(0, nothing); res.Outcome != singleton.Completed || res.Token != p.At.UnixMilli()+1 {
			t.Errorf("%+v", res)
		}
	}, lockkit.WithTTL("expires", 0))
}

func TestGuaranteePauseKeepsLease(t *testing.T) {
	inWorld(t, func(w *world) {
		was, result := w.hold()
		p := w.pause(maintenance)
		w.requests("W")
		if now := w.look(); now.Token != was.Token || now.Owner != was.Owner || *now.Paused != p {
			t.Errorf("%+v", now)
		}
		time.Sleep(2 * report.Lease)
		if now := w.look(); now.Owner != was.Owner || *now.Paused != p {
			t.Errorf("the holder lost its lease: %+v", now)
		}
		<-result
	})
}

func TestGuaranteeForeignItemIsLeftAlone(t *testing.T) {
	for name, item := range map[string]lockkit.Item{
		"another type": {"_type": s("ORDER"), "owner": s("o"), "fence": n("7"), "paused": m(lockkit.Item{"id": s("p1")})},
		"no type":      {"total": n("3")},
		"odd owner":    {"_type": s("LOCK"), "owner": n("1"), "fence": n("7")},
	} {
		for what, do := range map[string]func(w *world) error{
			"pause": func(w *world) error {
				_, err := w.ctl.Pause(w.Context(), report.Name, maintenance)
				return err
			},
			"look": func(w *world) error { _, err := w.ctl.Look(w.Context(), report.Name); return err },
			"resume": func(w *world) error {
				return w.ctl.Resume(w.Context(), report.Name, "p1")
			},
			"release": func(w *world) error {
				return w.ctl.Release(w.Context(), control.State{Job: report.Name, Table: table, Owner: "o", Token: 7}, "jane", "why")
			},
			"stop": func(w *world) error { return w.ctl.Stop(w.Context(), report.Name, 7, "jane") },
		} {
			if name == "odd owner" && what == "pause" {
				continue // a lock with an invalid lease can still be paused
			}
			t.Run(what+" of "+name, func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.put(item)
					before := w.item()
					if err := do(w); !errors.Is(err, lockkit.ErrNotALock) || !strings.Contains(err.Error(), report.Name) {
						t.Errorf("got %v", err)
					}
					if after := w.item(); !reflect.DeepEqual(before, after) {
						t.Errorf("the item was changed: %v", after)
					}
				})
			})
		}
	}
}

// An operator's writes to the lock item must not delay the takeover from a dead holder.
func TestGuaranteeControlsAreNotHeartbeats(t *testing.T) {
	inWorld(t, func(w *world) {
		was := w.dead(report.Lease)
		w.put(func() lockkit.Item { // Stop requires a run record
			it := w.item()
			it["run"] = m(lockkit.Item{"owner": it["owner"]})
			return it
		}())
		go func() {
			time.Sleep(5 * time.Second)
			p := w.pause(control.Pause{By: "jane", Why: "a", Until: time.Now().Add(time.Second)})
			if err := errors.Join(w.ctl.Stop(w.Context(), report.Name, was.Token, "jane"), w.ctl.Resume(w.Context(), report.Name, p.ID)); err != nil {
				t.Error(err)
			}
		}()
		begin := time.Now()
		res := w.run(0, nothing)
		if waited := time.Since(begin); res.Outcome != singleton.Completed || res.Takeover == nil || waited < report.Lease || waited > report.Lease+time.Second {
			t.Errorf("after %s: %+v", waited, res)
		}
	})
}

func TestGuaranteeLostResponseIsRecognized(t *testing.T) {
	for name, do := range map[string]func(w *world, was control.State) error{
		"pause": func(w *world, _ control.State) error {
			p, err := w.ctl.Pause(w.Context(), report.Name, maintenance)
			if now := w.look(); err == nil && *now.Paused != p {
				w.Errorf("Pause returned %+v, want the stored pause %+v", p, now.Paused)
			}
			return err
		},
		"stop": func(w *world, was control.State) error {
			return w.ctl.Stop(w.Context(), report.Name, was.Token, "jane")
		},
		"release": func(w *world, was control.State) error {
			return w.ctl.Release(w.Context(), was, "jane", "the host is gone")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				was, _ := w.hold()
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
				if err := do(w, was); err != nil {
					t.Error(err)
				}
				time.Sleep(report.Timeout)
			})
		})
	}
	for name, do := range map[string]func(w *world, p control.Pause) error{
		"resume": func(w *world, p control.Pause) error { return w.ctl.Resume(w.Context(), report.Name, p.ID) },
		"replace": func(w *world, p control.Pause) error {
			_, err := w.ctl.Replace(w.Context(), report.Name, p.ID, maintenance)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				p := w.pause(maintenance)
				w.db.ResetRequests()
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
				if err := do(w, p); err != nil {
					t.Error(err)
				}
				if got := len(w.db.Requests()); got != 2 {
					t.Errorf("%d requests, want the lost attempt and the rejected retry", got)
				}
			})
		})
	}
}
