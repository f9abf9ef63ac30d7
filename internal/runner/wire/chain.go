package wire

import (
	"cmp"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// KeyStopped is the key in the chain attribute that names the operator who stopped the
// unfinished tick. It is absent unless the tick is stopped.
const KeyStopped = "stop"

// Chain is the value of the chain attribute. It tracks the FinishWithin period, during which
// the observer continues an unfinished tick. Runs, the observer and operators change it with
// [Store.Change], without holding the lock.
type Chain struct {
	Within    time.Duration // the job's FinishWithin
	StoppedBy string        // the operator who stopped the chain; empty unless it is stopped
	Fired     time.Time     // the newest tick that an adopted function's rule delivered, or that the observer started instead
	StoppedAt time.Time     // zero if an earlier release stored the stop

	// After is the job's last completed tick when the fields below were written. ReadProgress
	// resets those fields once another tick is completed.
	After      time.Time
	First      time.Time // first attempt since After was completed or an operator renewed the chain
	Began      time.Time // start of the current period; every request for work starts one, and so does the end of a wait
	Granted    time.Time // the newest tick that has started a period
	Deliveries int       // number of scheduled or manual invocations, excluding the observer's
}

// Value encodes the chain.
func (c Chain) Value() types.AttributeValue {
	m := lockkit.Item{
		"within": attribute.Number(c.Within.Milliseconds()), "n": attribute.Number(int64(c.Deliveries)),
		"after": timeValue(c.After), "first": timeValue(c.First), "began": timeValue(c.Began), "for": timeValue(c.Granted),
	}
	if !c.Fired.IsZero() {
		m[AttrRuleTick] = timeValue(c.Fired)
	}
	if c.StoppedBy != "" {
		m[KeyStopped] = attribute.String(c.StoppedBy)
		m[KeyAt] = timeValue(c.StoppedAt)
	}
	return &types.AttributeValueMemberM{Value: m}
}

// ReadChain decodes the chain. Malformed fields decode as zero. At worst, that restarts the
// FinishWithin period.
func ReadChain(item lockkit.Item) Chain {
	m := mapOf(item[lockitem.AttrChain])
	c := Chain{
		Within: time.Duration(count(m["within"])) * time.Millisecond, Deliveries: count(m["n"]),
		After: readTime(m["after"]), First: readTime(m["first"]), Began: readTime(m["began"]), Granted: readTime(m["for"]),
		Fired: readTime(m[AttrRuleTick]),
	}
	if by, ok := m[KeyStopped]; ok {
		c.StoppedBy = cmp.Or(text(by), "unknown")
		c.StoppedAt = readTime(m[KeyAt])
	}
	return c
}

// Progress holds the attributes of a job's item that determine whether a tick is continued.
type Progress struct { //nolint:recvcheck // only the methods that modify it take a pointer
	Item          lockkit.Item
	Done, Pending time.Time
	Cursor        Cursor // zero if the stored cursor belongs to a completed tick
	Chain         Chain
	Pause         Pause // may have expired
	Paused        bool
	Upstream      Upstream

	delivery *Retry // the job's retry state after CountDelivery; [Store.Change] stores it
}

// ReadProgress decodes a job's item. On error it also returns the fields that are valid.
func ReadProgress(item lockkit.Item, now time.Time) (Progress, error) {
	p := Progress{Item: item, Chain: ReadChain(item), Upstream: ReadUpstream(item)}
	var errs [4]error
	p.Done, errs[0] = DoneTick(item)
	p.Pending, errs[1] = PendingTick(item)
	p.Cursor, errs[2] = ReadCursor(item)
	p.Pause, p.Paused, errs[3] = Paused(item[lockitem.AttrPaused], now)
	if !p.Cursor.Tick.After(p.Done) || !p.Cursor.Exists() {
		p.Cursor = Cursor{}
	}
	if !p.Chain.After.Equal(p.Done) {
		p.Chain = Chain{Within: p.Chain.Within, StoppedBy: p.Chain.StoppedBy, StoppedAt: p.Chain.StoppedAt, Fired: p.Chain.Fired, After: p.Done}
	}
	if stopped := p.Chain.StoppedAt; !p.Paused && !stopped.IsZero() && p.Pause.Until.After(stopped) { // the end of a pause clears a stop
		p.Chain.StoppedBy = ""
		p.Chain.StoppedAt = time.Time{}
	}
	return p, errors.Join(errs[:]...)
}

// Unfinished returns the tick that the observer should continue. It returns zero unless a tick
// is queued or split into partitions. A cursor alone does not count, because `solotick exec`
// also leaves cursors.
func (p Progress) Unfinished() time.Time {
	if !p.Pending.After(p.Done) && !p.Cursor.IsOpen() {
		return time.Time{}
	}
	return cmp.Or(p.Cursor.Tick, p.Pending)
}

// Deadline returns the end of the FinishWithin period, or zero before the tick's first
// attempt.
func (p Progress) Deadline() time.Time { return p.deadlineFrom(p.Chain.Began) }

// OverdueAt returns when the unfinished tick becomes overdue: FinishWithin after its first
// attempt. Unlike Deadline, a newer tick does not postpone it.
func (p Progress) OverdueAt() time.Time {
	prev, _ := ReadRecord(p.Item[lockitem.AttrPrev])
	return p.deadlineFrom(cmp.Or(p.Chain.First, prev.Ended, p.Pending)) // First is zero while a queued tick awaits its first attempt
}

func (p Progress) deadlineFrom(start time.Time) time.Time {
	if start.IsZero() {
		return time.Time{}
	}
	if p.Pause.Until.After(start) { // the FinishWithin period restarts when a pause expires
		start = p.Pause.Until
	}
	return start.Add(p.Chain.Within)
}

// Record queues a tick if it is the newest so far, which clears a stop. If a tick is unfinished,
// Record also starts a FinishWithin period, unless the newest tick has already started one.
func (p *Progress) Record(tick time.Time, within time.Duration, now time.Time) {
	now = now.UTC().Truncate(time.Millisecond)
	c := &p.Chain
	if tick.After(p.Pending) && tick.After(p.Done) {
		p.Pending = tick
		c.StoppedBy = ""
		c.StoppedAt = time.Time{}
	}
	if p.Unfinished().IsZero() {
		return
	}
	// Compare with Granted, because a stored item can have a queued tick for which no period has started.
	if c.Began.IsZero() || !c.Granted.Equal(p.Pending) {
		c.Granted = p.Pending
		p.startPeriod(now)
	}
	c.Within = within.Truncate(time.Millisecond)
	c.First = cmp.Or(c.First, now)
}

// Extend makes the FinishWithin period restart when a handler's wait ends. It does not change
// [Progress.OverdueAt].
func (p *Progress) Extend(waitEnd time.Time) {
	if !p.Unfinished().IsZero() && !p.Chain.Began.IsZero() {
		p.startPeriod(waitEnd.UTC().Truncate(time.Millisecond))
	}
}

// startPeriod starts a FinishWithin period, unless a wait has already scheduled a later one.
func (p *Progress) startPeriod(at time.Time) {
	if at.After(p.Chain.Began) {
		p.Chain.Began = at
	}
}

// Renew starts a FinishWithin period at an operator's request, and clears any stop. It also resets
// the attempts of every lock, because First is part of [Retry.Position].
func (p *Progress) Renew(now time.Time) {
	now = now.UTC().Truncate(time.Millisecond)
	c := &p.Chain
	c.First = now
	c.Began = now
	c.Granted = p.Pending
	c.StoppedBy = ""
	c.StoppedAt = time.Time{}
}

// Stop suspends the unfinished tick until the next request for work.
func (p *Progress) Stop(by string, now time.Time) {
	p.Chain.StoppedBy = by
	p.Chain.StoppedAt = now.UTC().Truncate(time.Millisecond)
}
