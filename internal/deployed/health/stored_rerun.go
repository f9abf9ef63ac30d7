package health

import (
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// OnlyStarted reports whether r is an unfinished rerun that has no position to resume from. Its handler may have
// cleared the tick's output. The rerun may be nil.
func OnlyStarted(r *control.Rerun) bool { return r != nil && !r.Done && !Resumable(r) }

// Resumable reports whether r is an unfinished rerun that has a position. The rerun may be nil.
func Resumable(r *control.Rerun) bool { return r != nil && !r.Done && (r.Cursor != "" || r.Final) }

// LastRerunIncomplete reports whether the job's latest run belongs to a completed tick, but has not itself completed.
func LastRerunIncomplete(lock control.State) bool {
	last := LastRun(lock)
	tickCompleted := !last.Tick.IsZero() && !last.Tick.After(lock.Tick)
	return tickCompleted && last.Outcome != string(singleton.Completed)
}

// RerunsOnly reports whether the entry includes the tick, and its remedy reruns only that tick. The remedy's
// time may differ from the tick by less than a minute.
func (e Entry) RerunsOnly(tick time.Time) bool {
	rerunsOneTick := e.Remedy.Action == ForceTick || e.Remedy.Action == RetrySkipped
	targetsTick := e.Remedy.Last.Sub(tick).Abs() < time.Minute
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
