package alert

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
)

const (
	// missedEvery limits the alerts that report only missed ticks.
	missedEvery = 24 * time.Hour
	// missedWait limits how long a recovery waits to name its missed ticks.
	missedWait = 5 * time.Minute
	// eventLag is how long the observer usually needs to receive the event of a completed tick.
	eventLag = 30 * time.Second
)

// passed returns the missed ticks before the last completed tick, oldest first. A later one is still
// part of the job's current problem or pause.
func (o Observation) passed() (ranges []health.MissedTicks) {
	for _, e := range o.entries(health.KindMissed) {
		ranges = append(ranges, e.Missed)
	}
	slices.SortFunc(ranges, func(a, b health.MissedTicks) int { return a.First.Compare(b.First) })
	return ranges
}

// awaitsMissed reports whether a recovery would fail to name ticks that are about to be missed.
// It waits one check for the event of a completion, and longer only if that event has shown such ticks.
func (r Record) awaitsMissed(o Observation, now time.Time) bool {
	if r.QuietSince != 0 {
		return o.MissedPending && now.Sub(time.UnixMilli(r.QuietSince)) < missedWait
	}
	recorded := slices.ContainsFunc(o.passed(), func(m health.MissedTicks) bool { return m.Last.UnixMilli() > r.LastTick })
	// A later tick has completed, so the reported tick may never run.
	overtaken := r.CauseTick > r.LastTick && o.Done.UnixMilli() > r.CauseTick
	justCompleted := o.Lock.Prev != nil && now.Sub(o.Lock.Prev.Ended) < eventLag
	awaitsEvent := overtaken && !recorded && justCompleted
	return o.MissedPending || (o.TracksMissed() && awaitsEvent)
}

// withMissed adds the job's missed ticks to its recovery. If the job had no open alert, it reports
// new ones that are not expected. The before argument is the job's last reported state.
func (r Record) withMissed(o Observation, before State, now time.Time) Record {
	ranges := o.passed()
	if len(ranges) == 0 || r.State != Healthy || o.Paused {
		return r
	}
	recovers := before != Healthy
	hasOtherNotice := r.notices != nil
	if !recovers && (hasOtherNotice || !r.missedIsDue(o, ranges, now)) {
		return r
	}
	r.Missed = max(r.Missed, ranges[len(ranges)-1].Last.UnixMilli())
	r.MissedReported = now.UnixMilli()
	var list []notice
	for i, e := range o.entries(health.KindMissed) {
		if i == 0 || e.Level.Unhealthy() {
			list = append(list, r.noticeOf(withMissedTicks, e))
		}
	}
	list[0].text = health.MissedText(ranges) // the first notice sums up all ranges
	r.notices = &noticeNews{list: list, only: !recovers}
	return r
}

// missedIsDue reports whether an alert may report only missed ticks now.
func (r Record) missedIsDue(o Observation, ranges []health.MissedTicks, now time.Time) bool {
	isNew := func(m health.MissedTicks) bool { return !m.Expected && m.Last.UnixMilli() > r.Missed }
	sinceReport := now.Sub(time.UnixMilli(r.MissedReported))
	return slices.ContainsFunc(ranges, isNew) && sinceReport >= missedEvery && !o.PolicyUnknown()
}
