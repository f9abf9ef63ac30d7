package playground

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Dates is an inclusive time range to simulate. Its ticks run in sequence, each as if it were
// due now. See [when.Range] for the accepted formats.
type Dates struct{ From, To string }

// maxDates limits the ticks in one range. It allows a year of hourly ticks or a week of ticks
// every minute.
const maxDates = 10_080

// The years that EventBridge's schedules support.
const firstYear, lastYear = 1970, 2199

// ErrDatesWithProfile rejects simulated dates when a profile is set. A simulation could
// otherwise send a year of real emails or payments within a minute.
var ErrDatesWithProfile = errors.New("cannot simulate dates with --profile, because each run would reach the real account: omit --profile, or deliver a tick that is due now")

// ticks returns the job's due times within d. Its errors name the command's flags.
func (d Dates) ticks(spec job.Spec) ([]time.Time, error) {
	return d.parseTicks(spec, func(zone *time.Location) (first, last time.Time, err error) {
		if d.From == "" || d.To == "" {
			return first, last, errors.New("incomplete date range: both --from and --to are required, such as 2027-01-01 and 2027-12-31")
		}
		return when.Range(d.From, d.To, zone, time.Now())
	})
}

// formTicks is like ticks for the web UI's form, which has no flags.
func (d Dates) formTicks(spec job.Spec) ([]time.Time, error) {
	return d.parseTicks(spec, func(zone *time.Location) (first, last time.Time, err error) {
		if d.From == "" || d.To == "" {
			return first, last, errors.New("incomplete date range: choose a start and an end")
		}
		return when.Span(d.From+when.SpanSeparator+d.To, zone, time.Now())
	})
}

func (d Dates) parseTicks(spec job.Spec, parse func(*time.Location) (first, last time.Time, err error)) ([]time.Time, error) {
	times, zone, err := parseSchedule(spec)
	if err != nil {
		return nil, err
	}
	first, last, err := parse(zone)
	if err != nil {
		return nil, err
	}
	if first.Year() < firstYear || last.Year() > lastYear {
		return nil, fmt.Errorf("invalid date range %s to %s: schedules support the years %d to %d", d.From, d.To, firstYear, lastYear)
	}

	var all []time.Time
	for t := times.Next(first.Add(-time.Millisecond)); !t.IsZero() && !t.After(last); t = times.Next(t) {
		if len(all) == maxDates {
			return nil, fmt.Errorf("%s is due more than %d times from %s to %s: end the range at %s or earlier",
				spec.Name, maxDates, d.From, d.To, show.Moment(all[maxDates-1], zone))
		}
		all = append(all, t)
	}
	if all == nil {
		return nil, fmt.Errorf("%s with schedule %s is not due from %s to %s: choose other dates", spec.Name, spec.Schedule, d.From, d.To)
	}
	return all, nil
}

// startNext simulates the job's next tick, continuing after any ticks already simulated.
func (p *Playground) startNext(ctx context.Context, job string) error {
	spec := p.job(job).Spec
	times, _, err := parseSchedule(spec)
	if err != nil {
		return err
	}
	simulated, err := p.dates.controls.Look(ctx, job)
	if err != nil {
		return err
	}
	after := time.Now()
	if simulated.Tick.After(after) {
		after = simulated.Tick
	}
	tick := times.Next(after)
	if tick.IsZero() {
		return fmt.Errorf("%s with schedule %s has no future ticks: simulate past dates instead", job, spec.Schedule)
	}
	return p.startDates(ctx, job, []time.Time{tick})
}

// startDates simulates ticks in the background and reports the result in the web UI.
func (p *Playground) startDates(ctx context.Context, job string, ticks []time.Time) error {
	if p.options.Profile != nil {
		return ErrDatesWithProfile
	}
	if p.job(job).dates.active.Load() != nil {
		return errBusy(job)
	}
	if err := p.checkNotPaused(ctx, job); err != nil {
		return err
	}

	p.start(func(ctx context.Context) {
		zone := show.Zone(p.job(job).Spec.TimeZone)
		what := "tick " + show.Moment(ticks[0], zone)
		if n := len(ticks); n > 1 {
			what = fmt.Sprintf("%d ticks from %s to %s", n, show.Moment(ticks[0], zone), show.Moment(ticks[n-1], zone))
		}
		p.Board.AddLine(job, "you", "simulation requested: "+what)
		err := p.simulateTicks(ctx, job, ticks, Progress{})
		switch {
		case ctx.Err() != nil:
		case err != nil:
			p.Board.AddLine(job, "trouble", err.Error())
		case len(ticks) > 1:
			p.Board.AddLine(job, "done", "simulated "+what)
		}
	})
	return nil
}

// StoppedError reports the tick at which a date simulation stopped.
type StoppedError struct {
	At  string // the formatted tick
	Err error  // the cause
}

func (e *StoppedError) Error() string {
	return fmt.Sprintf("stopped at tick %s: %s", e.At, e.advice())
}

// advice returns the cause, and how to continue.
func (e *StoppedError) advice() string {
	return strings.TrimSuffix(e.Err.Error(), ".") + ". To continue, start a new range at that tick"
}

func (e *StoppedError) Unwrap() error { return e.Err }

// ErrIncomplete is the cause of a [StoppedError] if a run ended without completing its tick.
var ErrIncomplete = errors.New("its run did not complete")

// Causes for stopping a simulation between runs.
var (
	errStopped = errors.New("stop requested")
	errRemoved = errors.New("the job was removed")
)

func errBusy(job string) error {
	return fmt.Errorf("already simulating dates for %s: wait for the simulation to finish, or stop it", job)
}

