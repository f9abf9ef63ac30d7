package health

import (
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// This file records the ticks that an operator skips with `progress --skip`, for a job that does not catch
// up. The lock item's gap has only a period, but each tick needs its own run, and the schedule can change.

// skippedPeriod returns the lock item's gap if an operator's skip has completed the last tick.
func skippedPeriod(s control.State) (_ control.Gap, found bool) {
	g, found := gapOf(s)
	return g, found && !g.To.Before(s.Tick)
}

// dueInGap returns the due times of the current schedule in a skipped period, and the tick of the lock's
// failed run.
func (l *ledger) dueInGap(g control.Gap, s control.State, w history.Watched) (ticks tickList) {
	t := l.times.from(g.To)
	if hasStart(g.From) && t.fingerprint == w.Rhythm {
		ticks = t.between(later(g.From.Add(t.early()), trackedSince(w)), g.To)
	}
	run := s.Prev
	if failedRun(run) == "" || !inGap(g, run.Tick) {
		return ticks
	}
	if i := ticks.find(run.Tick); i >= 0 {
		ticks[i].cause = CauseFailed
		return ticks
	}
	failed := l.times.locate(run.Tick)
	failed.cause = CauseFailed
	return ticks.with(failed)
}

// waive marks the recorded ticks of a skipped period, and starts their retention.
func (l *ledger) waive(g control.Gap, now time.Time) {
	for i, m := range l.ticks {
		if m.passed.IsZero() && inGap(g, m.due) {
			l.ticks[i].waived = true
			l.ticks[i].passed = now
		}
	}
}

func inGap(g control.Gap, tick time.Time) bool { return tick.After(g.From) && !tick.After(g.To) }

// hasStart reports whether the start of an interval is a real time; see [control.Controls.Skip].
func hasStart(since time.Time) bool { return since.Unix() > 1 }
