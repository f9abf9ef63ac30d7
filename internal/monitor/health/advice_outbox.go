package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// This file has the wording for an outbox. Its table decides what is sent, so no tick, cursor or closure does.

// These sentences have no final period. Each replaces a prompt's claim that work is repeated or dropped.
const (
	OutboxRepeatsNothing = "The outbox sends only the rows that are still pending or claimed, with their usual idempotency keys"
	OutboxDropsNothing   = "This gives up no row: the outbox's later runs still send every row that is pending or claimed"
)

// GiveUpAdvice says how to keep an outbox from sending a row. It has no final period, because it ends with a link.
func GiveUpAdvice(o control.Outbox) string {
	edit := "update the row so that Pending no longer selects it"
	if o.Claim != "" {
		edit = "end the row's pending state and remove its attribute " + cut.Quote(o.Claim, 120) + " in one UpdateItem"
	}
	return "To give up a row, first look its call up, which may have succeeded. Then " + edit + "; see docs/operations.md#give-up-a-row"
}

// RowCounts describes the latest tick of an outbox, as in "tick T has sent 5 rows; 2 rows are failing; more are due".
// It returns "" for any other job.
func (r Report) RowCounts(format func(time.Time) string) string {
	o := r.Lock.Outbox
	if !keepsRows(r.Lock) {
		return ""
	}

	counts := []string{"tick " + format(o.Tick) + " has sent " + countRows(o.Sent, "row")}
	switch {
	case o.Failing > 0 && o.More: // the untried rows may fail too
		counts = append(counts, "at least "+countRows(o.Failing, "row")+isOrAre(o.Failing)+"failing")
	case o.Failing > 0:
		counts = append(counts, countRows(o.Failing, "row")+isOrAre(o.Failing)+"failing")
	case o.Tick.After(r.Lock.Tick) && !hasFailed(r.Lock.Prev): // the count omits a row that hangs or crashes
		counts = append(counts, "no row is failing")
	}

	if o.More {
		counts = append(counts, "more are due")
	} else {
		counts = append(counts, "it has tried every due row")
	}
	return strings.Join(counts, "; ")
}

func countRows(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

func isOrAre(n int) string {
	if n == 1 {
		return " is "
	}
	return " are "
}

// pendingText describes the entry of [Report.PendingRows].
func (e Entry) pendingText() string {
	n := len(e.Items)
	text := countRows(n, "skipped row") + isOrAre(n) + "still pending"
	if e.listFull {
		return "at least " + text
	}
	return text
}

// PendingAdvice precedes the retry of the entry of [Report.PendingRows].
func (e Entry) PendingAdvice() Advice {
	return Advice{
		"Each tick tries a pending row again, until it is sent or you give it up.",
		GiveUpAdvice(e.outbox) + ".",
		"After you correct a row, you can also try it now:",
	}
}

// maxNamedRows limits the pending rows that a person reads, because most have the same reason.
const maxNamedRows = 3

// FewRows returns the skipped items that a text names: all of them, except an outbox's older pending rows.
func FewRows(items []events.SkippedItem) (named []events.SkippedItem) {
	rows := 0
	for _, item := range slices.Backward(items) {
		if isStanding(item) {
			rows++
		}
		if !isStanding(item) || rows <= maxNamedRows {
			named = append(named, item)
		}
	}
	slices.Reverse(named)
	return named
}

// noRetryNeeded introduces the command that closes an outbox's other skipped items: the rows that it has lost or
// repeated, and those that an earlier release has skipped.
const noRetryNeeded = "A retry would change nothing, because each tick tries the rows that are still pending. Check these rows in your data, and then close the entry."

// outboxSteps returns the steps of an outbox's entry that needs no run, or nil for any other entry.
func (e Entry) outboxSteps(job string) []Step {
	switch {
	case !e.outbox.Exists(), !e.Closable, e.Remedy.Action == NoAction:
		return nil
	case e.Kind == KindSkippedItems:
		return []Step{e.closeSkipsStep(job)}
	case e.Kind == KindGap:
		const text = "The outbox's later ticks send the rows of that time. Unless the handler has other work for those ticks, close the entry:"
		return []Step{{Text: text, Args: append([]string{"progress", job}, e.CloseFlags()...)}}
	}
	return nil
}

// FailedRowAdvice says what to do about the row at which an outbox has failed. It ends like [GiveUpAdvice].
func FailedRowAdvice(lock control.State, row Item) string {
	text := "If row " + cut.Quote(row.Key, 120) + " alone is the cause, correct it or give it up. "
	if last := lock.Prev; last != nil && singleton.Outcome(last.Outcome) == singleton.OutOfTime {
		text += "A call that hangs blocks the other rows, so also give send a timeout. "
	}
	return text + GiveUpAdvice(lock.Outbox)
}
