package why

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Remember adds r, a run recorded in the lock item, to f.Runs. This fills in for history events
// that are late or lost. It ignores r if r belongs to another tick, or if f.Runs is already up to
// date for that run.
func (f *Facts) Remember(r *control.Record) {
	if r == nil || !r.Tick.Equal(f.Tick) {
		return
	}
	recorded := events.Header{Job: f.Spec.Name, Tick: r.Tick, RequestID: r.RequestID, At: cmp.Or(r.Ended, r.Started)}
	var source events.Kind // only the start event knows what started the run
	for i, d := range f.Runs {
		event := d.About()
		otherRun := event.RequestID != r.RequestID || event.At.Before(r.Started)
		if otherRun {
			continue
		}
		upToDate := !event.At.Before(recorded.At)
		if upToDate {
			return
		}
		if start, is := d.(events.RunStarted); is { // the record replaces the run's start event
			source = start.TickSource
			f.Runs = slices.Delete(f.Runs, i, i+1)
			break
		}
	}
	if r.Ended.IsZero() {
		f.Runs = append(f.Runs, events.RunStarted{Header: recorded, Began: r.Started, LogStream: r.LogStream})
	} else {
		f.Runs = append(f.Runs, events.RunEnded{
			Header: recorded, Began: r.Started, Outcome: r.Outcome, Error: r.Err,
			TickSource: source, LogStream: r.LogStream, WorkedMS: r.Ended.Sub(r.Started).Milliseconds(),
		})
	}
	f.SortRuns()
}

// SortRuns puts the newest run first.
func (f *Facts) SortRuns() {
	slices.SortStableFunc(f.Runs, func(a, b events.Detail) int { return b.About().At.Compare(a.About().At) })
}

// BetterTick returns another tick to diagnose, if it explains the job's current state better than the
// diagnosis of f.Tick does. It returns the zero time if there is none, or if the operator asked about a
// specific time. The candidates are, in order: a long job's unfinished tick, the completed tick whose run
// covered f.Tick, and a tick that the last run left unfinished.
func (f *Facts) BetterTick(diagnosis Diagnosis) time.Time {
	lock := f.State
	if !f.Latest {
		return time.Time{}
	}
	if lock.Chain != nil && !lock.Chain.Tick.Equal(f.Tick) {
		return lock.Chain.Tick
	}
	last := cmp.Or(lock.Run, lock.Prev) // the current run, or else the previous run
	if last == nil {
		return time.Time{}
	}
	coveredByLastRun := diagnosis.Reason == Covered && f.superseded() && last.Tick.Equal(lock.Tick)
	if coveredByLastRun { // a manual tick did the work
		return lock.Tick
	}
	lastCompleted := !last.Tick.After(lock.Tick)
	lastRunning := f.holderAlive()
	if lastCompleted || last.Tick.Equal(f.Tick) || lastRunning {
		return time.Time{}
	}
	// The last run has left another tick unfinished.
	switch {
	case last.Tick.After(f.Tick), diagnosis.Reason == JustDue, diagnosis.Reason == NotDue: // it is newer, or f.Tick needs nothing yet
		return last.Tick
	case last.Started.Before(f.Tick): // f.Tick is the more recent problem
		return time.Time{}
	case diagnosis.Reason == NoTrace, diagnosis.Reason == Unknown, diagnosis.Reason == Disabled: // f.Tick has no run to explain
		return last.Tick
	}
	return time.Time{}
}

// InStoredGap reports whether the tick is in the unprocessed interval (gap) stored in the lock item. It is
// false if the gap has no start, or if the tick is later than the last completed tick.
func (f *Facts) InStoredGap() bool {
	g := f.State.Gap
	if g == nil || g.From.IsZero() || f.afterCompletedTick() {
		return false
	}
	// The stored bounds are rounded outward to whole seconds.
	return f.Tick.Truncate(time.Second).After(g.From) && !f.Tick.After(g.To)
}

// forRun returns a copy of f with Tick set to the tick of run r. If r is nil, Tick is zero.
func (f *Facts) forRun(r *control.Record) *Facts {
	other := *f
	other.Tick = time.Time{}
	if r != nil {
		other.Tick = r.Tick
	}
	return &other
}

// name returns the job's name followed by the tick, if there is one, for use as the subject of a message.
func (f *Facts) name() string {
	if f.Tick.IsZero() {
		return f.Spec.Name
	}
	return f.Spec.Name + " tick " + f.words.Tick(f.Tick)
}

// deployed reports whether the job has a known Lambda function.
func (f *Facts) deployed() bool { return f.Function != "" }

// superseded reports whether a run of a later tick has completed.
func (f *Facts) superseded() bool { return !f.Tick.IsZero() && f.State.Tick.After(f.Tick) }

// afterCompletedTick reports whether the tick is later than the lock item's last completed tick.
func (f *Facts) afterCompletedTick() bool { return f.Tick.After(f.State.Tick) }

