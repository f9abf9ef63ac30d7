package why

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
)

// chooseAdvice returns the steps of the first candidate that has any. A candidate returns nil if it does not
// apply. If none applies, the advice is a sentence without a command.
func chooseAdvice(f *Facts, s story) []Step {
	for _, candidate := range []func(*Facts, story) []Step{
		copyProgress,
		closeCompletedTick,
		followList,
		solveLeadingProblem,
		awaitCoveringRun,
		rerunPassedTick,
		followSuggestion,
		freeDeadHolder,
		doOtherWork,
	} {
		if steps := candidate(f, s); len(steps) > 0 {
			return steps
		}
	}
	return []Step{{Text: tickVerdict(f, s)}}
}

// copyProgress returns the steps that copy the old lock's progress, if the job may have been renamed. They
// replace a suggested run, which would repeat earlier work. Any other suggested command follows them.
func copyProgress(f *Facts, s story) (steps []Step) {
	if !f.mayBeRenamed() {
		return nil
	}
	text, moves := health.MoveProgress(f.Spec.Name, f.State, *f.Replaced, f.Now)
	for i, move := range moves {
		if i == 0 {
			move.Text = text + " " + move.Text
		}
		steps = append(steps, Step{Text: move.Text, Command: Command{line: f.FormatCommand(move.Args...)}})
	}
	suggestion := s.lead.next
	suggestsOtherCommand := suggestion.Command.exists() && suggestion.Command.effect != runs
	if len(steps) > 0 && suggestsOtherCommand {
		steps = append(steps, suggestion)
	}
	return steps
}

// closeCompletedTick applies if the handler finished, but the lock table could not record that. A run of the
// tick would repeat its work, so it returns the steps that close the tick's entry, or only a warning if there
// are none. It returns nil if an operator has already closed the tick.
func closeCompletedTick(f *Facts, s story) []Step {
	if !s.leadsWithTick() || !completedOnlyInHistory(f) || tickClosure(f) != nil {
		return nil
	}
	for _, e := range f.shown.All() {
		steps := entrySteps(f, e)
		if e.Ran && len(steps) > 0 { // Ran marks the entry of a tick whose handler completed
			return steps
		}
	}
	return []Step{{Text: "Do not run this tick again: its handler has completed, but the lock table did not record that."}}
}

// completedOnlyInHistory reports whether the history shows that the tick's run completed, although the lock
// item shows that run as its last and the tick as not completed. It is false while a live holder or a long job
// can still record the completion.
func completedOnlyInHistory(f *Facts) bool {
	_, completed := f.completion()
	if !completed || f.holderAlive() || f.State.Chain != nil {
		return false
	}
	return f.afterCompletedTick() && health.LastRun(f.State).Tick.Equal(f.Tick)
}

// followList returns the remedy that the list of unfinished work has for the tick. If the finding suggests a
// run, the remedy for that run's tick replaces it, so that the diagnosis has only one command for that work.
// It returns nil if the list has no such remedy, or if the finding's suggestion should stay.
func followList(f *Facts, s story) []Step {
	suggested := s.lead.next.Command
	tick := f.Tick
	suggestionOutdated := s.leadsWithTick() && f.superseded()
	switch {
	case s.lead.irreplaceable, s.tick.reason == NotDue, f.Lost != "":
		return nil // no listed remedy does the work, no work was due, or the job cannot be run
	case suggested.effect == runs:
		tick = suggested.tick
	case suggested.exists() && !suggestionOutdated:
		return nil // another step must come first
	}
	for _, e := range f.shown.All() {
		if !e.Includes(tick) || !hasRemedy(f, e) {
			continue
		}
		// Keep the suggestion: it is the same command, and its text names the cause.
		if suggested.effect == runs && e.Remedy.Action == health.RunTick {
			return nil
		}
		return remedySteps(f, s, e)
	}
	return nil
}

// solveLeadingProblem returns the suggestion for a problem of the job that matters more than the tick, or nil
// if there is no such problem.
func solveLeadingProblem(_ *Facts, s story) []Step {
	if s.leadsWithTick() {
		return nil
	}
	return []Step{s.lead.next}
}

// awaitCoveringRun advises waiting instead of the suggested run, if a later tick is running and its interval
// includes this tick. Otherwise it returns nil.
func awaitCoveringRun(f *Facts, s story) []Step {
	run := f.State.Run
	alive := f.holderAlive() && run != nil
	needsRun := s.tick.next.Command.effect == runs && !s.tick.irreplaceable
	if !alive || !needsRun || !f.CatchesUp() {
		return nil
	}
	newer := run.Tick.After(f.State.Tick) && run.Tick.After(f.Tick)
	if !newer || f.superseded() || !f.withinCatchUp() {
		return nil
	}
	text := fmt.Sprintf("The run in progress, for tick %s, covers this interval. Wait for that run, or watch it:", f.words.Tick(run.Tick))
	return []Step{f.watch().introduce(text)}
}

// rerunPassedTick suggests a forced rerun if a later tick has completed without doing this tick's work, and no
// operator has closed the tick. Otherwise it returns nil. The text says how certain it is that the work is
// missing.
func rerunPassedTick(f *Facts, s story) []Step {
	if !overtaken(f, s) || closedOrCovered(f, s) {
		return nil
	}
	text := "No recorded run covered this tick. If it is still needed, run it:"
	cover := coverageOf(f)
	switch {
	case !f.CatchesUp():
		text = "A later tick has completed. If this tick is still needed, run it:"
	case cover.gap != nil:
		text = gapAdvice(f, cover.gap)
	case !cover.nextStart.IsZero():
		text = fmt.Sprintf("No recorded run covered this tick: the next recorded interval starts at %s. If the tick is still needed, run it:", f.words.Tick(cover.nextStart))
	}
	return withLogCheck(f, s, f.forceTick().introduce(text))
}

