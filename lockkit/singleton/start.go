package singleton

import (
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// Until a job completes its first tick, its lock item stores the start of the first interval.
// Otherwise each new tick would compute a later Run.Since, and the data of the failed ticks
// would be missed. Completing a tick removes the attribute.

// proposeStart makes the acquire store the start of the job's first interval, so that the
// value survives a crash. The run has not read the item yet, so it stores the value even if
// the job has already completed a tick. In that case, runs ignore the value.
func (e *runExtension) proposeStart(add *lockkit.Addition) {
	start := firstStart(e.tick.Time, e.spec)
	if start.IsZero() || e.serverTime.until(e.tick.Time) > maxEarly {
		return
	}
	add.Set = append(add.Set, "#start = if_not_exists(#start, :start)")
	add.Names["#start"], add.Values[":start"] = lockkit.AttrStart, attribute.Number(start.UnixMilli())
}

// withdrawStart makes the release remove the value that proposeStart stored. It is used if the
// tick seemed due by the local clock, but DynamoDB's clock shows that it is not.
func (e *runExtension) withdrawStart(add *lockkit.Addition) {
	stored, err := wire.Start(e.found) // may be this run's own value if the acquire's response was lost
	if err == nil && (stored.IsZero() || stored.Equal(firstStart(e.tick.Time, e.spec))) {
		remove(add, lockkit.AttrStart)
	}
}

// settleStart corrects the stored start of the first interval when a run releases the lock
// without completing its tick. The stored value is too late if an older tick was delivered
// after a newer one. It is missing if the local clock was behind, so that proposeStart
// considered the tick not due.
func (e *runExtension) settleStart(add *lockkit.Addition) {
	switch c := &e.interval; {
	case c.tick.IsZero() || c.since.IsZero():
	case !c.first:
		remove(add, lockkit.AttrStart)
	case c.gap == nil:
		set(add, lockkit.AttrStart, attribute.Number(c.since.UnixMilli()))
	}
}
