package dispatch

// This file rejects a rerun that would remove a tick's skipped items or ignored error from the list of unfinished work,
// but would cover only a part of the interval in which the tick lost that work.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// An incompleteTick is a completed tick that is listed with skipped items, an ignored error or both.
type incompleteTick struct {
	tick         time.Time
	since        time.Time // see [health.Report.IncompleteSince]
	ignoredError bool
	items        []events.SkippedItem
	unrecorded   int // the number of further skipped items
}

// incompleteIn returns a report's incomplete ticks, oldest first.
func incompleteIn(r health.Report) (incomplete []incompleteTick) {
	of := func(tick time.Time) *incompleteTick {
		i, found := slices.BinarySearchFunc(incomplete, tick, func(l incompleteTick, t time.Time) int { return l.tick.Compare(t) })
		if !found {
			incomplete = slices.Insert(incomplete, i, incompleteTick{tick: tick, since: r.IncompleteSince(tick)})
		}
		return &incomplete[i]
	}

	for _, e := range r.Unfinished().All() {
		switch {
		case e.Kind == health.KindIgnoredError:
			of(e.Last).ignoredError = true
		case e.Kind == health.KindSkippedItems && !e.Open && !r.Lock.Outbox.Exists(): // an outbox has no interval
			of(e.Last).unrecorded = e.Unrecorded
			for _, item := range e.Items { // several ticks can share an entry
				l := of(item.Tick)
				l.items = append(l.items, item)
			}
		}
	}
	return incomplete
}

// selectedIncomplete returns the oldest selected tick that is incomplete, or nil.
func (l Listed) selectedIncomplete() *incompleteTick {
	i := slices.IndexFunc(l.incomplete, func(lost incompleteTick) bool { return l.selects(lost.tick) })
	if i < 0 {
		return nil
	}
	return &l.incomplete[i]
}

// selectIncompleteTick replaces a single due time with its incomplete tick, if only the list still has the second at which
// the rule fired. A rerun of the due time would remove the entry, but omit the last seconds of its interval.
func (b *Backfill) selectIncompleteTick(ctx context.Context, s control.State) {
	due := b.Ticks[0]
	if b.isRange || b.resumed || !b.Job.HasRule() || !b.Job.CatchesUp() || due.Second() != 0 {
		return
	}

	continuesRerun := s.Rerun != nil && !s.Rerun.Done && s.Rerun.Tick.Equal(due)
	if continuesRerun || !b.delivered(ctx, s, due).Equal(due) {
		return
	}

	if lost := ListedFor(ctx, b.client, b.Job, b.Ticks).selectedIncomplete(); lost != nil {
		b.Ticks = []time.Time{lost.tick}
	}
}

// checkIncomplete rejects a rerun that includes an incomplete tick, but starts after that tick's stored start.
func (b *Backfill) checkIncomplete(covered Coverage, listed Listed) error {
	for _, lost := range listed.incomplete {
		if lost.since.IsZero() || !lost.since.Before(covered.Since) || !b.includes(lost, listed, covered) {
			continue
		}

		zone := operator.Zone(b.Job)
		problem := fmt.Sprintf("nothing was run: tick %s has unfinished work, and its interval starts before this rerun, which covers only the time after %s",
			show.Moment(lost.tick, zone), show.Moment(covered.Since, zone))
		rerun := b.runStep("First rerun that tick's whole interval, or close the tick if its work is done:", "--tick", instant.Exact(lost.tick))
		return operator.WithSteps(problem, []health.Step{rerun}, b.FormatCommand)
	}
	return nil
}

// includes reports whether the backfill must cover the whole interval of an incomplete tick. For a single tick, that is
// so only for an earlier tick's ignored error, which the rerun removes. [Backfill.startOf] handles the selected tick.
func (b *Backfill) includes(lost incompleteTick, listed Listed, covered Coverage) bool {
	if listed.selects(lost.tick) {
		return b.isRange
	}

	// A manual tick is between two due times. Within a minute of the start, it can be a rule's previous tick.
	betweenTicks := sametick.Follows(lost.tick, covered.Since) && lost.tick.Before(covered.Tick)
	return betweenTicks && (b.isRange || lost.ignoredError)
}

// unknownStart returns an error that follows the given text, and says how to repair a tick whose start is unknown.
func (b *Backfill) unknownStart(ctx context.Context, text string, lost incompleteTick) error {
	problem := fmt.Sprintf("%s: no record shows where the interval of tick %s started, and it may have covered earlier ticks",
		text, show.Moment(lost.tick, operator.Zone(b.Job)))
	return operator.WithSteps(problem, b.repairSteps(ctx, lost), b.FormatCommand)
}

// repairSteps returns the commands for a tick whose start is unknown. Skipped items get no range, because it would
// repeat the tick's other items with other idempotency keys.
func (b *Backfill) repairSteps(ctx context.Context, lost incompleteTick) []health.Step {
	closing := health.Step{Args: append([]string{"progress", b.Job.Spec.Name}, health.Entry{First: lost.tick, Last: lost.tick}.CloseFlags()...)}
	if !lost.ignoredError {
		items := show.Skipped(lost.items)
		if lost.unrecorded > 0 {
			items += fmt.Sprintf(`, and %d more, which the log has in "item skipped" lines`, lost.unrecorded)
		}
		closing.Text = "The tick has " + items + ". Handle each item manually, and then close the tick:"
		return []health.Step{closing}
	}

	const onePeriod = "If the handler ignores its interval, or the tick covered one period, "
	minute := lost.tick.Truncate(time.Minute) // a rule's tick follows its due time
	if due, err := b.client.Ticks(ctx, b.Job, minute, lost.tick); err == nil && len(due) > 0 {
		const longer = `Otherwise replace FIRST with the first tick that it covered, which follows "since" in the function's log. ` +
			"This range repeats the earlier periods' work with other idempotency keys:"
		return []health.Step{
			b.runStep(onePeriod+"run:", "--from", instant.Exact(due[0]), "--to", instant.Exact(due[0])),
			b.runStep(longer, "--from", "FIRST", "--to", instant.Exact(due[0])),
		}
	}

	// No range selects a tick that is not on the schedule, but the rerun of a closed tick is accepted.
	closing.Text = onePeriod + "close the tick and then rerun it. Otherwise first do the earlier periods' work manually:"
	return []health.Step{closing, b.runStep("", "--tick", instant.Exact(lost.tick))}
}

// runStep returns a step that forces the ticks that the flags select.
func (b *Backfill) runStep(text string, flags ...string) health.Step {
	return health.Step{Text: text, Args: slices.Concat([]string{"run", b.Job.Spec.Name}, flags, []string{"--force"})}
}
