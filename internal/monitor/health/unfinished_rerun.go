package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/runner/control"
)

// redoEntries returns an entry for each tick of [control.State.Redo], unless the tick is running, closed or part of
// another entry. The entries do not affect the job's health, because their operator has seen the failure.
func (r Report) redoEntries(others []Entry) (entries []Entry) {
	for _, redo := range r.Lock.Redo {
		e := Entry{Kind: KindFailedRerun, First: redo.Tick, Last: redo.Tick, Count: 1, At: redo.At, Level: Healthy, Remedy: forceTick(redo.Tick, FixCause)}
		running := Holder(r.Lock, r.at) == phase.Live && LastRun(r.Lock).Tick.Equal(redo.Tick)
		listed := slices.ContainsFunc(others, func(other Entry) bool { return other.Includes(redo.Tick) })
		if !running && !listed && !r.Closures.hide(e) {
			entries = append(entries, e)
		}
	}
	return entries
}

// RerunsOnly reports whether the entry includes the tick, and its remedy reruns only that tick. The remedy's
// time may differ from the tick by less than a minute.
func (e Entry) RerunsOnly(tick time.Time) bool {
	rerunsOneTick := e.Remedy.Action == ForceTick || e.Remedy.Action == RetrySkipped
	targetsTick := sametick.Near(e.Remedy.Last, tick)
	return rerunsOneTick && e.Includes(tick) && targetsTick
}

// Replacing returns the entry whose remedy a report prints instead of the command for a rerun that has
// [OnlyStarted]. Both commands together would run the rerun's tick twice.
func (l List) Replacing(r *control.Rerun) (_ Entry, found bool) {
	if !OnlyStarted(r) {
		return Entry{}, false
	}

	for _, e := range l.Entries {
		// The rerun's own command keeps --resend, but lacks the cautions that a missed tick needs.
		prefersRerun := e.RerunsOnly(r.Tick) && e.Kind != KindMissed
		if !prefersRerun && e.doesWorkOf(Entry{First: r.Tick, Last: r.Tick}) {
			return e, true
		}
	}
	return Entry{}, false
}
