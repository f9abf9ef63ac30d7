package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestAfterWaitsForUpstreamHandlerThatHasCommitted(t *testing.T) {
	tick := time.Date(2030, 1, 2, 2, 0, 0, 0, time.UTC)
	at := tick.Add(time.Hour)
	assess := func(spec job.Spec, lock control.State) Report {
		return Assess(Input{Job: catalog.FromManifest(manifest.Job{Spec: spec}), Lock: lock, Now: at})
	}
	upstream := assess(job.Spec{Name: "import", Schedule: "cron(0 2 * * ? *)", FinishWithin: 3 * time.Hour},
		control.State{Tick: tick, Owner: "holder", Renewed: at, Lease: time.Minute, Run: &control.Record{Tick: tick}})
	r := assess(job.Spec{Name: "report", After: "import", FinishWithin: 10 * time.Minute}, control.State{Tick: tick.AddDate(0, 0, -1)})
	pipeline := Pipeline{Lookup: func(string) (Report, bool) { return upstream, true }, Now: at}
	r = pipeline.Complete(r)
	if !r.Overdue.IsZero() || r.Waiting == nil {
		t.Errorf("overdue tick %s with the cause %q; waiting %v", r.Overdue, r.Cause, r.Waiting)
	}
}

func TestJobWithOwnScheduleIgnoresUpstreamScheduleChange(t *testing.T) {
	for expression, want := range map[string]time.Time{"": clockAt(2), cronEveryHour: clockAt(1)} {
		p := Pipeline{Now: clockAt(3), Lookup: func(string) (Report, bool) { return Report{changed: clockAt(2)}, true }}
		r := Report{changed: clockAt(1)}
		r.job.Spec.After = "import"
		r.job.Spec.Schedule = expression
		if got := p.Complete(r).changed; !got.Equal(want) {
			t.Errorf("schedule %q: changed = %s, want %s", expression, got, want)
		}
	}
}
