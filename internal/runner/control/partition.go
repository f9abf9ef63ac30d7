package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/outcomes"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// PartitionStatus is the status of one partition of an unfinished tick.
type PartitionStatus string

// The statuses of a partition.
const (
	PartitionDone    PartitionStatus = "done"
	PartitionRunning PartitionStatus = "running"
	PartitionFailed  PartitionStatus = "failed"  // its last run failed, or its holder is not renewing
	PartitionWaiting PartitionStatus = "waiting" // the partition is waiting for its first or next invocation
)

// Partition is one partition of an open tick. A partitioned tick is open from its first run
// until it is completed.
type Partition struct {
	Index          int             `json:"index"`
	Status         PartitionStatus `json:"status"`
	Attempts       int             `json:"attempts,omitempty"`        // invocations since its last progress
	PeriodAttempts int             `json:"period_attempts,omitempty"` // invocations in the current FinishWithin period
	NextAttempt    time.Time       `json:"next_attempt,omitzero"`     // the earliest time for the next invocation
	// State describes the partition's lock. Pass it to SetCursor, ClearCursor or Release.
	State State `json:"state"`
}

// PartitionSummary returns a string such as "14 of 16 done, 1 running, 1 failed", or "" if no
// tick is open.
func (s State) PartitionSummary() string {
	if len(s.Partitions) == 0 {
		return ""
	}
	counts := map[PartitionStatus]int{}
	for _, p := range s.Partitions {
		counts[p.Status]++
	}
	parts := []string{fmt.Sprintf("%d of %d done", counts[PartitionDone], len(s.Partitions))}
	for _, status := range []PartitionStatus{PartitionRunning, PartitionFailed, PartitionWaiting} {
		if n := counts[status]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, status))
		}
	}
	return strings.Join(parts, ", ")
}

// readPartitions reads the lock of each partition of the unfinished tick, and fills in
// s.Partitions. The item argument is the job's own lock item.
func (c *Controls) readPartitions(ctx context.Context, s *State, item lockkit.Item) error {
	progress, _ := wire.ReadProgress(item, time.Now()) // s.Faults already lists invalid attributes
	s.Partitions = make([]Partition, s.cursor.Open.Count)
	invocations := make([]int, len(s.Partitions))

	err := wire.EachPartition(len(s.Partitions), func(i int) error {
		name := job.PartitionLock(s.Job, i)
		item, err := c.read(ctx, name)
		if err != nil {
			return err
		}

		state, err := c.decode(name, item)
		state.partitionOf = s.Job
		p := Partition{Index: i, Status: partitionStatus(state, s.CursorTick), State: state}
		retry := progress.Retry(item)
		if p.Status != PartitionDone {
			p.Attempts = retry.Attempts
			p.PeriodAttempts = retry.PeriodAttempts
			p.NextAttempt = retry.Next
		}
		p.State.WaitUntil = retry.Wait

		s.Partitions[i] = p
		invocations[i] = retry.Total
		return err
	})
	if err != nil {
		return c.fail(s.Job, "read", err)
	}

	if !s.HasStart() { // otherwise the partitions' records are outdated
		for _, p := range s.Partitions {
			s.NoStart = s.NoStart.Join(p.State.NoStart)
		}
	}

	if s.Chain != nil {
		for i, p := range s.Partitions {
			s.Chain.Invocations += invocations[i]
			if saved := p.State.cursor.Saved; saved.After(s.Chain.Checkpointed) {
				s.Chain.Checkpointed = saved
			}
		}
	}
	return nil
}

func partitionStatus(s State, tick time.Time) PartitionStatus {
	switch holder := (phase.Lock{Held: s.Held(), Renewed: s.Renewed, Lease: s.Lease}).Holder(time.Now()); {
	case holder == phase.Live, holder == phase.Unknown:
		return PartitionRunning
	case !s.Tick.Before(tick):
		return PartitionDone
	case s.Held(), s.Prev != nil && s.Prev.Tick.Equal(tick) && crashedOrFailed(s.Prev):
		return PartitionFailed
	default:
		return PartitionWaiting
	}
}

