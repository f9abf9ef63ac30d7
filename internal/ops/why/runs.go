package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// retryWindow covers Lambda's two retries, which follow after one and two minutes.
const retryWindow = 4 * time.Minute

const (
	fixAndRerun = "Fix the cause, then run it again:"
	resumeNow   = "The next run resumes from the cursor. Set FinishWithin to resume automatically. To resume now:"
)

// completed diagnoses a tick that is completed according to the lock item or the history. It returns nil for
// any other tick, even if a later tick has completed.
func completed(f *Facts) *finding {
	if r, found := f.completion(); found {
		text := fmt.Sprintf("%s was completed at %s, after running for %s.", f.name(), f.words.Time(r.At), totalWork(f, r))
		return &finding{reason: Completed, text: text}
	}
	// A later delivery can show a completion that is missing from the history.
	sawCompletion := slices.ContainsFunc(f.Runs, func(d events.Detail) bool {
		r, is := d.(events.RunEnded)
		return is && r.DoneTick.Equal(f.Tick)
	})
	done := f.State.Tick.Equal(f.Tick) || sawCompletion
	if f.Tick.IsZero() || !done {
		return nil
	}
	return &finding{reason: Completed, text: f.name() + " was completed."}
}

// totalWork formats the running time of a completed tick, summed over its continued invocations. For a
// forced rerun, it counts only the last invocation.
func totalWork(f *Facts, last events.RunEnded) string {
	invocations := 1
	for _, d := range f.Runs {
		r, ended := d.(events.RunEnded)
		continued := ended && r.Outcome == string(singleton.Continued)
		if continued && !last.Forced {
			invocations++
			last.WorkedMS += r.WorkedMS // last is a copy, which collects the sum
		}
	}
	if invocations == 1 {
		return workTime(last)
	}
	return workTime(last) + ", summed over " + show.Invocations(invocations)
}

func workTime(r events.RunEnded) string {
	return show.Span(time.Duration(r.WorkedMS) * time.Millisecond)
}

// lastRun diagnoses the job's last run if there is no tick to explain. It returns nil if there is a tick, or
// no run.
func lastRun(f *Facts) *finding {
	if !f.Tick.IsZero() {
		return nil
	}
	return cmp.Or(completed(f), ended(f))
}

// ended diagnoses a tick from the outcome of its recorded run. It returns nil if no run is
// recorded.
func ended(f *Facts) *finding {
	switch r := f.mostRelevantRun().(type) {
	case events.RunStarted:
		return died(f, r)
	case events.RunEnded:
		verb, because := f.words.Outcome(show.Result(r))
		if r.Outcome == string(singleton.Expired) {
			because = fmt.Sprintf("it arrived %s late, and the job's MaxAge is %s", show.Between(f.Tick, r.At, 0), show.Span(f.Spec.MaxAge))
		}
		handlerStarted := because == "" // only a run that never started has a reason
		if handlerStarted {
			return interrupted(f, r, verb)
		}
		next := f.runTick().introduce(catchUpAdvice(f))
		if r.Outcome == string(singleton.Paused) && f.jobPaused() {
			next = endOfPause(f)
		}
		return &finding{reason: reasonOf(f, r), text: fmt.Sprintf("%s %s because %s.", f.name(), verb, because), next: next}
	}
	return nil
}

// reasonOf returns the reason code of a run's outcome. Most outcomes are their own code.
func reasonOf(f *Facts, r events.RunEnded) Reason {
	switch singleton.Outcome(r.Outcome) {
	case singleton.Queued: // the tick was queued, but has left the queue without running
		return Skipped
	case singleton.Continued: // the tick is unfinished, but the observer has stopped invoking the job
		return OutOfTime
	case singleton.Superseded:
		return supersededReason(f)
	default:
		return Reason(r.Outcome)
	}
}

// interrupted diagnoses a run that ended before its work was done. The verb describes its outcome, as in
// "failed".
func interrupted(f *Facts, r events.RunEnded, verb string) *finding {
	found := &finding{reason: reasonOf(f, r), next: afterFailure(f, r)}
	text := fmt.Sprintf("%s %s at %s", f.name(), verb, f.words.Time(r.At))
	if singleton.Outcome(r.Outcome) != health.Released {
		text += ", after running for " + workTime(r)
	}
	if !r.RunsTick.IsZero() && r.RunsTick.Before(r.Tick) {
		text += " to finish the earlier tick " + f.words.Tick(r.RunsTick)
	}
	if last := f.State.Prev; last != nil && last.RequestID == r.RequestID && f.hasWholeError() {
		// This is the job's last run, so its whole error is known.
		r.Error = f.errorOf(last)
		found.says = wholeError
	}
	notStopped := r.StoppedBy == "" && r.StoppedFor.IsZero()
	if r.Error != "" && notStopped { // a stopped run's error would only repeat who stopped it
		text += ": " + errtext.Plain(r.Error)
	}
	found.text = text + "."
	return found
}

