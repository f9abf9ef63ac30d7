package observer

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestFailedInvocationAlertsOnlyIfJobLookedHealthy(t *testing.T) {
	for _, c := range []struct {
		name    string
		report  health.Report
		failure string
		want    bool
	}{
		{"healthy", health.Report{}, "throttled", true},
		{"invoked", health.Report{}, "", false},
		{"failing", health.Report{Failure: "timeout"}, "throttled", false},
		{"overdue", health.Report{Overdue: time.Unix(1, 0)}, "throttled", false},
	} {
		withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
			denyOperation(w, "Query", -1) // an alert starts by loading the records, so it shows as an error
			p := polledJob{Observation: alert.Observation{Report: c.report}}
			p.job.Spec.Name = "report"
			err := o.reportFailures(w.T.Context(), &check{polled: []polledJob{p}}, []string{c.failure})
			if got := err != nil; got != c.want {
				w.T.Errorf("%s: tried to alert = %t, want %t", c.name, got, c.want)
			}
		})
	}
}
