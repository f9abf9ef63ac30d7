package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// GapQueries returns the history that [GapNotice] needs. It returns nil if the job has no gap with a start, if
// an operator's skip or a tick with work left explains the gap, or if the gap's history has expired.
func GapQueries(lock control.State, now time.Time) []history.Query {
	gap := lock.Gap
	if gap == nil || gap.From.IsZero() {
		return nil
	}
	skipped := !gap.To.Before(lock.Tick) // a gap that CatchUp cut off ends before the completed tick
	historyExpired := now.Sub(gap.To) > history.Retention
	if skipped || historyExpired || leftWorkAt(lock, gap.To) {
		return nil
	}
	// The first query finds failed runs in the gap. They can fill its limit, so the second query looks for
	// an operator's skip, which is recorded at the end of the gap.
	return []history.Query{
		{From: gap.From, Limit: 1000, OldestFirst: true},
		{From: gap.To.Add(-time.Second), Limit: 1000, OldestFirst: true},
	}
}

// GapHasDueTime reports whether the job's gap includes a due time. It is false without a gap, and true for any
// gap if the schedule is unknown.
func (r Report) GapHasDueTime() bool {
	gap := r.Lock.Gap
	if gap == nil {
		return false
	}
	if r.times == nil {
		return true
	}
	// The gap excludes its start, which is rounded down to a second.
	firstDue := r.times.Schedule.From(gap.From).Next(gap.From.Add(time.Second))
	return !firstDue.After(gap.To)
}

// GapNotice describes the gap of a job without After. The lock must have a gap, and the entries are the results
// of [GapQueries].
//
// It reports false if an operator skipped the gap. It also reports false if a pause or a change of the schedule
// explains the gap, unless a run in the gap has failed.
func GapNotice(lock control.State, watched history.Watched, entries []history.Entry) (_ Notice, found bool) {
	gap := lock.Gap
	for _, entry := range entries {
		action, _ := entry.Detail.(events.ControlChanged)
		if action.Control == events.ControlSkip && sameSecond(action.Tick, gap.To) {
			return Notice{}, false
		}
	}

	runFailed := slices.ContainsFunc(history.EndedRuns(entries), func(run history.Run) bool {
		inside := run.Tick.Sub(gap.From) >= time.Second && !run.Tick.After(gap.To)
		return inside && causeOf(run.Outcome) == CauseFailed
	})
	resumedOrRescheduled := watched.Since.After(gap.From)
	pauseOverlaps := lock.Paused != nil && lock.Paused.Until.After(gap.From) && lock.Paused.At.Before(lock.Tick)
	if !runFailed && (resumedOrRescheduled || pauseOverlaps) {
		return Notice{}, false
	}
	return Notice{
		Kind: DroppedData, Tick: gap.To, Flags: rerunFlags(gap.To),
		Text:   fmt.Sprintf("no run covered the time from %s to %s, and later runs do not catch up on it", formatTime(gap.From), formatTime(gap.To)),
		Advice: "A run looks back only as far as the job's CatchUp. This run covers the missing time, and repeats any work already done in it:",
	}, true
}
