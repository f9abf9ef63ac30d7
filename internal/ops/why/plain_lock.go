package why

import (
	"fmt"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// explainPlainLock describes the current state of a [health.PlainLock], which has no tick to explain.
func explainPlainLock(f *Facts) Diagnosis {
	reason, state, next := plainHolder(f)
	d := Diagnosis{
		Job:     f.Spec.Name,
		Reason:  reason,
		Text:    fmt.Sprintf("%s is a plain lock, which no job has used. %s", f.Spec.Name, state),
		Next:    next.Text,
		Command: next.Command,
		Failure: f.Health.Failure,
	}

	if !f.Latest {
		d.Notes = append(d.Notes, "This is the current state, because a plain lock does not record its earlier holders.")
	}
	if release := f.State.Prev; release != nil {
		d.Notes = append(d.Notes, fmt.Sprintf("An operator last released the lock at %s (%s).", f.words.Time(release.Ended), release.Err))
	}
	if f.State.PauseInEffect {
		d.Also = append(d.Also, f.command("resume").introduce("The lock has a pause, which only jobs obey. To remove the pause:"))
	}
	return d
}

// plainHolder describes the holder of a plain lock, and suggests the next step.
func plainHolder(f *Facts) (reason Reason, state string, next Step) {
	lock := f.State
	holder := f.words.Holder(lock)
	heartbeat := show.Ago(f.Now, lock.Renewed)
	watch := f.watch().introduce("To see when the holder changes:")

	switch health.Holder(lock, f.Now) {
	case phase.Free:
		return Unknown, "The lock is free.", Step{Text: "If it should be held, check the program that acquires it."}
	case phase.Dead:
		takeover := fmt.Sprintf("A process that waits for the lock takes over after one lease (%s). If you are sure that the holder is dead, you can release the lock now:", show.Span(lock.Lease))
		return DeadHolder, fmt.Sprintf("It is held by %s, which seems to have died: last heartbeat %s.", holder, heartbeat), f.commandWithReason("release").introduce(takeover)
	case phase.Unknown:
		return Running, fmt.Sprintf("It is held by %s, whose last heartbeat is unknown.", holder), watch
	default:
		return Running, fmt.Sprintf("It is held by %s, last heartbeat %s.", holder, heartbeat), watch
	}
}
