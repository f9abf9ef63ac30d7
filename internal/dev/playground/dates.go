package playground

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Dates are a range of time, both ends included, whose ticks are played: run one after
// another, as if each were due now. The ends are as people type times; see [when.Range].
type Dates struct{ From, To string }

// maxDates is how many ticks can be played at once: a year of a job that is due each hour,
// and a week of one that is due each minute.
const maxDates = 10_080

// The years that EventBridge's schedules support.
const firstYear, lastYear = 1970, 2199

// ErrDatesReachAccount refuses to play dates with a profile: the account would get the mails
// and payments of a year within a minute.
var ErrDatesReachAccount = errors.New("dates are not played with --profile, because each run would reach the real account: leave --profile away, or deliver a tick that is due now")

// ticks returns the times at which a job is due on these dates.
func (d Dates) ticks(spec job.Spec) ([]time.Time, error) {
	times, zone, err := parseSchedule(spec)
	if err != nil {
		return nil, err
	}
	first, last, err := when.Range(d.From, d.To, zone, time.Now())
	switch {
	case err != nil:
		return nil, err
	case first.IsZero() || last.IsZero():
		return nil, errors.New("dates have two ends: expected --from and --to, such as 2027-01-01 and 2027-12-31")
	case first.Year() < firstYear || last.Year() > lastYear:
		return nil, fmt.Errorf("the dates are from %s to %s: schedules know the years %d to %d", d.From, d.To, firstYear, lastYear)
	}
	var all []time.Time
	for t := times.Next(first.Add(-time.Millisecond)); !t.IsZero() && !t.After(last); t = times.Next(t) {
		if len(all) == maxDates {
			return nil, fmt.Errorf("%s is due more than %d times from %s to %s: play fewer at once, such as those to %s",
				spec.Name, maxDates, d.From, d.To, show.Moment(all[maxDates-1], zone))
		}
		all = append(all, t)
	}
	if all == nil {
		return nil, fmt.Errorf("%s, which has %s, is not due from %s to %s: choose other dates", spec.Name, spec.Schedule, d.From, d.To)
	}
	return all, nil
}

// startNext plays the next tick of a job's schedule, or the one after those that were played.
func (p *Playground) startNext(ctx context.Context, job string) error {
	spec := p.job(job).Spec
	times, _, err := parseSchedule(spec)
	if err != nil {
		return err
	}
	played, err := p.dates.controls.Look(ctx, job)
	if err != nil {
		return err
	}
	after := time.Now()
	if played.Tick.After(after) {
		after = played.Tick
	}
	tick := times.Next(after)
	if tick.IsZero() {
		return fmt.Errorf("%s, which has %s, is never due again: play dates that are over", job, spec.Schedule)
	}
	return p.startDates(job, []time.Time{tick})
}

// startDates plays ticks in the background, and shows on the page how it ended.
func (p *Playground) startDates(job string, ticks []time.Time) error {
	if p.options.Profile != nil {
		return ErrDatesReachAccount
	}
	if p.job(job).dates.playing.Load() != nil {
		return errBusy(job)
	}
	p.start(func(ctx context.Context) {
		zone, _ := time.LoadLocation(p.job(job).Spec.TimeZone) // it was read with the schedule
		what := "the tick of " + show.Moment(ticks[0], zone)
		if n := len(ticks); n > 1 {
			what = fmt.Sprintf("%d ticks from %s to %s", n, show.Moment(ticks[0], zone), show.Moment(ticks[n-1], zone))
		}
		p.Board.Say(job, "you", "to be played: "+what)
		err := p.playTicks(ctx, job, ticks, Progress{})
		switch {
		case ctx.Err() != nil:
		case err != nil:
			p.Board.Say(job, "trouble", err.Error())
		case len(ticks) > 1:
			p.Board.Say(job, "done", what+" were played")
		}
	})
	return nil
}

// StoppedError says at which tick the playing of dates stopped.
type StoppedError struct {
	At  string // the tick as people read it
	Err error  // why
}

func (e *StoppedError) Error() string {
	return fmt.Sprintf("stopped at the tick of %s: %v. To continue, start a new range at that tick", e.At, e.Err)
}

func (e *StoppedError) Unwrap() error { return e.Err }

// ErrIncomplete is the cause of a [StoppedError] if a run ended without completing its tick.
var ErrIncomplete = errors.New("its run did not complete")

// Why the playing of dates stops between two runs.
var (
	errStopped = errors.New("it was asked to")
	errRemoved = errors.New("the job is no longer there")
)

