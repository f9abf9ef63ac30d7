package playground

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
)

const (
	tourTimeout = time.Minute      // of all steps, besides the lease
	tourShown   = 45 * time.Second // after its end
)

var tourSteps = []string{
	"A run takes the lock and works.",
	"It is frozen while its next write is on the way. It cannot know that.",
	"Its lease runs out, and the next run takes over, with a higher token.",
	"It is thawed, and the late write arrives with the old token.",
}

// startTour starts the guided tour of a job, which shows fencing on real processes.
func (p *Playground) startTour(job string) error {
	if !p.touring.TryLock() {
		return errors.New("the tour is under way already")
	}
	p.start(func(ctx context.Context) {
		number := p.tours.Add(1)
		p.showTour(ctx, job)
		p.touring.Unlock()
		if wait.For(ctx, tourShown) && p.tours.Load() == number { // else another one is shown
			p.Board.SetTour(nil)
		}
	})
	return nil
}

func (p *Playground) showTour(ctx context.Context, job string) {
	ctx, cancel := context.WithTimeoutCause(ctx, tourTimeout+2*p.job(job).Spec.Lease, errors.New("it took too long"))
	defer cancel()
	tour := board.Tour{Job: job, Steps: tourSteps}
	err := p.runTour(ctx, job, func(step int) {
		next := tour
		next.Step = step
		tour = next
		p.Board.SetTour(&next)
	})
	if err != nil {
		tour.Trouble = fmt.Sprintf("The tour did not get to its end: %v. Start it again.", err)
		p.Board.SetTour(&tour)
	}
}

// runTour runs the steps. Each begins when the effect of the one before was observed.
func (p *Playground) runTour(ctx context.Context, job string, step func(int)) error {
	step(0)
	if err := p.undoFaults(ctx, job); err != nil {
		return err
	}
	if err := p.Board.AwaitIdle(ctx, job); err != nil {
		return fmt.Errorf("a run of the schedule is still under way: %w", err)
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
	wait.For(ctx, time.Second) // to be read
	step(2)
	if err := p.deliverNow(job, 1); err != nil {
		return err
	}
	next, err := p.Board.Await(ctx, func(r board.Run) bool {
		return r.Job == job && r.Token > first.Token && r.HasMark("wrote") || r.ID == first.ID && r.Thawed()
	})
	if err != nil {
		return fmt.Errorf("no run took over: %w", err)
	}
	if next.ID == first.ID {
		return errors.New("somebody thawed or killed the frozen process before the next run had the lock")
	}
	step(3)
	wait.For(ctx, time.Second)
	if err := p.thaw(ctx, first.Environment); err != nil {
		return err
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID == first.ID && r.HasMark("refused") }); err != nil {
		return fmt.Errorf("the late write was not seen: %w", err)
	}
	step(len(tourSteps))
	return nil
}

// runUntilWrite delivers a tick and returns its run once its write is held back.
func (p *Playground) runUntilWrite(ctx context.Context, job string, write *endpoint.Hold) (board.Run, error) {
	delivered := time.Now().UnixMilli()
	if err := p.deliverNow(job, 1); err != nil {
		return board.Run{}, err
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Job == job && r.Began >= delivered && r.Acquired != 0 })
	if err != nil {
		return run, fmt.Errorf("no run got to work: %w", err)
	}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // ends with waiting
		select {
		case <-write.Arrived:
			stop()
		case <-waiting.Done():
		}
	}()
	ended, err := p.Board.Await(waiting, func(r board.Run) bool { return r.ID == run.ID && r.Ended != 0 })
	switch {
	case err == nil:
		return run, fmt.Errorf("the run ended (%s) without a write that carries its token", ended.Outcome)
	case ctx.Err() != nil:
		return run, fmt.Errorf("the run has written nothing: %w", context.Cause(ctx))
	}
	return run, nil
}

// undoFaults thaws and reconnects the processes of a job and resumes it: else no run would
// get to work.
func (p *Playground) undoFaults(ctx context.Context, job string) error {
	var failed []error
	view := p.Board.Since(0)
	for _, env := range view.Environments {
		if env.Job != job || env.Gone != 0 {
			continue
		}
		if env.Cut {
			failed = append(failed, p.reconnect(env.ID))
		}
		if env.Frozen {
			failed = append(failed, p.thaw(ctx, env.ID))
		}
	}
	for _, j := range view.Jobs {
		if j.Name == job && j.Paused != nil {
			failed = append(failed, p.resume(ctx, job))
		}
	}
	return errors.Join(failed...)
}
