package health

import (
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Watched returns the monitoring state that the observer must store after reading the job's lock.
// It advances Since if the schedule has changed or a pause has ended, so that earlier ticks do not
// count as missed.
//
// It updates these fields, and keeps the others:
//
//   - Rhythm is the schedule's fingerprint, and Changed is when that fingerprint changed.
//   - Rests says whether the job is paused.
//   - Since becomes now if the fingerprint changes, or a pause begins or ends. If a pause has expired, Since
//     becomes the end of that pause.
//   - Tracked is when the observer began to record missed ticks, or zero if it does not record them.
func Watched(j catalog.Job, stored history.Watched, lock control.State, now time.Time) history.Watched {
	now = now.UTC().Truncate(time.Millisecond) // the stored precision
	w := stored
	entry := j.Entry()
	changed := LastSeenFingerprint(w) != entry.Fingerprint() // the schedule is new, edited, disabled or enabled

	// Tracking restarts if one enabled schedule replaces another, but not if a trigger is turned off or on.
	rescheduled := changed && !LastSeenDisabled(w) && !entry.Disabled
	switch {
	case !tracksMissed(j):
		w.Tracked = time.Time{}
	case settingsUnknown(j): // Tracked stays as it is
	case w.Tracked.IsZero() || rescheduled:
		w.Tracked = now
	}

	if changed {
		w.Rhythm = entry.Fingerprint()
		w.Changed = now
		w.Since = now
		w.Rests = PauseInEffect(lock)
	}

	pauseExpired := lock.Paused != nil && !PauseInEffect(lock) && lock.Paused.Until.After(w.Since)
	if pauseExpired {
		w.Rests = false
		w.Since = lock.Paused.Until
	}

	if lastSeenPaused(w) != PauseInEffect(lock) { // a pause has begun or ended
		w.Rests = PauseInEffect(lock)
		w.Since = now
	}

	return w
}