func errBusy(job string) error {
	return fmt.Errorf("dates of %s are played already: wait for their end, or stop them", job)
}

// Progress is called while dates are played; nil functions are not.
type Progress struct {
	Begins func(n, total int, tick string) // before each tick; n starts at 1
	Ended  func(lambda.Result)             // with the result of each run
}

// PlayDates runs a job for the ticks of its schedule on some dates, with the command of
// Options.With beside it. It stops at the first run that does not complete, with a
// [StoppedError].
func (p *Playground) PlayDates(ctx context.Context, job string, d Dates, progress Progress) error {
	if p.options.Profile != nil {
		return ErrDatesReachAccount
	}
	ticks, err := d.ticks(p.job(job).Spec)
	if err != nil {
		return err
	}
	p.besideWith(ctx, func() { err = p.playTicks(ctx, job, ticks, progress) })
	return err
}

func (p *Playground) playTicks(ctx context.Context, job string, ticks []time.Time, progress Progress) error {
	times, zone, err := parseSchedule(p.job(job).Spec)
	if err != nil {
		return err
	}
	stoppable, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	runner, dates := p.job(job).dates, &playedDates{stop, make(chan struct{})}
	if !runner.playing.CompareAndSwap(nil, dates) {
		return errBusy(job)
	}
	defer close(dates.ended)
	defer runner.playing.Store(nil)
	before := times.Last(ticks[0].Add(-time.Second))
	for i, tick := range ticks {
		at := show.Moment(tick, zone)
		if progress.Begins != nil {
			progress.Begins(i+1, len(ticks), at)
		}
		if err := p.playTick(ctx, stoppable, job, before, tick, progress.Ended); err != nil {
			return &StoppedError{At: at, Err: err}
		}
		before = tick
	}
	return nil
}

// playTick runs a tick until it is completed. A run that was out of time is retried, as by
// Lambda, but at once.
func (p *Playground) playTick(ctx, stoppable context.Context, job string, before, tick time.Time, ended func(lambda.Result)) error {
	for retries := 0; ; retries++ {
		run, err := p.playOnce(ctx, stoppable, job, before, tick, ended)
		switch {
		case err != nil:
			return err
		case run.Outcome == string(singleton.Completed):
			return nil
		case run.Outcome != string(singleton.OutOfTime):
			return fmt.Errorf("%w (%s): %s", ErrIncomplete, run.Look.Text, run.Why)
		case retries == p.job(job).Spec.Retries:
			return fmt.Errorf("its run did not complete (%s) and has no retries left: Retries is %d", run.Look.Text, retries)
		}
	}
}

// playOnce delivers a tick and waits for the end of its run. Meanwhile it holds the lock of
// the job's schedule, so that no other run works on the same tables. The end of stoppable
// does not end a run that has begun.
func (p *Playground) playOnce(ctx, stoppable context.Context, job string, before, tick time.Time, ended func(lambda.Result)) (run board.Run, err error) {
	spec, runner := p.job(job).Spec, p.job(job).dates
	state, err := p.LockState(stoppable, job)
	if err != nil {
		return run, causeOf(stoppable, err)
	}
	if state.Rests {
		return run, errors.New("the job is paused: resume it first")
	}
	lease, err := p.dates.schedules.Acquire(stoppable, job, spec.Lease, lockkit.KeepTrying(), lockkit.WithoutTTL())
	if err != nil {
		return run, causeOf(stoppable, err)
	}
	defer func() {
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		err = errors.Join(err, lease.Release(bounded))
	}()
	if err := p.dates.prepareLock(ctx, job, before, lease.Token()-1); err != nil {
		return run, err
	}
	payload, err := p.job(job).tickInput(events.Tick{Time: tick, Source: events.KindSchedule, ID: fmt.Sprintf("played-%d", lease.Token()), Attempt: 1}, tick)
	if err != nil {
		return run, err
	}
	runner.setNow(tick)
	result, err := p.Lambda.Invoke(ctx, runner.function, payload)
	if err != nil {
		return run, causeOf(stoppable, err)
	}
	if ended != nil {
		ended(result)
	}
	run, err = p.Board.Await(ctx, func(r board.Run) bool { return r.Request == result.RequestID && r.Ended != 0 })
	if result.FunctionError == "" && run.Result == nil { // the program does not use package singleton
		run.Outcome = string(singleton.Completed)
	}
	return run, err
}

// causeOf is the cause of ctx, if that has ended, and else err.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
