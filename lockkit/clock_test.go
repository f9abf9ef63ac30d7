package lockkit_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/lockkit"
)

// Time spent at a breakpoint does not count against the lease, for the holder or for
// contenders.
func TestLeaseSurvivesDebuggerPause(t *testing.T) {
	file := filepath.Join(t.TempDir(), "standstill")
	t.Setenv(clock.PauseFile, file)
	inWorld(t, func(w *world) {
		record := func(r clock.Pauses) {
			if err := r.Write(file); err != nil {
				w.t.Fatal(err)
			}
		}
		l := w.acquire(w.process())
		waiting := make(chan error, 1)
		go func() {
			_, err := w.process().Acquire(w.t.Context(), name, lease, lockkit.GiveUpWhenAlive())
			waiting <- err
		}()
		time.Sleep(lease / 6)

		held, reconnect := time.Now(), w.crash(l)
		record(clock.Pauses{Since: held})
		time.Sleep(3 * lease)
		reconnect()
		if err := l.Err(); err != nil {
			t.Errorf("immediately after resuming: %v", err)
		}
		record(clock.Pauses{Past: time.Since(held)})
		time.Sleep(lease / 2)
		if err := l.Err(); err != nil {
			t.Errorf("half a lease later: %v", err)
		}
		if err, is := errors.AsType[*lockkit.HeldError](<-waiting); !is || !err.Alive {
			t.Errorf("waiter got %v, want a live holder", err)
		}

		// The earlier pause does not affect the takeover after a real crash.
		w.crash(l)
		began := time.Now()
		next := w.acquire(w.process())
		if _, takenOver := next.Takeover(); !takenOver || time.Since(began) > lease+time.Second {
			t.Errorf("acquired after %s, takeover %v; want a takeover after one lease", time.Since(began), takenOver)
		}
		w.release(next)
	})
}
