package health

import (
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
)

// PlainLock reports whether a lock has been acquired, but only outside a job, as with Acquire or RunAsLeader.
// Such a lock has no ticks or runs, and its holders ignore a pause.
//
// It is false for a job of a stack or installation, and for a new job that an operator has only paused or edited.
func PlainLock(j catalog.Job, lock control.State) bool {
	neverAcquired := lock.Version == ""
	if j.Origin != catalog.Table || neverAcquired {
		return false
	}

	// An operator's release leaves a record for any holder, but only a run's record has a start time.
	hasRun := !LastRun(lock).Started.IsZero()
	hasTick := !lock.Tick.IsZero() || !lock.CursorTick.IsZero() || !lock.LastQueued.IsZero()
	return !hasRun && !hasTick
}

// PlainLock reports whether the report describes a [PlainLock].
func (r Report) PlainLock() bool { return PlainLock(r.job, r.Lock) }

// asPlainLock evaluates only the holder. A pause stops no holder, so it must not hide a dead one.
func (r Report) asPlainLock() Report {
	r.Paused = false
	if LeaseExpired(r.Lock, r.at.Add(-heartbeatGrace)) {
		r.Failure = stoppedRenewingText(r.Lock)
	}
	return r
}

func stoppedRenewingText(lock control.State) string {
	return "the holder has stopped renewing its lease; its last heartbeat was at " + formatTime(lock.Renewed)
}
