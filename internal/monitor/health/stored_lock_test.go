package health_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestResumesLooksAtTheNextAttempt(t *testing.T) {
	now := time.Date(2030, 1, 1, 3, 0, 0, 0, time.UTC)
	soon, late := now.Add(time.Minute), now.Add(time.Hour)
	for name, c := range map[string]struct {
		chain control.Chain
		want  bool
	}{
		"delay ends within the period":     {control.Chain{Deadline: late, NextAttempt: soon, PeriodAttempts: 2}, true},
		"delay outlasts the period":        {control.Chain{Deadline: soon, NextAttempt: late, PeriodAttempts: 2}, false},
		"expired period has a retry left":  {control.Chain{Deadline: now, PeriodAttempts: 1}, true},
		"expired period has used its turn": {control.Chain{Deadline: now, PeriodAttempts: 2}, false},
		"stopped":                          {control.Chain{Deadline: late, StoppedBy: "ana"}, false},
	} {
		if got := health.Resumes(control.State{Chain: &c.chain}, now); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// An earlier release does not extend the period for a wait.
func TestCauseNamesWaitThatOutlastsThePeriod(t *testing.T) {
	now := time.Date(2030, 1, 1, 3, 0, 0, 0, time.UTC)
	end := now.Add(48 * time.Hour)
	s := control.State{WaitUntil: end, Chain: &control.Chain{Tick: now.Add(-time.Hour), Deadline: now, NextAttempt: end, Invocations: 2, PeriodAttempts: 2}}
	cause := health.Assess(health.Input{Job: catalog.FromTable("mail"), Lock: s, Now: now}).Cause
	if !strings.Contains(cause, end.Format(time.RFC3339)) || strings.Contains(cause, "observer") {
		t.Errorf("cause %q, want the end of the wait and no continuation", cause)
	}
}

// freedAfterCrash returns a long job's lock that another client has taken from a dead run, and then released.
func freedAfterCrash(now time.Time) control.State {
	tick := now.Add(-time.Minute)
	return control.State{
		Tick: tick.Add(-time.Hour), Chain: &control.Chain{Tick: tick, Deadline: now.Add(time.Hour)},
		Prev: &control.Record{Owner: "dead", Tick: tick, Started: tick},
	}
}

// Callers describe the failed run of a free lock by its outcome.
func TestLastRunFailedNeedsOutcomeOfFreeLock(t *testing.T) {
	now := time.Date(2030, 1, 1, 3, 0, 0, 0, time.UTC)
	if health.LastRunFailed(freedAfterCrash(now), now) {
		t.Error("a run without an outcome counts as failed")
	}
}

func TestLongJobRetriesAfterCrashUnderFreeLock(t *testing.T) {
	now := time.Date(2030, 1, 1, 3, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		change func(*control.State)
		want   health.Level
	}{
		"died":                  {func(*control.State) {}, health.Retrying},
		"died after its commit": {func(s *control.State) { s.Tick = s.Prev.Tick }, health.Healthy},
		"continued":             {func(s *control.State) { s.Prev.Ended, s.Prev.Outcome = now, "continued" }, health.Healthy},
		"a retry is running":    {func(s *control.State) { s.Owner, s.Renewed, s.Lease = "retry", now, time.Minute }, health.Healthy},
		"no run":                {func(s *control.State) { s.Prev = nil }, health.Healthy},
	} {
		lock := freedAfterCrash(now)
		c.change(&lock)

		j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "report", FinishWithin: time.Hour}})
		report, _ := health.Assess(health.Input{Job: j, Lock: lock, Now: now}).Current(health.Facts{})
		if got := report.Level(); got != c.want {
			t.Errorf("%s: level = %s, want %s", name, got, c.want)
		}
	}
}
