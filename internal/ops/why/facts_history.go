package why

import (
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/lockkit/singleton"
)

// MaxRecent limits [Facts.Recent].
const MaxRecent = 100

const (
	// maxEventDelay is the longest expected delay from the end of a run to its entry in the history.
	maxEventDelay = time.Minute
	// frequentInterval is the interval up to which a job's last run is often too recent to judge.
	frequentInterval = 5 * time.Minute
)

// historyLacksRuns reports whether the job completes its runs, but their events do not reach the history, as in a VPC
// without a route to EventBridge. It is false if the events can be late or expired, or if a single run has lost them
// after a recorded run.
func (f *Facts) historyLacksRuns() bool {
	if !f.expectsLastRunInHistory() {
		return false
	}
	last := f.State.Prev

	runs := history.Runs(f.Recent)
	var recordedToken int64
	for _, run := range runs {
		if !run.At.Before(last.Started) {
			return false
		}
		recordedToken = max(recordedToken, run.Token)
	}

	hasRuns := len(runs) > 0
	if !hasRuns && len(f.Recent) == MaxRecent { // a backfill's requests can hide the runs
		return false
	}

	unrecorded := f.State.Token - recordedToken // each run increments the token
	if f.State.Held() {
		unrecorded--
	}
	if f.Now.Sub(last.Ended) >= maxEventDelay {
		return !hasRuns || unrecorded > 1
	}

	// The last run's events may be in flight. An earlier run counts only if it is too recent to have expired.
	interval := schedule.WithInterval(f.Spec).ExpectedInterval
	return interval > 0 && interval <= frequentInterval && unrecorded > 1
}

// expectsLastRunInHistory reports whether the operator asked about the present, and the job's last run is a completion
// that belongs in f.Recent.
func (f *Facts) expectsLastRunInHistory() bool {
	last := f.State.Prev
	switch {
	case !f.Latest, !f.RecordsRuns, f.Local, len(f.ReadErrors) > 0:
		return false
	case last == nil, last.Outcome != string(singleton.Completed), last.RequestID == "":
		return false
	case last.Started.Before(f.Deployed): // the deployment may have added the route or the bus
		return false
	case f.Retention > 0 && f.Now.Sub(last.Started) > f.Retention:
		return false
	}
	return last.Tick.IsZero() || last.Tick.Equal(f.State.Tick) // the history sorts a rerun by its older tick
}
