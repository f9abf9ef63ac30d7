package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
)

// This file finds ranges of ticks that one command can close. A closure hides all work in its range, so a range
// ends before any other work.

// closableSpan returns the longest range that starts with the first of the ticks, which are newest first, and
// includes no tick of the other entries. The result has only First, Last and Count, which can be zero.
func (r Report) closableSpan(ticks []time.Time, others []Entry) (span Entry) {
	if len(ticks) == 0 {
		return span
	}

	others = slices.DeleteFunc(slices.Concat(others, r.UnprovenTicks()), func(e Entry) bool { return e.Pending })
	for i, tick := range ticks {
		closure := Closure{First: tick, Last: ticks[0], At: r.at}
		if slices.ContainsFunc(others, closure.overlaps) {
			break
		}
		span = Entry{First: tick, Last: ticks[0], Count: i + 1}
	}
	return span
}

// overlaps reports whether the closure may include a tick of an entry.
func (c Closure) overlaps(e Entry) bool {
	if e.GroupsSkips() {
		return slices.ContainsFunc(e.skippedTicks(), c.Includes)
	}
	return !e.First.After(c.end()) && !sametick.LaterMinute(c.First, e.Last)
}

// GroupsSkips reports whether the entry has the skipped items of several ticks.
func (e Entry) GroupsSkips() bool { return e.Kind == KindSkippedItems && e.Count > 1 }

// skippedTicks returns the ticks of the entry's items, newest first.
func (e Entry) skippedTicks() (ticks []time.Time) {
	for _, item := range slices.Backward(e.Items) {
		ticks = append(ticks, item.Tick)
	}
	return slices.CompactFunc(ticks, time.Time.Equal)
}

// withSkipsToClose sets the range that [Entry.closeSkipsStep] offers. That range omits the entry's newest tick,
// unless a later tick may have handled the items, or no retry can.
func (r Report) withSkipsToClose(e Entry, others []Entry) Entry {
	ticks := e.skippedTicks()
	if !e.mayBeHandled() && !e.delisted && !e.outbox.Exists() {
		others = append(slices.Clip(others), e.only(e.Last))
		ticks = ticks[1:]
	}

	// Other work can share a tick's minute, so the range may have to start at an older tick.
	for ; len(ticks) > 0; ticks = ticks[1:] {
		if span := r.closableSpan(ticks, others); span.Count > 0 {
			e.skipsToClose = &span
			break
		}
	}
	return e
}

// closeSkipsStep returns the step that closes ticks with skipped items. The entry must be delisted, belong to an
// outbox or have skipsToClose.
func (e Entry) closeSkipsStep(job string) Step {
	const delisted = "The job no longer lists these items, so a retry cannot handle them. "
	text := "After that retry, close the earlier ticks, unless their work differs."
	wanted := e.Count
	switch {
	case e.outbox.Exists():
		text = noRetryNeeded
	case e.delisted && e.Count > 1:
		text = delisted + "If none of these ticks still needs their work, close the ticks."
	case e.delisted:
		text = delisted + "If their work is done or no longer needed, close the tick."
	case e.mayBeHandled():
		text = "If the items need no retry, close these ticks instead."
	default:
		wanted--
	}

	span := e.skipsToClose
	switch {
	case span == nil:
		span = &Entry{First: e.Last, Last: e.Last}
		text += " First finish any other work of the tick's minute, which this command closes too:"
	case span.Count < wanted:
		text += fmt.Sprintf(" One range would also close other work, so this command closes only %d of the %d ticks:", span.Count, wanted)
	default:
		text += " This command closes no other work:"
	}
	return Step{Text: text, Args: append([]string{"progress", job}, span.CloseFlags()...)}
}

// CloseDelistedStep returns the step that closes the skipped items of a tick, together with the other ticks that skipped
// the same items. It reports false unless a retry has found that the job no longer lists them, or the job is an outbox.
func (l List) CloseDelistedStep(job string, tick time.Time) (_ Step, found bool) {
	for _, e := range l.All() {
		if (e.delisted || (e.Kind == KindSkippedItems && e.outboxSteps(job) != nil)) && e.Includes(tick) {
			return e.closeSkipsStep(job), true
		}
	}
	return Step{}, false
}

// errorsToClose returns the range of the newest ignored errors, up to any other work.
func (r Report) errorsToClose(entries []Entry) Entry {
	var ticks []time.Time
	var others []Entry
	for _, e := range entries {
		if e.Kind == KindIgnoredError && e.Closable {
			ticks = append(ticks, e.Last)
		} else {
			others = append(others, e)
		}
	}

	slices.SortFunc(ticks, func(a, b time.Time) int { return b.Compare(a) })
	return r.closableSpan(ticks, others)
}

// CloseErrorsStep returns a step that closes many ignored errors at once. It reports false unless the list omits
// entries, and one range can close several errors.
func (l List) CloseErrorsStep(job string) (_ Step, found bool) {
	const format = "If a rerun is not needed for any of the %d ticks with ignored errors in this range, close them together. This command closes no other work:"
	span := l.errorsToClose
	return Step{Text: fmt.Sprintf(format, span.Count), Args: append([]string{"progress", job}, span.CloseFlags()...)}, span.Count > 1
}
