package singleton

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// policy is what one run does about a live holder. Its methods are
// called on the goroutine that contends, and a policy serves one run. All of them watch the
// holder, and differ in when they give up on it:
//
//	skipWhenAlive  once it has written
//	skipAtOnce     at the first look, if its newest write is young by its own time stamp
//	waitToTheEnd   never
//	queue          as skipWhenAlive, and leaves it the tick
//	supersede      never, if its run is of an older tick: that one is asked to stop
type policy interface {
	// onHeld is called each time that the lock is seen as held. It may leave a request on the
	// item for the holder, and returns whether to give up on it.
	onHeld(ctx context.Context, s lockkit.Sighting) bool
	// patient reports whether the run contends until too little time is left for
	// the work, and not just until the holder's lease has passed.
	patient() bool
	// outcome is that of a run that has given up, or whose time to contend is over,
	// with the cause of one that is an error. "": nothing has proved that anybody works.
	outcome() (Outcome, error)
}

func (inv *invocation) newPolicy() policy {
	watch := skipWhenAlive{tick: inv.tick}
	switch inv.spec.Policy {
	case job.SkipAtOnce:
		return &skipAtOnce{skipWhenAlive: watch}
	case job.Wait:
		return &waitToTheEnd{skipWhenAlive: watch}
	case job.Queue:
		return &queue{skipWhenAlive: watch, inv: inv}
	case job.Supersede:
		return &supersede{skipWhenAlive: watch, inv: inv}
	default:
		return &watch
	}
}

// skipWhenAlive watches the holder and gives up once that has proved alive: it has
// written as the holder between two looks. The other policies build on it.
type skipWhenAlive struct {
	tick     events.Tick
	alive    bool // the holder, or one before it, was seen to write
	sameTick bool // the holder of the newest look runs this very tick
}

