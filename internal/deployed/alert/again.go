package alert

import (
	"slices"
	"time"
)

// failsAgain reports whether a job with an open alert has a new problem after an operator's skip or
// resume. The operator considers the reported problem solved, so the new one needs its own alert.
func (r Record) failsAgain(o Observation, now time.Time) bool {
	if r.Cause == 0 || (r.State != Failing && r.State != Overdue) {
		return false
	}
	at, tick := o.Onset(now)
	// The lock item shows a skip even if its event was lost.
	if g := o.Lock.Gap; g != nil && !g.From.IsZero() {
		reported := time.UnixMilli(r.CauseTick)
		reportedTickSkipped := reported.After(g.From) && !reported.After(g.To)
		if reportedTickSkipped && tick.After(g.To) {
			return true
		}
	}
	resumed, edited := o.Interventions()
	actions := []int64{r.Paused, resumed.UnixMilli(), edited.UnixMilli()}
	betweenProblems := func(acted int64) bool { return r.Cause < acted && acted < at.UnixMilli() }
	return slices.ContainsFunc(actions, betweenProblems)
}

// withCause stores the evidence of the problem that the record reports.
func (r Record) withCause(o Observation, now time.Time) Record {
	at, tick := o.Onset(now)
	if at.IsZero() {
		at = now
	}
	r.Cause = at.UnixMilli()
	r.CauseTick = max(tick.UnixMilli(), 0)
	return r
}
