package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/history"
)

// crowdedTicks are consecutive scheduled ticks for which the timetable has only one due time. They come from a
// more frequent schedule that the timetable has replaced, or that no check has seen yet.
// Each is its own due time, because the timetable would merge them. The list is in ascending order.
type crowdedTicks []time.Time

// crowdedIn returns the crowded ticks of the recorded runs. For a cron schedule, they must be about a minute
// apart, because a tick can otherwise be the late delivery of a due time that both schedules have.
//
// For an hourly cron schedule, runs of 10:00, 10:01 and 11:00 give 10:00 and 10:01. The list can repeat a tick.
func (t *timetable) crowdedIn(entries []history.Entry) (crowded crowdedTicks) {
	delivered := history.ScheduledTicks(entries)
	slices.SortFunc(delivered, time.Time.Compare)
	for i := 1; i < len(delivered); i++ {
		earlier, later := delivered[i-1], delivered[i]
		distance := later.Sub(earlier).Round(time.Minute)
		if distance == 0 || sametick.Minute(earlier, later) { // both belong to one delivery
			continue
		}
		earlierDue := t.from(earlier).Last(earlier)
		sharesDueTime := t.covers(later, earlierDue)
		if sharesDueTime && (t.every > 0 || distance == time.Minute) {
			crowded = append(crowded, earlier, later)
		}
	}
	return crowded
}

func (c crowdedTicks) has(tick time.Time) bool {
	_, found := slices.BinarySearchFunc(c, tick, time.Time.Compare)
	return found
}

// replaces reports whether a crowded tick looks like the delivery of a due time, and so is listed instead of it.
func (c crowdedTicks) replaces(m missedTick) bool {
	// Only the first crowded tick from the earliest possible delivery on is a candidate.
	earliestDelivery := m.due.Add(-m.times.earlyMargin())
	i, _ := slices.BinarySearchFunc(c, earliestDelivery, time.Time.Compare)
	return i < len(c) && sametick.Punctual(m.due, c[i]) && m.times.covers(c[i], m.due)
}
