package health

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/itemloop"
)

// skipEntries returns the entries for skipped items. Ticks that skipped the same keys share an entry, which
// has the remedy of the newest tick. A tick stays separate if a retry is not its remedy, or if one of the
// other entries includes it.
func (r Report) skipEntries(others []Entry) (entries []Entry) {
	groups := map[string]int{} // the index of an entry, by its keys
	for _, e := range r.skipsByTick() {
		if r.Closures.hide(e) {
			continue
		}
		inOtherEntry := slices.ContainsFunc(others, func(other Entry) bool { return other.Includes(e.Last) })
		if e.Remedy.Action != RetrySkipped || inOtherEntry {
			entries = append(entries, e)
			continue
		}
		keys := joinedKeys(e.Items)
		if i, found := groups[keys]; found {
			entries[i] = e.groupedWith(entries[i])
		} else {
			groups[keys] = len(entries)
			entries = append(entries, e)
		}
	}
	return entries
}

// joinedKeys returns a string that is equal for equal sets of keys.
func joinedKeys(items []events.SkippedItem) string {
	var keys []string
	for _, item := range items {
		keys = append(keys, item.Key)
	}
	slices.Sort(keys)
	return strings.Join(keys, "\x00")
}

// groupedWith extends the entry of one tick's skipped items with the entry of earlier ticks.
func (e Entry) groupedWith(earlier Entry) Entry {
	e.First = earlier.First
	e.Count = earlier.Count + 1
	e.Items = slices.Concat(earlier.Items, e.Items)
	e.Level = min(e.Level, earlier.Level)
	if earlier.At.After(e.At) { // an earlier tick was retried last
		e.At = earlier.At
		e.delisted = earlier.delisted
	}
	return e
}

// skipsByTick returns an entry for each tick that has skipped items, oldest first. The items come from the
// ledger and the lock item, or else from the history. They omit [Report.PendingRows].
func (r Report) skipsByTick() []Entry {
	byTick := map[int64]Entry{}
	for _, item := range SkippedItems(r.Lock) {
		if isStanding(item) && keepsRows(r.Lock) {
			continue
		}
		e := byTick[item.Tick.UnixMilli()]
		e.Last = item.Tick
		e.Level = Incomplete
		e.Items = append(e.Items, item)
		byTick[item.Tick.UnixMilli()] = e
	}

	for _, s := range r.ledger.Skips {
		s = s.updated(r.Lock, r.at)
		if !s.empty() {
			byTick[s.Tick] = Entry{Last: fromMilli(s.Tick), At: fromMilli(s.At), Level: Incomplete, Items: s.items(), Unrecorded: s.Unrecorded}
		}
	}

	if items := slices.DeleteFunc(slices.Clone(r.past.skipped), isStanding); len(items) > 0 {
		tick := items[0].Tick
		if _, listed := byTick[tick.UnixMilli()]; !listed {
			// These items must not change the job's health, because status does not read the history.
			byTick[tick.UnixMilli()] = Entry{Last: tick, At: r.past.at, Level: Healthy, Items: items}
		}
	}

	var entries []Entry
	for _, tick := range slices.Sorted(maps.Keys(byTick)) {
		entries = append(entries, r.fillSkipEntry(byTick[tick]))
	}
	return entries
}

// fillSkipEntry sets the remaining fields of an entry that has only its tick and its evidence. At becomes the
// time of the newest known run of the tick, so that an older closure does not hide the entry.
//
// The remedy is a retry of the items, or a rerun of the whole tick if some items are unrecorded. A tick that
// is unknown or not completed has no remedy.
func (r Report) fillSkipEntry(e Entry) Entry {
	e.Kind = KindSkippedItems
	e.First = e.Last
	e.Count = 1
	e.Open = e.Last.After(r.Lock.Tick)
	if run := LastRun(r.Lock); run.Tick.Equal(e.Last) {
		e.At = instant.Latest(e.At, run.Started)
	}
	switch {
	case e.Open, e.Last.IsZero():
		// No remedy: a later attempt may still handle the items.
	case e.Unrecorded > 0:
		e.Remedy = forceTick(e.Last, FixCause)
	default:
		e.Remedy = Remedy{Action: RetrySkipped, First: e.Last, Last: e.Last, Needs: []Prerequisite{FixCause}}
		e.delisted = Delisted(e.Items)
	}
	return e
}

// Delisted reports whether a retry has found none of a tick's skipped items in the job's list. Another retry would
// have the same result.
func Delisted(items []events.SkippedItem) bool {
	return len(items) > 0 && countDelisted(items) == len(items)
}

func countDelisted(items []events.SkippedItem) (n int) {
	for _, item := range items {
		if item.Reason == itemloop.NotListed {
			n++
		}
	}
	return n
}

// CopiedSkips returns the ledger's copy of a completed tick's skipped items, even if the tick is closed. The entry has
// only Items, Unrecorded and At.
func (r Report) CopiedSkips(tick time.Time) Entry {
	s := r.ledger.skipsOf(tick).updated(r.Lock, r.at)
	return Entry{At: fromMilli(s.At), Items: s.items(), Unrecorded: s.Unrecorded}
}

// SkippedTickOf returns the tick with skipped items that an operator's time means. That is the time itself, unless it is
// a whole minute without such items, and a trigger delivered a tick with such items in that minute.
func (r Report) SkippedTickOf(typed time.Time) time.Time {
	i := slices.IndexFunc(r.ledger.Skips, func(s storedSkips) bool { return s.firedAfter(typed) && !s.empty() })
	if i < 0 || !r.ledger.skipsOf(typed).empty() {
		return typed
	}
	return fromMilli(r.ledger.Skips[i].Tick)
}
