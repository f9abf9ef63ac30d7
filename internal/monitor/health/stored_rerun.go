package health

import (
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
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
