package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// policy decides what one run does about a live holder. Its methods run on Acquire's
// goroutine. The policies differ in when they stop waiting:
//
//	leaveToHolder  immediately, unless the holder has missed a heartbeat
//	skipWhenAlive  when the holder renews
//	skipAtOnce     immediately, if the holder's timestamp is recent
//	waitForLock    never
//	queue          when the holder renews, after queueing the tick
//	supersede      never, if it has asked the holder to stop
type policy interface {
	// onHeld is called each time the lock is found held, and reports whether to stop waiting. It
	// may write a request for the holder to the item.
	onHeld(ctx context.Context, s lockhook.Sighting) bool
	// patient reports whether the run waits until only WorkTime is left, instead of for one
	// lease.
	patient() bool
	// outcome returns the outcome of a run that did not get the lock, and the cause if it is a
	// failure. It returns "" if there is no evidence of a live holder.
	outcome() (Outcome, error)
}

func (c *contender) newPolicy() policy {
	if c.claim.Continuation() {
		return &leaveToHolder{}
	}

	watch := skipWhenAlive{tick: c.claim.Delivery}
	if c.claim.Chained && c.spec.Policy != job.SkipAtOnce {
		// With FinishWithin, the observer invokes the job again for this tick, so there is no need
		// to wait. A waiting run could also get the lock with too little time left to make
		// progress.
		return &watch
	}

	switch c.spec.Policy {
	case job.SkipAtOnce:
		return &skipAtOnce{skipWhenAlive: watch}
	case job.Wait:
		return &waitForLock{skipWhenAlive: watch}
	case job.Queue:
		return &queue{skipWhenAlive: watch, contender: c}
	case job.Supersede:
		return &supersede{skipWhenAlive: watch, contender: c}
	default:
		return &watch
	}
}

// leaveToHolder is the policy for invocations that the observer sends to continue a tick. Such
// an invocation skips immediately unless the holder has missed a heartbeat. If the holder has
// in fact just crashed, the observer invokes the job again later.
type leaveToHolder struct{ alive bool }

func (p *leaveToHolder) onHeld(_ context.Context, s lockhook.Sighting) bool {
	p.alive = s.Alive || s.OnSchedule
	return p.alive
}

func (p *leaveToHolder) patient() bool { return false }

func (p *leaveToHolder) outcome() (Outcome, error) {
	if p.alive {
		return Skipped, nil
	}
	return "", nil
}

// skipWhenAlive stops waiting when the holder renews between two polls. The other policies
// embed it.
type skipWhenAlive struct {
	tick     events.Tick
	alive    bool // a renewal by any holder was observed
	sameTick bool // the last observed holder is running this tick
}

func (p *skipWhenAlive) onHeld(_ context.Context, s lockhook.Sighting) bool {
	p.alive = p.alive || s.Alive
	p.sameTick = runsTick(s, p.tick.Time)
	return s.Alive
}

func (p *skipWhenAlive) patient() bool { return false }

func (p *skipWhenAlive) outcome() (Outcome, error) {
	switch {
	case !p.alive:
		return "", nil
	case p.sameTick:
		return Duplicate, nil
	default:
		return Skipped, nil
	}
}

// skipAtOnce skips immediately if the holder's timestamp is recent. However, the holder may
// have just crashed, and its retry may be the last delivery before the next tick. A delivery
// that could be a retry therefore behaves like skipWhenAlive. A Lambda retry has the same tick
// as the holder. A Scheduler retry has an attempt number above 1.
type skipAtOnce struct {
	skipWhenAlive
	onSchedule bool // the tick was skipped because the holder's last heartbeat is recent
}

func (p *skipAtOnce) onHeld(ctx context.Context, s lockhook.Sighting) bool {
	if p.skipWhenAlive.onHeld(ctx, s) {
		return true
	}
	p.onSchedule = s.OnSchedule && !p.sameTick && p.tick.Attempt <= 1
	return p.onSchedule
}

func (p *skipAtOnce) outcome() (Outcome, error) {
	if p.onSchedule {
		return Skipped, nil
	}
	return p.skipWhenAlive.outcome()
}

// waitForLock waits until only WorkTime is left. It tracks renewals only to distinguish
// Skipped from Blocked.
type waitForLock struct{ skipWhenAlive }

