package alert

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/monitor/health"
)

// withSkips groups the alerts that report only skipped items. It is never stored.
const withSkips State = "with skipped items"

// itemNews is what one alert says about a job's items.
type itemNews struct {
	skips     health.Skips
	retry     []health.Step // the remedy for the newest tick of skips
	sameState bool          // the job has no new state or problem, so the items are the alert's subject
	failed    []health.Item // set if the job has become failing or overdue

	pending   health.Entry // an outbox's skipped rows, which skips omits
	failedRow string       // an outbox's advice for the first failed item
}

func (news itemNews) hasSkips() bool { return news.skips.New > 0 || news.pending.Pending }

// summary counts the skipped items.
func (news itemNews) summary() string {
	var parts []string
	if news.skips.New > 0 {
		parts = append(parts, skipReason(news.skips.New, news.skips.Items))
	}
	if news.pending.Pending {
		parts = append(parts, news.pending.Text())
	}
	return strings.Join(parts, "; ")
}

// withItems sets the items that the next alert mentions: skipped items that are not yet reported, and the
// failed items of a job that has just become failing or overdue. It counts the skipped items as reported, but
// leaves them for a later check if the job is paused or a read failed. The before argument is the job's last
// reported state.
func (r Record) withItems(o Observation, before State, now time.Time) Record {
	news := itemNews{sameState: r.State == before && !r.again}
	if !o.Paused && !o.readFailed() {
		// Find the items that were skipped since the last report. r.Skipped counts the reported items, and
		// r.SkippedThrough is the last completed tick at that report.
		news.skips = health.NewSkips(o.Lock, r.Skipped, time.UnixMilli(r.SkippedThrough))
		r.Skipped = news.skips.Total
		if news.skips.New > 0 {
			r.SkippedThrough = max(o.Lock.Tick.UnixMilli(), 0)
		}
		// Report no skips if they only repeat recently reported keys.
		reported := r.knownKeys()
		r, news.skips = r.withoutKnownSkips(news.skips, o, now)
		if o.Lock.Outbox.Exists() {
			news = news.forOutbox(o, reported)
		}
		news.retry = r.retrySteps(o, news.skips.Items)
	}
	startsFailing := !news.sameState && (r.State == Failing || r.State == Overdue)
	if startsFailing {
		news.failed = health.FailedItems(o.Lock, now)
	}
	if len(news.failed) > 0 && o.Lock.Outbox.Exists() {
		news.failedRow = health.FailedRowAdvice(o.Lock, news.failed[0])
	}

	r.rows = o.RowCounts(formatTime)
	r.covers = r.covers && !o.Lock.Outbox.Exists()
	r.items = nil
	if news.hasSkips() || len(news.failed) > 0 {
		r.items = &news
	}
	return r
}

// retrySteps returns the steps that retry the items of the newest tick. If earlier ticks skipped other keys, a last
// step refers to the why command. It returns nil if no item has a tick, or the job's unfinished work does not list
// the newest tick.
func (r Record) retrySteps(o Observation, items []events.SkippedItem) []health.Step {
	ticks := ticksOf(items)
	for _, entry := range o.entriesLeftBehind(health.KindSkippedItems) {
		if len(ticks) == 0 || !entry.Includes(ticks[0]) || entry.Pending {
			continue
		}
		// If a single tick's list is full, this check may not have read how many items it omits. That
		// number changes the remedy, so refer to the why command, which reads it.
		listIsFull := len(entry.Items) >= events.MaxSkipped
		singleTick := entry.Count == 1
		omittedCountUnknown := entry.Unrecorded == 0
		mayHaveMore := listIsFull && singleTick && omittedCountUnknown
		if mayHaveMore {
			return []health.Step{{
				Text: "The tick may have skipped more items than are recorded. To get the command that handles them all:",
				Args: []string{"why", r.Name()},
			}}
		}

		steps := entry.Steps(r.Name())
		if hasOtherKeys(items, entry) {
			steps = append(steps, health.Step{
				Text: "Earlier ticks skipped other items, which that command does not retry. To list those ticks:",
				Args: []string{"why", r.Name()},
			})
		}
		return steps
	}
	return nil
}

