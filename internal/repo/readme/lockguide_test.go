package readme

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/lockenv"
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// sweep calls work, which must do its reads and writes under the lease.
func sweep(ctx context.Context, locks *lockkit.LockTable, work func(context.Context, *lockkit.Lease) error) error {
	waiting, stopWaiting := context.WithTimeout(ctx, 35*time.Second) // a little over one lease
	defer stopWaiting()
	lease, err := locks.Acquire(waiting, "sweeper", 30*time.Second, lockkit.GiveUpWhenAlive())
	if errors.Is(err, lockkit.ErrHeld) {
		return nil // another process is sweeping
	}
	if err != nil {
		return err
	}
	defer lease.Release(ctx)

	held, cancel := lease.Context(ctx) // canceled if the lease is lost
	defer cancel()
	return work(held, lease)
}

func TestSweepMatchesGuide(t *testing.T) {
	copied, err := os.ReadFile("lockguide_test.go")
	if err != nil {
		t.Fatal(err)
	}

	if code := Block(t, lockGuide, "file: sweep.go"); !strings.Contains(string(copied), code) {
		t.Errorf("copy this code to lockguide_test.go:\n%s", code)
	}
}

func TestLocksFromEnvRecoverWithinDefaultTimeout(t *testing.T) {
	t.Setenv(lockenv.Table, "locks")
	t.Setenv(lockenv.PartitionKey, "pk")
	t.Setenv(lockenv.SortKey, "sk")
	t.Setenv(lockenv.TTLAttribute, "expires")
	in := invocation{timeout: 3 * time.Second}

	wantBalance(t, 1, func(t *testing.T, m *conflicts.Model) {
		t.Helper()
		crash(t, m, in)
		time.Sleep(time.Minute)

		locks, err := locksFromEnv(m.Client)
		if err != nil {
			t.Fatal(err)
		}
		s := coldStart(t, m)
		s.locks = locks
		if err := s.invoke(t.Context(), in); err != nil {
			t.Error(err)
		}
	})
}

func TestSweepReplacesDeadHolderAndSkipsLiveHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := conflicts.New(t, 0, 1)
		work := func(ctx context.Context, lease *lockkit.Lease) error {
			return lease.Write(ctx, conflicts.Increment("sweeps"))
		}
		wantOneSweep := func(holder string) {
			if err := sweep(t.Context(), m.Process(), work); err != nil {
				t.Errorf("%s holder: %v", holder, err)
			}
			if got := m.Counter("sweeps"); got != 1 {
				t.Errorf("%s holder: %d sweeps in total, want 1", holder, got)
			}
		}

		if _, err := locktest.SimulateHolder(t.Context(), m.Client, "locks", "sweeper", 30*time.Second, ""); err != nil {
			t.Fatal(err)
		}
		wantOneSweep("dead")

		m.Hold("sweeper", 30*time.Second)
		wantOneSweep("live")
	})
}
