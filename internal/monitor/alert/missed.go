package alert

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
)

const (
	// missedEvery limits the alerts that report only missed ticks.
	missedEvery = 24 * time.Hour
	// missedWait limits how long a recovery waits to name its missed ticks.
	missedWait = 5 * time.Minute
	// eventLag is how long the observer usually needs to receive the event of a completed tick.
	eventLag = 30 * time.Second
)

// missedRanges returns the missed ticks before the last completed tick, oldest first. A later missed
// tick is still part of the job's current problem or pause.
func (o Observation) missedRanges() (ranges []health.MissedTicks) {
	for _, e := range o.entriesLeftBehind(health.KindMissed) {
		ranges = append(ranges, e.Missed)
	}
	slices.SortFunc(ranges, func(a, b health.MissedTicks) int { return a.First.Compare(b.First) })
	return ranges
}

// awaitsMissed reports whether to delay a recovery, so that its alert can name ticks that are about to
// count as missed.
//
// The first check without a problem waits if such ticks are pending, or if the event of a tick that has
// just completed may reveal them. Later checks wait only for pending ticks, and for at most missedWait.
func (r Record) awaitsMissed(o Observation, now time.Time) bool {
	alreadyWaiting := r.QuietSince != 0 // an earlier check found no problem
	if alreadyWaiting {
		waited := now.Sub(time.UnixMilli(r.QuietSince))
		return o.MissedPending && waited < missedWait
	}
	return o.MissedPending || (o.TracksMissed() && r.eventMayRevealMissed(o, now))
}

// eventMayRevealMissed reports whether an event that is still in flight may show that the reported tick was
// missed. That is so if the reported tick was unfinished, a later tick has completed, the last run ended less than
// eventLag ago, and no tick of the problem counts as missed yet.
func (r Record) eventMayRevealMissed(o Observation, now time.Time) bool {
	// r.LastTick is the last tick that completed before the problem, and r.CauseTick is the reported tick.
	duringProblem := func(missed health.MissedTicks) bool { return missed.Last.UnixMilli() > r.LastTick }
	alreadyMissed := slices.ContainsFunc(o.missedRanges(), duringProblem)
	// A later tick has completed, so the reported tick may never run.
	overtaken := r.CauseTick > r.LastTick && o.Done.UnixMilli() > r.CauseTick
	justCompleted := o.Lock.Prev != nil && now.Sub(o.Lock.Prev.Ended) < eventLag
	return overtaken && !alreadyMissed && justCompleted
}

// withMissed sets the notices about a healthy job's missed ticks. A recovery always names them. Without
// a recovery, they get a separate alert if [Record.missedIsDue] and the job has no other notice. The
// before argument is the job's last reported state.
//
// It changes nothing if the job is paused or still has a problem.
func (r Record) withMissed(o Observation, before State, now time.Time) Record {
	ranges := o.missedRanges()
	if len(ranges) == 0 || r.State != Healthy || o.Paused {
		return r
	}
	recovers := before != Healthy
	hasOtherNotice := r.notices != nil
	// Without a recovery, the missed ticks need an alert of their own.
	if !recovers && (hasOtherNotice || !r.missedIsDue(o, ranges, now)) {
		return r
	}
	// Mark the ticks as reported.
	newestMissed := ranges[len(ranges)-1].Last
	r.Missed = max(r.Missed, newestMissed.UnixMilli())
	r.MissedReported = now.UnixMilli()
	r.notices = &noticeNews{list: r.noticesOfMissed(o, ranges), only: !recovers}
	return r
}

// withFirstTicks makes a recovery mention the ticks that only `solotick why` reports. The before argument is the job's
// last reported state.
func (r Record) withFirstTicks(o Observation, before State) Record {
	recovers := before != Healthy && r.State == Healthy
	if recovers && o.FirstTicksInDoubt() {
		r.Reason += "; ticks before its first completed tick may be lost, as `solotick why` explains"
	}
	return r
}

// noticesOfMissed returns a notice for the first entry of missed ticks, and for each later entry that makes the job
// unhealthy. The first notice's text sums up all ranges. The ranges must come from o, and must not be empty.
func (r Record) noticesOfMissed(o Observation, ranges []health.MissedTicks) []notice {
	var list []notice
	for i, entry := range o.entriesLeftBehind(health.KindMissed) {
		if i == 0 || entry.Level.Unhealthy() {
			list = append(list, r.noticeOf(withMissedTicks, entry))
		}
	}

	list[0].text = health.MissedText(ranges)
	if o.Unfinished().Dropped {
		list[0].text += "; more may be missed, because the list has exceeded a limit"
	}
	return list
}

// missedIsDue reports whether missed ticks justify a separate alert now: some are unexpected and not yet
// reported, the last report is at least missedEvery old, and the job's skip policy is known.
func (r Record) missedIsDue(o Observation, ranges []health.MissedTicks, now time.Time) bool {
	reportedThrough := r.Missed // the newest missed tick that an alert has named
	isNew := func(missed health.MissedTicks) bool {
		return !missed.Expected && missed.Last.UnixMilli() > reportedThrough
	}
	sinceReport := now.Sub(time.UnixMilli(r.MissedReported))
	return slices.ContainsFunc(ranges, isNew) && sinceReport >= missedEvery && !o.PolicyUnknown()
}
