package health_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// All times are minutes after noon. The job is hourly by default, and its grace period is seven minutes.
func TestPage(t *testing.T) {
	const frequent = "cron(0/5 * * * ? *)"
	at := func(minute int) time.Time { return noon.Add(time.Duration(minute) * time.Minute) }
	completed := func(tick int) control.State {
		return control.State{Tick: at(tick), Prev: &control.Record{Tick: at(tick), Started: at(tick), Ended: at(tick), Outcome: "completed"}}
	}
	failed := func(tick time.Time, attempt int) *control.Record {
		return &control.Record{Tick: tick, Started: at(attempt), Ended: at(attempt), Outcome: "failed", Err: "no"}
	}
	alertAfter := func(age time.Duration) func(*catalog.Job) { return func(j *catalog.Job) { j.AlertAfter = age } }
	constantInput := func(j *catalog.Job) { j.Tickless = true }

	for name, c := range map[string]struct {
		schedule string
		edit     func(*catalog.Job)
		lock     control.State
		now      int
		want     health.Page
	}{
		"healthy": {
			lock: completed(0), now: 30,
			want: health.Page{Tick: at(60), Deadline: at(67)},
		},
		"late within the grace period": {
			lock: completed(-60), now: 7,
			want: health.Page{Tick: noon, Deadline: at(7)},
		},
		"overdue": {
			lock: completed(-60), now: 8,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"Lambda still retries": {
			lock: control.State{Tick: at(-60), Prev: failed(noon, 1)}, now: 3,
			want: health.Page{Tick: noon, Deadline: at(7)},
		},
		"all retries failed": {
			lock: control.State{Tick: at(-60), Prev: failed(noon, 3)}, now: 6,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"paused": {
			lock: control.State{Tick: at(-60), Prev: failed(noon, 3), PauseInEffect: true, Paused: &control.Pause{By: "ann"}}, now: 30,
		},
		"cannot run": {
			edit: func(j *catalog.Job) { j.Problem = "invalid settings" }, lock: completed(0), now: 1,
			want: health.Page{Due: true},
		},
		"frequent job awaits its next tick": {
			schedule: frequent, lock: control.State{Tick: at(-5), Prev: failed(noon, 3)}, now: 8,
			want: health.Page{Tick: at(5), Deadline: at(12), Rule: health.ByNextTick},
		},
		"frequent job awaits the retries of its next tick": {
			schedule: frequent, lock: control.State{Tick: at(-5), Prev: failed(at(5), 6)}, now: 8,
			want: health.Page{Tick: at(5), Deadline: at(12), Rule: health.ByNextTick},
		},
		"frequent job fails its next tick": {
			schedule: frequent, lock: control.State{Tick: at(-5), Prev: failed(at(5), 8)}, now: 11,
			want: health.Page{Tick: at(5), Deadline: at(12), Rule: health.ByNextTick, Due: true},
		},
		"frequent job fails a third tick": {
			schedule: frequent, lock: control.State{Tick: at(-5), Prev: failed(at(10), 10)}, now: 10,
			want: health.Page{Tick: at(5), Deadline: at(12), Rule: health.ByNextTick, Due: true},
		},
		"frequent job loses two ticks": {
			schedule: frequent, lock: completed(-5), now: 13,
			want: health.Page{Tick: at(5), Deadline: at(12), Rule: health.ByNextTick, Due: true},
		},
		"frequent job without a completed tick": {
			schedule: frequent, lock: control.State{Prev: failed(noon, 0)}, now: 1,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"last tick of a frequent schedule": {
			schedule: frequent, edit: func(j *catalog.Job) { j.Ends = at(2) }, lock: control.State{Tick: at(-5), Prev: failed(noon, 3)}, now: 6,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"ten minutes is not frequent": {
			schedule: "cron(0/10 * * * ? *)", lock: completed(-10), now: 8,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"long job ignores its next tick": {
			schedule: frequent, edit: func(j *catalog.Job) { j.Spec.FinishWithin = time.Hour }, lock: completed(-5), now: 30,
			want: health.Page{Tick: noon, Deadline: at(67)},
		},
		"constant input ignores its next tick": {
			schedule: frequent, edit: constantInput, lock: completed(-5), now: 8,
			want: health.Page{Tick: noon, Deadline: at(7), Due: true},
		},
		"constant input awaits a retry for one check": {
			edit: constantInput, lock: control.State{Prev: failed(time.Time{}, 0)}, now: 1,
			want: health.Page{Deadline: at(11)},
		},
		"AlertAfter delays a failure": {
			edit: alertAfter(2 * time.Hour), lock: control.State{Tick: at(-60), Prev: failed(at(60), 63)}, now: 119,
			want: health.Page{Tick: noon, Deadline: at(120), Rule: health.ByAge},
		},
		"AlertAfter precedes the grace period": {
			edit: alertAfter(5 * time.Minute), lock: completed(-60), now: 5,
			want: health.Page{Tick: noon, Deadline: at(5), Rule: health.ByAge, Due: true},
		},
		"AlertAfter does not delay a failed rerun": {
			edit: alertAfter(2 * time.Hour), lock: control.State{Tick: noon, Prev: failed(at(-60), 20)}, now: 21,
			want: health.Page{Due: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			spec := job.Spec{Name: "report", Schedule: cmp.Or(c.schedule, "cron(0 * * * ? *)"), Timeout: time.Minute, Retries: 2}
			j := catalog.FromManifest(manifest.Job{Spec: spec})
			if c.edit != nil {
				c.edit(&j)
			}

			got := health.Assess(health.Input{Job: j, Lock: c.lock, Now: at(c.now)}).Page()
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
