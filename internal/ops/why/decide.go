package why

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// A rule returns a diagnosis, or nil if the rule does not apply.
type rule func(f *Facts) *Diagnosis

// Decide explains the tick that the facts describe.
func Decide(f Facts) Diagnosis {
	if f.Zone == nil {
		f.Zone = time.UTC
	}
	f.words = show.In(f.Zone)
	// The first matching rule wins. Proven causes come before likely causes.
	for _, r := range []rule{broken, inFuture, beforeEpoch, leftWork, completedOverGap, skippedByOperator, completed, unfinished, holding, queued, deadLetter, ended, paused, lastRun, requestFailed, notDue, disabled, waiting, unpermitted, justDue, unreadable, covered, noTrace, neverRun} {
		if a := r(&f); a != nil {
			a.Job, a.Tick = f.Spec.Name, f.Tick
			f.considerLaterRuns(a)
			f.considerAdoption(a)
			f.considerOutage(a)
			f.considerDeadHolder(a)
			f.leadWithFailure(a)
			f.leadWithObstacle(a)
			f.leadWithMove(a)
			f.addNotices(a)
			f.addMissed(a)
			f.addSkipped(a)
			then := f.addPrerequisites(a)
			a.Notes = slices.DeleteFunc(append(a.Notes, f.notes(a.Reason)...), func(note string) bool { return note == a.Text })
			a.Also = append(then, a.Also...)
			f.addProgress(a)
			f.addCursor(a)
			f.addLoops(a)
			f.addFailedItems(a)
			f.addRerun(a)
			f.addHealth(a)
			f.addAdoptionNotes(a)
			a.Also = append(a.Also, f.furtherSteps(a.Reason)...)
			f.addWholeError(a)
			f.addLog(a)
			return *a
		}
	}
	panic("why: neverRun always applies")
}

// considerLaterRuns updates the suggested next step if a later run has already processed the tick's
// work, or has recorded that work as skipped (a gap).
func (f *Facts) considerLaterRuns(a *Diagnosis) {
	if a.final || !f.superseded() || (a.Reason.Ran() && a.Reason != Covered) || a.Reason == NotDue {
		return
	}
	if a.Reason == Gap && f.Spec.After != "" { // later runs do not cover an upstream gap
		return
	}
	by, gap, first := f.coverage()
	if by != "" && f.CatchesUp() {
		a.Next, a.Command = fmt.Sprintf("%s: %s covered this tick.", f.nothingToDo(), by), Command{}
		return
	}
	reason, next := Unknown, "No recorded run covered this tick. If it is still needed, run it:"
	switch {
	case !f.CatchesUp():
		next = "A later tick has completed. If this tick is still needed, run it:"
	case gap != nil:
		reason, next = Gap, f.uncovered(gap)
	case !first.IsZero():
		next = fmt.Sprintf("No recorded run covered this tick: the next recorded interval starts at %s. If the tick is still needed, run it:", f.words.Tick(first))
	}
	a.Next, a.Command = next, f.rerun(true)
	if a.Reason == Covered {
		a.Reason = reason
	}
}

// nothingToDo returns the advice for a tick that needs no action. If the job has another problem,
// it adds "for that tick", so that the advice does not imply that the job is healthy.
func (f *Facts) nothingToDo() string {
	if f.Disabled || !f.Health.Overdue.IsZero() || f.FailedRequest != nil || f.awaitsTakeover() || f.lastFailure(Completed) != "" {
		return "Nothing to do for that tick"
	}
	return "Nothing to do"
}

// awaitsTakeover reports whether a dead holder blocks a job that is not paused.
func (f *Facts) awaitsTakeover() bool { return !f.State.Rests && f.holderDied() }

// considerDeadHolder adds recovery advice if the run of another tick crashed and still holds the
// lock. It leaves a diagnosis unchanged if the diagnosis already suggests a command.
func (f *Facts) considerDeadHolder(a *Diagnosis) {
	if a.Command != (Command{}) || !f.awaitsTakeover() {
		return
	}
	dead := f.forRun(f.State.Run)
	takeover := dead.awaitTakeover(DeadHolder, "")
	a.Next = fmt.Sprintf("%s However, the run of %s %s and still holds the lock. %s", a.Next, dead.name(), f.hasDied(), takeover.Next)
	a.Command = takeover.Command
}

// superseded reports whether a run of a later tick has completed.
func (f *Facts) superseded() bool { return !f.Tick.IsZero() && f.State.Tick.After(f.Tick) }

