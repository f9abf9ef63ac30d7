package acceptance

// This file has the exemptions of TestAdviceProperties. The manual states each of them.

import (
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// mayStayMissing has the exemptions for work that no report needs to list.
func (o *onCall) mayStayMissing(d simulation.Due) bool {
	return o.mayBeOffUnlisted(d) || o.mayHaveExpired(d) || o.mayBeUnseen(d) || o.mayBeForgotten(d)
}

// mayBeOffUnlisted is the exemption for a tick that was due while the trigger was off. Only an alert lists it, and only if
// a check saw the outage, and no bypass or edit makes the tick doubtful. TestOperatorRecoversFromRandomTriggerOutages has no such exemption.
func (o *onCall) mayBeOffUnlisted(d simulation.Due) bool { return d.Off && !o.plan.catchesUp() }

// mayBeForgotten is the exemption for the gaps and skipped items that a reset has removed from the lock item.
// See docs/repairs.md#reset-a-lock.
func (o *onCall) mayBeForgotten(d simulation.Due) bool {
	return slices.ContainsFunc(o.forgotten, d.At.Equal)
}

// mayHaveExpired is the exemption for a tick that was dropped on purpose, and that a completion passed at least 30 days ago.
func (o *onCall) mayHaveExpired(d simulation.Due) bool {
	passedLongAgo := func(later simulation.Due) bool {
		old := later.At.After(d.At) && time.Since(later.At) >= health.MissedRetention
		return old && o.isDone(later) && !o.dueDuring(later.At, unlocked...)
	}
	return !o.plan.catchesUp() && o.mayLookHealthy(d) && slices.ContainsFunc(o.Dues(o.job), passedLongAgo)
}

// mayBeUnseen is the exemption for a tick that has no stored event, and that no check saw overdue before
// its schedule or lock was changed, or before a completion whose event was also lost. Nothing then shows
// that the tick was due and did not run.
func (o *onCall) mayBeUnseen(d simulation.Due) bool {
	if o.plan.catchesUp() {
		return false
	}
	if slices.ContainsFunc(o.unseen, func(p faultPeriod) bool { return p.includes(d.At) }) {
		return true
	}
	for n, fault := range o.periods[:max(len(o.periods)-1, 0)] {
		leavesNoEvent := slices.Contains([]string{"outage", "undelivered", "init", "lost events"}, fault.name)
		erased := slices.Contains([]string{"reschedule", "toggle", "disappear", "repair"}, o.periods[n+1].name)
		lastCheck := fault.to.Truncate(overdue.Every)
		if fault.name == "outage" {
			lastCheck = fault.from
		}
		if leavesNoEvent && erased && fault.includes(d.At) && d.At.Add(o.grace).After(lastCheck) {
			return true
		}
	}
	return false
}

// mayLookHealthy has the exemptions for work that is listed, but does not affect the job's health: gaps, and
// entries from a pause or a skip.
func (o *onCall) mayLookHealthy(d simulation.Due) bool {
	skipped := o.anyPeriod(func(p faultPeriod) bool { return d.At.After(p.doneBefore) && !d.At.After(p.doneAfter) }, "skip")
	// If the first attempts recorded no failure, the only evidence is that the pause rejected Lambda's retry.
	retryPaused := o.dueDuring(d.At.Add(3*time.Minute), "pause") && (o.dueDuring(d.At, "init", "outage") || o.onlyOverlapped(d))
	return skipped || retryPaused || o.dueDuring(d.At, "pause")
}

// onlyOverlapped reports whether the overlap policy skipped a tick, and none of the tick's attempts failed.
func (o *onCall) onlyOverlapped(d simulation.Due) (skipped bool) {
	entries, err := o.client.History.List(o.Context(), o.lock, history.Query{From: d.At, To: d.At.Add(time.Minute - time.Second)})
	o.Must(err)
	for _, e := range entries {
		run, _ := e.Detail.(events.RunEnded)
		switch singleton.Outcome(run.Outcome) {
		case singleton.Skipped:
			skipped = true
		case singleton.Paused:
		default:
			return false
		}
	}
	return skipped
}

// mayBeDropped is the exemption for evidence that was dropped, because the limit of newer skipped items or
// ignored errors was reached. It applies only to the job's health, and only while why says so.
func (o *onCall) mayBeDropped(d simulation.Due) bool {
	const keptTicks = 100
	displaced := func(cause string) bool {
		newer := slices.DeleteFunc(slices.Clone(o.Dues(o.job)), func(other simulation.Due) bool {
			return !other.At.After(d.At) || !o.dueDuring(other.At, cause)
		})
		return o.dueDuring(d.At, cause) && len(newer) >= keptTicks
	}
	return o.listDropped && (displaced("bad item") || displaced("ignore"))
}

// mayAwaitNextTick returns the exemption for work that the job's next run covers. It applies only after a pause, a
// bypass, a change of the trigger or the deletion of the lock. Nothing else ends a problem without completing a tick.
func (o *onCall) mayAwaitNextTick() func(simulation.Due) bool {
	done := o.lastCompleted()
	restarts := append([]string{"pause", "disable", "delete", "toggle", "reschedule", "repair"}, unlocked...)
	return func(d simulation.Due) bool {
		restarted := o.anyPeriod(func(p faultPeriod) bool { return !d.At.After(p.to) }, restarts...)
		return o.plan.catchesUp() && d.At.After(done) && restarted
	}
}
