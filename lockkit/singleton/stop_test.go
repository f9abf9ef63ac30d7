package singleton_test

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// checkpointsEverySecond writes 60 pages. Each checkpoint renews the lease, so the run never
// sends a heartbeat.
func checkpointsEverySecond(ctx context.Context, run *singleton.Run) error {
	for page := 1; page <= 60; page++ {
		time.Sleep(time.Second)
		if err := run.Checkpoint(ctx, strconv.Itoa(page), add("sum")); err != nil {
			return err
		}
	}
	return run.Commit(ctx)
}

func TestStopRejectsNextCheckpoint(t *testing.T) {
	inWorld(t, func(w *world) {
		res, err := w.invoke(w.process("a"), spec, w.scheduled(0), func(ctx context.Context, run *singleton.Run) error {
			w.requestStop(run.Token() - 1) // addressed to an earlier run
			time.AfterFunc(2500*time.Millisecond, func() { w.requestStop(run.Token()) })
			err := checkpointsEverySecond(ctx, run)
			if !errors.Is(err, singleton.ErrStopped) || !errors.Is(context.Cause(ctx), singleton.ErrStopped) {
				t.Errorf("error %v, context cause %v, want ErrStopped", err, context.Cause(ctx))
			}
			return err
		})
		w.want(res, err, singleton.Stopped)
		w.requests("WWWwW")
		w.wantSum("2", time.Time{})
	})
}

func TestSupersedeStopsRunThatCheckpointsOften(t *testing.T) {
	inWorld(t, func(w *world) {
		spec := spec
		spec.Policy = job.Supersede
		older := make(chan singleton.Result, 1)
		go func() {
			res, _ := w.invoke(w.process("a"), spec, w.scheduled(0), checkpointsEverySecond)
			older <- res
		}()
		time.Sleep(2500 * time.Millisecond)
		res, err := w.invoke(w.process("b"), spec, w.scheduled(time.Minute), sleepsFor(0))
		if got := <-older; got.Outcome != singleton.Stopped {
			t.Errorf("the older run is %s, want stopped", got.Outcome)
		}
		w.want(res, err, singleton.Completed)
	})
}
