package dispatch

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

func TestBackfillLeavesTimeForUnlistedWaitingTick(t *testing.T) {
	due := time.Date(2026, 3, 2, 2, 0, 0, 0, time.UTC)
	yesterday, old := due.AddDate(0, 0, -1), due.AddDate(0, -1, 0)
	for name, c := range map[string]struct {
		policy      job.Policy
		done, ran   time.Time
		ended, idle time.Duration // the last run's end after due, and the time since
		want        bool
	}{
		"due during the rerun":   {job.Wait, yesterday, old, time.Minute, time.Second, true},
		"never arrived":          {job.Wait, yesterday, old, time.Minute, time.Minute, false},
		"not due yet":            {job.Wait, yesterday, old, -time.Minute, time.Second, false},
		"completed":              {job.Wait, due, old, time.Minute, time.Second, false},
		"ran and failed":         {job.Wait, yesterday, due, time.Minute, time.Second, false},
		"its function timed out": {job.Wait, yesterday, old, time.Hour, time.Second, false},
		"the policy never waits": {job.SkipAtOnce, yesterday, old, time.Minute, time.Second, false},
	} {
		j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", Policy: c.policy}})
		s := control.State{Tick: c.done, Prev: &control.Record{Tick: c.ran, Ended: due.Add(c.ended)}}
		if got := mayWaitUnlisted(j, s, due.Add(c.ended+c.idle)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