func (p *waitForLock) onHeld(ctx context.Context, s lockhook.Sighting) bool {
	p.skipWhenAlive.onHeld(ctx, s)
	return false
}

func (p *waitForLock) patient() bool { return true }

// queue stores the tick on the item and then behaves like skipWhenAlive. A live holder runs
// the tick; see finish.go. If the holder does not accept queued ticks, the tick is skipped.
type queue struct {
	skipWhenAlive
	contender *contender
	notified  string    // owner ID of the last holder for which enqueue succeeded
	queued    bool      // this tick or a newer one is queued
	done      time.Time // the last completed tick, if it is this tick or a newer one
}

func (p *queue) onHeld(ctx context.Context, s lockhook.Sighting) bool {
	alive := p.skipWhenAlive.onHeld(ctx, s)
	if p.tick.Time.IsZero() || p.tick.Force {
		return alive // forced runs and runs without a tick cannot be queued
	}
	if done, err := plan.DoneTick(s.Item); err == nil && !done.Before(p.tick.Time) {
		p.done = done // the delivered tick is completed, so there is nothing to queue
		return alive
	}
	if _, ours := holderRun(s); !ours || !wire.IsQueueing(s.Item[lockitem.AttrRun]) {
		p.queued = false // even if the tick was queued for an earlier holder
		return alive
	}
	if s.Owner != p.notified && !p.enqueue(ctx, s) {
		return false // retry at the next poll
	}
	return alive
}

// enqueue queues the tick for the observed holder. It has no effect if this tick or a newer
// one is already queued, running or completed. It reports whether the holder is confirmed to
// still hold the lock.
func (p *queue) enqueue(ctx context.Context, s lockhook.Sighting) bool {
	rejected, err := p.contender.writeIfHeld(ctx, s, wire.Update{
		Expression: "SET #pending = :tick",
		Condition: "(attribute_not_exists(#pending) OR #pending < :tick) AND (attribute_not_exists(#tick) OR #tick < :tick) AND " +
			"(attribute_not_exists(#run.#t) OR #run.#owner <> :owner OR #run.#t < :tick)",
		Names:  map[string]string{"#pending": lockitem.AttrPending, "#tick": lockitem.AttrTick, "#run": lockitem.AttrRun, "#t": wire.KeyRunTick},
		Values: lockkit.Item{":tick": attribute.Number(p.tick.Time.UnixMilli())},
	})
	if err != nil {
		return false
	}
	if rejected == nil {
		p.notified = s.Owner
		p.queued = true
		return true
	}

	p.queued = false
	if owner, ok := attribute.Text(rejected[lockitem.AttrOwner]); !ok || owner != s.Owner {
		return false // the holder has changed or released
	}
	p.notified = s.Owner

	// The pending attribute remains set while its tick is running.
	pending, err := plan.PendingTick(rejected, p.contender.serverTime.read().Now)
	run, ours := wire.ReadRecord(rejected[lockitem.AttrRun])
	running := ours && run.Owner == s.Owner && !run.Tick.Before(p.tick.Time)
	p.queued = err == nil && !pending.Before(p.tick.Time) && !running
	return true
}

func (p *queue) outcome() (Outcome, error) {
	switch {
	case p.alive && !p.done.IsZero():
		return p.contender.res.decline(plan.AlreadyDone(p.tick.Time, p.done, nil)), nil
	case p.alive && p.queued && !p.sameTick:
		return Queued, nil
	default:
		return p.skipWhenAlive.outcome()
	}
}

// supersede asks a holder with an older tick to stop, and then waits for the lock. The newer
// run covers the unfinished work. All other holders are treated as in skipWhenAlive. It never
// stops two consecutive runs, because no run would complete if runs always overlap.
type supersede struct {
	skipWhenAlive
	contender     *contender
	notified      string // owner ID of the last holder with a confirmed stop request
	stopRequested bool   // a stop request was written, or may have been
	newer         bool   // the last observed holder is running a newer tick
	err           error  // error of the last stop request
}

func (p *supersede) onHeld(ctx context.Context, s lockhook.Sighting) bool {
	alive := p.skipWhenAlive.onHeld(ctx, s)
	run, ours := holderRun(s)
	p.newer = ours && run.Tick.After(p.tick.Time)
	switch {
	case s.Owner == p.notified:
		return false
	case p.mayStop(s):
		p.requestStop(ctx, s)
		return false
	case p.sameTick, p.newer:
		return alive
	default:
		// If this run has already stopped an earlier holder, keep waiting, because this run must
		// take over that holder's unfinished work.
		return alive && !p.stopRequested
	}
}

