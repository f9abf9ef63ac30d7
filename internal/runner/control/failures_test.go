package control_test

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestBadInputSendsNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx := w.Context()
		pause := func(p control.Pause) func() error {
			return func() error { _, err := w.ctl.Pause(ctx, report.Name, p); return err }
		}
		held := control.State{Job: report.Name, Table: table, Owner: "o", Token: 7}
		release := func(change func(*control.State), by, why string) func() error {
			seen := held
			change(&seen)
			return func() error { return w.ctl.Release(ctx, seen, by, why) }
		}
		same := func(*control.State) {}
		for name, do := range map[string]func() error{
			"Pause, no operator":       pause(control.Pause{Why: "x"}),
			"Pause, blank reason":      pause(control.Pause{By: "jane", Why: " "}),
			"Pause, long reason":       pause(control.Pause{By: "jane", Why: strings.Repeat("x", 129)}),
			"Pause, long operator":     pause(control.Pause{By: strings.Repeat("x", 33), Why: "x"}),
			"Pause, invalid UTF-8":     pause(control.Pause{By: "a\xff", Why: "x"}),
			"Pause, control character": pause(control.Pause{By: "jane", Why: "a\nb"}),
			"Pause, expired":           pause(control.Pause{By: "jane", Why: "x", Until: time.Now()}),
			"Pause, no job":            func() error { _, err := w.ctl.Pause(ctx, "", maintenance); return err },
			"Look, no job":             func() error { _, err := w.ctl.Look(ctx, ""); return err },
			"Resume, no ID":            func() error { return w.ctl.Resume(ctx, report.Name, "") },
			"Replace, no ID":           func() error { _, err := w.ctl.Replace(ctx, report.Name, "", maintenance); return err },
			"Stop, no operator":        func() error { return w.ctl.Stop(ctx, report.Name, 7, "") },
			"Release, no operator":     release(same, "", "x"),
			"Release, no reason":       release(same, "jane", ""),
			"Release, long reason":     release(same, "jane", strings.Repeat("x", 81)),
			"Release, free lock":       release(func(s *control.State) { s.Owner = "" }, "jane", "x"),
			"Release, other table":     release(func(s *control.State) { s.Table = "other" }, "jane", "x"),
			"Release, maximum token":   release(func(s *control.State) { s.Token = math.MaxInt64 }, "jane", "x"),
			"Release, no job":          release(func(s *control.State) { s.Job = "" }, "jane", "x"),
		} {
			golden.Error(t, do(), name)
		}
		w.requests("")
	})
}

func TestControlHandlesDynamoDBErrors(t *testing.T) {
	for name, c := range map[string]struct {
		fault    locktest.Fault
		ok       bool
		unknown  bool
		requests int
	}{
		"brief throttling":        {locktest.Fault{Kind: locktest.FaultThrottle, Count: 3}, true, false, 4},
		"conflict":                {locktest.Fault{Kind: locktest.FaultConflict, Count: 3}, true, false, 4},
		"persistent error":        {locktest.Fault{Kind: locktest.FaultFailBefore, Count: -1}, false, true, 4},
		"one timeout":             {locktest.Fault{Kind: locktest.FaultBlackHole, Count: 1}, true, false, 2},
		"every attempt times out": {locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1}, false, true, 4},
		"access denied":           {locktest.Fault{Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1}, false, false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				defer w.db.Inject(c.fault)()
				begin := time.Now()
				_, err := w.ctl.Pause(w.Context(), report.Name, maintenance)
				if (err == nil) != c.ok || errors.Is(err, control.ErrNoAnswer) != c.unknown || len(w.db.Requests()) != c.requests {
					t.Errorf("%v after %d requests", err, len(w.db.Requests()))
				}
				if took := time.Since(begin); took > 13*time.Second {
					t.Errorf("took %s, want at most 13s", took)
				}
				if err != nil && !strings.Contains(err.Error(), `"report" in table "locks"`) {
					t.Errorf("the error does not name job and table: %v", err)
				}
			})
		})
	}
}

