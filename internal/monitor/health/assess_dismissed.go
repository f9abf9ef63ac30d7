package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// This file keeps a job failing after an operator has dismissed its last run, by closing or skipping that run's tick.
// The lock item shows only that run, which can be a retry or a rerun that followed the failure of another tick.

// DismissedQuery returns the history for [StoredEvidence.BeforeDismissed]. It reports true if the job's last run has
// failed, and is dismissed. The report needs [Input.Evidence].
func (r Report) DismissedQuery() (_ history.Query, needed bool) {
	return history.Query{From: r.Done, Limit: maxUnlistedRuns}, r.dismissed
}

// withEarlierFailure replaces a dismissed failure with the newest failure of another tick, if there is one.
func (r Report) withEarlierFailure() Report {
	lastFailure := r.failure()
	if r.Failure != "" || lastFailure == "" || r.Paused || r.WaitsForStart {
		return r
	}

	r.dismissed = true
	r.failedRun = nil
	last := r.lastEndedRun()

	r.failedRun = r.newestUnclosedFailure(last)
	r.Failure = failedRun(r.failedRun)
	if r.failedRun != nil || r.historyReaches(last) {
		return r
	}

	// The history is unreadable or lacks events, so any tick that was due may have failed.
	if tick := r.unclosedTickDueBy(last.Started); !tick.IsZero() {
		last.Tick = tick
		r.failedRun = &last
		r.Failure = "tick " + formatTime(tick) + " is not completed, and " + lastFailure
	}
	return r
}

// historyReaches reports whether the result of [Report.DismissedQuery] has the last run. That query omits the rerun
// of an older tick, so any entry must then suffice.
func (r Report) historyReaches(last control.Record) bool {
	return slices.ContainsFunc(history.Runs(r.beforeDismissed), func(run history.Run) bool {
		return last.Tick.Before(r.Done) || (run.Tick.Equal(last.Tick) && run.RequestID == last.RequestID)
	})
}

// unclosedTickDueBy returns the first due time that the job must complete. It returns zero if that time follows end,
// or if the job's policy may have dropped the tick because the previous tick was still running.
func (r Report) unclosedTickDueBy(end time.Time) time.Time {
	watch, known := r.watch()
	if !known {
		return time.Time{}
	}

	tick := r.firstUnclosed(excusingNothing(watch))
	if tick.IsZero() || tick.After(end) {
		return time.Time{}
	}

	previous := watch.Schedule.Before(tick)
	if policySkips(r.job) && tick.Sub(previous) <= watch.Grace {
		return time.Time{}
	}
	return tick
}

// newestUnclosedFailure returns the newest failure before a run whose tick is neither completed nor closed, or nil.
// It omits the runs up to an operator's release, which has already ended their failure.
func (r Report) newestUnclosedFailure(last control.Record) (newest *control.Record) {
	released := lastReleasedToken(r.beforeDismissed)
	for _, run := range history.Runs(r.beforeDismissed) {
		failure := control.Record{Tick: run.Processed(), Started: run.Began, Outcome: run.Outcome, Err: run.Error, RequestID: run.RequestID}
		if run.Ended() {
			failure.Ended = run.At
		}

		heldLockEarlier := run.Token > released && failure.Started.Before(last.Started)
		ofOtherTick := failure.Tick.After(r.Done) && !failure.Tick.Equal(last.Tick)
		_, closed := r.closureOfTick(failure.Tick) // even if Lambda has retried the tick since its closure
		if !heldLockEarlier || !ofOtherTick || closed || !hasFailed(&failure) {
			continue
		}
		if newest == nil || failure.Started.After(newest.Started) {
			newest = &failure
		}
	}
	return newest
}

// lastReleasedToken returns the highest fencing token of a run whose lock an operator has released, or zero.
func lastReleasedToken(entries []history.Entry) (token int64) {
	for _, e := range entries {
		if change, is := e.Detail.(events.ControlChanged); is && change.Control == events.ControlRelease {
			token = max(token, change.Token)
		}
	}
	return token
}

// closureOfTick returns the newest closure that can end a tick's failure.
func (r Report) closureOfTick(tick time.Time) (_ Closure, found bool) {
	c, found := r.Closures.Of(tick)
	return c, found && r.closable(tick)
}
