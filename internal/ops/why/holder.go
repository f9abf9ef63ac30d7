package why

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// patience is how long an operator likes to wait for a lease.
const patience = 2 * time.Minute

// holding: the lock is held for this very tick, or there is no tick in question.
func holding(f *Facts) *Answer {
	s := f.State
	if !s.Held() || !f.Tick.IsZero() && (s.Run == nil || !s.Run.Tick.Equal(f.Tick)) {
		return nil
	}
	holder, heard := f.words.Holder(s), show.Ago(f.Now, s.Renewed)
	switch health := show.HealthOf(s, f.Now); {
	case f.holderDied():
		text := fmt.Sprintf("The run of %s %s at work: the lock is held by %s, last heard of %s.", f.name(), f.hasDied(), holder, heard)
		return f.awaitTakeover(DeadHolder, text)
	case health == show.Unknown:
		return &Answer{
			Reason: Running, Text: fmt.Sprintf("%s seems to run: the lock is held by %s, which does not say when it last renewed it.", f.name(), holder),
			Next: "See whether it renews:", Command: f.typed("watch"),
		}
	case f.Now.Sub(s.Renewed) > patience: // it need not have renewed since, and may have died
		return &Answer{
			Reason: Running, Text: fmt.Sprintf("%s seems to run: the lock is held by %s, which renewed its lease of %s %s.", f.name(), holder, show.Span(s.Lease), heard),
			Next: "If you know that it has died since, free the lock:", Command: f.typed("release", "--force", "--reason", "..."),
		}
	default:
		return &Answer{
			Reason: Running, Text: fmt.Sprintf("%s is still running: the lock is held by %s, renewed %s.", f.name(), holder, heard),
			Next: "Wait for it, or watch it:", Command: f.typed("watch"),
		}
	}
}

// hasDied says how certain it is that the run that holds the lock has died.
func (f *Facts) hasDied() string {
	if f.Dead {
		return "has died"
	}
	return "seems to have died"
}

// holderDied reports whether the run that holds the lock has died, or seems to.
func (f *Facts) holderDied() bool {
	return f.State.Held() && (f.Dead || show.HealthOf(f.State, f.Now).SeemsDead())
}

// canTakeOver reports whether a run can take a dead holder's lock soon. It has to watch it for
// the whole lease that it had, which may be more than the run's own time.
func (f *Facts) canTakeOver() bool {
	spec, lease := f.Spec.WithDefaults(), f.State.Lease
	return lease <= patience && (spec.Timeout <= 0 || lease+spec.ContendMargin+spec.Reserve <= spec.Timeout)
}

// awaitTakeover says how a dead holder's lock gets free.
func (f *Facts) awaitTakeover(reason Reason, text string) *Answer {
	lease := f.State.Lease
	if !f.canTakeOver() {
		next := fmt.Sprintf("Taking over needs a lease of silence (%s). If you are sure that it is dead, free the lock:", show.Span(lease))
		flags := []string{"--reason", "..."}
		if !show.HealthOf(f.State, f.Now).SeemsDead() { // release goes by its last sign of life
			flags = append(flags, "--force")
		}
		return &Answer{Reason: reason, Text: text, Next: next, Command: f.typed("release", flags...)}
	}
	next := fmt.Sprintf("The next run takes over, after a lease of silence (%s)", show.Span(lease))
	if !f.NextTick.IsZero() {
		next += "; the next tick is due at " + f.words.Tick(f.NextTick)
	}
	again := !f.Tick.IsZero() && !f.State.Tick.Before(f.Tick) // it is done, and was run again
	return &Answer{Reason: reason, Text: text, Next: next + ". To run it now:", Command: f.rerun(again)}
}

// queued: the tick waits on the lock's item.
func queued(f *Facts) *Answer {
	s := f.State
	if s.Pending.IsZero() || !s.Pending.After(s.Tick) || !s.Pending.Equal(f.Tick) {
		return nil
	}
	if !s.Held() {
		return &Answer{
			Reason: Queued, Text: fmt.Sprintf("%s waits on the lock's item, and the run that it waited for has gone without it.", f.name()),
			Next: "The next run takes it along. To run it now:", Command: f.rerun(false),
		}
	}
	text := fmt.Sprintf("%s waits on the lock's item until the run before it is done: the lock is held by %s", f.name(), f.words.Holder(s))
	if f.holderDied() {
		return f.awaitTakeover(Queued, text+", last heard of "+show.Ago(f.Now, s.Renewed)+".")
	}
	return &Answer{Reason: Queued, Text: text + ".", Next: "Wait for it, or watch it:", Command: f.typed("watch")}
}

// broken: no run gets past what lies at the lock's key.
func broken(f *Facts) *Answer {
	if f.Broken == nil {
		return nil
	}
	return &Answer{
		Reason: Blocked, Text: fmt.Sprintf("%s cannot run: the item at the key of its lock is not a lock: %s.", f.name(), f.Broken.Why),
		Next: `See what it is; "Mend a lock" in docs/operations.md goes on:`, Command: Command{line: f.Broken.Show},
	}
}

// paused: no run says so, but none could begin.
func paused(f *Facts) *Answer {
	s := f.State
	if !s.Rests || s.Paused != nil && !f.Tick.IsZero() && s.Paused.At.After(f.Tick) {
		return nil
	}
	because := "its pause cannot be read"
	if s.Paused != nil {
		because = "the job is paused " + f.words.Pause(*s.Paused)
	}
	a := &Answer{Reason: Paused, Text: fmt.Sprintf("%s does not run because %s.", f.name(), because)}
	a.Next, a.Command = f.endOfPause()
	return a
}

// endOfPause says how the pause that is there ends.
func (f *Facts) endOfPause() (next string, command Command) {
	if f.State.Paused == nil {
		return "Pause it anew, which puts a whole one there, and resume it:", f.typed("pause", "--reason", "...")
	}
	covers := NextCovers(f.State, f.NextSince, f.Zone)
	next = fmt.Sprintf("Once that is over, resume it; %s:", covers)
	if p := f.State.Paused; !p.Until.IsZero() {
		left := show.Between(f.Now, p.Until.Add(time.Minute/2), time.Minute) // to the nearest minute
		next = fmt.Sprintf("It ends by itself in %s, and %s. To end it now:", left, covers)
	}
	return next, f.typed("resume")
}

// NextCovers says what the first run after a pause is for; since is as in Facts.
func NextCovers(s control.State, since time.Time, zone *time.Location) string {
	if since.IsZero() || s.Tick.IsZero() {
		return "the next tick covers what was due"
	}
	return "the next tick covers only what was due since " + show.In(zone).Time(since)
}
