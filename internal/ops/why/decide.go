package why

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// A rule returns the answer that the facts give to it, or nil if it does not apply.
type rule func(f *Facts) *Answer

// Decide returns the reason that the facts show.
func Decide(f Facts) Answer {
	if f.Zone == nil {
		f.Zone = time.UTC
	}
	f.words = show.In(f.Zone)
	// The first that applies: what is certain before what is likely.
	for _, r := range []rule{broken, ahead, beforeAnyTick, completed, holding, queued, deadLetter, ended, paused, lastRun, notDue, disabled, justDue, unread, covered, noTrace, neverRun} {
		if a := r(&f); a != nil {
			a.Job, a.Tick = f.Spec.Name, f.Tick
			f.considerLaterRuns(a)
			f.considerDeadHolder(a)
			then := f.clearTheWay(a)
			a.Notes, a.Also = f.notes(a.Reason), slices.Concat(then, f.furtherSteps(a.Reason))
			return *a
		}
	}
	panic("why: neverRun always applies")
}

// considerLaterRuns corrects what is to be done about a tick that was not run: a later run
// may have covered it, or have left it out for good.
func (f *Facts) considerLaterRuns(a *Answer) {
	if !f.superseded() || a.Reason.Ran() && a.Reason != Covered || a.Reason == NotDue {
		return
	}
	by, gap, first := f.coverage()
	if by != "" {
		a.Next, a.Command = fmt.Sprintf("%s: %s covered it.", f.nothingToDo(), by), Command{}
		return
	}
	reason, next := Unknown, "No known run covered it. If it is still needed, run it:"
	switch {
	case gap != nil:
		reason, next = Gap, fmt.Sprintf("No run covered the time from %s to %s. Run it by hand:", f.words.Tick(gap.From), f.words.Tick(gap.To))
	case !first.IsZero():
		next = fmt.Sprintf("No known run covered it: the first one after it covers what was due since %s. If it is still needed, run it:", f.words.Tick(first))
	}
	a.Next, a.Command = next, f.rerun(true)
	if a.Reason == Covered {
		a.Reason = reason
	}
}

// nothingToDo says so of the tick in question, if there is something else to do for the job.
func (f *Facts) nothingToDo() string {
	if f.awaitsTakeover() {
		return "Nothing to do for that tick"
	}
	return "Nothing to do"
}

// awaitsTakeover reports whether no run works until one has taken over the lock of a holder that
// has died. None is to work while the job is paused.
func (f *Facts) awaitsTakeover() bool { return !f.State.Rests && f.holderDied() }

// considerDeadHolder adds what becomes of a lock whose holder has died at something else, where
// there would be nothing to do.
func (f *Facts) considerDeadHolder(a *Answer) {
	if a.Command != (Command{}) || !f.awaitsTakeover() {
		return
	}
	dead := *f
	dead.Tick = time.Time{}
	if f.State.Run != nil {
		dead.Tick = f.State.Run.Tick
	}
	takeover := dead.awaitTakeover(DeadHolder, "")
	a.Next = fmt.Sprintf("%s But the run of %s %s, and holds the lock. %s", a.Next, dead.name(), f.hasDied(), takeover.Next)
	a.Command = takeover.Command
}

// superseded reports whether a run of a later tick has completed.
func (f *Facts) superseded() bool { return !f.Tick.IsZero() && f.State.Tick.After(f.Tick) }

// coverage names the run whose interval has the tick, or returns the gap in which it lies.
// Without either, first is where the interval of the first known run after it begins.
func (f *Facts) coverage() (by string, gap *events.Gap, first time.Time) {
	for _, d := range f.Since {
		switch d := d.(type) {
		case events.RunEnded:
			tick := cmp.Or(d.RunsTick, d.Tick)
			if d.Outcome != "completed" || tick.Before(f.Tick) || d.Forced && d.Since.IsZero() { // that one does not say what it covered
				continue
			}
			if d.Since.Before(f.Tick) {
				return "the run of " + f.words.Tick(tick), nil, first
			}
			first = cmp.Or(first, d.Since)
		case events.Gap:
			if f.Tick.After(d.From) && !f.Tick.After(d.To) {
				gap = &d
			}
		}
	}
	// The history may have holes, but runs leave none that are shorter than CatchUp.
	limit := f.Spec.WithDefaults().CatchUp
	if gap == nil && (limit == 0 && first.IsZero() || f.Tick.After(f.State.Tick.Add(-limit))) {
		by = "a later run"
	}
	return by, gap, first
}

