package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// CountsAsRun reports whether an event can be the latest run of its tick. Use it wherever the history decides a
// tick's state. The event is the start or end of a run, or the CLI's record of a manual run.
//
// It is false for an invocation that was turned away, and that the lock item does not record either:
//
//   - A duplicate or superseded delivery.
//   - A forced or tickless run that a pause, another run or an unfinished partitioned tick has rejected.
//
// Any other rejected run counts, because it explains why its tick is not completed.
func CountsAsRun(event events.Detail) bool {
	run, _ := event.(events.RunEnded) // a start has no outcome, so it counts
	if request, is := event.(events.ControlChanged); is {
		run = events.RunEnded{Header: request.Header, Forced: request.Forced, Outcome: request.Outcome, Error: request.Error}
	}
	tickNeedsRun := !run.Forced && !run.Tick.IsZero()

	switch singleton.Outcome(run.Outcome) {
	case singleton.Duplicate, singleton.Superseded:
		return false
	case singleton.Skipped, singleton.Queued, singleton.Paused:
		return tickNeedsRun
	default:
		return tickNeedsRun || !strings.HasPrefix(run.Error, singleton.ErrTickOpen.Error())
	}
}

// completes reports whether a run completed its tick, according to the lock item (Marked) or to its outcome.
func completes(r events.RunEnded) bool { return r.Marked || r.Outcome == string(singleton.Completed) }

// isScheduled reports whether a tick came from an EventBridge rule or a Scheduler schedule.
func isScheduled(source events.Kind) bool {
	return source == events.KindRule || source == events.KindSchedule
}

// isScheduledRun reports whether an event is the start or end of a run whose tick a trigger delivered.
func isScheduledRun(event events.Detail) bool {
	switch run := event.(type) {
	case events.RunStarted:
		return isScheduled(run.TickSource)
	case events.RunEnded:
		return isScheduled(run.TickSource)
	}
	return false
}

// newestScheduledTicks returns the newest tick that a trigger delivered, and the newest such tick up to limit.
// Each is zero if the entries have none.
func newestScheduledTicks(entries []history.Entry, limit time.Time) (newest, newestUpToLimit time.Time) {
	for _, entry := range entries {
		if !isScheduledRun(entry.Detail) {
			continue
		}
		tick := entry.Detail.About().Tick
		newest = latest(newest, tick)
		if !tick.After(limit) {
			newestUpToLimit = latest(newestUpToLimit, tick)
		}
	}
	return newest, newestUpToLimit
}

// endedRuns returns the runs that have ended, oldest first.
func endedRuns(entries []history.Entry) (runs []events.RunEnded) {
	for _, e := range entries {
		if run, is := e.Detail.(events.RunEnded); is {
			runs = append(runs, run)
		}
	}
	slices.SortStableFunc(runs, func(a, b events.RunEnded) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Token, b.Token)) })
	return runs
}

// ignoredIn returns an error that a run had, but that did not fail the run. It reads the event's Ignored
// field, or else the forms of earlier releases: a warning, or the error of a completed run that had committed.
// Ignore the result if found is false.
func ignoredIn(run events.RunEnded) (_ control.IgnoredError, found bool) {
	ignored := control.IgnoredError{Tick: cmp.Or(run.RunsTick, run.Tick), At: run.At}
	if run.Ignored != nil {
		ignored.Err = run.Ignored.Error
		ignored.AfterCommit = run.Ignored.AfterCommit
		return ignored, true
	}
	// Entries that earlier releases stored lack that field.
	if _, text, found := strings.Cut(run.Warning, "the handler returned success, but its loop had failed: "); found {
		ignored.Err = text
		return ignored, true
	}
	ignored.AfterCommit = true
	for _, warning := range []string{"the handler failed after its Commit: ", "the handler ignored an error after its Commit: "} {
		if _, text, found := strings.Cut(run.Warning, warning); found {
			ignored.Err = text
			return ignored, true
		}
	}
	// Without a warning, the handler's error in a run that committed and still completed must have been ignored.
	ignored.Err = run.Error
	return ignored, run.Committed && run.Outcome == string(singleton.Completed) && blamesHandler(run.Error)
}

// blamesHandler reports whether the error of a run that has committed is more than a lost response to its Commit, or
// a lease that was lost afterwards. The handler has left no work in those cases.
func blamesHandler(text string) bool {
	onlyLease := strings.HasPrefix(text, "lockkit: lease on ") && !strings.Contains(text, "the handler")
	return text != "" && !onlyLease && !strings.Contains(text, lockkit.ErrUnknownOutcome.Error())
}
