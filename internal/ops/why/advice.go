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
	if f.Replaced == nil {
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
// tick would repeat its work, so the advice is to close the tick's entry, or else only a warning.
func closeCompletedTick(f *Facts, s story) []Step {
	if !s.leadsWithTick() || !completedOnlyInHistory(f) || closure(f) != nil {
		return nil
	}
	for _, e := range f.shown.All() {
		steps := entrySteps(f, e)
		if e.Ran && len(steps) > 0 {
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
	alive := f.State.Held() && !f.holderDied()
	if !completed || alive || f.State.Chain != nil {
		return false
	}
	return f.Tick.After(f.State.Tick) && health.LastRun(f.State).Tick.Equal(f.Tick)
}

// followList returns the remedy that the list of unfinished work has for the tick. If the finding suggests a
// run, the remedy for that run's tick replaces it, so that the diagnosis has only one command for that work.
func followList(f *Facts, s story) []Step {
	suggested := s.lead.next.Command
	tick := f.Tick
	suggestionOutdated := s.leadsWithTick() && f.superseded()
	switch {
	case s.lead.irreplaceable, s.tick.reason == NotDue, f.Lost != "":
		return nil
	case suggested.effect == runs:
		tick = suggested.tick
	case suggested.exists() && !suggestionOutdated:
		return nil // another step must come first
	}
	for _, e := range f.shown.All() {
		if !e.Includes(tick) || !hasRemedy(f, e) {
			continue
		}
		// The suggestion is the same command, and its text knows the cause.
		if suggested.effect == runs && e.Remedy.Action == health.RunTick {
			return nil
		}
		return remedySteps(f, s, e)
	}
	return nil
}

// solveLeadingProblem applies if a problem of the job matters more than the tick.
func solveLeadingProblem(_ *Facts, s story) []Step {
	if s.leadsWithTick() {
		return nil
	}
	return []Step{s.lead.next}
}

// awaitCoveringRun applies if a later tick is running, and its interval includes this tick.
func awaitCoveringRun(f *Facts, s story) []Step {
	run := f.State.Run
	alive := f.State.Held() && !f.holderDied() && run != nil
	needsRun := s.tick.next.Command.effect == runs && !s.tick.irreplaceable
	if !alive || !needsRun || !f.CatchesUp() {
		return nil
	}
	newer := run.Tick.After(f.State.Tick) && run.Tick.After(f.Tick)
	withinCatchUp := f.Tick.After(f.NextSince)
	if !newer || f.superseded() || !withinCatchUp {
		return nil
	}
	text := fmt.Sprintf("The run in progress, for tick %s, covers this interval. Wait for that run, or watch it:", f.words.Tick(run.Tick))
	return []Step{f.watch().introduce(text)}
}

// rerunPassedTick suggests a forced rerun if a later tick has completed without doing this tick's work. The
// text says how certain that is.
func rerunPassedTick(f *Facts, s story) []Step {
	if !passed(f, s) || settled(f, s) {
		return nil
	}
	text := "No recorded run covered this tick. If it is still needed, run it:"
	cover := coverageOf(f)
	switch {
	case !f.CatchesUp():
		text = "A later tick has completed. If this tick is still needed, run it:"
	case cover.gap != nil:
		text = uncovered(f, cover.gap)
	case !cover.nextStart.IsZero():
		text = fmt.Sprintf("No recorded run covered this tick: the next recorded interval starts at %s. If the tick is still needed, run it:", f.words.Tick(cover.nextStart))
	}
	return cautiously(f, s, f.forceTick().introduce(text))
}

// followSuggestion applies if the tick's finding suggests a command.
func followSuggestion(f *Facts, s story) []Step {
	if !s.tick.next.Command.exists() || settled(f, s) {
		return nil
	}
	return cautiously(f, s, s.tick.next)
}

// freeDeadHolder applies if the tick needs nothing, but another run crashed and still holds the lock.
func freeDeadHolder(f *Facts, s story) []Step {
	if !f.awaitsTakeover() || completedOnlyInHistory(f) || f.Health.Closed != nil {
		return nil
	}
	dead := f.forRun(f.State.Run)
	takeover := awaitTakeover(dead)
	text := fmt.Sprintf("%s However, the run of %s %s and still holds the lock. %s", tickVerdict(f, s), dead.name(), hasDied(f), takeover.Text)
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

// passed reports whether a later tick has completed, although no run of this tick has. It is false for a tick
// that may never have been due, and for work that only the finding's own suggestion does.
func passed(f *Facts, s story) bool {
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

// settled reports whether an operator has closed the tick, or a later run has done its work.
func settled(f *Facts, s story) bool {
	covered := passed(f, s) && coveredBy(f) != ""
	return closure(f) != nil || covered
}

// closure returns the record of an operator who closed the tick, or nil. It is also nil if the list still has
// an entry for the tick, because that evidence is newer than the closure.
func closure(f *Facts) *health.Closure {
	c, found := f.Health.Closures.Of(f.Tick)
	if !found || len(f.all.Of(f.Tick).Entries) > 0 {
		return nil
	}
	return &c
}

// tickVerdict returns the advice for a tick that needs no command.
func tickVerdict(f *Facts, s story) string {
	nothing := "Nothing to do for that tick"
	if nothingToDo(f) {
		nothing = "Nothing to do"
	}
	c := closure(f)
	switch {
	case f.rerunUnfinished() && f.State.Rerun.Tick.Equal(f.Tick):
		return "Its forced rerun has not finished."
	case c != nil:
		return fmt.Sprintf("%s: %s closed it at %s (%s).", nothing, c.By, f.words.Time(c.At), c.Reason)
	case settled(f, s):
		return fmt.Sprintf("%s: %s covered this tick.", nothing, coveredBy(f))
	case s.tick.next.Text != "":
		return s.tick.next.Text
	case len(f.all.Of(f.Tick).Entries) > 0:
		return "Some of its work is unfinished, as the notes say."
	}
	return nothing + "."
}

// nothingToDo reports whether the whole job needs no action. It also considers the evidence that only
// this command reads.
func nothingToDo(f *Facts) bool {
	failed := f.FailedRequest != nil || f.awaitsTakeover() || lastFailure(f, Completed) != ""
	failureOpen := failed && f.Health.Closed == nil
	if f.Disabled || failureOpen || f.rerunUnfinished() {
		return false
	}
	return f.all.Empty() && !f.Health.NeedsAttention()
}

// cautiously returns the step, with a warning if it runs an adopted function's unrecorded tick. The function
// may have run that tick without the lock, so the operator must check the log first. A step that closes the
// tick then follows, if the list has one.
func cautiously(f *Facts, s story, step Step) []Step {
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
