package board

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestBoardShowsWhatJobWaitsFor(t *testing.T) {
	tick := time.Now().Truncate(time.Second)
	b := New([]project.Function{
		{Spec: job.Spec{Name: "import", Schedule: "rate(1 hour)"}}, {Spec: job.Spec{Name: "report", After: "import", FinishWithin: time.Hour}},
	}, 1)
	waiting := func(upstream control.State) string {
		upstream.Job = "import"
		b.SetLock(upstream)
		b.SetLock(control.State{Job: "report"})
		return b.job("report").Waiting
	}
	if got := waiting(control.State{}); got != "" {
		t.Errorf("before the first tick: %q", got)
	}
	failed := &control.Record{Tick: tick, Started: tick, Ended: tick, Outcome: "failed", Err: "disk full"}
	if got := waiting(control.State{Prev: failed}); !strings.Contains(got, "waiting for import") || !strings.Contains(got, "disk full") {
		t.Errorf("after a failure: %q", got)
	}
	if got := waiting(control.State{Tick: tick}); got != "" {
		t.Errorf("after the completion: %q", got)
	}
}

func TestTourAvoidsJobWithAfter(t *testing.T) {
	b := New([]project.Function{{Spec: job.Spec{Name: "import"}}, {Spec: job.Spec{Name: "report", After: "import"}}}, 1)
	b.job("import").commits = 1
	b.job("report").commits = 5

	if got := b.Since(0).TourJob; got != "import" {
		t.Errorf("the tour uses %q, want import", got)
	}
}
