package health

import (
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
)

// This file keeps the time span of a new job's lost ticks when a change of the trigger makes their due times unknown.

// recordSilence records the time up to the job's first completion, if a check had found a tick due without a run.
// Any part of that time before a change of the trigger is untracked.
func (l *ledger) recordSilence(watched history.Watched, delivered time.Time) {
	period := l.FirstPeriod
	if period.SilentSince == 0 {
		return
	}

	end := max(period.End, period.EndedAt)
	l.Silent = storedRange{First: period.SilentSince, Last: end, Passed: end}

	// A tick that is not on the schedule shows an edit that no check has seen yet.
	if !delivered.IsZero() && !l.times.explains(delivered) {
		l.Untracked = l.Silent
		return
	}

	changed := min(trackedSince(watched).UnixMilli(), end)
	if changed > period.SilentSince {
		l.Untracked = storedRange{First: period.SilentSince, Last: changed, Passed: end}
	}
}

// keepSpanOf makes the silent time untracked, if it includes one of the ticks that a schedule edit has dropped.
func (l *ledger) keepSpanOf(dropped packedTicks) {
	if len(dropped) == 0 || dropped[0].first.due.UnixMilli() >= l.Silent.Last {
		return
	}

	l.Replaced = nil
	if l.Untracked.First == 0 { // otherwise the span also stands for other ticks
		l.Replaced = storedRanges(dropped)
	}
	l.Untracked = l.Silent
}

// UntrackedSpan returns the time in which a new job recorded no run, if its trigger was then disabled, bypassed or
// edited. The entry has only First and Last, which are not due times: such a change can restart a rate, so no later
// tick shows when the earlier ones were due. It reports false once an operator has closed the span,
// or all the ticks that it has replaced.
func (r Report) UntrackedSpan() (_ Entry, found bool) {
	stored := r.ledger.Untracked
	if stored.First == 0 || !r.TracksMissed() {
		return Entry{}, false
	}

	replaced := decodeRanges(r.ledger.Replaced, r.at)
	if len(replaced) > 0 && len(r.withoutClosed(replaced)) == 0 {
		return Entry{}, false
	}

	span := Entry{First: fromMilli(stored.First).Truncate(time.Minute), Last: fromMilli(stored.Last).Truncate(time.Minute)}
	return span, !r.Closures.hide(span)
}
