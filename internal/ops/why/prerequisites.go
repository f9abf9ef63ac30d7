package why

import (
	"fmt"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// addPrerequisites inserts the steps that must precede a command that runs the job, such as
// ending a pause. The first step goes into the answer, and the others are returned.
func (f *Facts) addPrerequisites(a *Answer) (then []Step) {
	if !a.Command.runs {
		return nil
	}
	if f.holderCovers() {
		a.Next = fmt.Sprintf("The run in progress, for tick %s, covers it. Wait for that run, or watch it:", f.words.Tick(f.State.Run.Tick))
		a.Command = f.typed("watch")
		return nil
	}
	var steps []Step
	if f.State.Rests {
		next, command := f.endOfPause()
		steps = append(steps, Step{"No run starts while the job is paused. " + next, command})
	}
	steps = append(steps, f.freeTheLock()...)
	if len(steps) == 0 {
		return nil
	}
	steps = append(steps, Step{"Then: " + a.Next, a.Command})
	a.Next, a.Command = steps[0].Text, steps[0].Command
	return steps[1:]
}

// holderCovers reports whether a later tick is running and its interval includes this tick.
func (f *Facts) holderCovers() bool {
	s := f.State
	return !f.Adopted && s.Held() && !f.holderDied() && s.Run != nil && s.Run.Tick.After(s.Tick) && !f.superseded() &&
		!f.Tick.IsZero() && s.Run.Tick.After(f.Tick) && f.Tick.After(f.NextSince)
}

// freeTheLock returns the steps to free a lock that a new run would not wait for.
func (f *Facts) freeTheLock() []Step {
	if !f.State.Held() {
		return nil
	}
	if f.holderDied() {
		if f.canTakeOver() {
			return nil
		}
		takeover := f.awaitTakeover(DeadHolder, "")
		return []Step{{"The run that holds the lock " + f.hasDied() + ". " + takeover.Next, takeover.Command}}
	}
	switch f.Spec.WithDefaults().Policy {
	case job.Wait, job.Queue:
		return nil
	default:
		return []Step{
			{"Another run holds the lock. Wait for it, or watch it:", f.typed("watch")},
			{"To stop it:", f.typed("stop")},
		}
	}
}
