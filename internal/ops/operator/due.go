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

// dueTimes are when a job is due, as far as that is known; the zero value is never due.
type dueTimes struct {
	schedule schedule.Schedule
	// delivered is a tick that the schedule has delivered. The ticks of a rate are counted from
	// it: where the service began to count is not known, and runs by hand have any time.
	// Zero: none is on record, or the schedule is no rate.
	delivered time.Time
	unknown   error // keeps delivered from being known
	disabled  bool  // the schedule does not fire
}

// dueTimes returns when a job is due. The error is one of its schedule.
func (c *Client) dueTimes(ctx context.Context, j manifest.Job, s control.State, queues ...deadLetters) (dueTimes, error) {
	if j.Spec.Schedule == "" {
		return dueTimes{}, nil
	}
	parsed, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	if err != nil {
		return dueTimes{}, fmt.Errorf("the schedule of %s: %w", j.Spec.Name, err)
	}
	due := dueTimes{schedule: parsed, disabled: j.Disabled}
	if _, rate := parsed.Every(); !rate {
		return due, nil
	}
	if c.history == nil || c.manifest.Bus == "" { // no record of who asked for a run: most are the schedule's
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

// next is when the job is due next; zero: never, or nobody knows.
func (d dueTimes) next(now time.Time) time.Time {
	if _, rate := d.schedule.Every(); rate && d.delivered.IsZero() || d.disabled {
		return time.Time{}
	}
	return d.schedule.From(d.delivered).Next(now)
}

// nextSince returns where the interval of a job's next run begins, if that leaves out what was
// due after the last completed tick; zero: it covers all, as far as is known.
func (d dueTimes) nextSince(j manifest.Job, s control.State, now time.Time) time.Time {
	due, limit := d.next(now), j.Spec.WithDefaults().CatchUp
	if due.IsZero() || limit == 0 || !s.Tick.Before(due.Add(-limit)) {
		return time.Time{}
	}
	return due.Add(-limit)
}

// overdue reports whether a job has missed a tick, as its alarm does. One that something
// else starts than a schedule goes by its expected interval.
func (c *Client) overdue(ctx context.Context, j manifest.Job, s control.State, d dueTimes, now time.Time) bool {
	if s.Rests || j.Disabled {
		return false
	}
	if j.Spec.Schedule == "" {
		every := j.Spec.ExpectedInterval
		return every > 0 && !s.Tick.IsZero() && now.Sub(s.Tick) > every
	}
	w := overdue.Watch{Schedule: d.schedule, Takes: overdue.Takes(j.Spec, j.Window), Done: s.Tick, Delivered: d.delivered}
	if c.history != nil {
		noted, err := c.history.Watched(ctx, j.Spec.Name)
		if err == nil && (noted.Rests || noted.Rhythm == overdue.Disabled) { // the observer has not looked since it was resumed
			return false
		}
		w.Since = noted.Since
	}
	if p := s.Paused; p != nil && p.Until.After(w.Since) { // it has ended by itself, and the observer has not looked since
		w.Since = p.Until
	}
	return w.Overdue(now)
}

// MaxTicks is how many ticks a range may have.
const MaxTicks = 1000

// Ticks returns the due times of a job from one time to another, both included, in order.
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
			return nil, fmt.Errorf("from %s to %s there are more than %d ticks: take a shorter range", from.Format(time.RFC3339), to.Format(time.RFC3339), MaxTicks)
		}
		ticks = append(ticks, t)
	}
	return ticks, nil
}

// scheduleOf returns the schedule of a job for which all its due times are known. Those of a
// rate are counted from one that is on record.
func (c *Client) scheduleOf(ctx context.Context, j manifest.Job) (schedule.Schedule, error) {
	if j.Spec.Schedule == "" {
		return schedule.Schedule{}, fmt.Errorf("%s has no schedule that is known here: give single ticks with --tick", j.Spec.Name)
	}
	state, err := c.Look(ctx, j.Spec.Name)
	if err != nil {
		return schedule.Schedule{}, err
	}
	d, err := c.dueTimes(ctx, j, state)
	if _, rate := d.schedule.Every(); err == nil && rate && d.delivered.IsZero() {
		if err = d.unknown; err == nil {
			err = fmt.Errorf("%s is due at a rate, and no tick of its schedule is on record from which to count: give single ticks with --tick", j.Spec.Name)
		}
	}
	return d.schedule.From(d.delivered), err
}