func TestCanceledControlReturnsImmediately(t *testing.T) {
	inWorld(t, func(w *world) {
		defer w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1})()
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		begin := time.Now()
		if _, err := w.ctl.Pause(ctx, report.Name, maintenance); !errors.Is(err, context.DeadlineExceeded) || time.Since(begin) != time.Second {
			t.Errorf("%v after %s", err, time.Since(begin))
		}
	})
}

func TestCanceledContextSendsNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx, cancel := context.WithCancel(w.Context())
		cancel()
		_, paused := w.ctl.Pause(ctx, report.Name, maintenance)
		_, lookErr := w.ctl.Look(ctx, report.Name)
		for _, err := range []error{
			paused, lookErr, w.ctl.Resume(ctx, report.Name, "p1"), w.ctl.Stop(ctx, report.Name, 7, "jane"),
			w.ctl.Release(ctx, control.State{Job: report.Name, Table: table, Owner: "o", Token: 7}, "jane", "dead"),
		} {
			if !errors.Is(err, context.Canceled) || errors.Is(err, control.ErrNoAnswer) || !strings.Contains(err.Error(), "nothing was sent") {
				t.Errorf("got %v", err)
			}
		}
		w.requests("")
	})
}

// Even without a deadline, each operation must return within the time that the package comment
// states.
func TestControlsWithoutADeadlineAreBounded(t *testing.T) {
	inWorld(t, func(w *world) {
		defer w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1})()
		begin := time.Now()
		_, paused := w.ctl.Pause(w.Context(), report.Name, maintenance)
		took := time.Since(begin)
		_, lookErr := w.ctl.Look(w.Context(), report.Name)
		if paused == nil || lookErr == nil || took > 13*time.Second || time.Since(begin)-took > 13*time.Second {
			t.Errorf("%v after %s, %v after %s", paused, took, lookErr, time.Since(begin)-took)
		}
	})
}

func TestErrorsEscapeAndTruncateJobNames(t *testing.T) {
	inWorld(t, func(w *world) {
		for name, words := range map[string]string{"a\x1b[2Jb": "control character", strings.Repeat("n", 3000): "… (3000 bytes)"} {
			_, paused := w.ctl.Pause(w.Context(), name, maintenance)
			_, lookErr := w.ctl.Look(w.Context(), name)
			for _, err := range []error{paused, lookErr, w.ctl.Resume(w.Context(), name, "p1"), w.ctl.Stop(w.Context(), name, 7, "jane")} {
				if err == nil || !strings.Contains(err.Error(), words) || len(err.Error()) > 500 || strings.Contains(err.Error(), "\x1b") {
					t.Errorf("got %.1000v, want an error about %q", err, words)
				}
			}
		}
		w.requests("")
		long := strings.Repeat("n", 1000) // long but valid
		w.pause(maintenance)
		if err := w.ctl.Resume(w.Context(), long, "p1"); !errors.Is(err, control.ErrChanged) || len(err.Error()) > 500 {
			t.Errorf("got %.2000v", err)
		}
	})
}

func TestTableWithOtherKeys(t *testing.T) {
	inWorld(t, func(w *world) {
		if err := locktest.CreateTable(w.Context(), w.db.Client(), "others", "id", ""); err != nil {
			t.Fatal(err)
		}
		locks, err := lockkit.New(w.db.Client(), "others", lockkit.WithKeys("id", ""))
		if err != nil {
			t.Fatal(err)
		}
		ctl := control.New(locks)
		p, err := ctl.Pause(w.Context(), report.Name, maintenance)
		if err != nil {
			t.Fatal(err)
		}
		if err := ctl.Resume(w.Context(), report.Name, p.ID); err != nil {
			t.Error(err)
		}
	})
}
