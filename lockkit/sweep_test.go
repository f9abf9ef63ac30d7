package lockkit_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	model "github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestSweepReplacesDeadHolderAndSkipsLiveHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := model.New(t, 0, 1)
		work := func(ctx context.Context, lease *lockkit.Lease) error {
			return lease.Write(ctx, model.Increment("sweeps"))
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
