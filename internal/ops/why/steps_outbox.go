package why

import "github.com/solotick/solotick/internal/monitor/health"

// This file has the steps and notes that differ for an outbox, whose table decides what is sent.

func (f *Facts) isOutbox() bool { return f.State.Outbox.Exists() }

// failedRowSteps replaces [skipFailedItems] and [unblockLists]. An outbox's cursor is only its place in the table.
func failedRowSteps(f *Facts) (steps []Step) {
	for _, row := range health.FailedItems(f.State, f.Now) {
		steps = append(steps, Step{Text: health.FailedRowAdvice(f.State, row)})
		if !f.holderAlive() { // the command rejects a lock that a live run holds
			steps = append(steps, f.command("progress", row.SkipFlags()...).introduce("To pass the row only until the next tick:"))
		}
	}
	return steps
}

// rowsNote counts the rows of the outbox's latest tick, unless the operator asked about a completed tick before it.
func rowsNote(f *Facts) []string {
	o := f.State.Outbox
	counts := f.Health.RowCounts(f.words.Tick)
	if counts == "" || (!f.Latest && f.Tick.Before(o.Tick)) {
		return nil
	}

	note := sentence(counts)
	if o.Failing > 0 && o.Tick.After(f.State.Tick) {
		note += " Its retries also try the rows of later ticks."
	}
	return []string{note}
}

// outboxPurgeAdvice says whether an outbox's dead letters are safe to purge.
func outboxPurgeAdvice(f *Facts, queue Queue) string {
	const reason = "an outbox's unsent rows stay in its table"
	if f.Health.Failure != "" || queue.Newest.After(f.State.Tick) {
		return "They show the failure, but no work depends on them, because " + reason + ". After the job has recovered, purge the queue"
	}
	return "They are safe to purge, because the job has recovered, and " + reason
}