// dueTime is the due time that somebody asks about.
type dueTime struct {
	tick         time.Time // zero: none is known
	due          bool      // the schedule has it
	before, next time.Time // the due times around a tick that is not due
}

// at finds the due time that is meant by a time, or the newest up to now if that is zero.
func (d dueTimes) at(asked, now time.Time) dueTime {
	if asked.After(now) {
		return dueTime{tick: asked} // whether or not it will be due
	}
	if every, rate := d.schedule.Every(); rate {
		return d.atRate(every, asked, now)
	}
	s := d.schedule
	if asked.IsZero() {
		last := s.Last(now)
		if last.IsZero() {
			last = s.Next(now) // it is still to come
		}
		return dueTime{tick: last, due: !last.IsZero()}
	}
	// A person says the minute; where the clocks were set back it comes twice.
	wall := asked.Format(time.DateTime)
	for _, t := range []time.Time{asked, asked.Add(-time.Hour), asked.Add(time.Hour)} {
		if t.Format(time.DateTime) != wall {
			continue
		}
		if last := s.Last(t.Add(time.Minute - 1)); !last.Before(t) {
			return dueTime{tick: last, due: true}
		}
	}
	return dueTime{tick: asked, before: s.Last(asked), next: s.Next(asked)}
}

func (d dueTimes) atRate(every time.Duration, asked, now time.Time) dueTime {
	if d.delivered.IsZero() {
		return dueTime{tick: asked}
	}
	s, end := d.schedule.From(d.delivered), now
	if !asked.IsZero() && endOfTyped(asked).Before(now) {
		end = endOfTyped(asked)
	}
	tick := s.Last(end)
	if tick.Before(asked) {
		tick = s.Last(asked.Add(every / 2)) // the nearest
	}
	return dueTime{tick: tick, due: true}
}

// endOfTyped is the end of the minute or the second that a typed time names.
func endOfTyped(at time.Time) time.Time {
	if at.Truncate(time.Minute).Equal(at) {
		return at.Add(time.Minute - time.Millisecond)
	}
	return at.Truncate(time.Second).Add(time.Second - time.Millisecond)
}

// Tick returns the due time of a job that somebody means by a text; see package when. A day
// is the tick that was due on it, a length the last one before that moment, and of two
// readings the one that was due: what that leaves open is an error. Without a schedule a
// day is its beginning. Now is the present minute, or the time in it when a rate was due: that
// may be done, and then the minute is older than the last tick.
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
	if unknown != nil { // such as a rate without a tick on record: the answer says that the tick is not known
		return t.First, err
	}
	if err == nil && !t.Day {
		return cmp.Or(due.Last(t.First.Add(t.Within-time.Millisecond)), t.First), nil
	}
	readings := []when.Time{t}
	if several {
		readings = ambiguous.Times
	}
	var ticks []time.Time // that may be meant; two are too many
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
	case t.First.After(now): // the caller refuses any time ahead: one is enough
		return append(ticks, t.First)[0], nil
	case len(ticks) > 1:
		return time.Time{}, fmt.Errorf("%s was due several times on %s, first at %s and then at %s: name one of them", j.Spec.Name, t, show.Moment(ticks[0], zone), show.Moment(ticks[1], zone))
	}
	before := "never"
	if last := due.Last(t.First); !last.IsZero() {
		before = "at " + show.Moment(last, zone)
	}
	return time.Time{}, fmt.Errorf("%s was not due on %s: its schedule is %s, and before that day it was due %s", j.Spec.Name, t, j.Spec.Schedule, before)
}

// dueSince returns when a rate was due last, if that was after the present minute began, and
// else that minute.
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

// Until reads a time that is still to come.
func Until(text string, zone *time.Location, now time.Time) (time.Time, error) {
	t, err := when.Parse(text, when.Options{Now: now, Zone: zone, Ahead: true})
	if err == nil && !t.First.After(now) {
		err = fmt.Errorf("%s is over: expected a time that is still to come", show.Moment(t.First, zone))
	}
	return t.First, err
}
