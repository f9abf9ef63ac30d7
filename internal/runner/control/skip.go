package control

import (
	"context"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// Skip marks a tick and all earlier ticks as completed without running them, and removes their
// cursor. The tick must be due, not yet completed, and not older than the cursor's tick.
//
// Skip stores and returns the gap, which includes any pages that were already written. If the
// start of the job's first interval is unknown, the returned gap has no start. If that interval
// was attempted, the stored gap starts in 1970. If the job has waited for its start, the gap starts just before
// the first tick that waited, or with a calendar's first period. The skipped tick is then the job's start.
//
// If the cursor's loop has finished, Skip stores that loop's interval as an [Undone] entry instead, so
// that a forced rerun calls only the code around the loop. Later time is then a separate gap. That does
// not apply to a partitioned tick, or to a tick with a gap from an upstream job.
//
// If the tick is partitioned, the final handler does not run. Skip returns a [ChangedError] while
// a partition is running, and waits for one lease to take over from a partition's dead holder.
func (c *Controls) Skip(ctx context.Context, seen State, tick time.Time) (Gap, error) {
	const op = "skip"
	if seen.partitionOf != "" {
		return Gap{}, c.invalid(seen, op, "a single partition cannot be skipped: skip the job's tick")
	}
	tick = tick.UTC().Truncate(time.Millisecond)
	if err := c.checkOutstanding(seen, op, tick); err != nil {
		return Gap{}, err
	}
	if seen.resumesCursor() && tick.Before(seen.CursorTick) {
		return Gap{}, c.invalid(seen, op, "cannot skip only up to tick %s, because a run has already saved a checkpoint for tick %s: skip that tick or a later one", instant.Exact(tick), instant.Exact(seen.CursorTick))
	}

	stored := seen.skippedUpTo(tick)
	e := edit{
		op:      op,
		set:     lockkit.Item{lockitem.AttrTick: attribute.Number(tick.UnixMilli()), lockitem.AttrGap: stored.Value()},
		remove:  []string{lockitem.AttrStart, wire.AttrNoStart, wire.AttrMoved},
		applied: func(s State) bool { return s.Tick.Equal(tick) && s.Gap != nil && !s.Gap.To.Before(tick) },
	}
	if seen.keepsFinishedLoop() {
		undone, gap := seen.splitAtLoop(stored, time.Now())
		e.set[wire.AttrUndone] = undone.Value()
		e.set[lockitem.AttrGap] = gap.Value()
		if gap == (wire.Gap{}) {
			delete(e.set, lockitem.AttrGap)
		}
		e.applied = func(s State) bool { return s.Tick.Equal(tick) && s.undone.Of(seen.CursorTick).Skipped }
	}
	if rerun := seen.hasCursor() && !seen.resumesCursor(); !rerun {
		e.remove = append(e.remove, lockitem.AttrCursor)
	}
	if !seen.restart.IsZero() && !seen.restart.After(tick) {
		e.remove = append(e.remove, wire.AttrRestart)
	}

	var err error
	if seen.cursor.IsOpen() {
		err = c.skipOpenTick(ctx, seen, stored, e)
	} else {
		err = c.apply(ctx, seen, e)
	}
	if err != nil {
		return Gap{}, err
	}
	return Gap{From: seen.skipStart(tick), To: tick}, nil
}

// skipStart returns where the time begins that a skip drops. If runs have waited for a start, another job may have
// done the work before them, so a rerun of the gap must not include that work.
func (s State) skipStart(tick time.Time) time.Time {
	first, calendar := s.NoStart.First, s.NoStart.Calendar
	switch {
	case s.HasStart() || first.IsZero() || tick.Before(first):
		return s.start()
	case !calendar.IsZero() && calendar.Before(first) && s.Moved == nil:
		return calendar
	default:
		return first.Add(-time.Second) // stored gaps have whole seconds
	}
}

// skippedUpTo returns the time that no run covers after a skip. The item holds only one gap, so the result
// includes an adjacent one.
func (s State) skippedUpTo(tick time.Time) wire.Gap {
	gap := wire.Gap{From: s.skipStart(tick), To: tick}
	if known := s.ownGap(); !known.From.IsZero() && !known.To.Before(gap.From) {
		gap.From = known.From
	}
	if gap.From.IsZero() && !s.Unfinished().IsZero() {
		gap.From = wire.NoStart() // a stored gap without a start would only mark where the first interval starts
	}
	return gap
}

// ownGap returns the job's gap, unless it only repeats an undone tick that can be resumed. A rerun of a
// longer gap would repeat that tick's pages.
func (s State) ownGap() wire.Gap {
	if s.Gap == nil {
		return wire.Gap{}
	}
	gap := *s.Gap
	for _, u := range s.undone {
		repeats := gap.From.Sub(u.Gap().From).Abs() < time.Second && gap.To.Sub(u.Tick).Abs() < time.Second
		if u.Resumes && repeats {
			return wire.Gap{}
		}
	}
	return gap
}

// keepsFinishedLoop reports whether the cursor is a finished mark that a rerun can resume. It cannot if the
// loop lacked an upstream job's data, because the rerun would remove that gap.
func (s State) keepsFinishedLoop() bool {
	at := s.cursor
	if !s.resumesCursor() || !itemloop.IsFinished(at.Data) {
		return false
	}
	inMainHandler := !at.IsOpen() && !at.Final
	return inMainHandler && at.HasSince && s.HasStart() && s.upstreamGap.Within(at.Since, at.Tick) == wire.Gap{}
}

// splitAtLoop divides skipped time into the finished loop's interval and the gaps before and after it,
// because a mark is valid only in its own interval. It returns the new undone and gap attributes.
// The gap is zero if the loop's interval is all the skipped time.
func (s State) splitAtLoop(skipped wire.Gap, now time.Time) (wire.UndoneList, wire.Gap) {
	at := s.cursor
	loop := wire.Undone{Since: at.Since, Tick: at.Tick, At: now, Ticks: 1, Skipped: true, Cursor: at.Data, Last: at.Last, Resumes: true}
	hasBefore := skipped.From.Before(at.Since)
	hasAfter := skipped.To.After(at.Tick)
	list := s.undone
	if hasBefore && hasAfter { // the gap attribute has room for only one of them
		list = list.Add(wire.Undone{Since: skipped.From, Tick: at.Since, At: now, Ticks: 1, Skipped: true})
	}
	list = list.Add(loop)
	switch {
	case hasAfter:
		return list, wire.Gap{From: at.Tick, To: skipped.To}
	case hasBefore:
		return list, wire.Gap{From: skipped.From, To: at.Since}
	default:
		return list, wire.Gap{}
	}
}
