package observer

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/history"
)

const (
	// urgentRetry is the time between the attempts to get the turn for an urgent message.
	urgentRetry = 200 * time.Millisecond
	// turnInterval is the time between any other attempts. After a check's own turn, it leaves the turn free for
	// longer than urgentRetry, so that another check's page goes next.
	turnInterval = alert.Cooldown + 300*time.Millisecond
	// turnBudget limits how long a turn starts messages that can wait, so that slow requests do not block a page.
	turnBudget = time.Second
	// minReserve and maxReserve limit the last part of an invocation, in which [Messages.finish] starts no turn.
	minReserve = 2 * turnBudget
	maxReserve = 10 * time.Second
)

// outbox holds the records that a report has yet to publish or store. It exists only in memory: a job's stored record
// changes after its message is sent, so the next check finds any unsent change again.
type outbox struct {
	known              map[string]alert.Record // the stored records that the report was based on
	publish, storeOnly []alert.Record
	// repeat has the locks of the alerts whose event may not be queued. Their records are published but not
	// stored, so that the next check finds those alerts again.
	repeat []string
}

func (b *outbox) size() int { return len(b.publish) + len(b.storeOnly) }

func (b *outbox) empty() bool { return b.size() == 0 }

func (b *outbox) urgent() bool {
	return slices.ContainsFunc(b.publish, func(r alert.Record) bool { return !r.CanWait() })
}

// finish sends the rest of a check's messages, in as many turns as they need. It continues after a failed message,
// which could otherwise block the same messages in every check. Near the end of the invocation, it leaves the rest
// to the next check, which is not an error.
func (m *Messages) finish(ctx context.Context, o *Observer, c *check) error {
	// The reserve shrinks because every check can be short of time, such as in a VPC without some endpoints.
	deadline, hasDeadline := ctx.Deadline()
	reserve := min(max(time.Until(deadline)/2, minReserve), maxReserve)

	var failures []error
	for _, box := range slices.Backward(c.outboxes) { // a second report is more urgent
		for !box.empty() {
			if hasDeadline && time.Until(deadline) < reserve {
				o.Logger.LogAttrs(ctx, slog.LevelWarn, "alerts left for the next check", slog.Int("jobs", len(box.publish)))
				break
			}

			before := box.size()
			gotTurn, err := m.takeTurn(ctx, o, box, turnBudget)
			failures = append(failures, err)
			switch {
			case err != nil && box.size() == before: // the table is unavailable, or the check was canceled
				return errors.Join(failures...)
			case box.empty():
			case !gotTurn && box.urgent():
				wait.For(ctx, urgentRetry) // the next turn reports a cancellation
			default:
				wait.For(ctx, turnInterval)
			}
		}
	}
	return errors.Join(failures...)
}

// takeTurn sends an outbox's first messages and stores its other records, unless the writer's turn is taken. It
// starts a message that can wait only within the budget. It removes each record that it has handled, even if a
// request for that record has failed.
func (m *Messages) takeTurn(ctx context.Context, o *Observer, box *outbox, budget time.Duration) (gotTurn bool, _ error) {
	err := m.Exclusively(ctx, func(ctx context.Context) (sent bool, _ error) {
		gotTurn = true
		current, err := m.Load(ctx)
		if err != nil {
			return false, err
		}

		// Skip a job whose record has changed since this poll read it, because a concurrent poll has reported it.
		stale := func(r alert.Record) bool { return current[r.Job.Name] != box.known[r.Job.Name] }
		batches := alert.Batches(slices.DeleteFunc(box.publish, stale))
		storeOnly := slices.DeleteFunc(box.storeOnly, stale)

		var failures []error
		began := time.Now()
		for range min(len(batches), alert.MessagesPerTurn) {
			if batches[0][0].CanWait() && time.Since(began) >= budget {
				break
			}
			failures = append(failures, m.publish(ctx, o, batches[0], box.repeat))
			batches = batches[1:]
			sent = true
		}
		box.publish = slices.Concat(batches...)
		box.storeOnly = nil

		save := func(r alert.Record) error { return m.Save(ctx, r) }
		failures = append(failures, writeEach(ctx, storeOnly, save)...)
		return sent, errors.Join(failures...)
	})
	return gotTurn, err
}

// publish sends one SNS message for a batch of jobs. It then saves their states, so that the next
// poll does not repeat the alert. If the message fails, it saves nothing, so the next poll retries.
// It never saves the states of the locks in repeat.
func (m *Messages) publish(ctx context.Context, o *Observer, batch []alert.Record, repeat []string) error {
	sendCtx, cancel := context.WithTimeout(ctx, requestTimeout) // leaves time for the turn's other messages
	defer cancel()
	if err := m.Publisher.Publish(sendCtx, batch); err != nil {
		return err
	}

	errs := writeEach(ctx, batch, func(r alert.Record) error {
		change, reason := r.Change()
		o.Logger.LogAttrs(ctx, slog.LevelWarn, "job alert", slog.String("job", r.Name()), slog.String("state", change.String()), slog.String("reason", reason))
		if err := o.listOutage(ctx, r); err != nil {
			return err
		}
		if slices.Contains(repeat, r.Job.Name) {
			return nil
		}

		// Mark the job as disabled. If it reappears, the ticks during its absence then do not count
		// as missed.
		if r.State == alert.Disappeared {
			off := func(w history.Watched) history.Watched {
				return history.Watched{Fingerprint: overdue.Disabled, Tracked: w.Tracked}
			}
			if _, err := o.History.UpdateWatched(ctx, r.Job.Name, off); err != nil {
				return err
			}
		}
		return m.Save(ctx, r)
	})
	return errors.Join(errs...)
}