// hasOtherKeys reports whether a tick outside the entry has skipped a key that the entry lacks.
func hasOtherKeys(items []events.SkippedItem, entry health.Entry) bool {
	var keys itemloop.KeySet
	for _, item := range entry.Items {
		keys = keys.With(item.Key)
	}

	return slices.ContainsFunc(items, func(item events.SkippedItem) bool {
		return !item.Tick.IsZero() && !entry.Includes(item.Tick) && !keys.Has(item.Key)
	})
}

// A key that is skipped again is reported once in repeatSkipsEvery, if it is among the last
// maxKnownKeys reported keys.
const (
	repeatSkipsEvery = 24 * time.Hour
	maxKnownKeys     = 200
)

// withoutKnownSkips returns the skips to report now, and a record that remembers their keys. If all
// their listed keys were reported before, it returns no skips until repeatSkipsEvery has passed.
// SkippedAgain counts the skips that it holds back, and the next report includes them.
//
// For example, key "a" was reported an hour ago. Another skip of "a" is held back. A later skip of "b" is reported
// immediately, with a count of 2.
func (r Record) withoutKnownSkips(skips health.Skips, o Observation, now time.Time) (Record, health.Skips) {
	known := r.knownKeys()
	keysUnlisted := skips.New > 0 && len(skips.Items) == 0 // an unlisted key may be new
	isNew := func(item events.SkippedItem) bool { return !known.Has(item.Key) }
	hasNewKey := keysUnlisted || slices.ContainsFunc(skips.Items, isNew)
	reportedRecently := now.Sub(time.UnixMilli(r.SkipsReported)) < repeatSkipsEvery

	skips.New += r.SkippedAgain // the skips that earlier checks held back
	holdBack := !hasNewKey && reportedRecently
	if skips.New == 0 || holdBack {
		r.SkippedAgain = skips.New
		return r, health.Skips{}
	}
	if r.SkippedAgain > 0 { // the lock item may still list some of the skips that were held back
		skips.Items = slices.Concat(heldBackItems(skips, o), skips.Items)
	}
	skips.Items = newKeysFirst(skips.Items, known)

	// Mark the keys as reported.
	for _, item := range skips.Items {
		known = known.With(item.Key)
	}
	r.SkippedKeys = base64.RawURLEncoding.EncodeToString([]byte(known.Newest(maxKnownKeys)))
	r.SkipsReported = now.UnixMilli()
	r.SkippedAgain = 0
	return r, skips
}

func (r Record) knownKeys() itemloop.KeySet {
	hashes, _ := base64.RawURLEncoding.DecodeString(r.SkippedKeys) // a key that is lost is only reported again
	return itemloop.KeySet(hashes)
}

// heldBackItems returns the unreported items that the lock item still lists, except those in skips.Items.
// The count in skips.New must include the skips that earlier checks held back.
func heldBackItems(skips health.Skips, o Observation) []events.SkippedItem {
	reportedCount := max(skips.Total-skips.New, 0)
	unreported := health.NewSkips(o.Lock, reportedCount, time.Time{})
	alreadyListed := func(item events.SkippedItem) bool { return slices.Contains(skips.Items, item) }
	return slices.DeleteFunc(unreported.Items, alreadyListed)
}

// newKeysFirst moves the items with known keys to the end, because a message may not have room for all.
func newKeysFirst(items []events.SkippedItem, known itemloop.KeySet) []events.SkippedItem {
	var unseen, repeated []events.SkippedItem
	for _, item := range items {
		if known.Has(item.Key) {
			repeated = append(repeated, item)
		} else {
			unseen = append(unseen, item)
		}
	}
	return append(unseen, repeated...)
}