// withinCatchUp reports whether the tick is recent enough for the CatchUp limit of the next run.
func (f *Facts) withinCatchUp() bool { return f.Tick.After(f.NextSince) }

// tickListed reports whether the job's unfinished work has an entry for the tick.
func (f *Facts) tickListed() bool { return len(f.all.Of(f.Tick).Entries) > 0 }

// discovered reports whether the job was found among the account's functions, and not in a stack's manifest.
func (f *Facts) discovered() bool { return f.Found != nil }

// mayBeRenamed reports whether the job may have had another lock under an earlier name.
func (f *Facts) mayBeRenamed() bool { return f.Replaced != nil }

// jobPaused reports whether a pause is in effect. State.Paused is then nil if the pause record is invalid.
func (f *Facts) jobPaused() bool { return f.State.Rests }

// holderAlive reports whether a run holds the lock and shows no sign of having died.
func (f *Facts) holderAlive() bool { return f.State.Held() && !f.holderDied() }

// rerunUnfinished reports whether a forced rerun is running, or waits for an operator to resume it.
func (f *Facts) rerunUnfinished() bool { return f.State.Rerun != nil && !f.State.Rerun.Done }

// holderDied reports whether the run that holds the lock has died, or seems to.
func (f *Facts) holderDied() bool {
	return f.State.Held() && (f.Dead || health.Holder(f.State, f.Now) == phase.Dead)
}

// awaitsTakeover reports whether a dead holder blocks a job that is not paused.
func (f *Facts) awaitsTakeover() bool { return !f.jobPaused() && f.holderDied() }

// unrecorded reports whether nothing shows that the tick reached the function.
func (f *Facts) unrecorded() bool {
	return len(f.Runs) == 0 && f.Letter == nil && !f.State.Pending.Equal(f.Tick)
}

// predatesAdoption reports whether the tick may have run before the function became a job: it was due, it has
// no record, and nothing shows that the function was already a job then.
func (f *Facts) predatesAdoption() bool {
	if !f.discovered() || f.mayBeRenamed() || !f.Due || f.wasJobAtTick() {
		return false
	}
	mayBeEarlier := f.AdoptedBy.IsZero() || f.Tick.Before(f.AdoptedBy)
	return f.unrecorded() && mayBeEarlier
}

// wasJobAtTick reports whether the records prove that the function was a job before the tick: its last
// completed tick is earlier. Without a completed tick, the last run's tick or a run in the history counts.
func (f *Facts) wasJobAtTick() bool {
	if f.RanEarlier {
		return true
	}
	known := cmp.Or(f.State.Tick, health.LastRun(f.State).Tick)
	return !known.IsZero() && known.Before(f.Tick)
}

// neverLocked reports whether no run of a discovered job's tick acquired the lock, so that an outage of the
// installation's table can explain it. It is false for a job that may have been renamed.
func (f *Facts) neverLocked() bool {
	locked := slices.ContainsFunc(f.Runs, func(run events.Detail) bool { return run.About().Token > 0 })
	return f.discovered() && !f.mayBeRenamed() && !locked
}

// completion returns the newest run that completed the tick.
func (f *Facts) completion() (_ events.RunEnded, found bool) {
	for _, d := range f.Runs {
		if r, is := d.(events.RunEnded); is && r.Outcome == string(singleton.Completed) {
			return r, true
		}
	}
	return events.RunEnded{}, false
}

// mostRelevantRun returns the tick's newest run, or nil if it has no runs. It returns a
// duplicate or superseded delivery only if there is no other run.
func (f *Facts) mostRelevantRun() (found events.Detail) {
	for _, d := range f.Runs {
		r, _ := d.(events.RunEnded) // a run that has only started has no outcome, so it is relevant
		if r.Outcome != string(singleton.Duplicate) && r.Outcome != string(singleton.Superseded) {
			return d
		}
		if found == nil {
			found = d
		}
	}
	return found
}

// errorOf returns a run's error. The lock item shortens errors, so for the last run of the job or of its worst
// partition, it returns the history's copy if that is complete. The argument must then be the pointer from
// f.State, not a copy.
func (f *Facts) errorOf(r *control.Record) string {
	if !f.hasWholeError() || r != f.lastRunOfWorst() {
		return r.Err
	}
	return f.WholeError
}

// lastRunOfWorst returns the previous run of the job, or of the partition that best explains why the tick is
// unfinished. It is nil if there is no such run. WholeError belongs to this run.
func (f *Facts) lastRunOfWorst() *control.Record { return health.Worst(f.State, f.Now).State.Prev }

// hasWholeError reports whether the history has a copy of the last run's error, and has not cut off its end,
// which may be the cause.
func (f *Facts) hasWholeError() bool {
	return f.WholeError != "" && !strings.HasSuffix(f.WholeError, "…")
}
