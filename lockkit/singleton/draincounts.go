package singleton

// This file keeps the counts that reports show for an outbox. No decision of the loop depends on them.

import (
	"github.com/solotick/solotick/internal/base/runhook"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

// resumeCounts keeps the previous run's counts until this run has an outcome, so that a retry does not hide them.
func (l *queueLoop) resumeCounts() {
	if l.ownsCounts() && !l.skips.Outbox.Tick.Equal(l.run.Tick) {
		l.setOutbox(wire.Outbox{Tick: l.run.Tick, Claim: l.queue.Claim, More: true})
	}
}

func (l *queueLoop) updateCounts(outcome runhook.Outcome) {
	if !l.ownsCounts() {
		return
	}

	counts := l.skips.Outbox
	counts.Failing = l.failed
	counts.More = l.untried > 0
	if outcome.Sent {
		counts.Sent++
	}
	l.setOutbox(counts)
}

// ownsCounts is false for the rerun of an earlier tick, because reports describe the job's current tick.
func (l *queueLoop) ownsCounts() bool {
	isRerun := l.run.plan.Kind == plan.Rerun
	return !isRerun || !l.run.Tick.Before(l.skips.Outbox.Tick)
}

func (l *itemLoop) setOutbox(counts wire.Outbox) {
	if counts != l.skips.Outbox {
		l.skips.Outbox = counts
		l.skipsChanged = true
	}
}
