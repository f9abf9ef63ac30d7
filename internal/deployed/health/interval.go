package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Records is what the observer reads to explain an interval.
type Records struct {
	Lock    control.State
	History []history.Entry
}

// An interval is a period (since, end] in which the lock item completed no tick.
type interval struct {
	since, end time.Time // since is zero if the lock item had no completed tick
	times      *timetable
	watched    history.Watched
	now        time.Time
}

// intervalQueries returns both ends of a period's history. The checks have explained the ticks between
// them. Without a completed tick, the period can include those of a deleted lock item, so only its end counts.
func intervalQueries(from, to time.Time, first bool) []history.Query {
	queries := []history.Query{{From: from, To: to, Limit: 1000}}
	if !first {
		queries = append(queries, history.Query{From: from, To: to, Limit: 1000, OldestFirst: true})
	}
	return queries
}

// trackedSince returns the time after which a due time of the current schedule can be found missed
// without a recorded run.
func trackedSince(w history.Watched) time.Time { return later(w.Tracked, w.Changed) }

// explain returns the interval's missed ticks with their causes, given its due times. It adds the other
// ticks that were delivered, as under another schedule, and removes those that the history shows as completed.
func (v interval) explain(ticks tickList, records Records) tickList {
	ticks, completed := v.withRuns(ticks, records.History)
	if v.since.IsZero() {
		ticks = v.withoutUnproven(ticks, completed)
	}
	v.markPaused(ticks, records)
	slices.SortFunc(completed, time.Time.Compare)
	for _, tick := range slices.Compact(completed) {
		ticks = ticks.withoutDelivered(tick)
	}
	markBypassedRetries(ticks)
	v.markMissingRetries(ticks, records.History)
	return ticks
}

// withRuns applies each recorded run that did not complete its tick. It also returns the completed ticks.
func (v interval) withRuns(ticks tickList, entries []history.Entry) (_ tickList, completed []time.Time) {
	for _, entry := range entries {
		switch d := entry.Detail.(type) {
		case events.RunStarted: // it counts as failed unless a completion removes its tick
			ticks = v.withRun(ticks, d.Tick, CauseFailed, isScheduled(d.TickSource))
		case events.RunEnded:
			if completes(d) {
				completed = append(completed, cmp.Or(d.RunsTick, d.Tick))
			}
			if cause := causeOf(d.Outcome); cause != "" {
				ticks = v.withRun(ticks, d.Tick, cause, isScheduled(d.TickSource))
			}
			if d.Outcome != string(singleton.Blocked) {
				continue
			}
			if i := ticks.find(v.onTime(d.Tick)); i >= 0 {
				ticks[i].blocked = true
			}
		}
	}
	return ticks, completed
}

// markPaused gives the cause "paused" to the ticks without a cause that were due during a pause, or in the
// minute before it.
func (v interval) markPaused(ticks tickList, records Records) {
	from, to := pausedBetween(v.watched, records, v.now)
	for i, m := range ticks {
		duringPause := m.due.After(from.Add(-time.Minute)) && !m.due.After(to)
		if !m.hasCause() && duringPause {
			ticks[i].cause = CausePaused
			ticks[i].blocked = m.due.Before(from) // it may have run before the pause began
		}
	}
}

// markBypassedRetries marks the failed ticks that Lambda could still retry when a tick without a recorded
// run was due. A bypass would explain that tick, and would also have let the retry run without the lock.
func markBypassedRetries(ticks tickList) {
	var unrecorded time.Time // the next due time without a recorded run
	for i, m := range slices.Backward(ticks) {
		retryOverlaps := !unrecorded.IsZero() && unrecorded.Sub(m.due) <= missedDelay
		switch {
		case !m.hasCause():
			unrecorded = m.due
		case m.cause == CauseFailed && retryOverlaps:
			ticks[i].blocked = true
		}
	}
}

// markMissingRetries marks the failed and rejected ticks that have fewer recorded attempts than Lambda makes
// by default.
func (v interval) markMissingRetries(ticks tickList, entries []history.Entry) {
	type attempt struct {
		tick int   // an index of ticks
		at   int64 // tells attempts apart, because queries can return an entry twice
	}
	seen := map[attempt]bool{}
	attempts := make([]int, len(ticks))
	for _, entry := range entries {
		switch entry.Detail.(type) {
		case events.RunStarted, events.RunEnded:
			h := entry.Detail.About()
			a := attempt{tick: ticks.find(v.onTime(h.Tick)), at: h.At.UnixMilli()}
			if a.tick >= 0 && !seen[a] {
				seen[a] = true
				attempts[a.tick]++
			}
		}
	}
	for i, m := range ticks {
		delivered := m.cause == CauseFailed || attempts[i] > 0
		ticks[i].retryMissing = delivered && attempts[i] <= job.MaxRetries
	}
}

