// Package sequence runs a sample handler through the ticks that any deployed job meets sooner or later,
// and checks the sample's data after each step. Samples in all languages use the same steps.
package sequence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Step names a part of the sequence.
type Step string

// The steps, in order.
const (
	FirstRun    Step = "the first run"    // tick 0
	MissedTicks Step = "two missed ticks" // tick 3
	ManualTick  Step = "a manual tick"    // halfway between ticks 3 and 4
	Retry       Step = "a retry"          // tick 4 fails after the handler's work, and is delivered again
	ForcedRerun Step = "a forced rerun"   // ticks 1 to 3, as `solotick run --from --to --force` sends them
	NextTick    Step = "the next tick"    // tick 5
)

// Schedule returns the due time of tick n, from 0 to 5.
type Schedule func(n int) time.Time

// Every returns a schedule with a constant time between ticks.
func Every(spacing time.Duration, first time.Time) Schedule {
	return func(n int) time.Time { return first.Add(time.Duration(n) * spacing) }
}

// Deliver runs a job for an event, and returns the run's error. If the handler succeeds, Deliver must
// call fault, and use the result as the handler's error.
type Deliver func(event events.Tick, fault func() error) error

// Sample connects a handler and its data to the sequence.
type Sample struct {
	Schedule Schedule
	Deliver  Deliver
	// Rows supplies the data of a handler that selects rows by time. It is optional.
	Rows Rows
	// Check compares the data with what the sample's text promises. It runs after each step.
	Check func(State) error
}

// State describes the job after a step.
type State struct {
	Step Step
	// Completed is the newest completed tick.
	Completed time.Time
	// Ticks lists each tick that has had a run, oldest first. The forced rerun adds the missed ticks.
	Ticks []time.Time
	// Rows lists the IDs of the rows that the job must have processed, in ascending order.
	Rows []int

	rerunRows []int // the rows that the forced rerun has processed again
}

// step holds the events of a Step.
type step struct {
	name   Step
	events []events.Tick
}

func steps(due Schedule) []step {
	scheduled := func(n int) events.Tick { return singletontest.At(due(n)) }
	forced := func(n int) events.Tick {
		return events.Tick{Time: due(n).UTC(), Since: due(n - 1).UTC(), Source: events.KindManual, Force: true, Rerun: "sequence"}
	}
	halfway := due(3).Add(due(4).Sub(due(3)) / 2)

	return []step{
		{FirstRun, []events.Tick{scheduled(0)}},
		{MissedTicks, []events.Tick{scheduled(3)}},
		{ManualTick, []events.Tick{{Time: halfway.UTC(), Source: events.KindManual}}},
		{Retry, []events.Tick{scheduled(4)}},
		{ForcedRerun, []events.Tick{forced(1), forced(2), forced(3)}},
		{NextTick, []events.Tick{scheduled(5)}},
	}
}

// Run takes a job that has never run through the steps. It stops at the first failed run or check.
func Run(s Sample) error {
	var state State
	rows := s.Rows.plan(s.Schedule)

	for _, step := range steps(s.Schedule) {
		for _, event := range step.events {
			rows.insertUntil(event.Time)
			if err := s.deliver(step.name, event); err != nil {
				return fmt.Errorf("during %s: %w", step.name, err)
			}
			addTick(&state, event.Time)
		}

		state.Step = step.name
		state.Rows = rows.dueIn(time.Time{}, state.Completed)
		if step.name == ForcedRerun {
			state.rerunRows = rows.dueIn(s.Schedule(0), s.Schedule(3))
		}
		if err := s.Check(state); err != nil {
			return fmt.Errorf("after %s: %w", step.name, err)
		}
	}
	return nil
}

func addTick(s *State, tick time.Time) {
	if i, found := slices.BinarySearchFunc(s.Ticks, tick, time.Time.Compare); !found {
		s.Ticks = slices.Insert(s.Ticks, i, tick)
	}
	s.Completed = s.Ticks[len(s.Ticks)-1]
}

var errInjected = errors.New("injected failure after the handler's work")

// deliver completes an event's tick. It fails if the job does not call its handler, because most checks
// would not notice a rerun that did nothing.
func (s Sample) deliver(step Step, event events.Tick) error {
	var calls atomic.Int32 // partitions run concurrently
	fault := func() error {
		if calls.Add(1) == 1 && step == Retry {
			return errInjected
		}
		return nil
	}

	err := s.Deliver(event, fault)
	if err != nil && !errors.Is(err, errInjected) {
		return err
	}
	if calls.Load() == 0 {
		return fmt.Errorf("the handler did not finish tick %s", event.Time.Format(time.RFC3339))
	}

	if step == Retry {
		return s.Deliver(event, fault)
	}
	return nil
}

// InWorld delivers events to a Go handler on virtual time. It follows a long job's continuations.
func InWorld(w *singletontest.World, spec job.Spec, program singletontest.Program) Deliver {
	return func(event events.Tick, fault func() error) error {
		withFault := func(p *singletontest.Process) singleton.Work {
			handler := program(p)
			return func(ctx context.Context, run *singleton.Run) error {
				if err := handler(ctx, run); err != nil {
					return err
				}
				return fault()
			}
		}

		runs := w.Finish(spec, withFault, event)
		if len(runs) == 0 {
			return errors.New("no run ended")
		}
		return runs[len(runs)-1].Err
	}
}
