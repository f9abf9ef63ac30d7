package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/outcomes"
)

// Run is one run of a job. If the history has only the run's start, Outcome is empty: the run is in progress,
// has died, or has lost its last event. Readers use Run instead of the two event types.
type Run events.RunEnded

// RunOf returns the run that an event describes. It reports false for any other event.
func RunOf(d events.Detail) (_ Run, isRun bool) {
	switch d := d.(type) {
	case events.RunEnded:
		return Run(d), true
	case events.RunStarted:
		return Run{
			Header: d.Header, Began: d.Began, TickSource: d.TickSource, Attempt: d.Attempt, Forced: d.Forced, Since: d.Since,
			RunsTick: d.RunsTick, Queued: d.Queued, LogStream: d.LogStream, Partition: d.Partition, Partitions: d.Partitions, Final: d.Final,
		}, true
	}
	return Run{}, false
}

// Runs returns the runs among the entries, in the same order.
func Runs(entries []Entry) (runs []Run) {
	for _, e := range entries {
		if run, is := RunOf(e.Detail); is {
			runs = append(runs, run)
		}
	}
	return runs
}

// EndedRuns returns the runs that have ended, oldest first.
func EndedRuns(entries []Entry) []Run {
	runs := slices.DeleteFunc(Runs(entries), func(r Run) bool { return !r.Ended() })
	slices.SortStableFunc(runs, func(a, b Run) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Token, b.Token)) })
	return runs
}

// ScheduledTicks returns the ticks that a trigger has delivered, in the order of the entries.
func ScheduledTicks(entries []Entry) (ticks []time.Time) {
	for _, run := range Runs(entries) {
		if run.Scheduled() {
			ticks = append(ticks, run.Tick)
		}
	}
	return ticks
}

// Ended reports whether the run has recorded an outcome.
func (r Run) Ended() bool { return r.Outcome != "" }

// Completed reports whether the run's outcome is completed. The lock item may lack that completion; see Marked.
func (r Run) Completed() bool { return r.Outcome == outcomes.Completed }

// Scheduled reports whether an EventBridge rule or a Scheduler schedule delivered the run's tick.
func (r Run) Scheduled() bool {
	return r.TickSource == events.KindRule || r.TickSource == events.KindSchedule
}

// Processed returns the tick that the run worked on. It differs from the delivered Tick if the run resumed an
// older tick, or took a newer tick from the queue.
func (r Run) Processed() time.Time { return cmp.Or(r.RunsTick, r.Tick) }
