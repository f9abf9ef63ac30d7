package advice

import "slices"

// This file exempts the one known case in which the advice fails: a replaced retry of skipped items. The retry handles
// its items and fails before it publishes them. Then another rerun replaces it. See "run" in docs/limits.md.

// replacedRetries detects that case.
type replacedRetries struct {
	handled []row // the rows that a retry has written
	hours   []int // the ticks whose retry was replaced
}

// noteRetry takes the snapshots that surround a retry.
func (r *replacedRetries) noteRetry(before, after snapshot) {
	for written, count := range after.writes {
		if count > before.writes[written] {
			r.handled = append(r.handled, written)
		}
	}
}

// noteDiscard takes the snapshot that precedes a command that has discarded a tick's rerun.
func (r *replacedRetries) noteDiscard(before snapshot, hour int) {
	awaitsPublication := func(item row) bool { return slices.Contains(r.handled, item) && !before.isPublished(item) }
	if slices.ContainsFunc(rowsOf(hour), awaitsPublication) {
		r.hours = append(r.hours, hour)
	}
}

// exemptReplacedRetries forces each affected tick, as the manual says. The audit then applies as usual.
func (in incident) exemptReplacedRetries() {
	for _, hour := range in.operator.retries.hours {
		in.sim.Logf("known case: the retry of the skipped items of %02d:00 was replaced", hour)
		in.operator.runOwnCommand("yes", hour)
		in.checkAfter(timeBetweenSteps)
	}
}
