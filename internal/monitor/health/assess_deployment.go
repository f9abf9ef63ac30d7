package health

import (
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
)

// MayTakeNoLock reports whether a job's current code might not acquire the lock: its configuration does not prove
// that it does, and no run has acquired the lock since the last deployment.
func MayTakeNoLock(j catalog.Job, s control.State) bool {
	last := LastStart(s)
	return j.MayIgnoreWrapper && (last.IsZero() || last.Before(j.Deployed))
}

// withNoLockSuspicion adapts the report of a long job whose code may take no lock; see [MayTakeNoLock]. It returns
// any other report unchanged.
//
// It clears Undelivered, so that the observer does not start a tick whose work the function may already have done
// without the lock. If the job fails in a started tick, or had an undelivered tick and no other failure, Failure
// says that its code may take no lock. That text also becomes the Cause of an overdue tick.
func (r Report) withNoLockSuspicion(now time.Time) Report {
	j := r.job
	lock := r.Lock
	if j.Spec.FinishWithin == 0 || !MayTakeNoLock(j, lock) {
		return r
	}

	undelivered := r.Undelivered
	r.Undelivered = time.Time{}
	if j.Problem != "" || lock.PauseInEffect || len(lock.Faults) > 0 { // these problems explain more
		return r
	}

	noRun := "no run has acquired the lock since the function's last deployment"
	if !j.Deployed.IsZero() {
		noRun += " at " + formatTime(j.Deployed)
	}
	const suspicion = "its code either takes no lock or fails at startup"
	const remedy = ": check its log, and that its code calls solotick.Wrap or solotick.Start, or starts the wrapper"

	failsInTick := LongTickUnfinished(lock) && r.Failure != ""
	switch {
	case failsInTick && LastRunFailed(Worst(lock, now).State, now): // the earlier code failed
		r.Failure += "; " + noRun + ", so the observer invokes it only once; if that starts no run, " + suspicion
	case failsInTick: // the attempts have started no run
		r.Failure = noRun + ", so " + suspicion + ", and the observer does not invoke it again until the next tick or `resume`" + remedy
	case !undelivered.IsZero() && r.Failure == "":
		r.Failure = noRun + ", so " + suspicion + ", or tick " + formatTime(undelivered) + " was not delivered; the observer does not start that tick" + remedy
	default:
		return r
	}

	if !r.Overdue.IsZero() {
		r.Cause = r.Failure
	}
	return r
}
