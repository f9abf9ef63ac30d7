package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
)

// This file removes the entries that need no run. Lost work never expires.

// maxExpired is the number of expired ranges that a ledger keeps.
const maxExpired = 10

// repairedRetention is how long the ledger remembers that a rerun has repaired a tick. It outlasts the retries of
// the event that reported the lost work.
const repairedRetention = 7 * 24 * time.Hour

// expire removes the work that was dropped on purpose or is in doubt, after [MissedRetention], and the repaired
// entries.
func (l *ledger) expire(now time.Time) {
	l.expireExpectedTicks(now)
	l.expireFirstTicks(now)
	l.Gaps = slices.DeleteFunc(l.Gaps, func(g storedGap) bool { return now.Sub(fromMilli(g.At)) >= MissedRetention })

	longAgo := now.Add(-repairedRetention).UnixMilli()
	l.Ignored = slices.DeleteFunc(l.Ignored, func(e storedError) bool { return e.Rerun != 0 && e.Rerun <= longAgo })
	l.Skips = slices.DeleteFunc(l.Skips, func(s storedSkips) bool { return s.empty() && s.At <= longAgo })
}

// expireExpectedTicks removes the expected ticks that a completion passed at least [MissedRetention] ago. It adds their
// ranges to Expired, because an alert's command can be run at any time, and names only the ends of a range, whose
// schedule may have been replaced. A range of one tick is not added.
func (l *ledger) expireExpectedTicks(now time.Time) {
	hasExpired := func(m missedTick) bool {
		return isExpected(m.cause, m.waived, l.PolicySkips) && !m.isOpen() && now.Sub(m.passed) >= MissedRetention
	}
	expired, kept := l.ticks.partition(hasExpired)
	l.ticks = kept
	for _, m := range expired.ranges(CauseFailed, CauseSkipped) {
		if m.Count == 1 { // its command names the tick itself
			continue
		}
		r := storedRange{First: m.First.UnixMilli(), Last: m.Last.UnixMilli(), Schedule: m.times.fingerprint, Rule: m.times.rule}
		if !slices.Contains(l.Expired, r) {
			l.Expired = append(l.Expired, r)
		}
	}
	l.Expired = lastN(l.Expired, maxExpired)
}

// removeClosed removes the entries that the report's closures hide. They then displace no lost work, and do not return
// if their closure exceeds its own limit. An open tick stays, because the next check would add it again.
func (l *ledger) removeClosed(r Report) {
	size := func() int { return l.ticks.count() + len(l.Ignored) + len(l.Skips) }
	before := size()

	// A waived tick stands for the lock item's gap, and expires by itself; see [Report.listedAsMissed].
	staying, passed := l.ticks.partition(func(m missedTick) bool { return m.isOpen() || m.waived })
	l.ticks = merge(staying, r.withoutClosed(passed))

	closed := func(tick, at int64) bool {
		return r.Closures.hide(Entry{First: fromMilli(tick), Last: fromMilli(tick), At: fromMilli(at)})
	}
	l.Ignored = slices.DeleteFunc(l.Ignored, func(e storedError) bool { return closed(e.Tick, e.At) })
	l.Skips = slices.DeleteFunc(l.Skips, func(s storedSkips) bool { return closed(s.Tick, s.At) })

	if size() < before {
		l.Closed = toMilli(r.Closures[len(r.Closures)-1].At)
	}
}

// RecentlyClosed reports whether closed entries have left the ledger within [history.Retention]. A report then needs the
// closures even if it lists nothing, because the history still shows those ticks as failed.
func (r Report) RecentlyClosed() bool {
	return r.ledger.Closed != 0 && r.at.Sub(fromMilli(r.ledger.Closed)) < history.Retention
}

// ExpiredMissed returns the newest ranges of expected ticks that have expired. The entries have only their
// ticks, and are not part of the job's unfinished work.
func (r Report) ExpiredMissed() (entries []Entry) {
	for _, stored := range r.ledger.Expired {
		for _, m := range decodeRanges([]storedRange{stored}, r.at).ranges() {
			entries = append(entries, Entry{Kind: KindMissed, First: m.First, Last: m.Last, Count: m.Count, Missed: m})
		}
	}
	return entries
}
