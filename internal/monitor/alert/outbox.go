package alert

import (
	"slices"
	"strings"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/monitor/health"
)

// This file has the parts of an alert that differ for an outbox.

// forOutbox corrects the news of an outbox, whose lock also counts the skipped rows that have since been sent. It
// reports the rows that are pending now, and only those other items that no alert has named.
func (news itemNews) forOutbox(o Observation, reported itemloop.KeySet) itemNews {
	if news.skips.New == 0 {
		return news
	}

	isOld := func(item events.SkippedItem) bool { return itemloop.IsStanding(item.Reason) || reported.Has(item.Key) }
	news.skips.Items = slices.DeleteFunc(slices.Clone(news.skips.Items), isOld)
	news.skips.New = len(news.skips.Items)
	news.pending, _ = o.PendingRows()
	return news
}

// describeRows returns a paragraph with an outbox's counts, or "" for any other job.
func (r Record) describeRows(escape func(string) string) string {
	if r.rows == "" {
		return ""
	}
	return "\n" + escape("Rows: "+r.rows+".") + "\n"
}

// describePending returns a paragraph that names a few of an outbox's pending rows, and says how to end the report.
func describePending(pending health.Entry, escape func(string) string) string {
	rows := listSkips(health.Skips{Items: health.FewRows(pending.Items)}, escape)
	return rows + "\n" + escape(strings.Join(pending.PendingAdvice().Caveats(), " ")) + "\n"
}