// coverage finds out whether a later run processed the tick's work. If so, the first result
// describes that run. If the work was skipped, the second result is the skipped interval. If
// neither is known, the third result is the start of the next interval that a recorded run
// processed.
func (f *Facts) coverage() (by string, gap *events.Gap, first time.Time) {
	for _, d := range f.Since {
		switch d := d.(type) {
		case events.RunEnded:
			tick := cmp.Or(d.RunsTick, d.Tick)
			// A forced run without Since proves nothing, because its interval is unknown.
			if d.Outcome != "completed" || tick.Before(f.Tick) || d.Forced && d.Since.IsZero() {
				continue
			}
			if d.Since.Before(f.Tick) {
				return "the run for tick " + f.words.Tick(tick), nil, first
			}
			first = cmp.Or(first, d.Since)
		case events.Gap:
			if f.Tick.After(d.From) && !f.Tick.After(d.To) {
				gap = &d
			}
		}
	}
	if gap == nil && f.InStoredGap() {
		gap = &events.Gap{From: f.State.Gap.From, To: f.State.Gap.To}
	}
	// The run that processed this tick may be missing from the history. However, a completed run
	// always catches up as far back as CatchUp allows, so a tick within that limit was processed.
	limit := f.Spec.WithDefaults().CatchUp
	if gap == nil && (limit == 0 && first.IsZero() || f.Tick.After(f.State.Tick.Add(-limit))) {
		by = "a later run"
	}
	return by, gap, first
}

// notes returns remarks to print below the diagnosis: who ran the tick manually, what else blocks
// the job, and which records could not be read.
func (f *Facts) notes(reason Reason) []string {
	var notes []string
	if by := f.ManualRun; by != nil && reason != Paused { // a paused tick had no run
		note := fmt.Sprintf("%s ran it manually at %s", by.By, f.words.Time(by.At))
		if by.Why != "" {
			note += ": " + by.Why
		}
		notes = append(notes, note+".")
	}
	if f.FailedRequest != nil {
		notes = append(notes, f.requestFailure())
	}
	if last := f.lastFailure(reason); last != "" {
		notes = append(notes, last)
	}
	switch {
	case !f.Disabled:
	case f.Spec.After != "" && reason != Disabled:
		notes = append(notes, "The job is disabled, so no further ticks will run.")
	case f.Spec.After == "" && (reason != Disabled || f.Adopted()):
		notes = append(notes, "The schedule "+show.Disabled(f.Health.Off)+", so no further ticks will run.")
	}
	s := f.State
	if s.Rests && reason != Paused {
		if s.Paused != nil {
			notes = append(notes, "The job is currently paused "+f.words.Pause(*s.Paused)+".")
		} else {
			notes = append(notes, "The job cannot run because its pause record is invalid.")
		}
	}
	if s.Held() && reason != Running && reason != DeadHolder && reason != Queued {
		note := "The lock is currently held by " + f.words.Holder(s)
		switch {
		case f.Dead:
			note += "; the holder has died, last heartbeat " + show.Ago(f.Now, s.Renewed)
		case f.holderDied():
			note += "; the holder seems dead, last heartbeat " + show.Ago(f.Now, s.Renewed)
		case health.Holder(s, f.Now) == phase.Live:
			note += "; the holder is alive, last heartbeat " + show.Ago(f.Now, s.Renewed)
		}
		notes = append(notes, note+".")
	}
	for _, problem := range s.Faults {
		notes = append(notes, "The lock item is invalid: "+problem+".")
	}
	for _, message := range f.ReadErrors {
		notes = append(notes, "Some records could not be read: "+message)
	}
	return notes
}

// addHealth says whether the job is failing or overdue, in the words of its alerts.
func (f *Facts) addHealth(a *Diagnosis) {
	h := f.Health
	a.Failure, a.OverdueCause = h.Failure, h.Cause
	if h.Failure != "" && f.State.Chain != nil && !strings.Contains(a.Text, h.Failure) { // other failures are described with their run
		a.Notes = append(a.Notes, "The job is failing: "+h.Failure+".")
	}
	switch {
	case h.Overdue.IsZero() && a.Reason == NoTrace && f.Due && f.Tick.Before(h.Since):
		a.Notes = append(a.Notes, "This tick does not make the job overdue: it was due before a pause ended, or before the observer saw the current schedule.")
	case h.Overdue.IsZero() || a.Reason == Overdue || strings.Contains(a.Text, h.Cause):
	case h.Overdue.Equal(f.Tick) || f.Tick.IsZero() || f.Tickless:
		a.Notes = append(a.Notes, "The job is overdue, and no later tick has completed.")
	default:
		a.Notes = append(a.Notes, "The job is overdue: tick "+f.words.Tick(h.Overdue)+" was not completed in time.")
	}
}