// NeedsAlert reports whether a result of [Record.Next] must be published: it has a new state, a new problem in
// the same state, an explicit subject, or news about items or completed ticks.
func (r Record) NeedsAlert(before Record) bool {
	stateChanged := r.State != before.State || r.again
	hasNews := r.subject != "" || r.items != nil || r.notices != nil
	return stateChanged || hasNews
}

// changeWithoutNotices returns the subject and the reason of the record's alert, ignoring notices. Skipped items
// are the subject if the job's state has not changed. Otherwise they only extend the reason.
func (r Record) changeWithoutNotices() (_ State, reason string) {
	switch {
	case r.items == nil || !r.items.hasSkips():
		return r.State, r.Reason
	case r.items.sameState:
		return withSkips, r.items.summary()
	}
	return r.State, r.Reason + "; " + r.items.summary()
}

// skipReason summarizes n skipped items, of which listed holds the newest. T is the newest listed tick:
//
//   - "3 items were skipped in tick T" if all n items are listed, and they have only one tick
//   - "3 items were skipped" if no listed item has a tick
//   - "3 items were skipped up to tick T" otherwise
func skipReason(n int, listed []events.SkippedItem) string {
	text := fmt.Sprintf("%d items were skipped", n)
	if n == 1 {
		text = "1 item was skipped"
	}
	switch ticks := ticksOf(listed); {
	case len(ticks) == 0:
		return text
	case len(listed) == n && len(ticks) == 1:
		return text + " in tick " + formatTime(ticks[0])
	default:
		return text + " up to tick " + formatTime(ticks[0])
	}
}

// ticksOf returns the distinct ticks of the items, newest first. It ignores items without a tick.
func ticksOf(items []events.SkippedItem) (ticks []time.Time) {
	for _, item := range items {
		if !item.Tick.IsZero() && !slices.ContainsFunc(ticks, item.Tick.Equal) {
			ticks = append(ticks, item.Tick)
		}
	}
	slices.SortFunc(ticks, func(a, b time.Time) int { return b.Compare(a) })
	return ticks
}

// describeItems returns up to three paragraphs: the skipped items with the steps that retry them, an outbox's pending
// rows, and the first failed item with its advice. It returns "" if the alert lists no items.
func (t Topic) describeItems(r Record, escape func(string) string) string {
	if r.items == nil {
		return ""
	}
	var b strings.Builder
	if skips := r.items.skips; len(skips.Items) > 0 {
		b.WriteString(listSkips(skips, escape) + "\n")
		for _, step := range r.items.retry {
			b.WriteString(t.describeStep(step, escape))
		}
	}
	if r.items.pending.Pending {
		b.WriteString(describePending(r.items.pending, escape))
	}

	switch {
	case r.items.failedRow != "":
		b.WriteString("\n" + escape(r.items.failedRow) + "\n")
	case len(r.items.failed) > 0:
		item := r.items.failed[0]
		fmt.Fprintf(&b, "\n%s\n", escape(cut.Middle(fmt.Sprintf("The last run failed at item %q.", item.Key), maxLine/4)))
		skip := health.Step{Text: health.SkipAdvice("that item"), Args: append([]string{"progress", r.Name()}, item.SkipFlags()...)}
		b.WriteString(t.describeStep(skip, escape))
	}
	return b.String()
}

// listSkips returns a line for each listed item, with a newline before each line. A last line, such as "and 2 more",
// counts the new skips that are unlisted, repeat a line or do not fit in half of maxListed.
func listSkips(skips health.Skips, escape func(string) string) string {
	var b strings.Builder
	omitted := skips.New
	shown := map[string]bool{}
	for _, item := range skips.Items {
		line := escape(fmt.Sprintf("Skipped %q: %s", item.Key, item.Reason))
		fits := b.Len()+len(line) < maxListed/2
		if !shown[line] && fits {
			b.WriteString("\n" + line)
			shown[line] = true
			omitted--
		}
	}
	if omitted > 0 {
		fmt.Fprintf(&b, "\nand %d more", omitted)
	}
	return b.String()
}
