package why

import (
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/deployed/health"
)

// checkFirstTicks returns the [unprovenSteps] as the advice, if the job needs nothing else.
func checkFirstTicks(f *Facts, _ story) []Step {
	if !jobNeedsNothing(f) {
		return nil
	}
	return unprovenSteps(f)
}

// unprovenSteps returns the steps for [health.Report.UnprovenTicks]. The log comes first, so that a script which
// runs the main command repeats no work.
func unprovenSteps(f *Facts) []Step {
	entries := f.Health.UnprovenTicks()
	if len(entries) == 0 || !f.Latest || f.Lost != "" || f.LogCommand == nil {
		return nil
	}

	log := Command{line: f.LogCommand("", entries[0].First)}
	steps := []Step{log.introduce(describeUnproven(f, entries) +
		" Either the function could not start or lock, or it ran before its code used solotick, so check the log first:")}

	for _, entry := range entries {
		rerun := entrySteps(f, entry)[0].Command
		closure := Command{line: f.command("progress", entry.CloseFlags()...).line, effect: declines}
		steps = append(steps,
			rerun.introduce("If the log shows that the work is missing, and the handler reads the event's time, rerun that work:"),
			closure.introduce("Otherwise, close the entry:"),
		)
	}
	return steps
}

func describeUnproven(f *Facts, entries []health.Entry) string {
	var spans []string
	count := 0
	for _, entry := range entries {
		spans = append(spans, entry.Missed.SpanWith(f.words.Tick))
		count += entry.Count
	}

	ticks := "1 tick"
	if count > 1 {
		ticks = fmt.Sprint(count, " ticks")
	}
	return fmt.Sprintf("No run is recorded for %s before the job's first completed tick: %s.", ticks, strings.Join(spans, ", "))
}

// firstTicksNote warns that a new job's lost ticks cannot be named yet.
func firstTicksNote(f *Facts) []string {
	if !f.Health.AwaitsFirstTicks() {
		return nil
	}
	return []string{"Ticks before the job's first run may be lost. Run this command again after the next scheduled run, which shows when they were due."}
}