// sentence capitalizes an ASCII phrase and adds a period.
func sentence(phrase string) string { return strings.ToUpper(phrase[:1]) + phrase[1:] + "." }

// lastFailure describes the job's last run if it started after the tick and did not complete.
func (f *Facts) lastFailure(reason Reason) string {
	r := f.State.Prev
	if r == nil || r.Outcome == string(singleton.Completed) || r.Outcome == string(singleton.Continued) || f.Tick.IsZero() || !r.Started.After(f.Tick) || r.Tick.Equal(f.Tick) && reason != Completed {
		return ""
	}
	if reason != Completed && r.RequestID != "" && len(f.Runs) > 0 && f.Runs[0].About().RequestID == r.RequestID {
		// The diagnosis already describes this failure: the function was invoked for this tick, and
		// failed while it was finishing an earlier tick.
		return ""
	}
	run := "The last run, without a tick,"
	if !r.Tick.IsZero() {
		run = "The last run, for tick " + f.words.Tick(r.Tick) + ","
	}
	if r.Ended.IsZero() {
		return fmt.Sprintf("%s started at %s and recorded no result.", run, f.words.Time(r.Started))
	}
	verb, _ := f.words.Outcome(singleton.Result{Outcome: singleton.Outcome(r.Outcome)})
	text := fmt.Sprintf("%s %s at %s", run, verb, f.words.Time(r.Ended))
	if r.Err != "" {
		text += ": " + r.Err
	}
	return text + "."
}

// furtherSteps explains how to clear dead-letter alarms and where to look for a missing tick.
func (f *Facts) furtherSteps(reason Reason) []Step {
	var steps []Step
	if (reason == NoTrace || f.Health.Off != "") && f.ScheduleCommand != "" {
		steps = append(steps, Step{"Check that the schedule is enabled:", Command{line: f.ScheduleCommand}})
	}
	if reason == NoTrace && f.Found != nil {
		steps = append(steps, Step{"A function without the solotick policy or layer cannot record its runs. Check the function:", f.command("check")})
	}
	for _, q := range f.Queues {
		count := strconv.Itoa(q.Ticks)
		if q.More {
			count = "more than " + count
		}
		text := fmt.Sprintf("Dead letters: %s, the newest for tick %s", count, f.words.Tick(q.Newest))
		if q.Error != "" && f.Letter == nil {
			text += ": " + q.Error
		}
		advice := "After you find the cause, purge the queue to clear its alarm:"
		if f.recoveredFrom(q) {
			advice = "The job has recovered: it has since completed tick " + f.words.Tick(f.State.Tick) + ". The queue's alarm clears only after you purge the old messages:"
		}
		steps = append(steps, Step{text + ". " + advice, Command{line: q.PurgeCommand}})
	}
	return steps
}

// recoveredFrom reports whether a run has completed the newest tick in the queue, or a later tick.
func (f *Facts) recoveredFrom(q Queue) bool {
	s := f.State
	skipped := s.Gap != nil && !s.Gap.To.Before(q.Newest)
	return !q.More && !q.Newest.IsZero() && !q.Newest.After(s.Tick) && !skipped && f.Health.Failure == ""
}

// nextCovers returns advice for an unprocessed tick, such as whether the next tick will catch up on
// the work.
func (f *Facts) nextCovers() string {
	switch {
	case f.Tick.IsZero():
		return "To run it again:"
	case f.Disabled:
		return "To run it now:"
	case f.Tick.After(f.NextSince) && f.CatchesUp():
		return "The next tick will cover this interval. To run it now:"
	}
	return "The next tick will not cover this interval. To run it now:"
}

// forRun returns a copy of f with Tick set to the tick of run r. If r is nil, Tick is zero.
func (f *Facts) forRun(r *control.Record) *Facts {
	other := *f
	other.Tick = time.Time{}
	if r != nil {
		other.Tick = r.Tick
	}
	return &other
}

// name returns the job's name followed by the tick, for use as the subject of a message.
func (f *Facts) name() string {
	if f.Tick.IsZero() {
		return f.Spec.Name
	}
	return f.Spec.Name + " tick " + f.words.Tick(f.Tick)
}