func (p *skipWhenAlive) onHeld(_ context.Context, s lockkit.Sighting) bool {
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

// skipAtOnce does not watch a holder whose newest write is young by its own time
// stamp. That proves nothing: the holder may have died since. So whatever may be
// the only retry of a crashed run watches as skipWhenAlive does, or nobody would
// take the lock over before the next tick. Lambda's retries repeat the event as
// it was, so a retry shows by its tick, which is the one that the item says is
// being run; Scheduler's show by their count.
type skipAtOnce struct {
	skipWhenAlive
	onSchedule bool // gave up on a young time stamp
}

func (p *skipAtOnce) onHeld(ctx context.Context, s lockkit.Sighting) bool {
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

// waitToTheEnd never gives up on a holder: it contends for as long as enough time is left
// for the work. Whether the holder lives matters only at the end, to tell
// "somebody works" from "nobody does".
type waitToTheEnd struct{ skipWhenAlive }

func (p *waitToTheEnd) onHeld(ctx context.Context, s lockkit.Sighting) bool {
	p.skipWhenAlive.onHeld(ctx, s)
	return false
}

func (p *waitToTheEnd) patient() bool { return true }

// queue leaves the tick on the item for the holder and then watches it as
// skipWhenAlive does: alive, the tick is the holder's to run; silent, the holder
// is taken over. What the holder does about it is in handover.go. A holder that would
// not look for the tick (another client, a run under another policy) is only
// watched: the tick is skipped, and not called queued.
type queue struct {
	skipWhenAlive
	inv   *invocation
	asked string    // owner id of the holder that was last asked
	waits bool      // this tick, or a newer one, waits on the item
	done  time.Time // the last completed tick, where this one is not after it
}

func (p *queue) onHeld(ctx context.Context, s lockkit.Sighting) bool {
	alive := p.skipWhenAlive.onHeld(ctx, s)
	if p.tick.Time.IsZero() || p.tick.Force {
		return alive // there is no tick that another run could do
	}
	if done, err := doneTick(s.Item); err == nil && !done.Before(p.tick.Time) {
		p.done = done // a delivery that came for the tick that waits
		return alive
	}
	if _, ours := holderRun(s); !ours || !wire.IsQueueing(s.Item[lockkit.AttrRun]) {
		p.waits = false // whatever was left to a holder before
		return alive
	}
	if s.Owner != p.asked && !p.leaveTick(ctx, s) {
		return false // the next look decides anew
	}
	return alive
}

// leaveTick puts the tick on the item, for the holder that was seen: on condition
// that it still holds, and has not this tick or a newer one in hand already. It
// reports whether that holder is known to be there still.
func (p *queue) leaveTick(ctx context.Context, s lockkit.Sighting) bool {
	refused, err := p.inv.askHolder(ctx, s, wire.Update{
		Expression: "SET #pending = :tick",
		Condition: "(attribute_not_exists(#pending) OR #pending < :tick) AND (attribute_not_exists(#tick) OR #tick < :tick) AND " +
			"(attribute_not_exists(#run.#t) OR #run.#owner <> :owner OR #run.#t < :tick)",
		Names:  map[string]string{"#pending": lockkit.AttrPending, "#tick": lockkit.AttrTick, "#run": lockkit.AttrRun, "#t": wire.KeyRunTick},
		Values: lockkit.Item{":tick": attribute.Number(p.tick.Time.UnixMilli())},
	})
	if err != nil {
		return false
	}
	if refused == nil {
		p.asked, p.waits = s.Owner, true
		return true
	}
	p.waits = false
	if owner, ok := attribute.Text(refused[lockkit.AttrOwner]); !ok || owner != s.Owner {
		return false // another holder, or none
	}
	p.asked = s.Owner
	// A tick stays on the item while it is run.
	pending, err := pendingTick(refused, p.inv.serverTime.now())
	run, ours := wire.ReadRecord(refused[lockkit.AttrRun])
	inHand := ours && run.Owner == s.Owner && !run.Tick.Before(p.tick.Time)
	p.waits = err == nil && !pending.Before(p.tick.Time) && !inHand
	return true
}

func (p *queue) outcome() (Outcome, error) {
	switch {
	case p.alive && !p.done.IsZero():
		p.inv.res.DoneTick = p.done
		return (&doneError{tick: p.tick.Time, done: p.done}).outcome(), nil
	case p.alive && p.waits && !p.sameTick:
		return Queued, nil
	default:
		return p.skipWhenAlive.outcome()
	}
}

// supersede asks the run of an older tick to stop, and then contends for as long
// as there is time: the newer interval covers what the older run leaves undone. A
// holder that may not be asked is watched as skipWhenAlive does. It must not be
// the run of this tick or a newer one, nor one without a tick, nor another client,
// which would not notice; and not a run whose predecessor was stopped: under a
// steady overlap every run would be stopped by the next, and none would complete.
type supersede struct {
	skipWhenAlive
	inv   *invocation
	asked string // owner id of the newest holder that is known to have been asked
	stops bool   // a run was asked, or may have been: the answer never came
	newer bool   // the holder of the newest look runs a newer tick
	err   error  // of the newest request, if it had no answer
}

func (p *supersede) onHeld(ctx context.Context, s lockkit.Sighting) bool {
	alive := p.skipWhenAlive.onHeld(ctx, s)
	run, ours := holderRun(s)
	p.newer = ours && run.Tick.After(p.tick.Time)
	switch {
	case s.Owner == p.asked:
		return false
	case p.mayAsk(s):
		p.askToStop(ctx, s)
		return false
	case p.sameTick, p.newer:
		return alive
	default:
		// Who has asked a run to stop must see to it that another runs.
		return alive && !p.stops
	}
}

// mayAsk reports whether the holder may be asked to stop, as far as this look shows.
// Who ran before it does not change while it holds the lock.
func (p *supersede) mayAsk(s lockkit.Sighting) bool {
	run, ours := holderRun(s)
	before, _ := wire.ReadRecord(s.Item[lockkit.AttrPrev])
	return ours && !p.tick.Time.IsZero() && !run.Tick.IsZero() && run.Tick.Before(p.tick.Time) && before.Outcome != string(Stopped)
}

func (p *supersede) askToStop(ctx context.Context, s lockkit.Sighting) {
	refused, err := p.inv.askHolder(ctx, s, wire.Update{
		Expression: "SET #stop = :stop",
		Condition:  "#run.#t < :tick AND (attribute_not_exists(#stop.#token) OR #stop.#token <> :token)",
		Names: map[string]string{
			"#run": lockkit.AttrRun, "#t": wire.KeyRunTick, "#stop": lockkit.AttrStop, "#token": wire.KeyToken,
		},
		Values: lockkit.Item{
			":tick": attribute.Number(p.tick.Time.UnixMilli()), ":stop": wire.Stop{Token: s.Token, Tick: p.tick.Time}.Value(),
		},
	})
	p.err = err
	stop, _ := wire.ReadStop(refused[lockkit.AttrStop])
	switch {
	case err != nil:
		p.stops = true
	case refused == nil || stop.Token == s.Token: // by this run or another
		p.asked, p.stops = s.Owner, true
	}
	// Unless it is known to have been asked, the next look decides anew.
}

// patient: a run that must stop first is waited for.
func (p *supersede) patient() bool { return true }

func (p *supersede) outcome() (Outcome, error) {
	if !p.stops || !p.alive || p.sameTick || p.newer {
		return p.skipWhenAlive.outcome()
	}
	// A skip would leave the tick to nobody.
	if p.err != nil {
		return OutOfTime, fmt.Errorf("an older run was to be asked to stop: %w", p.err)
	}
	return OutOfTime, errors.New("an older run was asked to stop, and the lock did not come free in time: the work must return soon after its context has ended, or after its Commit, which a stop does not end")
}

// askHolder leaves a request on the item for the holder that was seen there, if it still
// holds the lock. It returns the item that refused it, nil when it was applied. An answer
// that is lost shows as a refusal by the request's own success.
func (inv *invocation) askHolder(ctx context.Context, s lockkit.Sighting, u wire.Update) (refused lockkit.Item, err error) {
	if u.Key, err = inv.locks.Key(inv.spec.Name); err != nil {
		return nil, err
	}
	u.Condition = "#owner = :owner AND #fence = :token AND " + u.Condition
	u.Names["#owner"], u.Names["#fence"] = lockkit.AttrOwner, lockkit.AttrFence
	u.Values[":owner"], u.Values[":token"] = attribute.String(s.Owner), attribute.Number(s.Token)
	u.Timeout, u.Requests = min(s.Lease/3, wire.Timeout), &inv.requests
	answer, err := u.Send(ctx, inv.locks)
	if answer.Refused && answer.Item == nil { // an endpoint that leaves it out: the next look tells
		return lockkit.Item{}, nil
	}
	return answer.Item, err
}

// holderRun returns the record of the run that holds the lock. ok is false for a
// holder that is no run of this package: it leaves another's record in place. The
// record is then the zero one.
func holderRun(s lockkit.Sighting) (r wire.Record, ok bool) {
	r, ok = wire.ReadRecord(s.Item[lockkit.AttrRun])
	if !ok || r.Owner != s.Owner {
		return wire.Record{}, false
	}
	return r, true
}

// runsTick reports whether the holder's run is for this very tick.
func runsTick(s lockkit.Sighting, tick time.Time) bool {
	run, ok := holderRun(s)
	return ok && !tick.IsZero() && run.Tick.Equal(tick)
}
