package why

import (
	"slices"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/health"
)

// rerunNotes describes the job's unfinished forced rerun, or returns nil if there is none.
func rerunNotes(f *Facts) []string {
	text, resumeFlags := f.words.Rerun(f.State, f.Now)
	if text == "" {
		return nil
	}

	notes := []string{"The " + text + "."}
	running := resumeFlags == nil
	if running || itemloop.IsRetry(f.State.Rerun.ID) { // a retry of skipped items has only one tick
		return notes
	}
	// The lock item does not record where a backfill ends.
	return append(notes, "If this tick was part of a backfill, its later ticks have not been rerun.")
}

// rerunSteps returns the step that continues an unfinished forced rerun and, if the rerun has no position, the step
// that dismisses it. It omits a step if the list of unfinished work has one with the same effect.
func rerunSteps(f *Facts) (steps []Step) {
	resume := resumeRerun(f)
	if !resume.exists() {
		return nil
	}

	rerun := f.State.Rerun
	entry, replaced := replacingEntry(f)
	if !replaced && f.Lost == "" {
		steps = append(steps, resume.introduce("Only an operator continues a forced rerun. To resume it:"))
	}

	closesWithEntry := replaced && len(closingSteps(f, entry)) > 0
	if health.OnlyStarted(rerun) && !closesWithEntry {
		const text = "The forced rerun has no checkpoint, but may have cleared its tick's output. If that tick needs no more work, close it instead:"
		steps = append(steps, closeCommand(f, health.Entry{First: rerun.Tick, Last: rerun.Tick}).introduce(text))
	}
	return steps
}

// replacingEntry returns the entry whose remedy runs the tick of a forced rerun that has stopped without a position.
func replacingEntry(f *Facts) (_ health.Entry, found bool) {
	if !resumeRerun(f).exists() {
		return health.Entry{}, false
	}

	work := health.List{Entries: slices.Concat(f.allWork.Entries, f.Health.UnprovenTicks())}
	return work.Replacing(f.State.Rerun)
}

// resumeRerun returns the command that continues an unfinished forced rerun. It is zero if there is no such
// rerun, if the rerun is running, or if the job has no known function.
func resumeRerun(f *Facts) Command {
	_, resumeFlags := f.words.Rerun(f.State, f.Now)
	if resumeFlags == nil || !f.hasFunction() {
		return Command{}
	}
	return f.run(f.State.Rerun.Tick, resumeFlags...)
}
