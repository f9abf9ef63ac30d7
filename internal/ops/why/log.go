package why

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// searchLog returns the command that shows all streams of the function's log, if the operator must look there for a
// failed start or for missing work. The first step of work is the advice.
func searchLog(f *Facts, s story, work []Step) []Step {
	if f.LogCommand == nil {
		return nil
	}

	judged := firstJudgedTick(work)
	since, searches := failedStart(f, s, work[0])
	if !searches && judged.IsZero() {
		return nil
	}
	if !searches {
		return []Step{Command{line: f.LogCommand("", judged)}.introduce("To check the function's log before you rerun a tick:")}
	}

	if !judged.IsZero() && judged.Before(since) {
		since = judged
	}
	return []Step{investigation(f.LogCommand("", since)).introduce("To read the function's log, which also shows a failed start:")}
}

// firstJudgedTick returns the oldest tick that the steps ask the operator to look for in the log, or zero.
func firstJudgedTick(steps []Step) (first time.Time) {
	for _, step := range steps {
		if !step.judgesFrom.IsZero() && (first.IsZero() || step.judgesFrom.Before(first)) {
			first = step.judgesFrom
		}
	}
	return first
}

// failedStart returns the time of a tick that has no recorded run, as after an import error. It reports false unless
// the advice is to run or await that tick, or the job or an invocation has failed.
func failedStart(f *Facts, s story, advice Step) (_ time.Time, found bool) {
	if f.FailedRequest != nil {
		return f.FailedRequest.At, true
	}

	newRateOverdue := f.Tick.IsZero() && !f.State.Exists && !f.Health.Overdue.IsZero() // its ticks are unknown
	if newRateOverdue {
		return f.Health.Since, true
	}

	expected := f.Due || health.LongTickUnfinished(f.State) // the observer can choose a tick that no schedule has
	notStarted := (f.Letter != nil && f.afterCompletedTick()) || (s.tick.reason == JustDue && !f.State.Held())
	needsRun := advice.Command.effect == runs || notStarted || (f.Health.Failure != "" && f.afterCompletedTick())
	logIrrelevant := slices.Contains([]Reason{Completed, Disabled}, s.tick.reason) || (f.superseded() && f.CatchesUp())
	return f.Tick, expected && len(f.Runs) == 0 && needsRun && !logIrrelevant
}

// readLog returns the command that shows the log of the run that the diagnosis is about. After a failure, it
// shows all streams if the run's is unknown: the lock item has no room for a stream of a stack's log group.
func readLog(f *Facts, s story) []Step {
	stream, began := runLog(f, s.lead.reason)
	switch {
	case f.LogCommand == nil || began.IsZero():
		return nil
	case stream != "":
		return []Step{investigation(f.LogCommand(stream, began)).introduce("To read the run's log:")}
	case f.Latest && f.lastAttemptFailed():
		return []Step{investigation(f.LogCommand("", began)).introduce("To read the function's log:")}
	}
	return nil
}

// lastAttemptFailed reports whether the operator has a cause to look for. The job's health alone says so only
// after a long job's third attempt, or a minute after a dead holder's lease has ended.
func (f *Facts) lastAttemptFailed() bool {
	return f.Health.Failure != "" || f.holderDied() || health.LastRunFailed(health.Worst(f.State, f.Now).State, f.Now)
}

// runLog returns the log stream and start time of the run whose log the operator needs.
//
// If the question is about the present, and the last run of the job or of its worst partition has failed, that
// is the failed run. Otherwise it is the tick's own run, and the results are zero if the tick has none.
func runLog(f *Facts, reason Reason) (stream string, began time.Time) {
	if f.runsAfterFailure() {
		return logOf(f, *f.State.Prev)
	}
	lock := health.Worst(f.State, f.Now).State // the job's own lock, unless partitions are unfinished
	tickInProgress := health.LongTickUnfinished(f.State) && f.afterCompletedTick()
	asksAboutPresent := f.Latest || tickInProgress
	failedLater := !lock.Held() && lastFailureText(f, reason) != "" // as in a failed rerun of a completed tick
	failed := health.LastRunFailed(lock, f.Now) || f.holderDied() || failedLater
	if asksAboutPresent && failed {
		return logOf(f, health.LastRun(lock))
	}
	switch run := f.mostRelevantRun().(type) {
	case events.RunStarted:
		return run.LogStream, run.Began
	case events.RunEnded:
		return run.LogStream, run.Began
	}
	return "", time.Time{}
}

// logOf returns a run's log stream and start time. The lock item drops the stream to make room for a long error,
// but the history keeps it. Lambda's retries share a request ID, so the run's time must match too.
func logOf(f *Facts, run control.Record) (stream string, began time.Time) {
	for _, detail := range f.Runs {
		if ended, ok := detail.(events.RunEnded); ok && ended.RequestID == run.RequestID && !ended.At.Before(run.Started) {
			return cmp.Or(run.LogStream, ended.LogStream), run.Started
		}
	}
	return run.LogStream, run.Started
}
