package observer_test

// This file has the variant of TestRecoveryProperties' job that uses singleton.Items.

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// delivery records the effects for one row, in its scheduled tick or in one rerun.
type delivery struct {
	keys []string // distinct idempotency keys
	// passed counts the runs that went past the row. A run that ends at the row does not count,
	// because its successor may repeat that one row.
	passed int
}

// invalid reports whether the handler skips the row.
func (r row) invalid() bool { return r.due.Sub(night.Add(-rowsBefore))/rowInterval%7 == 3 }

func (r *trial) deliver(id string, change func(*delivery)) {
	r.locked(func() {
		if r.deliveries == nil {
			r.deliveries = map[string]delivery{}
		}
		d := r.deliveries[id]
		change(&d)
		r.deliveries[id] = d
	})
}

func (r *trial) loopOverItems(ctx context.Context, run *singleton.Run) error {
	previous, calls := "", 0
	pass := func() {
		if previous != "" {
			r.deliver(previous, func(d *delivery) { d.passed++ })
		}
		previous = ""
	}
	err := singleton.Items(ctx, run, singleton.Loop[row]{
		List: func(ctx context.Context, after string) ([]row, bool, error) {
			rows := slices.DeleteFunc(rowsIn(runtest.Since(run), run.Tick), func(row row) bool { return row.key <= after })
			return rows[:min(len(rows), 2*pageSize)], len(rows) > 2*pageSize, r.misbehave(ctx, run)
		},
		Key: func(row row) string { return row.key },
		Handle: func(ctx context.Context, row row, key string) error {
			pass()
			if calls++; calls == 1 {
				r.progressed.Add(1)
			}
			if err := sleep(ctx, r.pageTime/(pageSize+1)); err != nil {
				return err
			}
			rng := r.random(run.Partition)
			switch chaos := r.inChaos(); {
			case row.invalid():
				return singleton.Skip(errors.New("invalid row"))
			case chaos && rng.IntN(10) == 0:
				return singleton.RetryAfter(pick(rng, 5*time.Second, min(r.spec.FinishWithin, 2*time.Minute)))
			}
			previous = rerunID(ctx, run) + row.key
			r.deliver(previous, func(d *delivery) {
				if !slices.Contains(d.keys, key) {
					d.keys = append(d.keys, key)
				}
			})
			if rng.IntN(pageSize) > 0 {
				return nil
			}
			return r.misbehave(ctx, run) // between the effect and its checkpoint
		},
		MaxSkips: 1000,
		Shared:   true,
	})
	if err == nil {
		pass()
	}
	return err
}

// timesHandled returns how often a row's effect happened, in the given rerun or in its tick. For a
// loop over items, it ignores the one repeat that each interrupted run may cause. The caller must
// hold mu.
func (r *trial) timesHandled(rerun string, row row) int64 {
	switch d := r.deliveries[rerun+row.key]; {
	case !r.items:
		return r.counter(rerun + row.key)
	case row.invalid(): // see checkSkipsReported
		return 1
	default:
		return int64(max(len(d.keys), d.passed))
	}
}

// checkSkipsReported checks that an alert lists each invalid row up to a completed tick.
func (r *trial) checkSkipsReported(t *testing.T, tick time.Duration) {
	t.Helper()
	r.collectGap()
	var missing []row
	if !eventually(elapsed()+45*time.Minute, func() bool {
		time.Sleep(time.Minute)
		all := r.allAlerts()
		r.locked(func() {
			missing = slices.DeleteFunc(rowsIn(time.Time{}, night.Add(tick)), func(row row) bool {
				return !row.invalid() || r.inGap(row.due) || slices.ContainsFunc(all, func(a sentAlert) bool { return strings.Contains(a.text, `Skipped "`+row.key) })
			})
		})
		return len(missing) == 0
	}) {
		t.Errorf("no alert lists the skipped rows %v", missing)
	}
}
