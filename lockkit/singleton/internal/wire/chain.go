package wire

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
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

	// After is the job's last completed tick when the fields below were written. ReadProgress
	// resets those fields once another tick is completed.
	After      time.Time
	First      time.Time // first attempt since After was completed or an operator renewed the chain
	Began      time.Time // first attempt of the current tick
	Deliveries int       // number of scheduled or manual invocations, excluding the observer's
}

// Value encodes the chain.
func (c Chain) Value() types.AttributeValue {
	m := lockkit.Item{
		"within": attribute.Number(c.Within.Milliseconds()), "n": attribute.Number(int64(c.Deliveries)),
		"after": timeValue(c.After), "first": timeValue(c.First), "began": timeValue(c.Began),
	}
	if c.StoppedBy != "" {
		m[KeyStopped] = attribute.String(c.StoppedBy)
	}
	return &types.AttributeValueMemberM{Value: m}
}

// ReadChain decodes the chain. Malformed fields decode as zero. At worst, that restarts the
// FinishWithin period.
func ReadChain(item lockkit.Item) Chain {
	m := mapOf(item[lockkit.AttrChain])
	c := Chain{
		Within: time.Duration(count(m["within"])) * time.Millisecond, Deliveries: count(m["n"]),
		After: readTime(m["after"]), First: readTime(m["first"]), Began: readTime(m["began"]),
	}
	if by, ok := m[KeyStopped]; ok {
		c.StoppedBy = cmp.Or(text(by), "unknown")
	}
	return c
}

// Retry is the value of the retry attribute. It counts the observer's invocations for one
// lock.
type Retry struct {
	After   time.Time // the job's last completed tick at the latest attempt
	Total   int       // attempts since After was completed
	Pending time.Time // the job's newest tick at the latest attempt

	Position string    // hash of the cursor and tick state; it changes when the job makes progress
	Attempts int       // number of invocations since Position last changed
	Next     time.Time // the earliest time to invoke the job again, unless Position changes
}

// Value encodes the retry state.
func (r Retry) Value() types.AttributeValue {
	return &types.AttributeValueMemberM{Value: lockkit.Item{
		"after": timeValue(r.After), "total": attribute.Number(int64(r.Total)), "pending": timeValue(r.Pending),
		"pos": attribute.String(r.Position), "n": attribute.Number(int64(r.Attempts)), "next": timeValue(r.Next),
	}}
}

// Progress holds the attributes of a job's item that determine whether a tick is continued.
type Progress struct { //nolint:recvcheck // only the methods that modify it take a pointer
	Item          lockkit.Item
	Done, Pending time.Time
	Cursor        Cursor // zero if the stored cursor belongs to a completed tick
	Chain         Chain
	Pause         Pause // may have expired
	Paused        bool
}

// ReadProgress decodes a job's item. On error it also returns the fields that are valid.
func ReadProgress(item lockkit.Item, now time.Time) (Progress, error) {
	p := Progress{Item: item, Chain: ReadChain(item)}
	var errs [4]error
	p.Done, errs[0] = DoneTick(item)
	p.Pending, errs[1] = PendingTick(item)
	p.Cursor, errs[2] = ReadCursor(item)
	p.Pause, p.Paused, errs[3] = Paused(item[lockkit.AttrPaused], now)
	if !p.Cursor.Tick.After(p.Done) || !p.Cursor.Exists() {
		p.Cursor = Cursor{}
	}
	if !p.Chain.After.Equal(p.Done) {
		p.Chain = Chain{Within: p.Chain.Within, StoppedBy: p.Chain.StoppedBy, After: p.Done}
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

// OverdueAt returns when the unfinished tick becomes overdue, which is normally at Deadline.
// However, if no run has saved a cursor, each new tick postpones Deadline, so a job that
// always fails might never reach it. In that case, OverdueAt counts from the first attempt of
// the earliest failed tick.
func (p Progress) OverdueAt() time.Time {
	switch {
	case p.Chain.First.IsZero(): // the tick waits for its first attempt
		prev, _ := ReadRecord(p.Item[lockkit.AttrPrev])
		return p.deadlineFrom(cmp.Or(prev.Ended, p.Pending))
	case p.Cursor.Tick.IsZero():
		return p.deadlineFrom(p.Chain.First)
	default:
		return p.Deadline()
	}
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

// Record queues a tick if it is the newest so far. If any tick is unfinished, it also starts the
// FinishWithin period unless that period has already started.
func (p *Progress) Record(tick time.Time, within time.Duration, now time.Time) {
	now = now.UTC().Truncate(time.Millisecond)
	if tick.After(p.Pending) && tick.After(p.Done) {
		p.Pending, p.Chain.StoppedBy = tick, ""
		if p.Cursor.Tick.IsZero() {
			p.Chain.Began = now
		}
	}
	if !p.Unfinished().IsZero() {
		p.Chain.Within = within.Truncate(time.Millisecond)
		p.Chain.First, p.Chain.Began = cmp.Or(p.Chain.First, now), cmp.Or(p.Chain.Began, now)
	}
}

// Renew restarts the FinishWithin period and clears any stop. It also resets the retry delay
// of every lock, because First is part of [Retry.Position].
func (p *Progress) Renew(now time.Time) {
	now = now.UTC().Truncate(time.Millisecond)
	p.Chain.First, p.Chain.Began, p.Chain.StoppedBy = now, now, ""
}

// Retry returns the retry state of the job's own item or a partition's item. It resets the
// attempts if that lock has made progress since the latest attempt.
func (p Progress) Retry(item lockkit.Item) Retry {
	c, _ := ReadCursor(item) // an invalid cursor counts as an empty one
	digest := fnv.New64a()
	_, _ = fmt.Fprintln(digest, p.Chain.First.UnixMilli(), p.Cursor.Tick.UnixMilli(), p.Cursor.Open.Count, p.Cursor.Open.Skip, c.Data)
	r := Retry{After: p.Done, Position: strconv.FormatUint(digest.Sum64(), 36)}
	m := mapOf(item[lockkit.AttrRetry])
	if !readTime(m["after"]).Equal(p.Done) {
		return r
	}
	r.Total, r.Pending = count(m["total"]), readTime(m["pending"])
	if text(m["pos"]) == r.Position {
		r.Attempts, r.Next = count(m["n"]), readTime(m["next"])
	}
	return r
}

// Renewing reports whether a lock has a holder with a recent heartbeat. It compares the clocks
// of two machines and can be wrong. Use it to decide when to invoke a job, never when to take
// over a lock.
func Renewing(lock lockkit.Reading, now time.Time) bool {
	return lock.Owner != "" && now.Sub(lock.Sent).Abs() < lock.Lease/2
}
