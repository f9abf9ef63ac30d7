package operator

// This file compares the times that an operator selects with the ticks that a trigger has delivered.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
)

// tickOfMinute adds the seconds of a rate schedule's tick to a minute. Without them, the time would be another tick,
// with other idempotency keys. For a rule, it only checks that [Client.DeliveredTick] can find those seconds.
func (c *Client) tickOfMinute(ctx context.Context, j catalog.Job, minute, now time.Time) (time.Time, error) {
	source, _ := c.TickSource(j)
	if _, isRate := rateOf(source); !isRate && !source.HasRule() {
		return minute, nil
	}

	s, lockErr := c.Look(ctx, j.Spec.Name)
	runs, historyErr := c.readRuns(ctx, j, history.Query{From: minute, To: sametick.EndOfPrecision(minute)})
	runs.completed = append(runs.completed, s.Tick) // the history can lag behind the lock
	runs.started = append(runs.started, health.LastRun(s).Tick)
	tick := firstInMinute(minute, runs.completed, runs.delivered, runs.started, s.Waiters)

	unread := cmp.Or(historyErr, lockErr)
	switch {
	case tick.IsZero() && unread != nil: // a due time would be a guess, because a rate may have restarted since
		return minute, fmt.Errorf("%w of %s: %w", ErrDueTimesUnread, j.Spec.Name, unread)
	case source.HasRule():
		return minute, nil
	case tick.IsZero():
		return c.dueInMinute(ctx, j, minute, now)
	}
	return tick, nil
}

// dueInMinute returns a past due time in the minute, or else the minute. Its only error is [ErrDueTimesUnread].
func (c *Client) dueInMinute(ctx context.Context, j catalog.Job, minute, now time.Time) (time.Time, error) {
	due, err := c.scheduleOf(ctx, j) // a rate that has no recorded tick is never due
	if errors.Is(err, ErrDueTimesUnread) {
		return minute, err
	}

	tick := due.Last(sametick.EndOfPrecision(minute))
	if tick.Before(minute) || tick.After(now) {
		return minute, nil
	}
	return tick, nil
}

// OtherRateTick returns the first of the ascending ticks that has no run although the job's rate fired near it, and
// the tick that fired. Otherwise it returns zero times. A rate's due times are calculated from its newest tick, so
// they are wrong for the time before a deployment restarted the rate.
func (c *Client) OtherRateTick(ctx context.Context, j catalog.Job, ticks []time.Time) (selected, fired time.Time, _ error) {
	source, _ := c.TickSource(j)
	every, isRate := rateOf(source)
	if !isRate {
		return time.Time{}, time.Time{}, nil
	}

	const maxEntries = 5 * MaxTicks
	near := every / 2 // the neighbors of a missed tick are further away
	q := history.Query{From: ticks[0].Add(-near), To: ticks[len(ticks)-1].Add(near), Limit: maxEntries, OldestFirst: true}
	runs, err := c.readRuns(ctx, source, q)

	s, _ := c.Look(ctx, j.Spec.Name) // the history can lag behind the lock; the run reports an error
	known := slices.Concat(runs.delivered, runs.started, []time.Time{s.Tick, s.Unfinished(), health.LastRun(s).Tick})

	for _, tick := range ticks {
		findsRulesSecond := source.HasRule() && !firstInMinute(tick, known).IsZero()
		if findsRulesSecond || slices.ContainsFunc(known, tick.Equal) {
			continue
		}

		i := slices.IndexFunc(runs.delivered, func(t time.Time) bool { return t.Sub(tick).Abs() <= near })
		if i < 0 {
			continue
		}

		coversOnlyNewTime := j.CatchesUp() && tick.After(s.Tick) && !runs.delivered[i].After(s.Tick)
		if !coversOnlyNewTime {
			return tick, runs.delivered[i], nil
		}
	}
	return time.Time{}, time.Time{}, err
}

func rateOf(j catalog.Job) (every time.Duration, isRate bool) {
	times, _ := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone) // the zero Schedule is not a rate
	return times.Every()
}

// runTicks are the ticks of runs in the history. Unlike [Client.RecordedTicks], they omit a manual run that was
// rejected, because an operator may have mistyped its tick.
type runTicks struct {
	delivered []time.Time // by a trigger, with any outcome
	started   []time.Time // the run took the lock
	completed []time.Time // without --force
}

func (c *Client) readRuns(ctx context.Context, j catalog.Job, q history.Query) (ticks runTicks, _ error) {
	if c.History == nil {
		return ticks, nil
	}

	entries, err := c.History.List(ctx, j.Spec.Name, q)
	for _, run := range history.Runs(entries) {
		if run.Scheduled() {
			ticks.delivered = append(ticks.delivered, run.Tick)
		}
		if run.Token != 0 && health.CountsAsRun(run) {
			ticks.started = append(ticks.started, run.Tick)
		}
		if run.Completed() && !run.Forced {
			ticks.completed = append(ticks.completed, run.Tick)
		}
	}
	return ticks, c.ExplainHistory(err)
}
