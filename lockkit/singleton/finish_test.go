package singleton

import (
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/internal/txn"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestReleaseEntersNextHandlerOnlyIfTickIsUnfinished(t *testing.T) {
	for outcome, want := range map[Outcome]bool{Failed: true, Completed: false} {
		f := finisher{invocation: &invocation{runner: &runner{}}, turn: &turn{}}
		end := f.planEnding(workResult{verdict: verdict{outcome: outcome}, run: &Run{transactions: &txn.Sequence{}}, afterLoop: true})
		if end.entersNext != want {
			t.Errorf("%s: entersNext = %t, want %t", outcome, end.entersNext, want)
		}
	}
}

func TestJobWithFinishWithinLeavesQueuedTickToObserver(t *testing.T) {
	for within, want := range map[time.Duration]bool{0: true, time.Hour: false} {
		r := &runner{spec: job.Spec{Policy: job.Queue, FinishWithin: within}}
		f := finisher{invocation: &invocation{runner: r}, turn: &turn{}}
		end := f.planEnding(workResult{verdict: verdict{outcome: Completed}, run: &Run{transactions: &txn.Sequence{}}})
		if end.takesQueued != want {
			t.Errorf("FinishWithin %s: takesQueued = %t, want %t", within, end.takesQueued, want)
		}
	}
}
