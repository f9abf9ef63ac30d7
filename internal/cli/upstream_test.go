package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestRunNamesUpstreamJobThatHasNotCompletedTick(t *testing.T) {
	inVirtualTime(t, testRunNamesUpstreamJobThatHasNotCompletedTick)
}

func testRunNamesUpstreamJobThatHasNotCompletedTick(t *testing.T) {
	w := newWorld(t, job.Spec{Name: "summary", After: "report", Schedule: report.Schedule, Lease: 5 * time.Second, Timeout: time.Minute, FinishWithin: time.Hour})
	tick := minute().Format(time.RFC3339)
	wantRejected := func(flags string) {
		t.Helper()
		w.want(exitCannotRun, "run summary "+flags, "cannot run summary: report has not completed tick ", `; see "solotick why report"`)
	}

	wantRejected("--tick " + tick)
	wantRejected("--force --yes --tick " + tick)
	w.want(exitOK, "history summary", "No history")
	if w.solotick("why", "summary"); !strings.Contains(w.out, "report") || strings.Contains(w.out, "manually") {
		t.Errorf("why printed:\n%s", w.out)
	}

	w.want(exitOK, "progress summary --reason new --yes --start-from "+minute().Add(-time.Minute).Format(time.RFC3339))
	wantRejected("--from " + tick)
}
