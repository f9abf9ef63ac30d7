package acceptance

// This file has the pager's properties in TestAdviceProperties.

import (
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// stopsTicks lists the causes that must page. The other causes are exempt:
//
//   - During a table outage, the observer cannot store an incident. It must raise an alarm instead.
//   - A pause is deliberate.
//   - A job with after has no trigger that could bypass its lock, so it only disappears.
//   - The observer can start an undelivered tick of a long job itself.
//   - Ticks with skipped items or ignored errors are completed. Work left has separate tests.
var stopsTicks = []string{"fail", "lost events", "kill", "timeout", "init", "undelivered", "disable", "delete", "rollback", "bypass"}

// A pagerWatch observes the pager from the start of a fault.
type pagerWatch struct {
	*incident
	cause     string
	began     time.Time
	firstTick time.Time
	deadline  time.Time // see [pagerWatch.pageDeadline]
	wasQuiet  bool      // no incident was open, and the latest tick was completed
	seen      int       // the number of alert events before the fault
	wasOpen   bool
}

func (i *incident) watchPager(cause string) pagerWatch {
	w := pagerWatch{incident: i, cause: cause, began: time.Now(), seen: len(i.Alerts()), wasOpen: len(i.OpenIncidents()) > 0}
	w.firstTick = i.NextDue(i.job, w.began)
	w.deadline = w.pageDeadline()
	w.wasQuiet = len(i.periods) == 0
	i.TakeObserverLog()
	i.TakeObserverErrors()
	return w
}

// pageDeadline returns the time by which a lasting fault must have paged, according to "When a job pages" in
// docs/alerts.md.
func (w pagerWatch) pageDeadline() time.Time {
	const check = overdue.Every + time.Minute // a check starts within its minute
	tick := w.firstTick
	if w.overtakes() { // the last successful run excuses the ticks of the next minute
		tick = w.NextDue(w.job, tick)
	}
	// A Go function keeps its variables during a bypass, so the observer sees only that its ticks are missing.
	showsBypass := w.cause == "rollback" || (w.cause == "bypass" && !strings.HasSuffix(w.plan.Kind, "Go"))
	switch next := w.NextDue(w.job, tick); {
	case w.cause == "delete", showsBypass: // a second check may have to confirm the loss
		return later(tick.Add(w.grace), w.began.Add(overdue.Every)).Add(check)
	case w.plan.AlertAfter > 0 && w.cause != "disable":
		return tick.Add(w.plan.AlertAfter + check)
	case next.Sub(tick) < overdue.Every:
		tick = next
	}
	return tick.Add(w.grace + check)
}

// afterTicks returns the time at which n ticks of the fault, Lambda's retries and a check have passed.
func (w pagerWatch) afterTicks(n int) time.Time {
	last := w.began
	for range n {
		last = w.NextDue(w.job, last)
	}
	return last.Add(15 * time.Minute)
}

// awaitDeadline waits with every full check.
func (w pagerWatch) awaitDeadline() {
	w.Until(w.firstTick.Add(-time.Minute))
	w.Checks = simulation.FullChecks
	w.Until(w.deadline)
	w.Checks = simulation.SparseChecks
}

// check tests the properties at the end of the fault.
func (w pagerWatch) check() {
	pages := slices.DeleteFunc(w.Alerts()[w.seen:], func(e alert.Event) bool { return e.Action != alert.Trigger })
	switch {
	case w.cause == "outage":
		if !w.outageRaisedAlarm() {
			w.Error("pager: the table outage raises no alarm")
		}
	case w.cause == "fail once":
		missing, _ := w.Audit(w.job, time.Now().Add(-3*time.Minute))
		if w.wasQuiet && len(missing) == 0 && len(pages) > 0 && !w.overtakes() {
			w.Errorf("pager: Lambda's retry completed every tick, but got the page %s", pages[0].Summary)
		}
	case w.cause == "undelivered" && w.isDone(simulation.Due{At: w.firstTick}):
	case w.cause == "bypass" && w.plan.Kind == "after":
	case slices.Contains(stopsTicks, w.cause) && !time.Now().Before(w.deadline):
		if !w.wasOpen && (len(pages) == 0 || pages[0].At.After(w.deadline)) {
			w.Errorf("pager: no incident by %s for the tick %s", w.deadline, w.firstTick)
		}
		if len(w.OpenIncidents()) == 0 {
			w.Error("pager: the fault lasts, but no incident is open")
		}
	}
}

// outageRaisedAlarm reports whether the observer has given CloudWatch the signal for an alarm. A stack has no table
// alarm. Its alarms watch for the observer's failed invocations, and for checks without a summary.
func (w pagerWatch) outageRaisedAlarm() bool {
	log := w.TakeObserverLog()
	if w.plan.Stack {
		return len(w.TakeObserverErrors()) > 0 && !strings.Contains(log, "jobs looked after")
	}
	return strings.Contains(log, installation.TableFailure)
}

// overtakes reports whether the next tick can start before Lambda's retry, which is then superseded.
func (w pagerWatch) overtakes() bool {
	return w.NextDue(w.job, w.firstTick).Sub(w.firstTick) <= time.Minute
}
