package health

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Onset returns the time and the tick of the newest evidence that the job is failing or overdue. An
// old failure keeps its time, so a later time means a new failure. Each is zero if it is unknown.
func (r Report) Onset(now time.Time) (at, tick time.Time) {
	lock := r.Lock
	if lock.Chain == nil {
		if r.Failure != "" {
			run := r.failingRun()
			at = run.Started
			tick = run.Tick
		}
		return later(at, r.Overdue), later(tick, r.Overdue)
	}
	// A long job has an unfinished tick, which is the tick of all evidence.
	if worst := Worst(lock, now); worst.Failing { // an attempt that crashes during init changes only the time of the next one
		at = later(LastRun(worst.State).Started, worst.next)
	}
	if !r.Overdue.IsZero() {
		at = later(at, lock.OverdueAt())
	}
	if at.After(now) {
		at = now
	}
	return at, lock.Chain.Tick
}

// failingRun returns the newest run that has ended or crashed. It is zero if there is none.
func (r Report) failingRun() control.Record {
	if s := r.Lock; s.Run != nil && Expired(s, r.at) {
		return *s.Run
	}
	return *cmp.Or(r.Lock.Prev, &control.Record{})
}

// Interventions returns when an operator last resumed the job, and when one last skipped work or
// changed the cursor. Each is zero if it is unknown.
func (r Report) Interventions() (resumed, edited time.Time) {
	return pauseEnd(r.watched), r.watched.Edited
}
