package why

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// addSkipped lists the items that the tick skipped. If the operator asked about the job's current
// state, it also lists those of recent ticks, because an alert may be about one of them.
func (f *Facts) addSkipped(a *Diagnosis) {
	otherTick := func(item events.SkippedItem) bool { return !item.Tick.Equal(f.Tick) }
	recent := health.Skipped(f.State)
	own := slices.DeleteFunc(slices.Clone(recent), otherTick)
	if a.Skipped = own; f.Latest {
		a.Skipped = recent
	}
	if len(own) == 0 { // the lock item lists them for only a day
		own = slices.DeleteFunc(f.skippedInHistory(), otherTick)
		a.Skipped = append(a.Skipped, own...)
	}
	for _, item := range a.Skipped {
		a.Notes = append(a.Notes, "Skipped item "+f.words.SkippedItem(item)+".")
	}
	steps := f.stepsToRetry(a.Skipped)
	if len(steps) > 0 && (a.Reason == Completed || a.Reason == Covered) && a.Command == (Command{}) {
		a.Next, a.Command, steps = steps[0].Text, steps[0].Command, steps[1:]
	}
	a.Also = append(a.Also, slices.DeleteFunc(steps, func(s Step) bool { return s.Command == a.Command })...)
}

// stepsToRetry returns a retry for each completed tick that skipped items, newest first.
func (f *Facts) stepsToRetry(skipped []events.SkippedItem) (steps []Step) {
	byTick := map[time.Time][]events.SkippedItem{}
	for _, item := range skipped {
		r := f.State.Rerun
		rerunning := r != nil && !r.Done && r.Tick.Equal(item.Tick) // see addRerun
		if !item.Tick.IsZero() && !item.Tick.After(f.State.Tick) && !rerunning {
			byTick[item.Tick.UTC()] = append(byTick[item.Tick.UTC()], item)
		}
	}
	for _, tick := range slices.Backward(slices.SortedFunc(maps.Keys(byTick), time.Time.Compare)) {
		text := fmt.Sprintf("Tick %s skipped %s. After you fix the cause, retry only the skipped items:", f.words.Tick(tick), show.SkipCount(byTick[tick]))
		steps = append(steps, Step{text, Command{line: f.command("run", health.RetryFlags(tick)...).line, runs: true}})
	}
	return steps
}

// repeatRun returns the command that repeats the tick's failed run. If the tick is completed, that run
// was a rerun, and --force would turn a retry of skipped items into a repeat of all items. A rerun that
// failed before its first checkpoint has stored no ID, so the skipped items decide.
func (f *Facts) repeatRun() Command {
	s := f.State
	if f.Tick.IsZero() || f.Tick.After(s.Tick) {
		return f.rerun(false)
	}
	retry := slices.ContainsFunc(s.Skipped, func(item events.SkippedItem) bool { return item.Tick.Equal(f.Tick) })
	if r := s.Rerun; r != nil && !r.Done && r.Tick.Equal(f.Tick) {
		retry = itemloop.IsRetry(r.ID)
	}
	if retry && f.deployed() {
		return f.runCommand(health.RetryFlags(f.Tick)...)
	}
	return f.rerun(true)
}

// skippedInHistory returns the skipped items of the newest run that completed the tick.
func (f *Facts) skippedInHistory() []events.SkippedItem {
	for _, d := range f.Runs {
		if r, is := d.(events.RunEnded); is && r.Outcome == string(singleton.Completed) {
			return slices.Clone(r.Skipped)
		}
	}
	return nil
}

// addFailedItems names the item at which the job or each partition failed.
func (f *Facts) addFailedItems(a *Diagnosis) {
	for _, item := range health.FailedItems(f.State, f.Now) {
		subject, lock := "every run", f.State
		if item.Partition != nil {
			subject, lock = fmt.Sprint(subject, " of partition ", item.Partition.Index), item.Partition.State
		}
		if !item.Rerun.IsZero() {
			lock.Cursor = lock.Rerun.Cursor
		}
		// The run's error has this command too, but the lock item stores only the start of the error.
		if at, _ := itemloop.Parse(lock.Cursor); at.Skips > 0 && !at.Paged && !lock.Held() { // --set-cursor rejects a held lock
			flags := slices.Replace(item.SkipFlags(), 0, 1, "--set-cursor", itemloop.Cursor{After: at.BeforeSkips}.String())
			a.Also = append(a.Also, Step{
				fmt.Sprintf("Consecutive items skipped before item %s: %d. If they stay invalid, exclude them from the job's list. If you fix the cause instead, move the cursor back to retry them:", show.Quote(item.Key), at.Skips),
				f.command("progress", flags...),
			})
		}
		a.Also = append(a.Also, Step{
			fmt.Sprintf("If %s fails at item %s, and the item is the cause, skip it:", subject, show.Quote(item.Key)),
			f.command("progress", item.SkipFlags()...),
		})
	}
	f.addFailedLists(a)
}

// addFailedLists explains how to restart a list whose run failed at a page token but not at an item.
func (f *Facts) addFailedLists(a *Diagnosis) {
	add := func(lock control.State, cursor string, item health.Item) {
		at, _ := itemloop.Parse(cursor)
		if r := lock.Prev; at.Token == "" || lock.Held() || r == nil || Reason(r.Outcome) != Failed || itemloop.Blames(r.Err, at.Next) {
			return
		}
		a.Also = append(a.Also, Step{
			"Only if the API rejects the stored page token, restart the list. That repeats the items of earlier pages, with the same idempotency keys:",
			f.command("progress", slices.Replace(item.SkipFlags(), 0, 1, "--set-cursor", itemloop.Cursor{Paged: true}.String())...),
		})
	}
	s := f.State
	if r := s.Rerun; r != nil && !r.Done && health.LastRun(s).Tick.Equal(r.Tick) {
		add(s, r.Cursor, health.Item{Rerun: r.Tick})
	} else if s.CursorTick.After(s.Tick) {
		add(s, s.Cursor, health.Item{})
	}
	for _, p := range s.Partitions {
		add(p.State, p.State.Cursor, health.Item{Partition: &p})
	}
}

// addWholeError shows the history's copy of an error that the lock item has shortened.
func (f *Facts) addWholeError(a *Diagnosis) {
	last := health.Worst(f.State, f.Now).State.Prev
	switch {
	case f.WholeError == "" || last == nil || strings.Contains(a.Text, f.WholeError) || (!f.Latest && !last.Tick.Equal(f.Tick)):
	case strings.HasSuffix(f.WholeError, "…"): // the history has cut the end, which may be the cause
		a.Notes = append(a.Notes, "The log has the last run's whole error, which begins: "+f.WholeError)
	case strings.Contains(a.Text, last.Err):
		a.Text = strings.Replace(a.Text, last.Err, f.WholeError, 1)
	default:
		a.Notes = append(a.Notes, "The whole error of the last run: "+f.WholeError)
	}
}

// loopsOverItems reports whether a cursor belongs to a loop over items.
func loopsOverItems(cursor string) bool {
	_, err := itemloop.Parse(cursor)
	return err == nil
}
