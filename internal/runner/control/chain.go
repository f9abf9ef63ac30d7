package control

import (
	"context"
	"errors"
	"time"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// ErrNoChain means that the job has no unfinished tick, or does not use FinishWithin.
var ErrNoChain = errors.New("the job has no unfinished tick, or does not use FinishWithin")

// Chain describes the invocations that finish one tick of a job with FinishWithin.
type Chain struct {
	Tick         time.Time `json:"tick"`
	Started      time.Time `json:"started,omitzero"`      // when the FinishWithin period began or was renewed, or the end of a wait; zero before the first attempt
	Deadline     time.Time `json:"deadline,omitzero"`     // when the FinishWithin period ends; zero before the first attempt
	Checkpointed time.Time `json:"checkpointed,omitzero"` // the latest checkpoint, in any unfinished partition
	Invocations  int       `json:"invocations"`           // number of invocations so far, including all partitions
	// Attempts counts the attempts since the last progress, and PeriodAttempts the attempts in the
	// current FinishWithin period. NextAttempt is the earliest time for the next attempt. Each
	// partition has separate values.
	Attempts       int       `json:"attempts,omitempty"`
	PeriodAttempts int       `json:"period_attempts,omitempty"`
	NextAttempt    time.Time `json:"next_attempt,omitzero"`
	StoppedBy      string    `json:"stopped_by,omitempty"` // the operator who stopped the chain
	Skipping       bool      `json:"skipping,omitempty"`   // Skip has started on this partitioned tick, but has not finished

	overdueAt time.Time
}

// Expired reports whether FinishWithin has passed. It is false for a nil Chain.
func (c *Chain) Expired(now time.Time) bool {
	return c != nil && !c.Deadline.IsZero() && !now.Before(c.Deadline)
}

// OverdueAt returns when the unfinished tick becomes overdue, or zero if there is no Chain. That
// is FinishWithin after the first attempt. A newer tick postpones only Chain.Deadline.
func (s State) OverdueAt() time.Time {
	if s.Chain == nil {
		return time.Time{}
	}
	return s.Chain.overdueAt
}

func hasChain(p wire.Progress) bool { return p.Chain.Within > 0 && !p.Unfinished().IsZero() }

func readChain(s *State, item lockkit.Item, now time.Time) {
	s.chained = item[lockitem.AttrChain] != nil
	p, _ := wire.ReadProgress(item, now) // s.Faults already lists invalid attributes
	if !hasChain(p) {
		return
	}
	retry := p.Retry(item)
	s.progress = p.Chain
	s.WaitUntil = retry.Wait
	s.Chain = &Chain{
		Tick: p.Unfinished(), Started: p.Chain.Began, Deadline: p.Deadline(), Checkpointed: p.Cursor.Saved,
		Invocations: p.Chain.Deliveries + retry.Total, Attempts: retry.Attempts, PeriodAttempts: retry.PeriodAttempts, NextAttempt: retry.Next,
		StoppedBy: p.Chain.StoppedBy, Skipping: p.Cursor.Open.Skip, overdueAt: p.OverdueAt(),
	}
}

// StopTick stops the unfinished tick of a job with FinishWithin. The observer stops invoking
// the job, and any running invocation or partition is asked to stop. Cursors are kept. The
// work resumes after a newer tick, a manual tick, an edit, [Controls.Renew] or the end of a
// pause. StopTick is idempotent. It returns [ErrNoChain] if there is no such tick.
func (c *Controls) StopTick(ctx context.Context, job, by string) error {
	if err := checkText("the operator's name", by, MaxBy); err != nil {
		return err
	}
	if err := c.changeChain(ctx, job, "stop", func(p *wire.Progress) { p.Stop(by, time.Now()) }); err != nil {
		return err
	}
	state, err := c.Look(ctx, job)
	if err != nil {
		return err
	}
	stop := func(s State) error {
		if s.Run == nil {
			return nil
		}
		_, err := c.send(ctx, s.Job, "stop", stopRequest(s.Token, by)) // rejected if the run has ended
		return err
	}
	return errors.Join(stop(state), wire.EachPartition(len(state.Partitions), func(p int) error { return stop(state.Partitions[p].State) }))
}

// Renew restarts the FinishWithin period of the unfinished tick, undoes [Controls.StopTick]
// and resets the retry delay. The observer continues the tick at its next event or check.
// Renew returns [ErrNoChain] if there is no chain.
func (c *Controls) Renew(ctx context.Context, job string) error {
	return c.changeChain(ctx, job, "renewal", func(p *wire.Progress) { p.Renew(time.Now()) })
}

func (c *Controls) changeChain(ctx context.Context, job, op string, change func(*wire.Progress)) error {
	_, err := wire.Store{Locks: c.locks}.Change(ctx, job, func(p *wire.Progress, _ error) error {
		if !hasChain(*p) {
			return ErrNoChain
		}
		change(p)
		return nil
	})
	if err != nil {
		return c.fail(job, op, err)
	}
	return nil
}

// sendUnlessChained is like send, but the write is rejected if the lock item has the chain
// attribute that FinishWithin adds. The caller must then update that attribute too. Using a
// condition instead of reading the item first saves a request for all other jobs.
func (c *Controls) sendUnlessChained(ctx context.Context, job, op string, u wire.Update) (response, error) {
	u.Condition += " AND attribute_not_exists(#chain)"
	u.Names["#chain"] = lockitem.AttrChain
	return c.send(ctx, job, op, u)
}
