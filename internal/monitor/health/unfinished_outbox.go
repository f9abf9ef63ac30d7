package health

import (
	"errors"
	"slices"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// This file lists the skipped rows that an outbox tries again at each tick. They belong to no single tick, and only a
// run can tell that they have left the table. So only the lock item lists them, and no closure hides them.

// ErrPendingRows is the error of [Report.CheckClose] for work that an outbox's next run would still do.
var ErrPendingRows = errors.New("its next run would still try the rows that are pending or claimed")

func isStanding(item events.SkippedItem) bool { return itemloop.IsStanding(item.Reason) }

// keepsRows reports whether an outbox keeps the lock's list up to date. It is false after a tick has completed without
// the loop, so that the rows of a removed outbox can be closed.
func keepsRows(lock control.State) bool {
	last := lock.Prev
	loopRemoved := last != nil && singleton.Outcome(last.Outcome) == singleton.Completed && last.Tick.After(lock.Outbox.Tick)
	return lock.Outbox.Exists() && !loopRemoved
}

// PendingRows returns the entry for an outbox's skipped rows that are still pending or claimed. Its tick is the newest
// that has skipped one of them.
func (r Report) PendingRows() (_ Entry, found bool) {
	e := Entry{Level: Incomplete, Pending: true, outbox: r.Lock.Outbox, listFull: len(r.Lock.Skipped) >= events.MaxSkipped}
	for _, item := range r.Lock.Skipped {
		if isStanding(item) {
			e.Items = slices.DeleteFunc(e.Items, func(older events.SkippedItem) bool { return older.Key == item.Key })
			e.Items = append(e.Items, item)
			e.Last = instant.Latest(e.Last, item.Tick)
		}
	}

	if len(e.Items) == 0 || !keepsRows(r.Lock) {
		return Entry{}, false
	}

	e = r.fillSkipEntry(e)
	if r.Lock.Outbox.Tick.After(r.Lock.Tick) && r.Failure != "" { // the retries of that tick try these rows too
		e.Remedy = Remedy{}
	}
	return e, true
}

// withoutStanding removes an outbox's pending rows from the ledger's copy. A list that they have filled omits only more of them.
func (s storedSkips) withoutStanding() storedSkips {
	stands := func(item storedItem) bool { return itemloop.IsStanding(item.Reason) }
	if slices.ContainsFunc(s.Items, stands) {
		s.Items = slices.DeleteFunc(slices.Clone(s.Items), stands)
		s.Unrecorded = 0
	}
	return s
}
