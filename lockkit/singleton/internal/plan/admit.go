package plan

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/internal/runner/wire"
)

// Admit decides whether an invocation of a job with FinishWithin may contend for a lock. It
// records a delivered tick in p, which the caller stores so that the observer can continue the
// tick. The invalid argument is the error from decoding p.
func (c Claim) Admit(p *wire.Progress, invalid error, clock Clock) (Claim, error) {
	c.Delivery.Time = c.noteFiring(&p.Chain)
	if err := c.checkAfter(*p, invalid); err != nil {
		return c, err
	}
	if c.Delivery.Force && (invalid != nil || !c.Delivery.Time.After(p.Done)) {
		return c, nil //nolint:nilerr // the observer does not continue a rerun, and a rerun may repair an invalid item
	}
	if err := cmp.Or(invalid, c.checkUnfinished(*p, clock)); err != nil {
		return c, err
	}
	if !c.Continuation() {
		c.recordDelivery(p, clock)
	} else if err := c.checkContinuation(*p); err != nil {
		return c, err
	}
	if by := p.Chain.StoppedBy; by != "" {
		return c, stopped(wire.Stop{By: by})
	}
	return c.join(*p)
}

// noteFiring returns the delivery's tick, and records it if it is a rule's newest firing. A second
// firing repeats the first. A late event repeats the tick that the observer started at the
// beginning of its minute.
func (c Claim) noteFiring(chain *wire.Chain) time.Time {
	at := c.Delivery.Time
	switch {
	case !c.fromRule():
	case sametick.Firing(at, chain.Fired), sametick.FiredIn(chain.Fired, at):
		return chain.Fired
	case at.After(chain.Fired):
		chain.Fired = at
	}
	return at
}

// checkAfter rejects a tick that a job with After must not run.
func (c Claim) checkAfter(p wire.Progress, invalid error) error {
	tick := c.Delivery.Time
	switch {
	case c.Spec.After == "":
	case !c.Continuation() && tick.After(p.Done) && tick.After(p.Pending):
		return cmp.Or(invalid, aheadOfUpstream(c.Spec, tick))
	case c.Delivery.Force && !tick.After(p.Done) && c.Delivery.Since.IsZero() && c.Spec.ExpectedInterval == 0:
		return unknownStart(c.Spec) // the rerun would process all history
	}
	return nil
}

// checkUnfinished declines a tick that is not due, is completed or belongs to a paused job.
func (c Claim) checkUnfinished(p wire.Progress, clock Clock) error {
	tick := c.Delivery.Time
	switch err := clock.CheckDue(c.Spec.Name, tick); {
	case err != nil:
		return err
	case !tick.After(p.Done):
		return AlreadyDone(tick, p.Done, p.Item)
	case p.Paused:
		return paused(p.Pause)
	}
	return nil
}

func (c Claim) recordDelivery(p *wire.Progress, clock Clock) {
	p.Record(c.Delivery.Time, c.Spec.FinishWithin, clock.Local)
	if c.Delivery.Manual() {
		p.Renew(clock.Local)
	}
	p.CountDelivery(clock.Local)
}

// checkContinuation declines a continuation of a tick that the item does not record.
func (c Claim) checkContinuation(p wire.Progress) error {
	switch {
	case p.Cursor.IsOpen() && c.Spec.Partitions == 0:
		return tickOpenError(p.Cursor, c.Spec)
	case c.Spec.FinishWithin == 0, p.Unfinished().IsZero(), c.Delivery.Time.After(p.Unfinished()):
		return c.LeftToOthers()
	}
	return nil
}

// join returns the claim of a run that takes part in the unfinished tick.
func (c Claim) join(p wire.Progress) (Claim, error) {
	c.Renewed = p.Chain.First
	c.Chained = true
	c.Delivery.Force = false // Force matters only for a completed tick
	noSuchPartition := !p.Cursor.Tick.Equal(c.Delivery.Time) || c.Delivery.Partition >= p.Cursor.Open.Count
	switch {
	case c.Delivery.Partitioned && noSuchPartition:
		return c, c.LeftToOthers()
	case c.Delivery.Partitioned:
		token, _ := attribute.Integer(p.Item[lockitem.AttrFence]) // an operator may have raised it since the tick opened
		c.Open = p.Cursor
		c.JobItem = p.Item
		c.Floor = max(p.Cursor.Open.Floor, token)
	case p.Cursor.IsOpen() && c.Spec.Partitions > 0:
		c.Open = p.Cursor
	}
	return c, nil
}
