package health_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestLevelsAreOrderedWorstFirst(t *testing.T) {
	failed := &control.Record{Tick: noon, Started: noon, Ended: noon, Outcome: "failed", Err: "no"}
	earlier := noon.Add(-time.Hour)
	var worse health.Level
	for _, c := range []struct {
		word, problem, trigger    string
		lock                      control.State
		disabled, long, unhealthy bool
	}{
		{word: "blocked", problem: "invalid settings", lock: control.State{Tick: noon}, unhealthy: true},
		{word: "overdue", lock: control.State{Tick: noon.Add(-2 * time.Hour), Prev: failed}, unhealthy: true},
		{word: "failing", lock: control.State{Tick: earlier, Prev: failed}, unhealthy: true},
		{word: "disabled", trigger: history.TriggerDisabled, unhealthy: true},
		{word: "incomplete", lock: control.State{Tick: noon, Skipped: []events.SkippedItem{{Tick: noon, Key: "a"}}}, unhealthy: true},
		{word: "retrying", long: true, lock: control.State{Tick: earlier, Prev: failed, Chain: &control.Chain{Tick: noon, Attempts: 1}}},
		{word: "stopped", long: true, lock: control.State{Tick: earlier, Chain: &control.Chain{Tick: noon, StoppedBy: "ann"}}},
		{word: "paused", problem: "invalid settings", lock: control.State{PauseInEffect: true, Paused: &control.Pause{By: "ann"}}},
		{word: "off", disabled: true},
		{word: "healthy", lock: control.State{Tick: noon}},
	} {
		spec := job.Spec{Name: "report", Schedule: "cron(0 * * * ? *)", Timeout: time.Minute}
		if c.long {
			spec.FinishWithin = time.Hour
		}
		j := catalog.FromManifest(manifest.Job{Spec: spec, Disabled: c.disabled})
		j.Problem = c.problem
		level := health.Assess(health.Input{Job: j, Lock: c.lock, Watched: history.Watched{Trigger: c.trigger}, Now: noon.Add(time.Minute)}).Level()
		if level.String() != c.word || level.Unhealthy() != c.unhealthy || level <= worse {
			t.Errorf("%s: got %s, after %s", c.word, level, worse)
		}
		worse = level
	}
}