// Progress holds optional callbacks for a date simulation.
type Progress struct {
	Begins func(n, total int, tick string) // called before each tick; n starts at 1
	Ended  func(lambda.Result)             // called after each run
	Waits  func(until time.Time)           // see [Follow.Waits]
}

// SimulateDates runs the job for each tick in d. It first starts the Options.With commands,
// unless they are running.
func (p *Playground) SimulateDates(ctx context.Context, job string, d Dates, progress Progress) error {
	if p.options.Profile != nil {
		return ErrDatesWithProfile
	}
	ticks, err := d.ticks(p.job(job).Spec)
	if err != nil {
		return err
	}
	if err := p.awaitWith(); err != nil {
		return err
	}
	return p.simulateTicks(ctx, job, ticks, progress)
}

func (p *Playground) simulateTicks(ctx context.Context, job string, ticks []time.Time, progress Progress) error {
	times, zone, err := parseSchedule(p.job(job).Spec)
	if err != nil {
		return err
	}
	stoppable, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	runner := p.job(job).dates
	dates := &dateSimulation{stop: stop, ended: make(chan struct{})}
	if !runner.active.CompareAndSwap(nil, dates) {
		return errBusy(job)
	}
	defer close(dates.ended)
	defer runner.active.Store(nil)
	before := times.Last(ticks[0].Add(-time.Second))
	for i, tick := range ticks {
		at := show.Moment(tick, zone)
		if progress.Begins != nil {
			progress.Begins(i+1, len(ticks), at)
		}
		shown := board.Simulation{Completed: i, Total: len(ticks), Tick: tick.UnixMilli()}
		p.Board.SetSimulation(job, shown)

		if err := p.simulateTick(ctx, stoppable, job, before, tick, progress); err != nil {
			stopped := &StoppedError{At: at, Err: err}
			shown.Stopped = stopped.advice()
			p.Board.SetSimulation(job, shown)
			return stopped
		}
		before = tick
	}

	p.Board.SetSimulation(job, board.Simulation{Completed: len(ticks), Total: len(ticks), Tick: before.UnixMilli()})
	return nil
}

// simulateTick runs a tick to completion. If a run is out of time, simulateTick retries it as
// Lambda would, but without a delay.
func (p *Playground) simulateTick(ctx, stoppable context.Context, job string, before, tick time.Time, progress Progress) error {
	endTurn, err := p.takeTurn(stoppable, p.job(job))
	if err != nil {
		return causeOf(stoppable, err)
	}
	defer endTurn()

	for retries := 0; ; retries++ {
		run, err := p.simulateOnce(ctx, stoppable, job, before, tick, progress)
		switch {
		case err != nil:
			return err
		case run.Outcome == string(singleton.Completed):
			return nil
		case run.Outcome == string(singleton.Continued):
			return fmt.Errorf("%w within the FinishWithin limit of %s", ErrIncomplete, p.job(job).Spec.FinishWithin)
		case run.Outcome != string(singleton.OutOfTime) || p.job(job).Spec.FinishWithin > 0:
			return fmt.Errorf("%w (%s): %s", ErrIncomplete, run.Badge.Text, run.Why)
		case retries == p.job(job).Spec.Retries:
			return fmt.Errorf("its run did not complete (%s) and has no retries left (Retries is %d). If the job needs more invocations, set FinishWithin", run.Badge.Text, retries)
		}
	}
}

// simulateOnce delivers a tick and waits for its run and any continuations to end. It holds the
// job's regular lock so that no other run uses the same tables. Canceling the stoppable context
// does not interrupt a run in progress.
func (p *Playground) simulateOnce(ctx, stoppable context.Context, job string, before, tick time.Time, progress Progress) (run board.Run, err error) {
	spec, runner := p.job(job).Spec, p.job(job).dates

	state, err := p.LockState(stoppable, job)
	if err != nil {
		return run, causeOf(stoppable, err)
	}
	if state.PauseInEffect {
		return run, errPaused(job)
	}
	if len(state.Partitions) > 0 { // each partition has its own lock, so acquiring the job's lock would not exclude them
		return run, errors.New("the partitions of another tick are unfinished: wait for that tick, or skip it")
	}

	lease, err := p.dates.holdSchedule(stoppable, spec)
	if err != nil {
		return run, causeOf(stoppable, err)
	}
	defer func() {
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		err = errors.Join(err, lease.Release(bounded))
		if spec.FinishWithin > 0 {
			err = errors.Join(err, p.adoptSimulatedToken(bounded, job))
		}
	}()

	if err := p.dates.prepareLock(ctx, spec, before, lease.Token()-1); err != nil {
		return run, err
	}

	payload, err := p.job(job).tickInput(events.Tick{Time: tick, Source: events.KindSchedule, ID: fmt.Sprintf("played-%d", lease.Token()), Attempt: 1}, tick)
	if err != nil {
		return run, err
	}

	runner.setNow(tick)
	c := &chain{Follow: Follow{Serial: p.options.AwaitDebugger, Ended: progress.Ended, Waits: progress.Waits}, p: p, job: p.job(job), function: runner.function, locks: p.dates.table}
	result, err := c.run(ctx, stoppable, payload)
	if err != nil {
		return run, causeOf(stoppable, err)
	}

	run = result.Run
	if result.FunctionError == "" && run.Result == nil { // the function does not use package singleton
		run.Outcome = string(singleton.Completed)
	}
	return run, nil
}

// causeOf returns the cause of ctx if ctx is canceled, and err otherwise.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
