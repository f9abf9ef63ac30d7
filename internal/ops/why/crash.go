package why

import (
	"cmp"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// HoldingRun returns the run that holds the job's lock, or else the lock of its worst partition, or nil.
func (f *Facts) HoldingRun() *control.Record {
	return cmp.Or(f.State.Run, health.Worst(f.State, f.Now).State.Run)
}

// crashCause returns text, with a leading space, that quotes the error of a dead holder, or of a long job's
// attempt that never started. The lock item has neither. It returns "" if the error may be outdated, or if
// the main text is about another run.
func crashCause(f *Facts, s story) string {
	quotesLetter := s.lead.reason == DeadLetter || s.lead.reason == Undelivered
	if quotesLetter || f.holderAlive() {
		return ""
	}

	if letter := letterAfterLastRun(f); letter != nil {
		outdated := f.FailedRequest != nil && f.FailedRequest.At.After(letter.At)
		unfinished := health.LongTickUnfinished(f.State) && f.afterCompletedTick()
		if outdated || !unfinished || letter.Error == "" {
			return ""
		}
		return " An invocation failed at " + f.words.Time(letter.At) + "." + lambdaReported(letter.Error)
	}

	run := f.HoldingRun()
	if run == nil || f.DeadError == "" || f.FailedRequest != nil {
		return ""
	}
	diedAfterTick := f.Latest && s.lead != s.tick && s.lead.reason == Completed // see [laterFailure]
	if !run.Tick.Equal(f.Tick) && s.lead.reason != DeadHolder && !diedAfterTick {
		return ""
	}
	return lambdaReported(f.DeadError)
}

// letterAfterLastRun returns the tick's dead letter if its invocation failed after the job's last run, and
// otherwise nil. It is also nil if the tick has partitions, because the letter can be from any of them.
func letterAfterLastRun(f *Facts) *Letter {
	last := health.LastRun(f.State)
	letter := f.Letter
	if letter == nil || len(f.State.Partitions) > 0 || letter.RequestID == last.RequestID {
		return nil
	}
	if !letter.At.After(cmp.Or(last.Ended, last.Started)) {
		return nil
	}
	return letter
}

// lambdaReported quotes an error on one line. It masks the error, because an older CLI may have recorded it.
func lambdaReported(message string) string {
	const limit = 1000
	return " Lambda reported: " + show.Clean(cut.Middle(errtext.Plain(errtext.Mask(message)), limit)) + "."
}
