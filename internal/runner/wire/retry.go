package wire

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/lockkit"
)

// Retry is the value of the retry attribute. It counts the attempts to finish a tick, for the
// job's lock or a partition's lock. An attempt is stored before it runs, so that a function that
// crashes during init is also counted.
type Retry struct {
	After time.Time // the job's last completed tick at the latest attempt
	Total int       // the observer's invocations since After was completed

	Position string    // hash of the cursor and tick state; it changes when the job makes progress
	Attempts int       // attempts since Position last changed
	Next     time.Time // the earliest time for another attempt, unless Position or Deadline changes

	Deadline       time.Time // the end of the FinishWithin period at the latest attempt
	PeriodAttempts int       // attempts since Deadline last changed

	Wait time.Time // the end of the latest wait that the handler asked for; see [Wait]
}

// Value encodes the retry state.
func (r Retry) Value() types.AttributeValue {
	m := lockkit.Item{
		"after": timeValue(r.After), "total": attribute.Number(int64(r.Total)),
		"pos": attribute.String(r.Position), "n": attribute.Number(int64(r.Attempts)), "next": timeValue(r.Next),
		"end": timeValue(r.Deadline), "m": attribute.Number(int64(r.PeriodAttempts)),
	}
	if !r.Wait.IsZero() {
		m[keyWaitUntil] = timeValue(r.Wait)
	}
	return &types.AttributeValueMemberM{Value: m}
}

// Retry returns the retry state of the job's own item or a partition's item. Progress resets the
// attempts and the delay. A new period resets only the delay.
func (p Progress) Retry(item lockkit.Item) Retry {
	c, _ := ReadCursor(item) // an invalid cursor counts as an empty one
	digest := fnv.New64a()
	_, _ = fmt.Fprintln(digest, p.Chain.First.UnixMilli(), p.Cursor.Tick.UnixMilli(), p.Cursor.Open.Count, p.Cursor.Open.Skip, c.Data)
	r := Retry{After: p.Done, Position: strconv.FormatUint(digest.Sum64(), 36), Deadline: p.Deadline()}

	m := mapOf(item[lockitem.AttrRetry])
	if !readTime(m["after"]).Equal(p.Done) {
		m = nil
	}
	r.Total = count(m["total"])
	if text(m["pos"]) == r.Position {
		r.Attempts = count(m["n"])
		r.Next = readTime(m["next"])
	}
	if readTime(m["end"]).Equal(r.Deadline) {
		r.PeriodAttempts = count(m["m"])
	} else if m["end"] != nil { // earlier releases do not store the period
		r.Next = time.Time{}
	}

	r.Wait = c.Wait.End(p.Chain.First)
	if !r.Wait.IsZero() {
		if !r.Wait.Equal(readTime(m[keyWaitUntil])) { // the latest attempt ended with this wait, so it did not fail
			r.Attempts = max(r.Attempts-1, 0)
			r.Next = time.Time{}
		}
		if r.Next.Before(r.Wait) {
			r.Next = r.Wait
		}
	}

	if c.IsOpen() && c.Data == "" { // the closing run does not share the opening run's attempts
		r.PeriodAttempts = min(r.PeriodAttempts, r.Attempts)
	}
	return r
}

// Attempt returns r with one more attempt, which a [phase.RetryDelay] follows.
func (p Progress) Attempt(r Retry, firstDelay time.Duration, now time.Time) Retry {
	r.Attempts++
	r.PeriodAttempts++
	delay := phase.RetryDelay(r.Attempts, firstDelay, p.Chain.Within)
	if next := now.Add(delay); next.After(r.Next) { // a repeated delivery must not shorten the delay
		r.Next = next
	}
	return r
}

// CountDelivery counts a scheduled or manual invocation as an attempt, unless the lock is held, the
// handler is waiting, or the tick is split into partitions. Such an invocation only queues its tick.
func (p *Progress) CountDelivery(now time.Time) {
	// The delay needs to cover only the acquire, because the retry also waits for the observer's
	// next check.
	const firstDelay = 5 * time.Second
	if p.Item[lockitem.AttrOwner] == nil && !p.Cursor.IsOpen() && !now.Before(p.Cursor.Wait.End(p.Chain.First)) {
		p.Chain.Deliveries++
		p.delivery = new(p.Attempt(p.Retry(p.Item), firstDelay, now))
	}
}

// Phase returns the phase of the job's lock or, if partition is true, of a partition's lock.
func (p Progress) Phase(item lockkit.Item, lock lockitem.Record, partition bool, now time.Time) phase.Phase {
	retry := p.Retry(item)
	return phase.Of(
		phase.Tick{Unfinished: !p.Unfinished().IsZero(), Paused: p.Paused, Stopped: p.Chain.StoppedBy != "", Deadline: p.Deadline()},
		phase.Lock{
			Held: lock.Owner != "", Renewed: lock.SentAt(), Lease: lock.Lease, Completed: partition && Completed(item, p.Cursor.Tick),
			Attempts: retry.Attempts, PeriodAttempts: retry.PeriodAttempts, NextAttempt: retry.Next,
		}, now)
}
