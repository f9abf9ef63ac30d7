package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// GapQueries returns the history that [GapNotice] needs. It returns nil if the lock shows that the
// job has no gap, or that an operator's skip or a tick with work left explains it.
func GapQueries(s control.State, now time.Time) []history.Query {
	g := s.Gap
	if g == nil || g.From.IsZero() {
		return nil
	}
	skipped := !g.To.Before(s.Tick) // a gap that CatchUp cut off ends before the completed tick
	historyExpired := now.Sub(g.To) > history.Retention
	if skipped || historyExpired || leftWorkAt(s, g.To) {
		return nil
	}
	// The first query finds failed runs in the gap. They can fill its limit, so the second query looks for
	// an operator's skip, which is recorded at the end of the gap.
	return []history.Query{
		{From: g.From, Limit: 1000, OldestFirst: true},
		{From: g.To.Add(-time.Second), Limit: 1000, OldestFirst: true},
	}
}

// leftWorkAt reports whether the tick at the end of a gap completed with work left.
func leftWorkAt(s control.State, end time.Time) bool {
	return slices.ContainsFunc(s.Undone, func(u control.Undone) bool { return sameSecond(u.Tick, end) })
}

// sameSecond reports whether two times are less than a second apart. Stored gaps are rounded to seconds.
func sameSecond(a, b time.Time) bool { return a.Sub(b).Abs() < time.Second }

// GapHasDueTime reports whether the job's gap includes a due time, or its schedule is unknown.
func (r Report) GapHasDueTime() bool {
	g := r.Lock.Gap
	if g == nil {
		return false
	}
	if r.times == nil {
		return true
	}
	firstDue := r.times.Schedule.From(g.From).Next(g.From.Add(time.Second))
	return !firstDue.After(g.To)
}

// GapNotice describes the gap of a job without After. It reports false if an operator caused the gap,
// with a skip, a pause or a change of the schedule. A pause does not excuse ticks that had failed.
func GapNotice(s control.State, w history.Watched, entries []history.Entry) (_ Notice, found bool) {
	g := s.Gap
	runFailed := false
	for _, entry := range entries {
		tick := entry.Detail.About().Tick
		switch d := entry.Detail.(type) {
		case events.ControlChanged:
			if d.Control == events.ControlSkip && sameSecond(tick, g.To) {
				return Notice{}, false
			}
		case events.RunEnded:
			inside := tick.Sub(g.From) >= time.Second && !tick.After(g.To)
			if causeOf(d.Outcome) == CauseFailed && inside {
				runFailed = true
			}
		}
	}
	resumedOrRescheduled := w.Since.After(g.From)
	pauseOverlaps := s.Paused != nil && s.Paused.Until.After(g.From) && s.Paused.At.Before(s.Tick)
	if !runFailed && (resumedOrRescheduled || pauseOverlaps) {
		return Notice{}, false
	}
	return Notice{
		Kind: DroppedData, Since: g.From, Tick: g.To, Flags: rerunFlags(g.To),
		Text:   fmt.Sprintf("no run covered the time from %s to %s, and later runs do not catch up on it", formatTime(g.From), formatTime(g.To)),
		Advice: "A run looks back only as far as the job's CatchUp. This run covers the missing time, and repeats any work already done in it:",
	}, true
}
