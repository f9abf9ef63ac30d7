package alert

import (
	"context"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
)

// triggerWasOff reports whether the reported problem is a trigger that was off or bypassed the lock.
func (r Record) triggerWasOff() bool { return r.State == Disabled || r.State == Bypassed }

// UnreportedOutage returns the unreported ticks that were due while a job's trigger was off, once the trigger works
// again or is edited. The result is zero for any other job, and after an error.
func (r Record) UnreportedOutage(ctx context.Context, h *history.Store, j catalog.Job, o Observation) (health.Outage, error) {
	outage, ended := r.EndedOutage(o, j.Entry())
	if !ended {
		return health.Outage{}, nil
	}

	entries, err := h.Collect(ctx, j.Spec.Name, o.OutageQueries(outage))
	if err != nil {
		return health.Outage{}, err
	}

	return o.OutageTicks(outage, entries), nil
}

// EndedOutage returns the argument of [health.Report.OutageTicks], given the job's current settings. It reports true
// if the job's reported problem is a trigger that works again, or if a trigger was edited while it was off.
func (r Record) EndedOutage(o Observation, current overdue.JobEntry) (_ health.Outage, ended bool) {
	outage := health.Outage{
		After:    time.UnixMilli(max(r.Missed, r.Closed)),
		Replaced: replacedSchedule(r.Job, current),
	}
	edited := outage.Replaced != ""
	if !r.triggerWasOff() { // this check may be the first to find the trigger off
		outage.Done = o.Done
		return outage, edited && o.Trigger != ""
	}

	outage.Seen = r.outageSeen()
	outage.Bypassed = r.State == Bypassed && !r.MixedOutage
	outage.Mixed = r.MixedOutage
	outage.Settling = r.QuietSince != 0

	done := r.LastTick
	if r.Job.Tickless {
		done = r.LastRun
	}
	if done != 0 {
		outage.Done = time.UnixMilli(done)
	}

	return outage, edited || !o.NotFiring
}

// replacedSchedule returns the fingerprint of the earlier schedule if it was edited, and otherwise "".
func replacedSchedule(before, after overdue.JobEntry) string {
	before.Disabled = false // all disabled schedules have the same fingerprint
	after.Disabled = false
	if before.Schedule == "" || after.Schedule == "" || before.Fingerprint() == after.Fingerprint() {
		return ""
	}

	return before.Fingerprint()
}

// outageSeen returns when a check found the problem of the trigger, or zero if that is unknown.
func (r Record) outageSeen() time.Time {
	switch {
	case r.LostAt != 0:
		return time.UnixMilli(r.LostAt)
	case r.Cause > max(r.CauseTick, r.LastTick): // otherwise it belongs to a late tick, or to a past incident
		return time.UnixMilli(r.Cause)
	}
	return time.Time{}
}

// onlyTriggerWasOff reports whether the reported trigger works again, and no earlier problem remains. A tick that was
// late before the trigger went off is such a problem, although it no longer makes the job overdue.
func (r Record) onlyTriggerWasOff(o Observation) bool {
	ended := r.triggerWasOff() && !o.NotFiring
	earlierTick := time.UnixMilli(r.CauseTick)
	_, closed := o.Closures.Of(earlierTick)
	earlierTickOpen := r.CauseTick != 0 && earlierTick.After(o.Done) && !closed

	// A tick that has not paged yet, as with AlertAfter, is not the record's CauseTick.
	listedTickOpen := slices.ContainsFunc(o.Unfinished().All(), func(e health.Entry) bool { return e.Open && e.Level.Unhealthy() })
	return ended && o.Full && r.HadTrigger() && !earlierTickOpen && !listedTickOpen
}

// withOngoingOutage updates the record of a trigger that is already reported as off. The baseline for a recovery
// marks the start of the outage, so it moves only if the trigger has worked in between.
func (r Record) withOngoingOutage(o Observation) Record {
	if r.QuietSince != 0 {
		return r.withRecoveryBaseline(o, r.State)
	}
	return r
}

// withOutage adds a notice about the ticks that were due while the trigger was off. A recovery names any such
// ticks. Lost ticks do not wait for the recovery, because another outage would hide them. The before argument is the
// job's last reported state.
func (r Record) withOutage(o Observation, before State) Record {
	outage := o.Outage
	edited := outage.Replaced != ""
	if edited { // the new schedule was not due before this check
		r.Missed = max(r.Missed, outage.Through.UnixMilli())
	}

	lastChance := r.State != before || (edited && r.triggerWasOff()) // no later check knows these ticks
	if !outage.HasTicks() || (o.Paused && !lastChance) {
		return r
	}

	sameState := r.State == before && !r.again
	if sameState && (outage.Pending || !outage.LosesWork()) {
		return r
	}

	r.Missed = max(r.Missed, outage.Through.UnixMilli())
	r.covers = r.covers || outage.ClaimsCoverage()
	steps := outage.Steps()
	list := []notice{{subject: withMissedTicks, text: outage.Text(), steps: steps}}
	if r.notices.pages() {
		list = slices.Concat(r.notices.list, list)
	} else if r.notices != nil {
		list = append(list, r.notices.list...)
	}
	r.notices = &noticeNews{list: list, only: sameState, separate: len(steps) > 0, outage: &outage}

	return r
}

// NamedOutage returns the outage whose ticks the record's alert names. The result is zero if there is none.
func (r Record) NamedOutage() health.Outage {
	if r.notices == nil || r.notices.outage == nil {
		return health.Outage{}
	}
	return *r.notices.outage
}
