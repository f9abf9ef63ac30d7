package why

import (
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// checkUnlistedTicks returns the [unlistedTicksSteps] as the advice, if the job needs nothing else.
func checkUnlistedTicks(f *Facts, s summary) []Step {
	if !jobNeedsNothing(f) {
		return nil
	}
	return unlistedTicksSteps(f, s)
}

// unlistedTicksSteps returns the steps for the ticks that a job may have lost, but does not list as missed.
func unlistedTicksSteps(f *Facts, s summary) []Step {
	if !f.Latest || f.Lost != "" || f.LogCommand == nil {
		return nil
	}

	steps := append(untrackedSteps(f), unprovenSteps(f)...)
	if f.alertWillHaveCommand() && s.tick.reason != JustDue { // a tick in flight may be the outage's only one
		steps = append(steps, awaitAlert(f))
	}
	return steps
}

// alertWillHaveCommand reports whether the observer's next alert will have a command for the ticks of [Facts.Outage].
func (f *Facts) alertWillHaveCommand() bool { return len(f.Outage.Steps()) > 0 }

// maxAlertDelay is the time from enabling a trigger without a flexible window until its alert. One check finds the
// trigger enabled, and up to two more wait for a tick that may be in flight.
const maxAlertDelay = 3 * overdue.Every

// awaitAlert returns the step for [Facts.Outage]. It has no command, because an operator who also ran the alert's
// command would repeat work. It gives a duration instead of a deadline, because no record shows when a rule was enabled.
func awaitAlert(f *Facts) Step {
	const format = "Ticks were due while the trigger was off. Wait for the next alert, which has the command that runs them. " +
		"If none arrives within %s of enabling the trigger, the observer may be down: check its log."
	return Step{Text: fmt.Sprintf(format, show.Span(maxAlertDelay+f.Window))}
}

// untrackedSteps returns the steps for [health.Report.UntrackedSpan]. They include no rerun, because only the log
// shows the ticks.
func untrackedSteps(f *Facts) []Step {
	span, found := f.Health.UntrackedSpan()
	if !found {
		return nil
	}

	text := fmt.Sprintf("Ticks from %s to %s may be lost: the new job recorded no run, and then its trigger was disabled, bypassed or edited. "+
		"Check the log first, and rerun only the missing work, with `run --force --tick TIME`:", f.words.Tick(span.First), f.words.Tick(span.Last))
	log := Command{line: f.LogCommand("", span.First)}
	steps := []Step{log.introduce(text)}
	if !f.allWork.Empty() { // closing the span would also close the listed ticks in it
		return steps
	}

	return append(steps, closeCommand(f, span).introduce("Then close that span:"))
}

func closeCommand(f *Facts, entry health.Entry) Command {
	return Command{line: f.command("progress", entry.CloseFlags()...).line, effect: declines}
}

// maxUnproven is how many ranges of unproven ticks get commands. An outage can leave hundreds.
const maxUnproven = 3

// unprovenSteps returns the steps for [health.Report.UnprovenTicks]. The log comes first, so that a script which
// runs the main command repeats no work.
func unprovenSteps(f *Facts) []Step {
	entries := f.Health.UnprovenTicks()
	if len(entries) == 0 {
		return nil
	}

	log := Command{line: f.LogCommand("", entries[0].First)}
	steps := []Step{log.introduce(describeUnproven(f, entries) + " " + unprovenCauses(f) + ", so check the log first:")}

	for _, entry := range entries[:min(len(entries), maxUnproven)] {
		ifMissing := "If the log shows that the work is missing, and the handler reads the event's time, rerun that work:"
		if entry.Count > 1 && f.Health.EventsLost { // in an outage, the newest ticks of a range have often run
			ifMissing = "If only some of the ticks ran, close those with `progress --close --tick TIME`, and run `why` again. " + ifMissing
		}

		rerun := entrySteps(f, entry)[0].Command
		steps = append(steps, rerun.introduce(ifMissing), closeCommand(f, entry).introduce("Otherwise, close the entry:"))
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
	if len(spans) > maxUnproven {
		spans = append(spans[:maxUnproven], "and later ticks")
	}

	ticks := "1 tick"
	if count > 1 {
		ticks = fmt.Sprint(count, " ticks")
	}

	if f.Health.EventsLost {
		return fmt.Sprintf("No completion is recorded for %s: %s.", ticks, strings.Join(spans, ", "))
	}
	return fmt.Sprintf("No run is recorded for %s before the job's first completed tick: %s.", ticks, strings.Join(spans, ", "))
}

// unprovenCauses names the two explanations between which only the log can decide.
func unprovenCauses(f *Facts) string {
	if f.Health.EventsLost {
		return "Either the work is missing, or only its events were lost, as in an outage"
	}
	return "Either the function could not start or lock, or it ran before its code used solotick"
}
