package singleton

// This file keeps the counts that reports show for an outbox. No decision of the loop depends on them.

import (
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

// resumeCounts keeps the previous run's counts until this run has an outcome, so that a retry does not hide them.
func (l *queueLoop) resumeCounts() {
	switch {
	case l.run.Final: // the job may have had no final handler before
		l.setOutbox(wire.Outbox{})
	case l.ownsCounts() && !l.skips.Outbox.Tick.Equal(l.run.Tick):
		l.setOutbox(wire.Outbox{Tick: l.run.Tick, Claim: l.queue.Claim, More: true})
	}
}

func (l *queueLoop) updateCounts(sent int) {
	if !l.ownsCounts() {
		return
	}

	counts := l.skips.Outbox
	counts.Failing = l.failed
	counts.More = l.untried > 0
	counts.Sent += sent
	l.setOutbox(counts)
}

// ownsCounts is false for the rerun of an earlier tick, because reports describe the job's current tick. It is also
// false in a final handler, because reports would then advise that the main handler's work needs no retry.
func (l *queueLoop) ownsCounts() bool {
	repeatsEarlierTick := l.run.plan.Kind == plan.Rerun && l.run.Tick.Before(l.skips.Outbox.Tick)
	return !repeatsEarlierTick && !l.run.Final
}

func (l *itemLoop) setOutbox(counts wire.Outbox) {
	if counts != l.skips.Outbox {
		l.skips.Outbox = counts
		l.skipsChanged = true
	}
}
