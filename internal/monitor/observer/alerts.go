package observer

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/lockkit"
)

// Messages publishes an alert for each change in a job's health.
type Messages struct {
	alert.Store
	Publisher interface {
		Publish(ctx context.Context, batch []alert.Record) error
	}
	events *router // optional
}

// router returns nil if m is nil, or does not publish alerts as events.
func (m *Messages) router() *router {
	if m == nil {
		return nil
	}
	return m.events
}

// reported returns the last reported states. If m is nil, it returns a nil map, which makes a check skip its report.
func (m *Messages) reported(ctx context.Context) (known map[string]alert.Record, err error) {
	if m != nil {
		known, err = m.Load(ctx)
	}
	return known, err
}

// changes is what a check has found out about its jobs' records.
type changes struct {
	updates   []alert.Update // of incidents
	publish   []alert.Record
	storeOnly []alert.Record
}

// add records an update. Its record is published if it alerts, and otherwise stored if it has changed.
func (ch *changes) add(u alert.Update) {
	ch.updates = append(ch.updates, u)
	if u.Alerts {
		ch.publish = append(ch.publish, u.After)
	} else if u.After != u.Before {
		ch.storeOnly = append(ch.storeOnly, u.After)
	}
}

// update returns a polled job's next record, and whether to alert. It alerts in four cases:
//
//   - A discovered job's trigger was removed on purpose. The record is then retired.
//   - The job's state has changed in a way that [alert.Record.NeedsAlert] selects.
//   - A job that stays failing or overdue can no longer run at all. Its new problem becomes the reason.
//   - A reminder is due.
func (c *check) update(p polledJob) alert.Update {
	before := c.known[p.job.Spec.Name]
	p.TriggerName = p.job.Trigger.Name()
	p.Incomplete = p.err != nil
	after := before.WithJob(p.job, c.began)
	// A lost job is not polled, so this trigger was removed on purpose.
	retired := before.HadTrigger() && !after.HadTrigger()
	discovered := p.job.Found != nil
	if retired && discovered && p.job.Problem == "" {
		return alert.Update{Before: before, After: after.Retire(p.at), Alerts: true, Observation: p.Observation, At: p.at}
	}
	after = after.Next(p.Observation, p.at)
	// An open alert has an older cause, so it must not hide that the job can no longer run.
	newlyBlocked := before.Job.Problem == "" && p.job.Problem != "" && !p.Paused
	staysOpen := after.State == before.State && (after.State == alert.Failing || after.State == alert.Overdue)
	alerts := after.NeedsAlert(before)
	if newlyBlocked && staysOpen {
		after.Reason = p.job.Problem
		alerts = true
	}
	after = after.WithReminder(p.Observation, alerts, p.at)
	alerts = alerts || after.NeedsAlert(before)
	return alert.Update{Before: before, After: after, Alerts: alerts, Observation: p.Observation, At: p.at}
}

// findChanges returns the next records of a check's polled, lost and removed jobs. A removed job
// alerts, unless its function has only gained its first trigger and no tick is unfinished.
func (o *Observer) findChanges(ctx context.Context, c *check) (ch changes) {
	polledFunctions := map[string]bool{}
	for _, p := range c.polled {
		wasLost := c.known[p.job.Spec.Name].LostAt != 0
		if c.full || !wasLost { // only a full check can tell that a trigger is back
			ch.add(o.updateWithStart(ctx, c, p))
		}
		polledFunctions[discovery.FunctionName(p.job.Name())] = true
	}
	byName := func(a, b lostJob) int { return cmp.Compare(a.record.Name(), b.record.Name()) }
	for _, lost := range slices.SortedFunc(maps.Values(c.lost), byName) {
		after := lost.record.Lose(lost.TriggerLoss)
		ch.add(alert.Update{Before: lost.record, After: after, Alerts: after.NeedsAlert(lost.record), At: time.Now()})
	}
	for _, before := range c.gone {
		lock, err := o.controls.Look(ctx, before.Job.Name)
		if lockkit.IsTransient(err) { // the job gets only one more alert, so the next check tries again
			o.Logger.LogAttrs(ctx, slog.LevelWarn, "alert of removed job postponed", slog.String("job", before.Job.Name), slog.String("error", err.Error()))
			continue
		}

		after, mayBeUnfinished := o.disappear(ctx, c, before, lock, err)
		// The removed job had no schedule, and its function still has a job, which must be a trigger's.
		gotFirstTrigger := after.Job.Schedule == "" && polledFunctions[after.Name()]
		if !mayBeUnfinished && gotFirstTrigger {
			// The trigger's job replaces this record, so no alert is needed.
			ch.storeOnly = append(ch.storeOnly, after)
		} else {
			ch.add(alert.Update{Before: before, After: after, Alerts: true, At: time.Now()})
		}
	}
	ch.addUnlocked(c)
	return ch
}

// report queues the check's alert events, and uses one turn to send the most urgent SNS messages and to store the
// changed records. It never waits for the turn, and leaves the rest to [Messages.finish]. It returns the numbers of
// failing and overdue jobs, even after an error.
func (m *Messages) report(ctx context.Context, o *Observer, c *check) ([]slog.Attr, error) {
	ch := o.findChanges(ctx, c)
	count := map[alert.State]int{}
	for _, u := range ch.updates {
		count[u.After.State]++
	}
	counts := []slog.Attr{slog.Int("failing", count[alert.Failing]), slog.Int("overdue", count[alert.Overdue])}

	box := &outbox{known: c.known, publish: ch.publish, storeOnly: ch.storeOnly}
	m.events.queue(ctx, c, ch.updates, box)
	if box.empty() {
		return counts, nil
	}
	c.outboxes = append(c.outboxes, box)
	_, err := m.takeTurn(ctx, o, box, 0)
	return counts, err
}

// DynamoDB allows one partition key 1,000 write units per second, and an item can take two.
const (
	writeInterval = time.Second / 400
	writeBurst    = 100
)

// writeEach writes items that share a partition key, and returns an error or nil for each. To avoid
// throttling, it paces the writes after the first [writeBurst].
func writeEach[T any](ctx context.Context, items []T, write func(T) error) []error {
	began := time.Now()
	return wait.Each(items, concurrentChecks, func(i int, item T) error {
		due := began.Add(time.Duration(i-writeBurst) * writeInterval)
		wait.For(ctx, time.Until(due)) // write reports a cancellation
		return write(item)
	})
}