// afterFailure returns the next step after a run that failed, was stopped, or had its lock released. The step
// is to wait if Lambda will still retry the delivery, and otherwise to run the tick.
func afterFailure(f *Facts, r events.RunEnded) Step {
	attempts := 0 // retries of a delivery share its request ID
	for _, d := range f.Runs {
		if d.About().RequestID == r.RequestID {
			attempts++
		}
	}
	// Lambda does not retry manual runs, which are synchronous.
	scheduled := r.TickSource == events.KindSchedule || r.TickSource == events.KindRule
	retryDue := attempts <= f.Spec.Retries && f.Now.Sub(r.At) < retryWindow
	reason := Reason(r.Outcome)
	switch {
	case reason == Stopped:
		return f.runTick().introduce(catchUpAdvice(f))
	case scheduled && retryDue && reason != Released:
		return f.watch().introduce(fmt.Sprintf("Lambda will retry within minutes (%d of %d attempts so far). To watch:", attempts, f.Spec.Retries+1))
	case yielded(f, r.Outcome):
		return f.runTick().introduce(resumeNow)
	}
	return f.runTick().introduce(logHint(f, r.LogStream) + fixAndRerun)
}

// yielded reports whether a run ran out of time and left a cursor for the next run.
func yielded(f *Facts, outcome string) bool {
	outOfTime := Reason(outcome) == OutOfTime || Reason(outcome) == Continued
	hasCursor := f.State.Cursor != "" && f.State.CursorTick.After(f.State.Tick)
	return outOfTime && hasCursor
}

// repeatRun returns the command that repeats the tick's failed run. If the tick is not completed, that is an
// ordinary run. Otherwise the failed run was either a retry of skipped items or a forced rerun, and the
// command must match, because --force would repeat all items.
func repeatRun(f *Facts) Command {
	lock := f.State
	if f.Tick.IsZero() || f.Tick.After(lock.Tick) {
		return f.runTick()
	}
	// The ID of the unfinished rerun says which kind it is. A rerun that failed before its first
	// checkpoint has stored no ID, so it counts as a retry if the tick has skipped items.
	retriesItems := slices.ContainsFunc(lock.Skipped, func(item events.SkippedItem) bool { return item.Tick.Equal(f.Tick) })
	if rerun := lock.Rerun; rerun != nil && !rerun.Done && rerun.Tick.Equal(f.Tick) {
		retriesItems = itemloop.IsRetry(rerun.ID)
	}
	if retriesItems && f.deployed() {
		return f.run(f.Tick, health.RetryFlags(f.Tick)...)
	}
	return f.forceTick()
}

// requestFailed diagnoses a tick whose manual run failed before the function could record anything.
// In that case, only the CLI has recorded the failure.
func requestFailed(f *Facts) *finding {
	r := f.FailedRequest
	if r == nil || !r.Tick.Equal(f.Tick) {
		return nil
	}
	found := &finding{reason: Failed, text: requestFailure(f, r), next: runAfterError(f, r.Error), says: failedRequest}
	if singleton.Outcome(r.Outcome).Err() { // an outcome that is an error is its own reason code
		found.reason = Reason(r.Outcome)
	}
	return found
}

// runAfterError suggests a run after a failed invocation. If the job only declined the tick, as it does
// during a pause, there is nothing to fix.
func runAfterError(f *Facts, message string) Step {
	if strings.Contains(message, trigger.NotRun) {
		return f.runTick().introduce("To run it now:")
	}
	return f.runTick().introduce(fixAndRerun)
}

func requestFailure(f *Facts, r *events.ControlChanged) string {
	name := f.forRun(&control.Record{Tick: r.Tick}).name()
	return fmt.Sprintf("%s failed when %s ran it manually at %s: %s.", name, r.By, f.words.Time(r.At), cmp.Or(errtext.Plain(r.Error), r.Outcome))
}

