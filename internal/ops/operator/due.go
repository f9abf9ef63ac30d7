package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// dueTimes describes when a job is due. The zero value is never due.
type dueTimes struct {
	schedule schedule.Schedule
	// delivered is a past tick of a rate schedule, or zero if none is known. A rate expression
	// gives only the period, so other due times are calculated from this tick. Ticks of manual runs
	// are not used, because an operator can choose any time.
	delivered time.Time
	unknown   error // set if the history query for the delivered field failed
	disabled  bool  // the schedule does not fire
}

// dueTimes returns when a job is due. It fails only if the schedule is invalid.
func (c *Client) dueTimes(ctx context.Context, j manifest.Job, s control.State, queues ...deadLetters) (dueTimes, error) {
	if j.Spec.Schedule == "" {
		return dueTimes{}, nil
	}
	parsed, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	if err != nil {
		return dueTimes{}, fmt.Errorf("parse the schedule of %s: %w", j.Spec.Name, err)
	}
	due := dueTimes{schedule: parsed, disabled: j.Disabled}
	if _, rate := parsed.Every(); !rate {
		return due, nil
	}
	if c.adopted[j.Spec.Name].Tickless() {
		due.delivered = lastStart(s)
		return due, nil
	}
	// Only the history tells scheduled ticks from manual ticks. Without it, assume that the newest
	// tick came from the schedule.
	if c.history == nil || c.manifest.Bus == "" {
		due.delivered = c.newestTick(ctx, s, queues...)
		return due, nil
	}
	due.delivered, err = c.history.Delivered(ctx, j.Spec.Name, time.Time{})
	due.unknown = c.explainHistory(err)
	for _, q := range queues {
		for _, l := range q.letters {
			if l.Scheduled && l.Tick.After(due.delivered) {
				due.delivered = l.Tick
			}
		}
	}
	return due, nil
}

// next returns the next due time, or zero if it is unknown or there is none.
func (d dueTimes) next(now time.Time) time.Time {
	if _, rate := d.schedule.Every(); rate && d.delivered.IsZero() || d.disabled {
		return time.Time{}
	}
	return d.schedule.From(d.delivered).Next(now)
}

// nextSince returns the time from which the next run will process work, if the CatchUp limit makes
// that run skip older work. Otherwise it returns zero.
func (d dueTimes) nextSince(j manifest.Job, s control.State, now time.Time) time.Time {
	due, limit := d.next(now), j.Spec.WithDefaults().CatchUp
	if due.IsZero() || limit == 0 || !s.Tick.Before(due.Add(-limit)) {
		return time.Time{}
	}
	return due.Add(-limit)
}

// overdue reports whether a job has missed a tick, using the same rule as its alarm. A job
// without a schedule is checked against its expected interval.
func (c *Client) overdue(ctx context.Context, j manifest.Job, s control.State, d dueTimes, now time.Time) bool {
	if !s.Rests && s.Chain != nil && !s.OverdueAt().IsZero() {
		return !now.Before(s.OverdueAt())
	}
	if s.Rests || j.Disabled {
		return false
	}
	if j.Spec.Schedule == "" {
		every := j.Spec.ExpectedInterval
		return every > 0 && !s.Tick.IsZero() && now.Sub(s.Tick) > every
	}
	return !c.missedTick(ctx, j, s, d, now).IsZero()
}

// missedTick returns the scheduled tick that makes a job overdue, or zero if the job is not
// overdue.
func (c *Client) missedTick(ctx context.Context, j manifest.Job, s control.State, d dueTimes, now time.Time) time.Time {
	w := overdue.Watch{Schedule: d.schedule, Takes: overdue.Takes(j.Spec, j.Window), Done: s.Tick, Delivered: d.delivered}
	w.FinishWithin, w.Window = j.Spec.FinishWithin, j.Window
	if c.adopted[j.Spec.Name].Tickless() {
		w.Done = lastStart(s)
	}
	if c.history != nil {
		watched, err := c.history.Watched(ctx, j.Spec.Name)
		if err == nil && (watched.Rests || watched.Rhythm == overdue.Disabled) {
			// The job was paused or disabled at the observer's last poll, so no tick counts as
			// missed yet.
			return time.Time{}
		}
		w.Since = watched.Since
	}
	if p := s.Paused; p != nil && p.Until.After(w.Since) { // The pause expired after the observer last ran.
		w.Since = p.Until
	}
	if !w.Overdue(now) {
		return time.Time{}
	}
	return w.Awaited()
}

