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
	"github.com/solotick/solotick/internal/deployed/health"
)

// withSkips groups the alerts that report only skipped items. It is never stored.
const withSkips State = "with skipped items"

// itemNews is what one alert says about a job's items.
type itemNews struct {
	skips  health.Skips
	only   bool          // the job's state has not changed
	failed []health.Item // set if the job has become failing or overdue
}

// withItems adds the job's newly skipped and failed items. The before argument is the job's last
// reported state.
func (r Record) withItems(o Observation, before State, now time.Time) Record {
	news := itemNews{only: r.State == before && !r.again}
	if !o.Paused && !o.Incomplete {
		news.skips = health.NewSkips(o.Lock, r.Skipped, time.UnixMilli(r.SkippedThrough))
		if r.Skipped = news.skips.Total; news.skips.New > 0 {
			r.SkippedThrough = max(o.Lock.Tick.UnixMilli(), 0)
		}
		r, news.skips = r.withoutKnownSkips(news.skips, o, now)
	}
	if !news.only && (r.State == Failing || r.State == Overdue) {
		news.failed = health.FailedItems(o.Lock, now)
	}
	if r.items = nil; news.skips.New > 0 || len(news.failed) > 0 {
		r.items = &news
	}
	return r
}

// A key that is skipped again is reported once in repeatSkipsEvery, if it is among the last
// maxKnownKeys reported keys.
const (
	repeatSkipsEvery = 24 * time.Hour
	maxKnownKeys     = 200
)

// withoutKnownSkips returns the skips to report now. It holds them back if all their listed keys were
// reported before, and adds them to the next report.
func (r Record) withoutKnownSkips(skips health.Skips, o Observation, now time.Time) (Record, health.Skips) {
	hashes, _ := base64.RawURLEncoding.DecodeString(r.SkippedKeys) // a key that is lost is only reported again
	known := itemloop.KeySet(hashes)
	hasNewKey := (skips.New > 0 && len(skips.Items) == 0) || slices.ContainsFunc(skips.Items, func(item events.SkippedItem) bool { return !known.Has(item.Key) })
	skips.New += r.SkippedAgain
	if skips.New == 0 || (!hasNewKey && now.Sub(time.UnixMilli(r.SkipsReported)) < repeatSkipsEvery) {
		r.SkippedAgain = skips.New
		return r, health.Skips{}
	}
	if r.SkippedAgain > 0 { // the lock item may still list some of them
		settled := health.NewSkips(o.Lock, max(skips.Total-skips.New, 0), time.Time{})
		skips.Items = append(slices.DeleteFunc(settled.Items, func(item events.SkippedItem) bool { return slices.Contains(skips.Items, item) }), skips.Items...)
	}
	// List new keys first, because the message may not have room for all.
	rank := func(item events.SkippedItem) int { return map[bool]int{true: 1}[known.Has(item.Key)] }
	skips.Items = slices.SortedStableFunc(slices.Values(skips.Items), func(a, b events.SkippedItem) int { return rank(a) - rank(b) })
	for _, item := range skips.Items {
		known = known.With(item.Key)
	}
	r.SkippedKeys = base64.RawURLEncoding.EncodeToString([]byte(known.Newest(maxKnownKeys)))
	r.SkipsReported, r.SkippedAgain = now.UnixMilli(), 0
	return r, skips
}

// NeedsAlert reports whether a result of [Record.Next] must be published.
func (r Record) NeedsAlert(before Record) bool {
	return r.State != before.State || r.again || r.items != nil || r.notices != nil
}

// itemChange is like [Record.Change], but ignores notices.
func (r Record) itemChange() (_ State, reason string) {
	switch {
	case r.items == nil || r.items.skips.New == 0:
		return r.State, r.Reason
	case r.items.only:
		return withSkips, skipReason(r.items.skips.New, r.items.skips.Items)
	}
	return r.State, r.Reason + "; " + skipReason(r.items.skips.New, r.items.skips.Items)
}

// skipReason summarizes n skipped items, of which the newest are listed.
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

// ticksOf returns the ticks of the items, newest first.
func ticksOf(items []events.SkippedItem) (ticks []time.Time) {
	for _, item := range items {
		if !item.Tick.IsZero() && !slices.ContainsFunc(ticks, item.Tick.Equal) {
			ticks = append(ticks, item.Tick)
		}
	}
	slices.SortFunc(ticks, func(a, b time.Time) int { return b.Compare(a) })
	return ticks
}

// describeItems returns the paragraphs that list a record's skipped items and name a failed item.
func (t Topic) describeItems(r Record, escape func(string) string) string {
	if r.items == nil {
		return ""
	}
	var b strings.Builder
	// command adds a line with a command for the job, unless the message would alter the command.
	command := func(text, name string, flags []string) {
		line := t.commandLine(append([]string{name, r.Name()}, flags...)...)
		if len(line) <= maxLine && strings.Contains(escape(line), line) {
			fmt.Fprintf(&b, "%s: %s\n", text, escape(line))
		}
	}
	if skips := r.items.skips; len(skips.Items) > 0 {
		omitted, shown := skips.New, map[string]bool{}
		for _, item := range skips.Items {
			if line := escape(fmt.Sprintf("Skipped %q: %s", item.Key, item.Reason)); !shown[line] && b.Len()+len(line) < maxListed/2 {
				b.WriteString("\n" + line)
				omitted, shown[line] = omitted-1, true
			}
		}
		if omitted > 0 {
			fmt.Fprintf(&b, "\nand %d more", omitted)
		}
		b.WriteString("\n")
		if ticks := ticksOf(skips.Items); len(ticks) == 1 {
			command("After you fix the cause, retry only these items", "run", health.RetryFlags(ticks[0]))
		} else if len(ticks) > 1 {
			command("After you fix the cause, retry the skipped items of each tick, such as the newest", "run", health.RetryFlags(ticks[0]))
		}
	}
	if len(r.items.failed) > 0 {
		item := r.items.failed[0]
		fmt.Fprintf(&b, "\n%s\n", escape(cut.Middle(fmt.Sprintf("The last run failed at item %q.", item.Key), maxLine/4)))
		command("If that item is the cause, skip it", "progress", item.SkipFlags())
	}
	return b.String()
}
