package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

const (
	// ignoredLifetime is how long the lock item keeps an ignored error that no newer one replaces.
	ignoredLifetime = 7 * 24 * time.Hour
	// A ledger keeps maxIgnored errors, but only the newest maxErrorTexts with their text.
	maxIgnored    = 100
	maxErrorTexts = 20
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
}

// recordIgnored copies the error that a run has ignored, unless the ledger has a later error or rerun of
// its tick.
func (l *ledger) recordIgnored(i control.IgnoredError) {
	stored := storedError{Tick: i.Tick.UnixMilli(), At: i.At.UnixMilli(), Err: cut.Short(i.Err, 120), AfterCommit: i.AfterCommit}
	known := slices.IndexFunc(l.Ignored, func(old storedError) bool { return old.Tick == stored.Tick })
	switch {
	case known < 0:
		l.Ignored = append(l.Ignored, stored)
	case stored.At > max(l.Ignored[known].At, l.Ignored[known].Rerun):
		l.Ignored[known] = stored
	}
	l.limitIgnored()
}

// limitIgnored applies the limits after one error was added. It drops the oldest error whose tick has been
// rerun, or else the oldest of all.
func (l *ledger) limitIgnored() {
	if n := len(l.Ignored) - maxErrorTexts; n > 0 {
		l.Ignored[n-1].Err = ""
	}
	if len(l.Ignored) <= maxIgnored {
		return
	}
	oldest := max(slices.IndexFunc(l.Ignored, func(old storedError) bool { return old.Rerun != 0 }), 0)
	if dropped := l.Ignored[oldest]; dropped.Rerun == 0 {
		l.dropUntil(fromMilli(dropped.At).Add(ignoredLifetime))
	}
	l.Ignored = slices.Delete(l.Ignored, oldest, oldest+1)
}

// coverIgnored marks the errors in the interval of a rerun that has completed a tick.
func (l *ledger) coverIgnored(rerun events.RunEnded, tick time.Time) {
	for i, stored := range l.Ignored {
		at := fromMilli(stored.Tick)
		inside := !rerun.Since.IsZero() && at.Sub(rerun.Since) >= time.Minute && at.Before(tick)
		covered := inside || sameMinute(at, tick)
		if covered && rerun.At.UnixMilli() > stored.At {
			l.Ignored[i].Rerun = rerun.At.UnixMilli()
		}
	}
}

// ignoredEntries returns the lock item's ignored error, and the earlier ones that it has replaced.
func (r Report) ignoredEntries() (entries []Entry) {
	add := func(i control.IgnoredError, level Level) {
		if !slices.ContainsFunc(entries, func(e Entry) bool { return e.Includes(i.Tick) }) {
			e := Entry{Kind: KindIgnoredError, First: i.Tick, Last: i.Tick, Count: 1, At: i.At, Level: level, Ignored: i}
			e.Remedy = forceTick(i.Tick, FixCause)
			entries = append(entries, e)
		}
	}
	if i := r.Lock.Ignored; i != nil {
		add(*i, Incomplete)
	}
	for _, stored := range r.ledger.Ignored {
		i := control.IgnoredError{Tick: fromMilli(stored.Tick), At: fromMilli(stored.At), AfterCommit: stored.AfterCommit}
		i.Err = cmp.Or(stored.Err, "see the history")
		justRerun := rerunCompleted(r.Lock, i.Tick, i.At) && !retried(r.Lock, i.Tick)
		rerun := stored.Rerun != 0 || justRerun
		completed := !i.Tick.After(r.Lock.Tick)
		if !rerun && completed {
			add(i, Incomplete)
		}
	}
	if i := r.past.ignored; i != nil {
		add(*i, Healthy) // status does not read the history
	}
	return entries
}