// MaxTicks is the maximum number of ticks in a range.
const MaxTicks = 1000

// Ticks returns a job's due times in the inclusive range, oldest first.
func (c *Client) Ticks(ctx context.Context, j manifest.Job, from, to time.Time) ([]time.Time, error) {
	due, err := c.scheduleOf(ctx, j)
	if err != nil {
		return nil, err
	}
	return ticksBetween(due, from, to)
}

func ticksBetween(due schedule.Schedule, from, to time.Time) ([]time.Time, error) {
	var ticks []time.Time
	for t := due.Next(from.Add(-time.Millisecond)); !t.IsZero() && !t.After(to); t = due.Next(t) {
		if len(ticks) == MaxTicks {
			return nil, fmt.Errorf("the range from %s to %s has more than %d ticks: use a shorter range", from.Format(time.RFC3339), to.Format(time.RFC3339), MaxTicks)
		}
		ticks = append(ticks, t)
	}
	return ticks, nil
}

// scheduleOf returns a job's schedule. For a rate schedule, it calculates the due times from a past
// tick, and fails if no tick is recorded.
func (c *Client) scheduleOf(ctx context.Context, j manifest.Job) (schedule.Schedule, error) {
	if j.Spec.Schedule == "" {
		return schedule.Schedule{}, fmt.Errorf("%s has no known schedule: select individual ticks with --tick", j.Spec.Name)
	}
	state, err := c.Look(ctx, j.Spec.Name)
	if err != nil {
		return schedule.Schedule{}, err
	}
	d, err := c.dueTimes(ctx, j, state)
	if _, rate := d.schedule.Every(); err == nil && rate && d.delivered.IsZero() {
		if err = d.unknown; err == nil {
			err = fmt.Errorf("the tick times of %s are unknown because its rate schedule has no recorded tick yet: select individual ticks with --tick", j.Spec.Name)
		}
	}
	return d.schedule.From(d.delivered), err
}

// dueTime is the result of looking up a user's requested time in the job's schedule.
type dueTime struct {
	tick         time.Time // zero if unknown
	due          bool      // tick is on the schedule
	before, next time.Time // the nearest scheduled ticks, if tick is not on the schedule
}

// at returns the due time that matches the requested time. A zero requested time selects the
// latest due time.
func (d dueTimes) at(requested, now time.Time) dueTime {
	if requested.After(now) {
		return dueTime{tick: requested} // Future times are not checked against the schedule.
	}
	if every, rate := d.schedule.Every(); rate {
		return d.atRate(every, requested, now)
	}
	s := d.schedule
	if requested.IsZero() {
		last := s.Last(now)
		if last.IsZero() {
			last = s.Next(now) // The first tick is in the future.
		}
		return dueTime{tick: last, due: !last.IsZero()}
	}
	// Match the wall-clock minute, which can occur twice when daylight saving time ends.
	wall := requested.Format(time.DateTime)
	for _, t := range []time.Time{requested, requested.Add(-time.Hour), requested.Add(time.Hour)} {
		if t.Format(time.DateTime) != wall {
			continue
		}
		if last := s.Last(t.Add(time.Minute - 1)); !last.Before(t) {
			return dueTime{tick: last, due: true}
		}
	}
	return dueTime{tick: requested, before: s.Last(requested), next: s.Next(requested)}
}

func (d dueTimes) atRate(every time.Duration, requested, now time.Time) dueTime {
	if d.delivered.IsZero() {
		return dueTime{tick: requested}
	}
	s, end := d.schedule.From(d.delivered), now
	if !requested.IsZero() && endOfPrecision(requested).Before(now) {
		end = endOfPrecision(requested)
	}
	tick := s.Last(end)
	if tick.Before(requested) {
		tick = s.Last(requested.Add(every / 2)) // the nearest tick
	}
	return dueTime{tick: tick, due: true}
}

