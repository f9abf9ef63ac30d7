package why

import (
	"fmt"
	"strings"
	"time"
)

// upstreamNames lists the jobs that the job runs after, as in "extract and load".
func upstreamNames(f *Facts) string { return strings.Join(f.Upstream(), " and ") }

// disabledFollower diagnoses a disabled job with After, which has no schedule to enable.
func disabledFollower(f *Facts) *finding {
	return &finding{
		reason: Disabled, text: fmt.Sprintf("%s did not start after %s, because the job is disabled.", f.jobAndTick(), upstreamNames(f)),
		next: f.runTick().introduce("Enable the job; under `solotick up`, remove it from --off, or correct the After setting if `up` has rejected it. To run it now:"),
	}
}

// completedOverGap diagnoses a tick of a job with After whose handler ran although its interval has a gap,
// such as a skipped upstream tick. It suggests rerunning the upstream period, and then forcing this tick.
//
// It returns nil for any other tick, after a forced rerun of the tick, and if the gap is no longer unfinished
// work.
func completedOverGap(f *Facts) *finding {
	run, hasCompleted := f.completedRun()
	gap := f.State.Gap
	if f.Spec.After == "" || !hasCompleted || run.Forced {
		return nil
	}
	if gap == nil || gap.From.IsZero() { // a gap without a start precedes the job's first run
		return nil
	}

	// The gap must overlap the run's interval, (run.Since, f.Tick]. Its stored bounds are rounded outward,
	// so each comparison allows for a second.
	endsBeforeInterval := gap.To.Sub(run.Since) < time.Second
	startsAfterTick := f.Tick.Sub(gap.From) < time.Second
	if endsBeforeInterval || startsAfterTick {
		return nil
	}

	gapClosed := len(f.allWork.Of(gap.To).Entries) == 0 // the list of unfinished work no longer has it
	if gapClosed {
		return nil
	}

	endsWithinInterval := !gap.To.After(f.Tick)
	startsWithinInterval := gap.From.Sub(run.Since) > -time.Second
	gapText := f.words.Interval("the time from ", gap.From, gap.To)
	rerun := f.forceTick()
	rerun.tick = gap.To // it does the work of the gap's entry
	return &finding{
		reason: Gap, text: fmt.Sprintf("%s was completed at %s, but %s is a gap, so its input may have been incomplete.", f.jobAndTick(), f.words.Time(run.At), gapText),
		next:          rerun.introduce(fmt.Sprintf("Rerun that period of %s first. Then run this tick again:", upstreamNames(f))),
		irreplaceable: endsWithinInterval && startsWithinInterval, // otherwise the gap also includes other ticks
	}
}

// waitsForUpstream diagnoses a tick that a job with After has not started. The cause is an invalid setting, an
// upstream job that has not completed the tick, or an observer that has not started it. It returns nil for
// other jobs, for a superseded tick, and if the job has run but no tick is known.
func waitsForUpstream(f *Facts) *finding {
	ranWithoutTick := f.Tick.IsZero() && f.State.Prev != nil
	if f.Spec.After == "" || f.superseded() || ranWithoutTick {
		return nil
	}
	upstream := f.Health.Waiting
	switch {
	case f.Problem != "": // a setting is invalid
		next := f.command("status").introduce("After you correct the setting, check the job:")
		if f.discovered() {
			next = f.inspect().introduce("After you correct the setting, check the function:")
		}
		return &finding{reason: Blocked, text: fmt.Sprintf("%s does not start: %s.", f.jobAndTick(), f.Problem), next: next}
	case upstream != nil: // an upstream job has not completed the tick
		return &finding{
			reason: Waiting, text: fmt.Sprintf("%s %s.", f.jobAndTick(), upstream.Text),
			next: Command{line: f.FormatCommand("why", upstream.For[0])}.introduce("The job starts by itself afterward. To diagnose the upstream job:"),
		}
	case f.Health.Cause != "": // the job is overdue, although it waits for no upstream job
		return &finding{
			reason: Overdue, text: fmt.Sprintf("%s is overdue: %s.", f.jobAndTick(), f.Health.Cause),
			next: f.command("check").introduce("Check the observer:"),
		}
	}
	return &finding{
		reason: Waiting, text: fmt.Sprintf("%s has not started: the observer starts the job after %s completes a new tick.", f.jobAndTick(), upstreamNames(f)),
		next: f.watch().introduce("Wait, or watch the job:"),
	}
}
