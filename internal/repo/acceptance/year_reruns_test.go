//go:build year

package acceptance

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
)

// auditExpiry requires that the table has deleted the old history.
func (y *year) auditExpiry() {
	expired := history.Query{To: time.Now().Add(-history.Retention - 10*yearDay)} // a rerun's record is newer than its tick
	entries, err := y.History.List(y.Context(), y.Job("import").Spec.Name, expired)
	y.Must(err)
	if len(entries) > 0 {
		y.violation("the history has %d expired entries", len(entries))
	}
}

// planUnfinishedWork pauses jobs three weeks before the end, so that the year ends with old ticks that are listed.
func (y *year) planUnfinishedWork() {
	for range 3 { // the response to a later fault can rerun the ticks of one job
		y.at(y.end.Add(-22*yearDay), func() {
			j := y.pickJob(func(j *yearJob) bool {
				dueSoon := time.Until(j.schedule.next()) < yearDay
				return j.isPlain() && j.schedule.everyHours != 1 && dueSoon
			})
			y.pauseUntilResumed(j)
		})
	}
}

// auditReruns asks `why --at` about listed and completed ticks. Only a listed tick may get a rerun. To save CPU time, it
// samples about 50 of each job's ordinary ticks.
func (y *year) auditReruns() {
	listed, completed := 0, 0
	for _, j := range y.filterJobs(func(j *yearJob) bool { return !j.retired }) {
		isListed := y.listedTicks(j)
		for _, due := range j.ticksWith(isListed) {
			listed++
			if _, found := rerunAt(y.Installation, j.function.Name, due); !found {
				y.violation("%s has no rerun for the listed tick %s", j.function.Name, due)
			}
		}

		needsNoRerun := func(tick *yearTick) bool {
			sampled := tick.unusual || y.oneIn(1+len(j.ticks)/50)
			needsLogCheck := tick.bypassed && time.Since(tick.due) <= history.FrequentRetention // it never had a record
			return sampled && tick.effects > 0 && !isListed(tick) && !needsLogCheck
		}
		for _, due := range j.ticksWith(needsNoRerun) {
			completed++
			y.requireNoRerun(j, due)
		}
	}

	y.Logf("asked about %d listed and %d completed ticks", listed, completed)
	if listed == 0 {
		y.violation("the simulation must end with listed ticks")
	}
}

// listedTicks returns a filter for the ticks that `why JOB` lists as missed.
func (y *year) listedTicks(j *yearJob) func(*yearTick) bool {
	var why struct{ Missed []health.MissedTicks }
	y.JSON(&why, "why", j.function.Name)

	return func(tick *yearTick) bool {
		return slices.ContainsFunc(why.Missed, func(m health.MissedTicks) bool {
			return !tick.due.Before(m.First.Truncate(time.Minute)) && !tick.due.After(m.Last)
		})
	}
}

func (y *year) requireNoRerun(j *yearJob, due time.Time) {
	defer y.DB.ResetRequests() // limits the test's memory

	rerun, found := rerunAt(y.Installation, j.function.Name, due)
	if found {
		y.violation("%s has a rerun for the completed tick %s: %s", j.function.Name, due, rerun)
	}
}
