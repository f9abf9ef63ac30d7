package playground

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	tourTimeout = time.Minute      // for all steps, excluding lease waits
	tourShown   = 45 * time.Second // how long a finished tour stays visible
)

var tourSteps = []string{
	"A run acquires the lock and starts working.",
	"Its process is frozen with a write in flight.",
	"Its lease expires. The next run takes over with a higher token.",
	"The first run is thawed. Its write arrives with the old token.",
}

// startTour starts the guided tour of a job, which shows fencing on real processes.
func (p *Playground) startTour(ctx context.Context, job string) error {
	if err := p.checkNotPaused(ctx, job); err != nil {
		return err
	}
	if !p.touring.TryLock() {
		return errors.New("the tour is already running")
	}
	p.start(func(ctx context.Context) {
		number := p.tours.Add(1)
		p.showTour(ctx, job)
		p.touring.Unlock()
		if wait.For(ctx, tourShown) && p.tours.Load() == number { // do not clear a newer tour
			p.Board.SetTour(nil)
		}
	})
	return nil
}

func (p *Playground) showTour(ctx context.Context, job string) {
	ctx, cancel := context.WithTimeoutCause(ctx, tourTimeout+2*p.job(job).Spec.Lease, errors.New("timed out"))
	defer cancel()
	tour := board.Tour{Job: job, Steps: tourSteps}
	err := p.runTour(ctx, job, func(step int) {
		next := tour
		next.Step = step
		tour = next
		p.Board.SetTour(&next)
	})
	if err != nil {
		tour.Error = fmt.Sprintf("The tour did not finish: %v. Start it again.", err)
		p.Board.SetTour(&tour)
	}
}

// runTour runs the steps, waiting to observe each step's effect before starting the next.
func (p *Playground) runTour(ctx context.Context, job string, step func(int)) error {
	step(0)
	if err := p.undoFaults(ctx, job); err != nil {
		return err
	}
	if err := p.Board.AwaitIdle(ctx, job); err != nil {
		return fmt.Errorf("a scheduled run is still in progress: %w", err)
	}

	write := p.Endpoint.Hold(func(c endpoint.Call) bool {
		return c.Operation == "TransactWriteItems" && len(c.Writes) > 0 && p.Board.IsCaller(job, c.Caller)
	})
	first, err := p.runUntilWrite(ctx, job, write)
	if err != nil {
		write.Release()
		return err
	}

	step(1)
	if err := p.freezeWith(first.Environment, write, true); err != nil {
		return err
	}
	wait.For(ctx, time.Second) // give the user time to read

	step(2)
	if err := p.deliverNow(ctx, job, 1); err != nil {
		return err
	}
	next, err := p.Board.Await(ctx, func(r board.Run) bool {
		tookOver := r.Job == job && r.Token > first.Token && r.HasMark("wrote")
		thawedEarly := r.ID == first.ID && r.Thawed()
		return tookOver || thawedEarly
	})
	if err != nil {
		return fmt.Errorf("no run took over: %w", err)
	}
	if next.ID == first.ID {
		return errors.New("the frozen process was thawed or killed before the takeover")
	}

	step(3)
	wait.For(ctx, time.Second)
	if err := p.thaw(ctx, first.Environment); err != nil {
		return err
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID == first.ID && r.HasMark("refused") }); err != nil {
		return fmt.Errorf("the stale write was not observed: %w", err)
	}

	step(len(tourSteps))
	return nil
}

// runUntilWrite delivers a tick and returns its run once a write has been intercepted.
func (p *Playground) runUntilWrite(ctx context.Context, job string, write *endpoint.Hold) (board.Run, error) {
	delivered := time.Now().UnixMilli()
	if err := p.deliverNow(ctx, job, 1); err != nil {
		return board.Run{}, err
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Job == job && r.Began >= delivered && r.Acquired != 0 })
	if err != nil {
		return run, fmt.Errorf("no run acquired the lock: %w", err)
	}

	ended, sent := p.awaitWrite(ctx, run, write)
	switch {
	case ended.Outcome == string(singleton.Completed):
		return run, errors.New("the run ended (completed) without a fenced write; check that the job has work to do")
	case ended.Ended != 0:
		return run, fmt.Errorf("the run ended (%s) without a fenced write", ended.Outcome)
	case !sent:
		return run, fmt.Errorf("the run sent no fenced write: %w", context.Cause(ctx))
	}
	return run, nil
}

// undoFaults thaws and reconnects a job's processes, so that a run can start.
func (p *Playground) undoFaults(ctx context.Context, job string) error {
	var failed []error
	for _, env := range p.Board.Since(0).Environments {
		if env.Job != job || env.Exited != 0 {
			continue
		}
		if env.Disconnected {
			failed = append(failed, p.reconnect(env.ID))
		}
		if env.Frozen {
			failed = append(failed, p.thaw(ctx, env.ID))
		}
	}
	return errors.Join(failed...)
}