// crashedOrFailed reports whether a run never ended, was released by an operator, or ended with an
// error.
func crashedOrFailed(r *Record) bool {
	return r.Ended.IsZero() || r.Outcome == wire.Released || outcomes.IsError(r.Outcome)
}

// skipOpenTick skips an unfinished partitioned tick in three steps. It records the skip and
// its gap, marks each partition as completed, and applies the closing edit to complete the
// tick. If it fails after the first step, later runs complete the tick without calling any
// handler.
func (c *Controls) skipOpenTick(ctx context.Context, seen State, gap wire.Gap, closing edit) error {
	if len(seen.Partitions) != seen.cursor.Open.Count {
		return c.invalid(seen, closing.op, "the given State does not list the tick's partitions: pass a State returned by Look")
	}

	partitions, err := c.vacatePartitions(ctx, seen, closing.op)
	if err != nil {
		return err
	}
	for _, p := range partitions {
		closing.minToken = max(closing.minToken, p.Token+1)
	}

	open := seen.cursor
	open.Open.Skip = true
	gap.To = open.Tick
	err = c.apply(ctx, seen, edit{
		op: closing.op, set: lockkit.Item{lockitem.AttrCursor: open.Value(), lockitem.AttrGap: gap.Value()},
		applied: func(s State) bool { return s.cursor.Open.Skip },
	})
	if err != nil {
		return err
	}
	seen.Token++

	err = wire.EachPartition(len(partitions), func(p int) error {
		if !partitions[p].Tick.Before(open.Tick) {
			return nil
		}
		return c.apply(ctx, partitions[p], edit{
			op: closing.op, set: lockkit.Item{lockitem.AttrTick: attribute.Number(open.Tick.UnixMilli())}, remove: []string{lockitem.AttrCursor},
			applied: func(s State) bool { return s.Tick.Equal(open.Tick) },
		})
	})

	if err == nil {
		err = c.apply(ctx, seen, closing)
	}
	if err != nil {
		return fmt.Errorf("the skip of tick %s was recorded but may not have finished, so skip the tick again: %w", instant.Exact(open.Tick), err)
	}
	return nil
}

// vacatePartitions returns the states of a tick's partitions, after it has taken the lock from each
// dead holder. It returns a [ChangedError] if a holder is alive.
func (c *Controls) vacatePartitions(ctx context.Context, seen State, op string) ([]State, error) {
	states := make([]State, len(seen.Partitions))
	return states, wire.EachPartition(len(states), func(p int) error {
		s := &states[p]
		*s = seen.Partitions[p].State
		s.partitionOf = "" // the edits of the job's item renew the chain
		if !s.Held() {
			return nil
		}
		_, err := wire.Store{Locks: c.locks}.Vacate(ctx, s.Job)
		if errors.Is(err, lockkit.ErrHeld) {
			return &ChangedError{Op: op, Want: "a free lock", Now: *s}
		}
		if err == nil {
			*s, err = c.Look(ctx, s.Job)
		}
		return err
	})
}

// clearOpenCursor clears the cursors on the job's own item during a partitioned tick: the
// final handler's cursor, and any cursor saved before the job had partitions. The tick stays
// unfinished.
func (c *Controls) clearOpenCursor(ctx context.Context, seen State, op string) error {
	open := seen.cursor
	if open.Data == "" && open.Open.Inherited == "" {
		return c.invalid(seen, op, "tick %s is split into partitions, which have separate cursors: clear the cursor of one partition, or skip the tick", instant.Exact(open.Tick))
	}
	open = open.Edit("")
	open.Open.Inherited = ""
	return c.apply(ctx, seen, edit{
		op: op, set: lockkit.Item{lockitem.AttrCursor: open.Value()},
		applied: func(s State) bool { return s.Cursor == "" && s.cursor.Open.Inherited == "" },
	})
}
