package health

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
)

// gapOf returns the lock item's gap. It reports false if there is none, if it is the time before the job's
// first run, or if an entry of work left already describes the same period.
func gapOf(lock control.State) (_ control.Gap, found bool) {
	gap := lock.Gap
	if gap == nil || gap.From.IsZero() {
		return control.Gap{}, false
	}
	listedAsWorkLeft := slices.ContainsFunc(lock.Undone, func(left control.Undone) bool {
		includesStart := left.Since.Sub(gap.From) < time.Second
		return sameSecond(left.Tick, gap.To) && includesStart
	})
	return *gap, !listedAsWorkLeft
}

// skippedPeriod returns the lock item's gap, and whether an operator's skip has completed the last tick. Only
// the gap of such a skip reaches the last completed tick. Ignore the gap if found is false.
func skippedPeriod(s control.State) (_ control.Gap, found bool) {
	g, found := gapOf(s)
	reachesLastTick := !g.To.Before(s.Tick)
	return g, found && reachesLastTick
}

// inGap reports whether a tick is in (From, To].
func inGap(g control.Gap, tick time.Time) bool { return tick.After(g.From) && !tick.After(g.To) }

// hasStart reports whether the start of an interval is a real time. A skip of the job's first interval stores
// no start, or the first second of 1970; see [control.Controls.Skip].
func hasStart(since time.Time) bool { return since.Unix() > 1 }

// leftWorkAt reports whether the tick at the end of a gap completed with work left.
func leftWorkAt(lock control.State, end time.Time) bool {
	return slices.ContainsFunc(lock.Undone, func(u control.Undone) bool { return sameSecond(u.Tick, end) })
}

// EndsInGap reports whether the last completed tick was skipped, or completed with work left.
func EndsInGap(s control.State) bool {
	skipped := s.Gap != nil && !s.Gap.To.Before(s.Tick) // the gap reaches the last completed tick
	n := len(s.Undone)
	leftWork := n > 0 && s.Undone[n-1].Tick.Equal(s.Tick)
	return skipped || leftWork
}