// logHint returns a sentence that names a run's log stream, with a trailing space. It returns "" if the group
// or the stream is unknown.
func logHint(f *Facts, stream string) string {
	if f.Logs == "" || stream == "" {
		return ""
	}
	return fmt.Sprintf("The run's log is in group %s, stream %s. ", f.Logs, stream)
}

// died diagnoses a run that recorded its start but never recorded a result.
func died(f *Facts, r events.RunStarted) *finding {
	next := catchUpAdvice(f)
	if log := logHint(f, r.LogStream); log != "" {
		next = log + "To run it again:"
	}
	return &finding{
		reason: Died, text: fmt.Sprintf("%s started at %s and recorded no result: it was killed, ran out of memory or timed out.", f.name(), f.words.Time(r.Began)),
		next: f.runTick().introduce(next),
	}
}

// deadLetter diagnoses a tick whose event is in a dead-letter queue. It returns nil if there is no such event,
// or if a pause made the event fail.
func deadLetter(f *Facts) *finding {
	letter := f.Letter
	if letter == nil {
		return nil
	}
	run, ended := f.mostRelevantRun().(events.RunEnded)
	if ended && run.Outcome == string(singleton.Paused) && run.RequestID == letter.RequestID {
		return nil // an adopted function fails its ticks during a pause, and the pause is the reason
	}
	found := &finding{reason: DeadLetter, next: runAfterError(f, letter.Error)}
	how := fmt.Sprintf("failed all %d attempts", letter.Attempts)
	last := f.State.Prev
	fromLastRun := last != nil && last.RequestID == letter.RequestID
	switch {
	case letter.Undelivered:
		found.reason = Undelivered
		how = "could not be delivered to Lambda"
	case letter.Condition == "EventAgeExceeded":
		how = "exceeded its maximum event age"
	case letter.Condition == "ZeroReservedConcurrency":
		// Operators set reserved concurrency to 0 while they restore the lock table.
		how = "did not start, because its function has a reserved concurrency of 0,"
		if f.UnthrottleCommand != "" {
			found.next = Command{line: f.UnthrottleCommand}.introduce("The next tick will cover this interval. Unless the lock table is being restored, remove the concurrency limit:")
		}
	case fromLastRun && yielded(f, last.Outcome):
		how = "ran out of time"
		found.next = f.runTick().introduce(resumeNow)
	case letter.Attempts == 1:
		how = "failed its only attempt"
	}
	found.text = f.name() + " " + how + " and is in the dead-letter queue."
	if letter.Error != "" {
		found.text = fmt.Sprintf("%s %s and is in the dead-letter queue: %s.", f.name(), how, errtext.Plain(letter.Error))
	}
	if fromLastRun && len(letter.Error) >= len(f.WholeError) { // the history's copy would add nothing
		found.says = wholeError
	}
	return found
}

// lastFailure describes the job's last run if it started after the tick and neither completed nor continued.
// Otherwise it returns "". It also returns "" if the tick's finding, whose reason code is the argument,
// already describes that run.
func lastFailure(f *Facts, tickReason Reason) string {
	last := f.State.Prev
	if last == nil || f.Tick.IsZero() || !last.Started.After(f.Tick) {
		return ""
	}
	if last.Outcome == string(singleton.Completed) || last.Outcome == string(singleton.Continued) {
		return ""
	}
	// The function may also have been invoked for this tick, and failed while it was finishing an earlier tick.
	invokedForTick := last.RequestID != "" && len(f.Runs) > 0 && f.Runs[0].About().RequestID == last.RequestID
	ticksOwnRun := last.Tick.Equal(f.Tick) || invokedForTick
	if tickReason != Completed && ticksOwnRun { // the tick's finding describes this run
		return ""
	}
	subject := "The last run, without a tick,"
	if !last.Tick.IsZero() {
		subject = "The last run, for tick " + f.words.Tick(last.Tick) + ","
	}
	if last.Ended.IsZero() {
		return fmt.Sprintf("%s started at %s and recorded no result.", subject, f.words.Time(last.Started))
	}
	verb, _ := f.words.Outcome(singleton.Result{Outcome: singleton.Outcome(last.Outcome)})
	text := fmt.Sprintf("%s %s at %s", subject, verb, f.words.Time(last.Ended))
	if last.Err != "" {
		text += ": " + errtext.Plain(f.errorOf(last))
	}
	return text + "."
}
