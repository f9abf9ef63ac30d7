package health_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestClosureOfJobWithoutSchedule(t *testing.T) {
	spec := job.Spec{Name: "report", ExpectedInterval: time.Hour, Timeout: time.Minute}
	j := catalog.FromManifest(manifest.Job{Spec: spec, Function: "report" + trigger.LocalAlias})

	for last, want := range map[int]time.Time{9: hour(10), 10: hour(11), 12: {}} {
		evidence := &health.StoredEvidence{Closures: health.Closures{{First: hour(9), Last: hour(last), At: listedAt}}}
		closed := health.Assess(health.Input{Job: j, Lock: control.State{Tick: hour(9)}, Evidence: evidence, Now: listedAt})
		if !closed.Overdue.Truncate(time.Minute).Equal(want) {
			t.Errorf("closed up to hour %d: overdue since %v, want %v", last, closed.Overdue, want)
		}
	}
}
