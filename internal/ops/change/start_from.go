package change

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// StartFrom makes a renamed job continue where the old job stopped. The old job need not be in
// a stack, but its lock must be in the source client's table. Work that was closed stays closed, or else
// the result has a warning.
func StartFrom(ctx context.Context, c *operator.Client, e Edit, source *operator.Client, oldName string) (Changed, error) {
	old, err := source.Look(ctx, oldName)
	if err != nil {
		return Changed{}, err
	}
	if old.Tick.IsZero() {
		return Changed{}, fmt.Errorf("job %s has no completed tick in %s: check the name", show.Quote(oldName), source.TableLabel())
	}
	if old.Job == e.Seen.Job && old.Table == e.Seen.Table {
		return Changed{}, fmt.Errorf("%s is the job's own lock: --start-from needs the lock that the job had before it was renamed", show.Quote(oldName))
	}

	effect := fmt.Sprintf("%s will continue after %s, the last completed tick of %s", e.Seen.Job, e.moment(old.Tick), oldName)
	if !health.PauseInEffect(old) {
		effect += fmt.Sprintf(". %s is not paused: if it runs again, both jobs do the same work", oldName)
	}
	if err := e.Confirm(effect); err != nil {
		return Changed{}, err
	}

	current, err := source.Look(ctx, oldName)
	if err != nil {
		return Changed{}, err
	}
	if current.Token != old.Token {
		return Changed{}, fmt.Errorf("job %s ran again after this command read its progress: pause that job and retry", show.Quote(oldName))
	}

	// The closures come first, because an interrupted command cannot be repeated after the job has progress.
	var closuresErr error
	if e.Seen.Tick.IsZero() { // otherwise the edit is rejected, and the closures could hide the job's own work
		closuresErr = copyClosures(ctx, c, e.Job, source, old)
	}

	if err := c.Controls.StartFrom(ctx, e.Seen, old); err != nil {
		return Changed{}, c.ExplainUpdate(err)
	}

	done := recordEdit(ctx, c, e, events.ControlStartFrom, old.Tick, effect)
	if closuresErr != nil {
		done = done.withWarning(fmt.Sprintf("the closures of %s were not copied, so reports may advise a rerun of closed work: %v. "+
			"If that job's history shows that the work was closed, close it again: %s", oldName, closuresErr, e.closeCommands(inheritedGaps(old))))
	}
	return done, nil
}

// inheritedGaps returns the unfinished work that a copy of a lock's progress includes: its undone ticks and its gap.
func inheritedGaps(old control.State) (gaps []control.Gap) {
	for _, undone := range old.Undone {
		gap := control.Gap{From: undone.Since, To: undone.Tick}
		if undone.Cursor != "" { // the entry has only one tick
			gap.From = undone.Tick
		}
		gaps = append(gaps, gap)
	}

	if old.Gap != nil && !old.Gap.From.IsZero() { // a gap without a start precedes the job's first run
		gaps = append(gaps, *old.Gap)
	}
	return gaps
}

// copyClosures gives a job the closures of the work that it inherits from an old lock. It is safe to repeat.
func copyClosures(ctx context.Context, c *operator.Client, j catalog.Job, source *operator.Client, old control.State) error {
	gaps := inheritedGaps(old)
	if len(gaps) == 0 {
		return nil
	}

	closures, err := source.Closures(ctx, catalog.FromTable(old.Job))
	if err != nil {
		return err
	}

	for _, closure := range closures {
		closesGap := func(gap control.Gap) bool { return closure.Includes(gap.To) }
		if !slices.ContainsFunc(gaps, closesGap) {
			continue
		}
		if err := storeClosure(ctx, c, j.Spec.Name, closure); err != nil {
			return err
		}
	}
	return nil
}

// closeCommands returns a quoted command for each gap.
func (e Edit) closeCommands(gaps []control.Gap) string {
	var commands []string
	for _, gap := range gaps {
		first := firstMinute(gap)
		if first.After(gap.To) {
			first = gap.To
		}
		commands = append(commands, "`"+e.closeCommand(first, gap.To)+"`")
	}
	return strings.Join(commands, ", ")
}
