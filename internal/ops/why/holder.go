package why

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// maxWait is the longest wait for a takeover that a diagnosis recommends. If a crashed run's lease
// is longer, the diagnosis suggests releasing the lock manually.
const maxWait = 2 * time.Minute

// holding diagnoses a tick whose run still holds the lock. If there is no tick to explain, it
// describes whichever run holds the lock.
func holding(f *Facts) *Diagnosis {
	s := f.State
	if !s.Held() || !f.Tick.IsZero() && (s.Run == nil || !s.Run.Tick.Equal(f.Tick)) {
		return nil
	}
	holder, heartbeat := f.words.Holder(s), show.Ago(f.Now, s.Renewed)
	switch {
	case f.holderDied():
		text := fmt.Sprintf("The run of %s %s: the lock is held by %s, last heartbeat %s.", f.name(), f.hasDied(), holder, heartbeat)
		return f.awaitTakeover(DeadHolder, text)
	case health.Holder(s, f.Now) == phase.Unknown:
		return &Diagnosis{
			Reason: Running, Text: fmt.Sprintf("%s may be running: the lock is held by %s, which records no heartbeat time.", f.name(), holder),
			Next: "Check whether the holder renews the lease:", Command: f.command("watch"),
		}
	case f.Now.Sub(s.Renewed) > maxWait:
		// The lease is so long that a crashed holder would not have missed a heartbeat yet.
		return &Diagnosis{
			Reason: Running, Text: fmt.Sprintf("%s may be running: the lock is held by %s with a lease of %s, last heartbeat %s.", f.name(), holder, show.Span(s.Lease), heartbeat),
			Next: "If you know that the holder is dead, release the lock:", Command: f.command("release", "--force", "--reason", "..."),
		}
	default:
		return &Diagnosis{
			Reason: Running, Text: fmt.Sprintf("%s is still running: the lock is held by %s, last heartbeat %s.", f.name(), holder, heartbeat),
			Next: "Wait for it, or watch it:", Command: f.command("watch"),
		}
	}
}

// hasDied returns "has died" if the holder's crash is confirmed, and "seems to have died"
// otherwise.
func (f *Facts) hasDied() string {
	if f.Dead {
		return "has died"
	}
	return "seems to have died"
}

// holderDied reports whether the run that holds the lock has died, or seems to.
func (f *Facts) holderDied() bool {
	return f.State.Held() && (f.Dead || health.Holder(f.State, f.Now) == phase.Dead)
}

// canTakeOver reports whether a new run can take over from a crashed holder within maxWait. A
// takeover waits for one full lease, so the lease must also fit in the function's timeout.
func (f *Facts) canTakeOver() bool {
	spec, lease := f.Spec.WithDefaults(), f.State.Lease
	return lease <= maxWait && (spec.Timeout <= 0 || lease+spec.ContendMargin+spec.Reserve <= spec.Timeout)
}

// awaitTakeover explains how to recover a dead holder's lock.
func (f *Facts) awaitTakeover(reason Reason, text string) *Diagnosis {
	lease := f.State.Lease
	if !f.canTakeOver() {
		next := fmt.Sprintf("A takeover must wait for a full lease (%s). If you are sure that the holder is dead, release the lock:", show.Span(lease))
		flags := []string{"--reason", "..."}
		// Without --force, `solotick release` fails if the last heartbeat is recent.
		if health.Holder(f.State, f.Now) != phase.Dead {
			flags = append(flags, "--force")
		}
		return &Diagnosis{Reason: reason, Text: text, Next: next, Command: f.command("release", flags...)}
	}
	next := fmt.Sprintf("The next run takes over after waiting for one lease (%s)", show.Span(lease))
	if !f.NextTick.IsZero() {
		next += "; the next tick is due at " + f.words.Tick(f.NextTick)
	}
	return &Diagnosis{Reason: reason, Text: text, Next: next + ". To run it now:", Command: f.repeatRun()}
}

// queued diagnoses a tick that is queued in the lock item, waiting for another run to finish.
func queued(f *Facts) *Diagnosis {
	s := f.State
	if s.Pending.IsZero() || !s.Pending.After(s.Tick) || !s.Pending.Equal(f.Tick) || !s.Held() && s.CursorTick.Equal(f.Tick) {
		return nil
	}
	if !s.Held() {
		return &Diagnosis{
			Reason: Queued, Text: fmt.Sprintf("%s is still queued, but the run that it waited for has ended.", f.name()),
			Next: "The next run will cover this interval. To run it now:", Command: f.rerun(false),
		}
	}
	text := fmt.Sprintf("%s is queued until the current run ends: the lock is held by %s", f.name(), f.words.Holder(s))
	if f.holderDied() {
		return f.awaitTakeover(Queued, text+", last heartbeat "+show.Ago(f.Now, s.Renewed)+".")
	}
	return &Diagnosis{Reason: Queued, Text: text + ".", Next: "Wait for it, or watch it:", Command: f.command("watch")}
}

// broken diagnoses a job that cannot run because its item in the lock table is not a valid lock.
func broken(f *Facts) *Diagnosis {
	if f.Broken == nil {
		return nil
	}
	return &Diagnosis{
		Reason: Blocked, Text: fmt.Sprintf("%s cannot run because its lock item is invalid: %s.", f.name(), f.Broken.Why),
		Next: "The repair steps are at https://github.com/solotick/solotick/blob/main/docs/operations.md#repair-a-lock. First inspect the item:", Command: Command{line: f.Broken.ShowCommand},
	}
}

// paused diagnoses a tick that was due while the job was paused, even if no skipped run was
// recorded.
func paused(f *Facts) *Diagnosis {
	s := f.State
	if !s.Rests || s.Paused != nil && !f.Tick.IsZero() && s.Paused.At.After(f.Tick) {
		return nil
	}
	because := "its pause record is invalid"
	if s.Paused != nil {
		because = "the job is paused " + f.words.Pause(*s.Paused)
	}
	a := &Diagnosis{Reason: Paused, Text: fmt.Sprintf("%s cannot run because %s.", f.name(), because)}
	a.Next, a.Command = f.endOfPause()
	return a
}

// endOfPause explains how to end the current pause.
func (f *Facts) endOfPause() (next string, command Command) {
	if f.State.Paused == nil {
		return "Pause the job again to overwrite the invalid pause record, then resume the job:", f.command("pause", "--reason", "...")
	}
	covers := NextCovers(f.State, f.NextSince, f.Zone)
	if !f.CatchesUp() {
		covers = "missed ticks will not run automatically"
	}
	next = fmt.Sprintf("Resume the job when you are ready; %s:", covers)
	if p := f.State.Paused; !p.Until.IsZero() {
		left := show.Between(f.Now, p.Until.Add(time.Minute/2), time.Minute) // to the nearest minute
		next = fmt.Sprintf("The pause expires in %s, and %s. To resume now:", left, covers)
	}
	return next, f.command("resume")
}

// NextCovers describes the work that the job will do when its pause ends, such as "the next tick
// will cover the missed intervals". The since argument has the same meaning as [Facts.NextSince].
func NextCovers(s control.State, since time.Time, zone *time.Location) string {
	if s.Chain != nil {
		return "its unfinished tick will continue"
	}
	if since.IsZero() || s.Tick.IsZero() {
		return "the next tick will cover the missed intervals"
	}
	return "the next tick will cover only the time since " + show.In(zone).Time(since)
}