// mayStop reports whether the holder may be asked to stop: it must be running an older tick,
// and the run before it must not have been stopped. The second check cannot become stale,
// because the prev record does not change while the holder runs its tick.
func (p *supersede) mayStop(s lockhook.Sighting) bool {
	run, ours := holderRun(s)
	before, _ := wire.ReadRecord(s.Item[lockitem.AttrPrev])
	runsOlderTick := !p.tick.Time.IsZero() && !run.Tick.IsZero() && run.Tick.Before(p.tick.Time)
	return ours && runsOlderTick && before.Outcome != string(Stopped)
}

func (p *supersede) requestStop(ctx context.Context, s lockhook.Sighting) {
	rejected, err := p.contender.writeIfHeld(ctx, s, wire.Update{
		Expression: "SET #stop = :stop",
		Condition:  "#run.#t < :tick AND (attribute_not_exists(#stop.#token) OR #stop.#token <> :token)",
		Names: map[string]string{
			"#run": lockitem.AttrRun, "#t": wire.KeyRunTick, "#stop": lockitem.AttrStop, "#token": wire.KeyToken,
		},
		Values: lockkit.Item{
			":tick": attribute.Number(p.tick.Time.UnixMilli()), ":stop": wire.Stop{Token: s.Token, Tick: p.tick.Time}.Value(),
		},
	})

	p.err = err
	stop, _ := wire.ReadStop(rejected[lockitem.AttrStop])
	switch {
	case err != nil:
		p.stopRequested = true
	case rejected == nil || stop.Token == s.Token: // written by this run or another
		p.notified = s.Owner
		p.stopRequested = true
	}
	// If the stop request was not confirmed, onHeld decides at the next poll whether to resend
	// it.
}

// patient returns true, because the holder needs time to stop.
func (p *supersede) patient() bool { return true }

func (p *supersede) outcome() (Outcome, error) {
	if !p.stopRequested || !p.alive || p.sameTick || p.newer {
		return p.skipWhenAlive.outcome()
	}
	// Fail instead of skipping, because no other run is processing this tick.
	if p.err != nil {
		return OutOfTime, fmt.Errorf("cannot ask the older run to stop: %w", p.err)
	}
	return OutOfTime, errors.New("an older run was asked to stop but did not release the lock in time: the handler must return promptly after cancellation or Commit")
}

// writeIfHeld applies u if the observed holder still holds the lock. It returns the item if the
// condition failed, and nil on success. After a lost response, the retry fails its condition
// because the first attempt was applied.
func (c *contender) writeIfHeld(ctx context.Context, s lockhook.Sighting, u wire.Update) (rejected lockkit.Item, err error) {
	u.Key, err = c.locks.Key(c.spec.Name)
	if err != nil {
		return nil, err
	}
	u.Condition = "#owner = :owner AND #fence = :token AND " + u.Condition
	u.Names["#owner"] = lockitem.AttrOwner
	u.Names["#fence"] = lockitem.AttrFence
	u.Values[":owner"] = attribute.String(s.Owner)
	u.Values[":token"] = attribute.Number(s.Token)
	u.Timeout = min(s.Lease/3, wire.Timeout)
	u.Requests = &c.requests
	res, err := u.Send(ctx, c.locks)
	if res.Rejected && res.Item == nil { // the endpoint omitted the item; rely on the next poll
		return lockkit.Item{}, nil
	}
	return res.Item, err
}

// holderRun returns the holder's run record. It reports false if the holder is a different kind
// of lock client, in which case any record on the item is stale.
func holderRun(s lockhook.Sighting) (r wire.Record, ok bool) {
	r, ok = wire.ReadRecord(s.Item[lockitem.AttrRun])
	if !ok || r.Owner != s.Owner {
		return wire.Record{}, false
	}
	return r, true
}

// runsTick reports whether the holder is running the given tick.
func runsTick(s lockhook.Sighting, tick time.Time) bool {
	run, ok := holderRun(s)
	return ok && !tick.IsZero() && run.Tick.Equal(tick)
}
