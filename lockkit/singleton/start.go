package singleton

import (
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// Until a job completes a tick, its item stores the start of the first interval. Otherwise
// each failed tick would move Since forward. Completing a tick removes the attribute.

// proposeStart makes the acquire store the start, so that it survives a crash. The item has
// not been read yet, so this also happens for a job that has a completed tick. Runs of such a
// job ignore the attribute.
func (e *runExtension) proposeStart(add *lockkit.Addition) {
	start := firstStart(e.tick.Time, e.spec)
	if start.IsZero() || e.serverTime.until(e.tick.Time) > maxEarly {
		return
	}
	add.Set = append(add.Set, "#start = if_not_exists(#start, :start)")
	add.Names["#start"], add.Values[":start"] = lockkit.AttrStart, attribute.Number(start.UnixMilli())
}

// withdrawStart undoes proposeStart for a tick that was due only by the local clock.
func (e *runExtension) withdrawStart(add *lockkit.Addition) {
	stored, err := wire.Start(e.found) // includes the proposal if the acquire's response was lost
	if err == nil && (stored.IsZero() || stored.Equal(firstStart(e.tick.Time, e.spec))) {
		remove(add, lockkit.AttrStart)
	}
}

// settleStart corrects the stored start when a run releases without completing its tick. The
// interval of a late delivery can begin before the stored start. The start can also be
// missing, because proposeStart skips a tick that is not due by the local clock.
func (e *runExtension) settleStart(add *lockkit.Addition) {
	switch c := &e.interval; {
	case c.tick.IsZero() || c.since.IsZero():
	case !c.first:
		remove(add, lockkit.AttrStart)
	case c.gap == nil:
		set(add, lockkit.AttrStart, attribute.Number(c.since.UnixMilli()))
	}
}
