package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestCurrentFailureDoesNotBlameCompletedTick(t *testing.T) {
	now := time.Date(2026, 12, 17, 1, 0, 5, 0, time.UTC)
	tick := now.Truncate(time.Hour)
	done := tick.Add(-time.Hour)
	free := control.State{Job: "report", Exists: true, Tick: done, Prev: &control.Record{Tick: done, Started: done, Ended: done, Outcome: "completed"}}

	held := free
	held.Owner = "owner"
	held.Lease = time.Minute
	held.Renewed = now
	held.Run = &control.Record{Tick: tick, Started: tick}

	for name, c := range map[string]struct {
		lock  control.State
		facts Facts
		want  time.Time
	}{
		"holder ended within its lease": {held, Facts{HolderEnded: true}, tick},
		"failed start":                  {free, Facts{UnrecordedFailure: "no module"}, time.Time{}},
	} {
		j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "report"}})
		report, _ := Assess(Input{Job: j, Lock: c.lock, Now: now}).Current(c.facts)
		if got := report.Unfinished().Entries; len(got) != 1 || !got[0].Last.Equal(c.want) {
			t.Errorf("%s: unfinished work = %+v, want only the tick %s", name, got, c.want)
		}
	}
}

func TestCurrentStateAgreesWithLevel(t *testing.T) {
	const lease = time.Minute
	now := time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		heartbeatAge time.Duration // 0 for a free lock
		long         bool
		facts        Facts
		state        State
		level        Level
	}{
		"free":                       {state: StateIdle, level: Healthy},
		"recent heartbeat":           {heartbeatAge: time.Second, state: StateRunning, level: Healthy},
		"missed heartbeat":           {heartbeatAge: 40 * time.Second, state: StateSilent, level: Healthy},
		"expired lease":              {heartbeatAge: 61 * time.Second, state: StateDead, level: Failing},
		"expired lease of long job":  {heartbeatAge: 61 * time.Second, long: true, state: StateDead, level: Retrying},
		"ended after heartbeat":      {heartbeatAge: time.Second, facts: Facts{HolderEnded: true}, state: StateDead, level: Failing},
		"ended and missed heartbeat": {heartbeatAge: 40 * time.Second, facts: Facts{HolderEnded: true}, state: StateDead, level: Failing},
		"alive with expired lease":   {heartbeatAge: 61 * time.Second, facts: Facts{HolderAlive: true}, state: StateRunning, level: Healthy},
		"long debugger pause":        {heartbeatAge: time.Hour, facts: Facts{DebuggerPaused: true}, state: StateRunning, level: Healthy},
		"ended partition":            {long: true, facts: Facts{PartitionEnded: true}, state: StateContinuing, level: Retrying},
		"failed start":               {facts: Facts{UnrecordedFailure: "no module"}, state: StateIdle, level: Failing},
	} {
		t.Run(name, func(t *testing.T) {
			spec := job.Spec{Name: "report"}
			lock := control.State{Job: spec.Name, Exists: true}
			if c.heartbeatAge > 0 {
				lock.Owner = "owner"
				lock.Lease = lease
				lock.Renewed = now.Add(-c.heartbeatAge)
				lock.Run = &control.Record{Tick: lock.Renewed, Started: lock.Renewed}
			}
			if c.long {
				spec.FinishWithin = time.Hour
				lock.Chain = &control.Chain{Tick: now.Add(-c.heartbeatAge), Attempts: 1}
			}

			report, state := Assess(Input{Job: catalog.FromManifest(manifest.Job{Spec: spec}), Lock: lock, Now: now}).Current(c.facts)
			if state != c.state {
				t.Errorf("state = %s, want %s", state, c.state)
			}
			if report.Level() != c.level {
				t.Errorf("level = %s, want %s", report.Level(), c.level)
			}
		})
	}
}