// followSuggestion returns the step that the tick's finding suggests. It returns nil if that step has no
// command, or if the tick is closed or covered.
func followSuggestion(f *Facts, s story) []Step {
	if !s.tick.next.Command.exists() || closedOrCovered(f, s) {
		return nil
	}
	return withLogCheck(f, s, s.tick.next)
}

// freeDeadHolder returns the step that recovers the lock, if the tick needs nothing but another run crashed
// and still holds the lock. It returns nil if the job is paused, if the holder completed the tick before it
// died, or if an operator has closed the incident.
func freeDeadHolder(f *Facts, s story) []Step {
	if !f.awaitsTakeover() || completedOnlyInHistory(f) || f.Health.Closed != nil {
		return nil
	}
	dead := f.forRun(f.State.Run)
	takeover := awaitTakeover(dead)
	text := fmt.Sprintf("%s However, the run of %s %s and still holds the lock. %s", tickVerdict(f, s), dead.name(), deathPhrase(f), takeover.Text)
	return []Step{takeover.Command.introduce(text)}
}

// doOtherWork applies if the tick needs nothing, but other work makes the job unhealthy. It returns the first
// such remedy, and only if the operator asked about the job's current state.
func doOtherWork(f *Facts, s story) []Step {
	for _, e := range f.shown.Entries {
		if f.Latest && e.Level.Unhealthy() && hasRemedy(f, e) {
			return remedySteps(f, s, e)
		}
	}
	return nil
}

// overtaken reports whether a later tick has completed, although no run of this tick has. It is false for a tick
// that may never have been due, and for work that only the finding's own suggestion does.
func overtaken(f *Facts, s story) bool {
	reason := s.tick.reason
	switch {
	case !f.superseded(), s.tick.irreplaceable, reason == NotDue, s.says(neverDue):
		return false
	case reason == Gap && f.Spec.After != "": // later runs do not cover an upstream gap
		return false
	default:
		return reason == Covered || !reason.Ran() // Ran includes Covered, but then only a later tick ran
	}
}

// closedOrCovered reports whether an operator has closed the tick, or a later run has done its work.
func closedOrCovered(f *Facts, s story) bool {
	covered := overtaken(f, s) && coveredBy(f) != ""
	return tickClosure(f) != nil || covered
}

// tickClosure returns the record of an operator who closed the tick, or nil. It is also nil if the list still has
// an entry for the tick, because that evidence is newer than the closure.
func tickClosure(f *Facts) *health.Closure {
	c, found := f.Health.Closures.Of(f.Tick)
	if !found || f.tickListed() {
		return nil
	}
	return &c
}

// tickVerdict returns the advice for a tick that needs no command. It says "Nothing to do" only if the whole
// job needs no action, and "Nothing to do for that tick" if other work remains.
func tickVerdict(f *Facts, s story) string {
	nothing := "Nothing to do for that tick"
	if nothingToDo(f) {
		nothing = "Nothing to do"
	}
	closed := tickClosure(f)
	switch {
	case f.rerunUnfinished() && f.State.Rerun.Tick.Equal(f.Tick):
		return "Its forced rerun has not finished."
	case closed != nil:
		return fmt.Sprintf("%s: %s closed it at %s (%s).", nothing, closed.By, f.words.Time(closed.At), closed.Reason)
	case closedOrCovered(f, s): // covered, because the tick is not closed
		return fmt.Sprintf("%s: %s covered this tick.", nothing, coveredBy(f))
	case s.tick.next.Text != "":
		return s.tick.next.Text
	case f.tickListed():
		return "Some of its work is unfinished, as the notes say."
	}
	return nothing + "."
}

// nothingToDo reports whether the whole job needs no action. In addition to the job's health and unfinished
// work, it considers a disabled schedule, an unfinished rerun, and any failed request, dead holder or failed
// last run that no operator has closed.
func nothingToDo(f *Facts) bool {
	// With Completed, lastFailure also reports a failed run of this tick.
	failed := f.FailedRequest != nil || f.awaitsTakeover() || lastFailure(f, Completed) != ""
	failureOpen := failed && f.Health.Closed == nil
	if f.Disabled || failureOpen || f.rerunUnfinished() {
		return false
	}
	return f.all.Empty() && !f.Health.NeedsAttention()
}

// withLogCheck returns the step, with a warning if it runs an adopted function's unrecorded tick. The function
// may have run that tick without the lock, so the operator must check the log first. A step that closes the
// tick then follows, if the list has one.
func withLogCheck(f *Facts, s story, step Step) []Step {
	mayHaveRun := f.Adopted() && f.Due && f.unrecorded() && s.tick.reason != Gap
	if !mayHaveRun || step.Command.effect != runs {
		return []Step{step}
	}
	log := "the function's log"
	if f.Logs != "" {
		log = "the log group " + f.Logs
	}
	if f.predatesAdoption() {
		step.Text = "solotick has no record of runs from before the function became a job, so check the log first. Run the tick only if " + log + " shows that the tick did not run:"
	} else {
		step.Text = health.CheckLogFirst + " Continue only if " + log + " shows no run. " + step.Text
	}
	return append([]Step{step}, closeListedTick(f, f.Tick)...)
}

// closeListedTick returns the step that closes a tick which has run without the lock. It returns nil unless
// the list has an entry for only that tick, because closing a range would hide other ticks.
func closeListedTick(f *Facts, tick time.Time) []Step {
	for _, e := range f.shown.All() {
		if e.Includes(tick) && e.Count == 1 {
			return closingSteps(f, e)
		}
	}
	return nil
}