// withRun applies a run that did not complete its tick. A listed tick keeps its most serious cause. Any
// other tick is added if a trigger delivered it within the interval.
func (v interval) withRun(ticks tickList, tick time.Time, cause string, scheduled bool) tickList {
	rank := func(cause string) int { // a pause does not excuse a failed tick whose retry it rejects
		return slices.Index([]string{"", CauseSkipped, CausePaused, CauseFailed}, cause)
	}
	if i := ticks.find(v.onTime(tick)); i >= 0 {
		if rank(cause) > rank(ticks[i].cause) {
			ticks[i].cause = cause
		}
		return ticks
	}
	m := v.times.locate(v.onTime(tick))
	inside := m.due.After(v.since.Add(m.times.early())) && !tick.After(v.end)
	if !scheduled || !inside || ticks.index(m) >= 0 {
		return ticks
	}
	m.cause = cause
	return slices.Insert(ticks, ticks.search(m.due)+1, m)
}

// withoutUnproven removes the ticks for which only absent evidence speaks, if the lock item had no
// completed tick. Before its first recorded run, the function may have run without the lock. After a
// recorded completion, the item was deleted, and the events of later completions may be lost.
func (v interval) withoutUnproven(ticks tickList, completed []time.Time) tickList {
	var deleted time.Time // the newest tick that the deleted item had completed
	for _, tick := range completed {
		if tick.Before(v.end) {
			deleted = later(deleted, tick)
		}
	}
	if !deleted.IsZero() {
		return slices.DeleteFunc(ticks, func(m missedTick) bool { return m.cause == "" || m.due.Before(deleted) })
	}
	if firstRun := slices.IndexFunc(ticks, missedTick.hasCause); firstRun >= 0 {
		return ticks[firstRun:]
	}
	return ticks
}

// onTime moves a rule's tick back by a minute if it has slipped into the next minute, which can have its own
// due time. It assumes that the rule fires at most 30 seconds later in its minute than it did for since.
func (v interval) onTime(tick time.Time) time.Time {
	t := v.times
	if !t.rule || t.every > 0 || v.since.IsZero() {
		return tick
	}
	earlier := tick.Add(-time.Minute)
	usualDelay := v.since.Sub(t.Last(v.since))
	delayIfSlipped := tick.Sub(t.Last(earlier))
	if delayIfSlipped < min(usualDelay+30*time.Second, lateRule) {
		return earlier
	}
	return tick
}

func causeOf(outcome string) string {
	switch o := singleton.Outcome(outcome); {
	case o.Err():
		return CauseFailed
	case o == singleton.Paused:
		return CausePaused
	case o == singleton.Skipped, o == singleton.Superseded:
		return CauseSkipped
	}
	return ""
}

// pausedBetween returns a period that includes the pauses of an interval. A bound is zero if nothing
// shows it.
func pausedBetween(w history.Watched, records Records, now time.Time) (from, to time.Time) {
	began := func(at time.Time) {
		if from.IsZero() || at.Before(from) {
			from = at
		}
	}
	to = pauseEnd(w)
	if w.Rests {
		to = now
	}
	if p := records.Lock.Paused; p != nil {
		began(p.At)
		if records.Lock.Rests {
			to = now
		} else { // the pause has expired
			to = later(to, p.Until)
		}
	}
	for _, entry := range records.History {
		switch d := entry.Detail.(type) {
		case events.RunEnded:
			if !d.PausedAt.IsZero() {
				began(d.PausedAt)
				to = later(to, d.At)
			}
		case events.ControlChanged:
			switch d.Control {
			case events.ControlPause:
				began(d.At)
			case events.ControlResume:
				to = later(to, d.At)
			default:
			}
		}
	}
	if from.After(to) { // the end of that pause is not recorded
		to = now
	}
	return from, to
}

// pauseEnd returns when the latest pause under the current schedule ended, or zero.
func pauseEnd(w history.Watched) time.Time {
	if w.Rests || !w.Since.After(w.Changed) {
		return time.Time{}
	}
	return w.Since
}
