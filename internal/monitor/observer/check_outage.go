package observer

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/ownitems"
)

// This file reports the ticks that left no record while the observer was down. A check lists only the ticks after a
// job's last completed tick, and the outage can lose the event that shows the earlier ones.

const (
	// minOutage is the time between two full checks that shows that a check is missing.
	minOutage = overdue.Every * 3 / 2
	// outageSettles gives Lambda two checks to deliver the events that it has queued.
	outageSettles = overdue.Every + alert.NextCheck
	// outagePatience is how long the notice waits for a job that cannot be read.
	outagePatience = time.Hour
	// turnAttempts limits the wait for the writer's turn. The next check tries again.
	turnAttempts = 5
)

// checkTimes is stored, so fields may be added but never changed. The times are in Unix milliseconds.
type checkTimes struct {
	Last int64 `json:"last"` // the latest full check that could read a job
	// From and Until are the checks before and after an outage that is not reported yet, or zero.
	From  int64 `json:"from,omitempty"`
	Until int64 `json:"until,omitempty"`
}

// after returns the times after a full check. An outage extends an earlier one that is not reported yet.
func (t checkTimes) after(check time.Time) checkTimes {
	if t.Last != 0 && check.Sub(time.UnixMilli(t.Last)) > minOutage {
		t.From = cmp.Or(t.From, t.Last)
		t.Until = check.UnixMilli()
	}
	t.Last = max(t.Last, check.UnixMilli())
	return t
}

// reportOutage stores the time of a full check, and sends one notice after an outage has settled. It does nothing in a
// stack's observer, because a stack's jobs catch up.
func (o *Observer) reportOutage(ctx context.Context, c *check) error {
	jobs, installed := o.Jobs.(*installationJobs)
	readAnyJob := slices.ContainsFunc(c.polled, func(p polledJob) bool { return p.err == nil })
	if !installed || jobs.canary != "" || o.Alerts == nil || !readAnyJob {
		return nil
	}

	key := jobs.positionKey + "#checks"
	stored, err := ownitems.Get[checkTimes](ctx, jobs.items, key)
	if err != nil {
		return fmt.Errorf("read the time of the last check: %w", err)
	}

	times := stored.after(c.began)
	if err := jobs.items.Set(ctx, key, times); err != nil {
		return fmt.Errorf("save the time of the check: %w", err)
	}
	if times.From == 0 || c.began.Sub(time.UnixMilli(times.Until)) < outageSettles {
		return nil
	}

	notice, complete := o.findUnproven(ctx, c, time.UnixMilli(times.From), time.UnixMilli(times.Until))
	if !complete && c.began.Sub(time.UnixMilli(times.Until)) < outagePatience {
		return nil
	}
	if len(notice) == 0 {
		return jobs.items.Set(ctx, key, checkTimes{Last: times.Last})
	}
	return o.sendUnproven(ctx, key, notice)
}

// findUnproven returns a record for each job with ticks that an outage has left without a record, and for each job that
// cannot be read. It reports false if there is such a job.
func (o *Observer) findUnproven(ctx context.Context, c *check, from, until time.Time) (notice []alert.Record, complete bool) {
	errs := make([]error, len(c.polled))
	found := wait.Each(c.polled, concurrentChecks, func(i int, p polledJob) (ranges []health.MissedTicks) {
		if !p.job.CatchesUp() {
			ranges, errs[i] = o.unprovenTicks(ctx, p, from, until)
		}
		return ranges
	})

	for i, p := range c.polled {
		part := alert.Unproven{Job: p.job.Entry(), Logs: p.job.Logs, From: from, Until: until}
		switch {
		case errs[i] != nil:
			part.Ticks = "its records cannot be read, so check all its ticks: " + errs[i].Error()
		case len(found[i]) > 0:
			part.Ticks = health.UnprovenText(found[i])
		default:
			continue
		}
		notice = append(notice, part.Record())
	}
	return notice, cmp.Or(errs...) == nil
}

func (o *Observer) unprovenTicks(ctx context.Context, p polledJob, from, until time.Time) ([]health.MissedTicks, error) {
	q, needed := p.UnprovenQuery(from, until)
	if p.err != nil || !needed {
		return nil, p.err
	}

	entries, err := o.History.List(ctx, p.job.Spec.Name, q)
	if err != nil || len(p.UnprovenInOutage(entries, from, until)) == 0 {
		return nil, err
	}

	closures, err := o.Records.Closures(ctx, p.job.Spec.Name) // the check has read them only if the job lists work
	return p.WithClosureList(closures).UnprovenInOutage(entries, from, until), err
}

// sendUnproven sends the notice and then clears the stored outage, unless a concurrent check has done so.
func (o *Observer) sendUnproven(ctx context.Context, key string, notice []alert.Record) error {
	items := o.Alerts.Table
	gotTurn := false
	send := func(ctx context.Context) (sent bool, _ error) {
		gotTurn = true
		times, err := ownitems.Get[checkTimes](ctx, items, key)
		if err != nil || times.From == 0 {
			return false, err
		}

		for _, r := range notice {
			o.Logger.LogAttrs(ctx, slog.LevelWarn, "ticks without a record", slog.String("job", r.Name()), slog.String("ticks", r.Reason))
		}
		if err := o.Alerts.Publisher.Publish(ctx, notice); err != nil {
			return true, err
		}
		return true, items.Set(ctx, key, checkTimes{Last: times.Last})
	}

	for range turnAttempts {
		if err := o.Alerts.Exclusively(ctx, send); err != nil || gotTurn {
			return err
		}
		wait.For(ctx, turnInterval) // the next attempt reports a cancellation
	}
	return nil
}