// notes are who ran the tick by hand, what else keeps the job from running, and what could not
// be read.
func (f *Facts) notes(told Reason) []string {
	var notes []string
	if by := f.ByHand; by != nil && told != Paused { // else it is about no run
		note := fmt.Sprintf("%s ran it by hand at %s", by.By, f.words.Time(by.At))
		if by.Why != "" {
			note += ": " + by.Why
		}
		notes = append(notes, note+".")
	}
	if last := f.lastFailure(told); last != "" {
		notes = append(notes, last)
	}
	s := f.State
	if s.Rests && told != Paused {
		if s.Paused != nil {
			notes = append(notes, "The job is paused now "+f.words.Pause(*s.Paused)+".")
		} else {
			notes = append(notes, "The job does not run now, for its pause cannot be read.")
		}
	}
	if s.Held() && told != Running && told != DeadHolder && told != Queued {
		note := "The lock is held now by " + f.words.Holder(s)
		switch health := show.HealthOf(s, f.Now); {
		case f.Dead:
			note += "; it has died, last heard of " + show.Ago(f.Now, s.Renewed)
		case f.holderDied():
			note += "; it seems dead, last heard of " + show.Ago(f.Now, s.Renewed)
		case health == show.Live:
			note += "; it is alive, renewed " + show.Ago(f.Now, s.Renewed)
		}
		notes = append(notes, note+".")
	}
	for _, fault := range s.Faults {
		notes = append(notes, "The lock's item is broken: "+fault+".")
	}
	for _, part := range f.Unread {
		notes = append(notes, "Not read: "+part)
	}
	return notes
}

// lastFailure is how the job's last run ended, if that is newer than the one in question and
// did not complete: who asks may have just seen it.
func (f *Facts) lastFailure(told Reason) string {
	r := f.State.Prev
	if r == nil || r.Outcome == string(singleton.Completed) || f.Tick.IsZero() || !r.Started.After(f.Tick) || r.Tick.Equal(f.Tick) && told != Completed {
		return ""
	}
	run := "The last run, without a tick,"
	if !r.Tick.IsZero() {
		run = "The last run, of " + f.words.Tick(r.Tick) + ","
	}
	if r.Ended.IsZero() {
		return fmt.Sprintf("%s began at %s and never said how it ended.", run, f.words.Time(r.Started))
	}
	became, _ := f.words.Outcome(singleton.Result{Outcome: singleton.Outcome(r.Outcome)})
	text := fmt.Sprintf("%s %s at %s", run, became, f.words.Time(r.Ended))
	if r.Err != "" {
		text += ": " + r.Err
	}
	return text + "."
}

// furtherSteps are for what keeps an alarm up, whatever became of the tick in question, and
// where else to look for one that left no trace.
func (f *Facts) furtherSteps(told Reason) []Step {
	var steps []Step
	if told == NoTrace && f.Schedule != "" {
		steps = append(steps, Step{"See whether its schedule is enabled:", Command{line: f.Schedule}})
	}
	for _, q := range f.Queues {
		count := strconv.Itoa(q.Ticks)
		if q.More {
			count = "more than " + count
		}
		text := fmt.Sprintf("Dead letters: %s, the newest of %s", count, f.words.Tick(q.Newest))
		if q.Error != "" && f.Letter == nil {
			text += ": " + q.Error
		}
		steps = append(steps, Step{text + ". Once you know why, empty the queue, or its alarm stays:", Command{line: q.Empty}})
	}
	return steps
}

// nextCovers says what becomes of a tick that no run has covered yet.
func (f *Facts) nextCovers() string {
	switch {
	case f.Tick.IsZero():
		return "To run it again:"
	case f.Tick.After(f.NextSince):
		return "The next tick covers it. To run it now:"
	}
	return "The next tick does not cover it. Run it:"
}

// name is the job with the due time in question.
func (f *Facts) name() string {
	if f.Tick.IsZero() {
		return f.Spec.Name
	}
	return f.Spec.Name + " of " + f.words.Tick(f.Tick)
}
