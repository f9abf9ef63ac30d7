package why

import (
	"fmt"
	"slices"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
)

// This file explains a job that has no start, and the ticks from before its start.

// explainsWait reports whether the job waits for its start, and nothing else matters more.
func (f *Facts) explainsWait() bool {
	canRun := f.Lost == "" && f.Problem == ""
	return f.Health.WaitsForStart && canRun && (f.Latest || f.afterCompletedTick())
}

// explainWait describes a job that waits for its start. It offers no run, because any run would wait too.
func explainWait(f *Facts) Diagnosis {
	found := &finding{reason: NoStart, text: health.Start{Job: f.Job}.Summary()}
	s := summary{tick: found, main: found}
	steps := slices.Concat(startSteps(f), triggerSteps(f, s))
	return Diagnosis{
		Job:          f.Spec.Name,
		Tick:         f.Tick,
		Reason:       found.reason,
		Text:         found.text,
		Next:         steps[0].Text,
		Command:      steps[0].Command,
		Also:         steps[1:],
		Notes:        slices.Concat(blockerNotes(f, s), pagingNotes(f)),
		OverdueCause: f.Health.Cause,
	}
}

// startSteps returns the commands that give the job a start. It is never empty.
func startSteps(f *Facts) []Step {
	if f.Start == nil {
		return []Step{f.command("why").introduce("The right start depends on records that could not be read. Fix the read error below, and retry:")}
	}
	return f.stepsOf(f.Start.Steps())
}

func (f *Facts) stepsOf(steps []health.Step) (converted []Step) {
	for _, step := range steps {
		converted = append(converted, Command{line: f.FormatCommand(step.Args...)}.introduce(step.Text))
	}
	return converted
}

// copyProgress advises a start instead of a run, if another job may have done the tick's work: the job's progress was
// moved, or its likely predecessor has reached the tick. Otherwise it returns nil.
func copyProgress(f *Facts, _ summary) []Step {
	if !f.mayBeRenamed() || f.Health.Failure != "" {
		return nil
	}

	if f.Start != nil && f.State.Moved == nil {
		oldJobLacksTick := sametick.Follows(f.Tick, f.Start.Predecessor.Tick)
		if oldJobLacksTick && !f.Tick.After(f.Now) {
			return nil
		}
	}

	return renameSteps(f)
}

// renameSteps returns the commands that give a start to a job that may have been renamed, although no run has needed one.
func renameSteps(f *Facts) []Step {
	if !f.mayBeRenamed() || f.Lost != "" || f.State.Held() {
		return nil
	}

	steps := startSteps(f)
	steps[0].Text = "The job has no start, and needs one if its handler reads its interval. " + steps[0].Text
	return steps
}

// beforeStart diagnoses a tick at or before a stated start, unless a run has processed that tick since. It returns nil
// for any other tick.
func beforeStart(f *Facts) *finding {
	stated := f.State.Stated
	if f.Tick.IsZero() || stated.IsZero() || f.Tick.After(stated) || f.RerunsTick() {
		return nil
	}

	processed := func(run history.Run) bool { return run.Ended() && (run.Forced || run.Marked) }
	if slices.ContainsFunc(f.Runs, processed) {
		return nil
	}
	text := fmt.Sprintf("%s needs no run, because an operator has set the job's start to %s.", f.jobAndTick(), f.words.Tick(stated))
	return &finding{reason: BeforeStart, text: text}
}

// waitedForStart diagnoses a tick whose run lacked a start, once the job no longer waits. It returns nil for any other tick.
func waitedForStart(f *Facts) *finding {
	if !health.Waited(recordOf(f.mostRelevantRun())) {
		return nil
	}

	found := &finding{reason: NoStart, text: f.jobAndTick() + " waited for the job's start."}
	switch {
	case f.superseded():
	case f.CatchesUp():
		found.next = catchUpStep(f)
	default:
		found.next.Text = "The job's next interval includes this tick."
	}
	if f.State.HasStart() && !f.superseded() {
		found.text += " The job now has a start."
	}
	return found
}

// lostPause returns the main finding for a job that runs although its likely predecessor was paused, and otherwise nil.
func lostPause(f *Facts, tick *finding) *finding {
	steps := lostPauseSteps(f)
	if len(steps) == 0 {
		return nil
	}
	return &finding{reason: tick.reason, text: f.Spec.Name + ": " + f.Health.LostPause() + ".", next: steps[0]}
}

func lostPauseSteps(f *Facts) []Step {
	if !f.Latest || f.Health.Level() != health.Unpaused {
		return nil
	}
	return f.stepsOf(f.Health.LostPauseSteps())
}
