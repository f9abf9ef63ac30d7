package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Entry is an event of a job's history, for programs: the detail has the form that
// the schemas in events/schema describe.
type Entry struct {
	Type   string        `json:"type" doc:"the detail-type of the event"`
	ID     string        `json:"id" doc:"of the event"`
	Detail events.Detail `json:"detail" doc:"as events/schema describes it"`
	By     string        `json:"by,omitempty" doc:"of a run by hand that began later than it was due: who asked for it, where that is on record"`
}

// History returns what became of a job's runs, the latest due first, as it is read. An error is
// the last pair.
func (c *Client) History(ctx context.Context, name string, q history.Query) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		if c.history == nil {
			yield(Entry{}, errors.New("the table has no sort key, so there is no history in it"))
			return
		}
		operators := operators{c, map[string]events.ControlChanged{}}
		for e, err := range c.history.All(ctx, name, q) {
			var entry Entry
			if err == nil {
				entry, err = operators.entry(ctx, e)
			}
			if err != nil {
				yield(Entry{}, c.explainHistory(err))
				return
			}
			if !yield(entry, nil) {
				return
			}
		}
	}
}

// PrintHistory shows entries as a table, and returns how many there were.
func PrintHistory(s show.Screen, entries iter.Seq2[Entry, error], zone *time.Location) (n int, err error) {
	return show.LongTable(s, []string{"DUE OR AT", "WHAT", "TOOK", "MORE"}, entries, func(e Entry) []show.Cell { return historyRow(e, show.In(zone)) })
}

func historyRow(e Entry, words show.Wording) []show.Cell {
	at, highlight := e.Detail.About().At, false
	what, took, more := e.Type, "", ""
	switch d := e.Detail.(type) {
	case events.RunEnded:
		at, highlight = cmp.Or(d.Tick, d.Began), singleton.Outcome(d.Outcome).Err()
		what, took, more = d.Outcome, show.Span(time.Duration(d.WorkedMS)*time.Millisecond), describeEnd(d, e.By, words)
	case events.RunStarted:
		at = cmp.Or(d.Tick, d.Began)
		by := ""
		if e.By != "" {
			by = " by " + e.By
		}
		what, more = "started", fmt.Sprintf("at %s%s, token %d; it works, or its end is not on record", words.Tick(d.Began), by, d.Token)
	case events.LockTakenOver:
		what, highlight = "taken over", true
		more = fmt.Sprintf("from %s with token %d, which was silent for its whole lease", show.Label(d.FormerHolder), d.FormerToken)
	case events.ControlChanged:
		what, highlight = "operator: "+string(d.Control), d.Outcome == noOutcome || singleton.Outcome(d.Outcome).Err()
		more = describeControl(d, words)
	case events.Gap:
		what, highlight = "gap", true
		more = fmt.Sprintf("no run covers %s to %s", words.Tick(d.From), words.Tick(d.To))
	}
	return []show.Cell{{Text: words.Tick(at)}, {Text: what, Highlight: highlight}, {Text: took}, {Text: more}}
}

// describeControl is who did something, and what for. Of a run it is which, and what came of it.
func describeControl(d events.ControlChanged, words show.Wording) string {
	text := "by " + d.By
	if d.Why != "" {
		text += ": " + d.Why
	}
	if !d.Until.IsZero() {
		text += ", until " + words.Tick(d.Until)
	}
	if d.Control != events.ControlRun {
		return text
	}
	if d.Tick.IsZero() {
		text += ", without a tick"
	} else {
		text += ", the tick of " + words.Tick(d.Tick)
	}
	if d.Forced {
		text += ", forced"
	}
	if d.Outcome == "" {
		return text + "; it works, or its end is not on record"
	}
	text += "; " + d.Outcome
	if d.Error != "" {
		text += ": " + d.Error
	}
	return text
}

// describeEnd is what a run has to say beside its outcome, and who asked for it.
func describeEnd(d events.RunEnded, by string, words show.Wording) string {
	_, because := words.Outcome(show.Result(d))
	var parts []string
	add := func(is bool, text string) {
		if is {
			parts = append(parts, text)
		}
	}
	add(late(d), "began at "+words.Tick(d.Began)) // the row has the due time
	add(by != "", "run by "+by)
	add(d.TickSource == events.KindManual && d.RequestID == "" && d.Holder != "", "run by "+d.Holder) // with exec
	parts = append(parts, d.Error, because)
	add(because == "" && d.HeldBy != "" && d.HeldSince.IsZero(), show.Label(d.HeldBy)+" held the lock")
	add(because == "" && d.HeldBy != "" && !d.HeldSince.IsZero(), show.Label(d.HeldBy)+" held the lock since "+words.Time(d.HeldSince))
	add(d.StoppedBy != "", "by "+d.StoppedBy)
	add(d.Takeover != nil, "took the lock over")
	add(d.Forced, "forced")
	add(d.Attempt > 1, fmt.Sprint("delivery ", d.Attempt))
	for _, name := range slices.Sorted(maps.Keys(d.Counts)) {
		parts = append(parts, fmt.Sprint(name, " ", d.Counts[name]))
	}
	parts = append(parts, d.Warning)
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}
