package health_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestStatusWhyAndObserverAgree in package observer tests Assess with items that real runs stored.

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

func TestLanguageOfOSOnlyRuntime(t *testing.T) {
	for isGo, want := range map[bool]string{true: "", false: "unknown"} {
		j := catalog.FromDiscovery(discovery.AdoptedJob{Function: &discovery.Function{Runtime: "provided.al2023", Go: isGo}})
		if j.Language != want {
			t.Errorf("Go is %t: got language %q, want %q", isGo, j.Language, want)
		}
	}
}

func TestJobIsTheSameFromEverySource(t *testing.T) {
	spec := job.Spec{Name: "lock", Schedule: "rate(1 hour)", Timeout: time.Minute, Retries: 2}
	found := discovery.AdoptedJob{Name: "report", Spec: spec, Function: &discovery.Function{Name: "report", Runtime: "python3.13"}, Guarantee: trigger.OneAtATime}
	discovered := catalog.FromDiscovery(found)
	observed, err := catalog.FromEntry(discovered.Entry())
	if err != nil || discovered.Language != "Python" || observed.Name() != "report" {
		t.Fatalf("%+v, %+v, %v", discovered, observed, err)
	}
	local := catalog.FromManifest(manifest.Job{Spec: spec, Function: "report" + trigger.LocalTicklessAlias})
	lock := control.State{Prev: &control.Record{Started: noon, Ended: noon, Outcome: "completed"}}
	for name, j := range map[string]catalog.Job{"installation": discovered, "observer": observed, "up": local} {
		overdue := func(after time.Duration) bool {
			return !health.Assess(health.Input{Job: j, Lock: lock, Now: noon.Add(after)}).Overdue.IsZero()
		}
		if !j.Adopted() || !j.Tickless || j.NeedsDelivered() || overdue(68*time.Minute) || !overdue(69*time.Minute) {
			t.Errorf("%s: %+v", name, j)
		}
	}
}

func TestAssessFindsMissedTicks(t *testing.T) {
	hourly := job.Spec{Name: "report", Schedule: "cron(0 * * * ? *)", Timeout: time.Minute}
	long := hourly
	long.FinishWithin = 3 * time.Hour
	done, now := noon.Add(-2*time.Hour), noon.Add(30*time.Minute)
	for name, c := range map[string]struct {
		spec                 job.Spec
		lock                 control.State
		trigger              string
		overdue, undelivered time.Time
	}{
		"no observer":              {spec: hourly, overdue: noon.Add(-time.Hour)},
		"pause has just expired":   {spec: hourly, lock: control.State{PauseInEffect: true, Paused: &control.Pause{Until: now}}},
		"paused by AWS's clock":    {spec: long, lock: control.State{Paused: &control.Pause{Until: now.Add(time.Second)}}},
		"only an expected rate":    {spec: job.Spec{Name: "report", ExpectedInterval: time.Hour}, overdue: noon.Add(-time.Hour)},
		"invalid schedule":         {spec: job.Spec{Name: "report", Schedule: "daily"}},
		"undelivered":              {spec: long, undelivered: noon},
		"queued":                   {spec: long, lock: control.State{LastQueued: noon}},
		"schedule is switched off": {spec: long, trigger: history.TriggerDisabled},
	} {
		c.lock.Tick = done
		r := health.Assess(health.Input{Job: catalog.FromManifest(manifest.Job{Spec: c.spec}), Lock: c.lock, Watched: history.Watched{Trigger: c.trigger}, Now: now})
		if !r.Overdue.Equal(c.overdue) || !r.Undelivered.Equal(c.undelivered) || (r.Cause == "") != c.overdue.IsZero() {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestPhaseOfJobWithPartitions(t *testing.T) {
	later := noon.Add(time.Minute)
	holder := func(done time.Time, age time.Duration) control.Partition {
		return control.Partition{State: control.State{Tick: done, Owner: "a", Lease: time.Minute, Renewed: noon.Add(-age)}}
	}
	done, delayed := control.Partition{Status: control.PartitionDone}, control.Partition{Attempts: 2, NextAttempt: later}
	for name, c := range map[string]struct {
		partitions []control.Partition
		want       phase.Phase
		next       time.Time
	}{
		"final step is next":      {[]control.Partition{done, done}, phase.Ready, time.Time{}},
		"one waits for a retry":   {[]control.Partition{done, delayed}, phase.Delayed, later},
		"one runs, another waits": {[]control.Partition{holder(time.Time{}, 0), delayed}, phase.Running, later},
		"one has died":            {[]control.Partition{holder(time.Time{}, time.Hour), delayed}, phase.Ready, noon},
		"one runs after Commit":   {[]control.Partition{holder(noon, 0), done}, phase.Running, time.Time{}},
		"one died after Commit":   {[]control.Partition{holder(noon, time.Hour), delayed}, phase.Delayed, later},
	} {
		lock := control.State{CursorTick: noon, Chain: &control.Chain{Tick: noon}, Partitions: c.partitions}
		if r := health.Assess(health.Input{Job: catalog.FromTable("report"), Lock: lock, Now: noon}); r.Phase != c.want || !r.NextAttempt.Equal(c.next) {
			t.Errorf("%s: %s, next attempt %s", name, r.Phase, r.NextAttempt)
		}
	}
}