// endOfPrecision returns the last millisecond that a time typed by a user can refer to. For
// example, 02:00 extends to 02:00:59.999, and 02:00:15 extends to 02:00:15.999.
func endOfPrecision(at time.Time) time.Time {
	if at.Truncate(time.Minute).Equal(at) {
		return at.Add(time.Minute - time.Millisecond)
	}
	return at.Truncate(time.Second).Add(time.Second - time.Millisecond)
}

// Tick resolves user input to one of the job's ticks. See package when for the syntax.
//
//   - A date selects that day's tick, or the start of the day if the job has no schedule.
//   - A duration such as "2h ago" selects the last tick before that time.
//   - An ambiguous time selects the interpretation that is on the schedule.
//   - "now" selects the start of the current minute. If a rate schedule has fired since then,
//     it selects that tick, which would supersede any earlier time.
//
// Tick fails if several ticks match.
func (c *Client) Tick(ctx context.Context, j manifest.Job, text string) (time.Time, error) {
	now := time.Now()
	t, err := when.Parse(text, when.Options{Now: now, Zone: Zone(j)})
	ambiguous, several := errors.AsType[*when.AmbiguousError](err)
	if when.IsNow(text) {
		return c.dueSince(ctx, j, t.First, now), nil
	}
	exact := !t.Day && (t.Within == 0 || t.First.After(now))
	if err != nil && !several || err == nil && exact || j.Spec.Schedule == "" {
		return t.First, err
	}
	due, unknown := c.scheduleOf(ctx, j)
	if unknown != nil {
		// The due times are unknown, as for a rate schedule that has never fired. Use the time as
		// entered.
		return t.First, err
	}
	if err == nil && !t.Day {
		return cmp.Or(due.Last(t.First.Add(t.Within-time.Millisecond)), t.First), nil
	}
	readings := []when.Time{t}
	if several {
		readings = ambiguous.Times
	}
	var ticks []time.Time // Two candidates are enough to prove ambiguity.
	for _, r := range readings {
		for tick := due.Next(r.First.Add(-time.Millisecond)); len(ticks) < 2 && !tick.IsZero() && !tick.After(r.Last); tick = due.Next(tick) {
			ticks = append(ticks, tick)
		}
	}
	zone := Zone(j)
	switch {
	case len(ticks) == 1:
		return ticks[0], nil
	case several:
		return time.Time{}, err
	case t.First.After(now): // The caller rejects future times, so any candidate will do.
		return append(ticks, t.First)[0], nil
	case len(ticks) > 1:
		return time.Time{}, fmt.Errorf("%s was due several times on %s, first at %s and then at %s: select one of them", j.Spec.Name, t, show.Moment(ticks[0], zone), show.Moment(ticks[1], zone))
	}
	before := "it has no earlier tick"
	if last := due.Last(t.First); !last.IsZero() {
		before = "the previous tick was " + show.Moment(last, zone)
	}
	return time.Time{}, fmt.Errorf("%s was not due on %s: its schedule is %s, and %s", j.Spec.Name, t, j.Spec.Schedule, before)
}

// dueSince returns the latest tick of a rate schedule if that tick is after the start of the
// given minute. In all other cases it returns the start of the minute.
func (c *Client) dueSince(ctx context.Context, j manifest.Job, minute, now time.Time) time.Time {
	s, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	if _, rate := s.Every(); err != nil || !rate {
		return minute
	}
	due, err := c.scheduleOf(ctx, j)
	if last := due.Last(now); err == nil && last.After(minute) {
		return last
	}
	return minute
}

// Until parses a time that must be in the future.
func Until(text string, zone *time.Location, now time.Time) (time.Time, error) {
	t, err := when.Parse(text, when.Options{Now: now, Zone: zone, Ahead: true})
	if err == nil && !t.First.After(now) {
		err = fmt.Errorf("%s is in the past: must be a future time", show.Moment(t.First, zone))
	}
	return t.First, err
}
