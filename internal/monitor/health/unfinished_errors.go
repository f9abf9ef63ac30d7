package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// A ledger keeps maxIgnored errors, but only the newest maxErrorTexts with their text.
const (
	maxIgnored    = 100
	maxErrorTexts = 20
	maxErrorText  = 120 // bytes of an error or of an item's reason
)

// A storedError is a copy of an ignored error, which the next one replaces on the lock item. Times are in
// Unix milliseconds.
type storedError struct {
	Tick        int64  `json:"tick"`
	At          int64  `json:"at"`
	Err         string `json:"error,omitempty"`
	AfterCommit bool   `json:"after_commit,omitempty"`
	// Rerun is when a rerun completed the tick. The copy stays, so that a duplicate event cannot restore it.
	Rerun int64 `json:"rerun,omitempty"`
	// FromLock reports that no event has shown the error, so the ledger may also lack earlier errors.
	FromLock bool `json:"from_lock,omitempty"`
}

// clearedText replaces the text of an older error.
const clearedText = "see the history"

// clearText keeps only the mark of a restarted loop, without which the error's incident would be resolved.
func (e *storedError) clearText() {
	if itemloop.KindOfIgnored(e.Err, e.AfterCommit).IsRestart() {
		e.Err = itemloop.CalledAgain + clearedText
	} else {
		e.Err = ""
	}
}

// recordIgnored copies the error that a run has ignored. The ledger keeps one error for each tick, so the error
// replaces an earlier copy, but only if it is newer than that copy and than any rerun of the tick.
func (l *ledger) recordIgnored(ignored control.IgnoredError, now time.Time) {
	stored := storedErrorOf(ignored)
	sameTick := l.indexOfError(ignored.Tick)
	switch {
	case sameTick < 0:
		l.Ignored = append(l.Ignored, stored)
	case stored.At > max(l.Ignored[sameTick].At, l.Ignored[sameTick].Rerun):
		l.Ignored[sameTick] = stored
	default:
		l.Ignored[sameTick].FromLock = false
	}
	l.limitIgnored(now)
}

// copyIgnored copies the lock item's error if the ledger lacks its tick, because the lock item forgets the error.
func (l *ledger) copyIgnored(lock control.State, now time.Time) {
	if lock.Ignored == nil || lock.Ignored.Tick.IsZero() || l.indexOfError(lock.Ignored.Tick) >= 0 {
		return
	}

	stored := storedErrorOf(*lock.Ignored)
	stored.FromLock = true
	l.Ignored = append(l.Ignored, stored)
	l.limitIgnored(now)
}

func storedErrorOf(ignored control.IgnoredError) storedError {
	return storedError{Tick: ignored.Tick.UnixMilli(), At: ignored.At.UnixMilli(), Err: cut.Short(ignored.Err, maxErrorText), AfterCommit: ignored.AfterCommit}
}

// indexOfError returns the index of a tick's error, or -1.
func (l *ledger) indexOfError(tick time.Time) int {
	return slices.IndexFunc(l.Ignored, func(e storedError) bool { return e.Tick == tick.UnixMilli() })
}

// limitIgnored applies the limits after one error was added. It clears the text of the error that is no longer
// among the newest maxErrorTexts. Beyond maxIgnored, it drops the oldest error whose tick has been rerun, or
// else the oldest of all.
func (l *ledger) limitIgnored(now time.Time) {
	if withoutText := len(l.Ignored) - maxErrorTexts; withoutText > 0 {
		l.Ignored[withoutText-1].clearText() // earlier calls have cleared the older texts
	}
	if len(l.Ignored) <= maxIgnored {
		return
	}
	i := slices.IndexFunc(l.Ignored, func(old storedError) bool { return old.Rerun != 0 })
	if i < 0 { // unfinished work is lost from the list
		i = 0
		l.Dropped = now.UnixMilli()
	}
	l.Ignored = slices.Delete(l.Ignored, i, i+1)
}

// coverIgnored marks the errors that a completed rerun has repaired: those of its tick and of the earlier
// ticks in its interval, unless the error is newer than the rerun.
func (l *ledger) coverIgnored(rerun history.Run, tick time.Time) {
	for i, stored := range l.Ignored {
		errorTick := fromMilli(stored.Tick)
		inInterval := !rerun.Since.IsZero() && sametick.Follows(errorTick, rerun.Since) && errorTick.Before(tick)
		covered := inInterval || sametick.Minute(errorTick, tick)
		rerunIsNewer := rerun.At.UnixMilli() > stored.At
		if covered && rerunIsNewer {
			l.Ignored[i].Rerun = rerun.At.UnixMilli()
		}
	}
}

// ignoredEntries returns one entry for each tick with an ignored error. It takes the error from the lock item,
// or else from the ledger, or else from the history. A copy in the ledger counts after its tick has completed, and
// until that tick is rerun. Each entry makes the job [Incomplete], unless only the history shows its error.
func (r Report) ignoredEntries() (entries []Entry) {
	addOnce := func(ignored control.IgnoredError, level Level) {
		if !slices.ContainsFunc(entries, func(e Entry) bool { return e.Includes(ignored.Tick) }) {
			e := Entry{Kind: KindIgnoredError, First: ignored.Tick, Last: ignored.Tick, Count: 1, At: ignored.At, Level: level, Ignored: ignored}
			e.Remedy = forceTick(ignored.Tick, FixCause)
			onLock := r.Lock.Ignored != nil && e.Includes(r.Lock.Ignored.Tick)
			e.Quiet = !onLock && r.at.Sub(e.At) >= itemloop.IgnoredLifetime
			entries = append(entries, e)
		}
	}
	if ignored := r.Lock.Ignored; ignored != nil {
		addOnce(*ignored, Incomplete)
	}
	for _, stored := range r.ledger.Ignored {
		ignored := control.IgnoredError{Tick: fromMilli(stored.Tick), At: fromMilli(stored.At), AfterCommit: stored.AfterCommit}
		ignored.Err = cmp.Or(stored.Err, clearedText)
		justRerun := wholeTickRerun(r.Lock, ignored.Tick, ignored.At) // the ledger may not show that rerun yet
		rerun := stored.Rerun != 0 || justRerun
		completed := !ignored.Tick.After(r.Lock.Tick)
		if !rerun && completed {
			addOnce(ignored, Incomplete)
		}
	}
	if ignored := r.past.ignored; ignored != nil {
		addOnce(*ignored, Healthy) // it must not affect the health, because status does not read the history
	}
	return entries
}
