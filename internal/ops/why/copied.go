package why

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
)

// askOldJob is the advice for a tick that only [copiedProgress] explains. It names no command, because the old job
// has completed most such ticks.
const askOldJob = "The old job's history shows whether the tick's work was done. A rerun could repeat that work."

// copiedProgress returns the progress --start-from that moved the job past the tick. It returns nil if there is
// none, or if the job has its own evidence about the tick: a gap, unfinished work, a covering run or a later rerun.
func copiedProgress(f *Facts) *events.ControlChanged {
	c := coverageOf(f)
	if c.copied == nil || c.gap != nil || f.tickListed() {
		return nil
	}

	isLaterRerun := func(event events.Detail) bool {
		run, ended := event.(events.RunEnded)
		return ended && run.Forced && run.At.After(c.copied.At)
	}
	if slices.ContainsFunc(f.Runs, isLaterRerun) {
		return nil
	}
	return c.copied
}

// completedByOldJob reports whether the tick is the last one that the old job completed before its progress was
// copied. The old rule can have fired later in the tick's minute.
func completedByOldJob(f *Facts) bool {
	copied := copiedProgress(f)
	return copied != nil && copied.Tick.Truncate(time.Minute).Equal(f.Tick.Truncate(time.Minute))
}

// beforeCopiedTick diagnoses a tick before the one that was copied from an old job, even if this job has rejected
// it. The copy proves nothing about such a tick, because it lacks the old job's earlier gaps and missed ticks.
//
// It returns nil for any other tick, and for a time that is not a tick.
func beforeCopiedTick(f *Facts) *finding {
	copied := copiedProgress(f)
	isTick := f.Due || len(f.Runs) > 0
	if copied == nil || !isTick {
		return nil
	}

	text := fmt.Sprintf("%s precedes the progress that was copied from an old job at %s.", f.jobAndTick(), f.words.Time(copied.At))
	return &finding{reason: Unknown, text: text}
}
