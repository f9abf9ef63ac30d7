package why

import (
	"fmt"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// clearTheWay puts in front of a command that runs the job what has to be done before, or the
// run would be refused. It returns the steps that follow the first.
func (f *Facts) clearTheWay(a *Answer) (then []Step) {
	if !a.Command.runs {
		return nil
	}
	if f.holderCovers() {
		a.Next = fmt.Sprintf("The run of %s, which is at work now, covers it. Wait for that, or watch it:", f.words.Tick(f.State.Run.Tick))
		a.Command = f.typed("watch")
		return nil
	}
	var steps []Step
	if f.State.Rests {
		next, command := f.endOfPause()
		steps = append(steps, Step{"No run begins while the job is paused. " + next, command})
	}
	steps = append(steps, f.freeTheLock()...)
	if len(steps) == 0 {
		return nil
	}
	steps = append(steps, Step{"Then: " + a.Next, a.Command})
	a.Next, a.Command = steps[0].Text, steps[0].Command
	return steps[1:]
}

// holderCovers reports whether the run at work is one of a later tick, whose interval has the
// one in question.
func (f *Facts) holderCovers() bool {
	s := f.State
	return s.Held() && !f.holderDied() && s.Run != nil && s.Run.Tick.After(s.Tick) && !f.superseded() &&
		!f.Tick.IsZero() && s.Run.Tick.After(f.Tick) && f.Tick.After(f.NextSince)
}

// freeTheLock says how a lock gets free that another run cannot wait for.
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
			{"Another run is at work, and until it ends no other begins. Wait for it, or watch it:", f.typed("watch")},
			{"To stop it:", f.typed("stop")},
		}
	}
}
