package observer_test

// This file has the random steps of TestRecoveryProperties: faults and an operator's commands.

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	stepTime      = 15 * time.Minute // every step and its faults end within this time
	maxPartitions = 3
)

// tableUnreliable marks the time in which requests to DynamoDB fail or arrive late.
const tableUnreliable trouble = "table unreliable"

func (p plan) actions() []func(*trial, *rand.Rand) {
	actions := []func(*trial, *rand.Rand){
		(*trial).startTrouble, (*trial).startTrouble, (*trial).startTrouble, (*trial).breakTable, (*trial).haltInvocation, (*trial).repeatDelivery,
		(*trial).stop, (*trial).pauseAndResume, (*trial).release, (*trial).edit, (*trial).skip, (*trial).runTick, (*trial).rerun,
	}
	if p.spec.FinishWithin > 0 {
		actions = append(actions, (*trial).stop, (*trial).renew)
	}
	if p.spec.Partitions > 0 {
		actions = append(actions, (*trial).deployPartitions)
	}
	return actions
}

// unreliableTransit loses, repeats and delays messages during the chaos.
func (r *trial) unreliableTransit(payload []byte) (delays []time.Duration) {
	tick, _ := events.Decode(payload, time.Now()) // zero for an event of the bus
	rng := r.random(tick.Partition + len(payload))
	if !r.inChaos() {
		return []time.Duration{below(rng, time.Second)}
	}
	for range pick(rng, 0, 1, 1, 1, 1, 1, 2) {
		delays = append(delays, below(rng, pick(rng, time.Second, time.Second, time.Second, 20*time.Second, 4*time.Minute)))
	}
	return delays
}

func (r *trial) startTrouble(rng *rand.Rand) {
	what := pick(rng, databaseDown, runsCrash, runsHang, initCrashes, scheduleDisabled, deliveriesLost, observerDown)
	lasts := below(rng, stepTime)
	r.Note("FAULT %s for %s", what, lasts.Round(time.Second))
	r.suffer(what, elapsed(), elapsed()+lasts)
}

func (r *trial) breakTable(rng *rand.Rand) {
	const lasts = 5 * time.Minute
	f := dynamotest.Fault{
		Operation: pick(rng, "GetItem", "UpdateItem", "UpdateItem", "TransactWriteItems"), Skip: rng.IntN(3), Count: 1 + rng.IntN(12), Wait: below(rng, 40*time.Second),
		Kind: pick(rng, dynamotest.FaultConflict, dynamotest.FaultConflict, dynamotest.FaultDropAnswer, dynamotest.FaultLate, dynamotest.FaultFailBefore, dynamotest.FaultThrottle),
	}
	r.Note("FAULT %s on %d of %s", f.Kind, f.Count, f.Operation)
	r.suffer(tableUnreliable, elapsed(), elapsed()+lasts+f.Wait)
	defer r.DB.Inject(f)()
	time.Sleep(lasts)
}

// haltInvocation kills or stalls a running invocation, wherever it is.
func (r *trial) haltInvocation(rng *rand.Rand) {
	var running []*simulation.Process
	if !eventually(elapsed()+10*time.Minute, func() bool {
		running = slices.DeleteFunc(r.invokedSince(0), func(i *simulation.Process) bool { return i.Ended() || i.Halted() })
		return len(running) > 0
	}) {
		return
	}
	inv, stall := pick(rng, running...), pick(rng, 0, 20*time.Second, 3*time.Minute)
	if r.Note("FAULT halt the invocation of %s for %s", arrival(inv), stall); stall == 0 {
		inv.Kill()
	} else {
		inv.Stall(stall)
	}
}

// recentTick returns one of the last three ticks.
func (r *trial) recentTick(rng *rand.Rand) time.Time {
	return night.Add(max(0, elapsed().Truncate(r.period)-time.Duration(rng.IntN(3))*r.period))
}

func (r *trial) repeatDelivery(rng *rand.Rand) {
	r.send(singletontest.At(r.recentTick(rng)))
}

func (r *trial) deployPartitions(rng *rand.Rand) {
	count := 1 + rng.IntN(maxPartitions)
	r.Note("OPERATOR deploy %d partitions", count)
	spec := r.deployed()
	spec.Partitions = count
	r.deploy(spec, elapsed())
}

// awaitTransaction returns while a transaction holds a lock item, or after five minutes.
func (r *trial) awaitTransaction() {
	select {
	case <-r.held.Began():
	case <-time.After(5 * time.Minute):
	}
}

// command checks that an operator's command does not fail for a transient reason, unless the
// table has other faults than conflicts.
func (r *trial) command(action events.Control, err error) {
	var transient interface{ ErrorCode() string }
	if r.operated(action, err) != nil && !r.has(tableUnreliable) && (errors.As(err, &transient) || errors.Is(err, control.ErrNoAnswer)) {
		r.Errorf("%s failed at %s: %v", action, elapsed(), err)
	}
}

func (r *trial) stop(*rand.Rand) {
	r.awaitTransaction()
	if state, err := r.controls.Look(r.Context(), jobName); err == nil && state.Chain != nil {
		r.command(events.ControlStop, r.controls.StopTick(r.Context(), jobName, "operator"))
	} else if err == nil && state.Held() {
		r.command(events.ControlStop, r.controls.Stop(r.Context(), jobName, state.Token, "operator"))
	}
}

func (r *trial) renew(*rand.Rand) {
	r.awaitTransaction()
	r.command(events.ControlResume, r.controls.Renew(r.Context(), jobName))
}

// pauseAndResume pauses the job until the operator resumes it or the pause expires.
func (r *trial) pauseAndResume(rng *rand.Rand) {
	r.awaitTransaction()
	lasts := time.Minute + below(rng, 7*time.Minute)
	p, err := r.controls.Pause(r.Context(), jobName, control.Pause{By: "operator", Why: "incident", Until: time.Now().Add(lasts)})
	r.command(events.ControlPause, err)
	if err != nil {
		return
	}

	if rng.IntN(2) == 0 {
		time.Sleep(lasts / 2)
		r.command(events.ControlResume, r.controls.Resume(r.Context(), jobName, p.ID))
		return
	}

	// The expiry resumes the job, so a later failure may alert again.
	r.locked(func() { r.intervened = append(r.intervened, p.Until.Sub(night)) })
}

// awaitLock waits up to ten minutes until the job's lock or a partition's lock is suitable.
func (r *trial) awaitLock(suitable func(control.State) bool) (_ control.State, found bool) {
	for end := elapsed() + 10*time.Minute; elapsed() < end; time.Sleep(29 * time.Second) {
		state, err := r.controls.Look(r.Context(), jobName)
		if err == nil && suitable(state) {
			return state, true
		}
		for _, p := range state.Partitions {
			if suitable(p.State) {
				return p.State, true
			}
		}
	}
	return control.State{}, false
}

// release frees a lock even if its holder is alive. Fencing must protect the data.
func (r *trial) release(*rand.Rand) {
	if state, found := r.awaitLock(control.State.Held); found {
		r.command(events.ControlRelease, r.controls.Release(r.Context(), state, "operator", "incident"))
	}
}

// edit stores the current cursor again, so that no row is skipped or repeated.
func (r *trial) edit(*rand.Rand) {
	if state, found := r.awaitLock(func(s control.State) bool { return !s.Held() && s.Cursor != "" }); found {
		r.command(events.ControlSetCursor, r.controls.SetCursor(r.Context(), state, state.CursorTick, state.Cursor))
	}
}

func (r *trial) skip(*rand.Rand) {
	if state, found := r.awaitLock(func(s control.State) bool { return s.Job == jobName && !s.Held() && !s.Unfinished().IsZero() }); found {
		r.collectGap()
		r.locked(func() { r.skipped = append(r.skipped, state.Unfinished()) })
		_, err := r.controls.Skip(r.Context(), state, state.Unfinished())
		r.command(events.ControlSkip, err)
	}
}

func (r *trial) runTick(rng *rand.Rand) {
	r.Note("OPERATOR run")
	r.run(events.Tick{Time: r.recentTick(rng)})
}

// rerun forces the last completed tick until it finishes or the operator gives up. Only one rerun
// is active at a time, because a different ID restarts the stored rerun.
func (r *trial) rerun(*rand.Rand) {
	done := r.Completed(jobName)
	if done.IsZero() || !r.rerunning.CompareAndSwap(false, true) {
		return
	}
	defer r.rerunning.Store(false)
	tick := events.Tick{Time: done, Since: done.Add(-15 * time.Minute), Force: true, Rerun: fmt.Sprint("rerun-", elapsed())}
	finished := false
	for end := elapsed() + stepTime - r.spec.Timeout - time.Minute; !finished && elapsed() < end; time.Sleep(20 * time.Second) {
		r.collectGap() // the rerun removes a gap that it covers
		res, _ := r.run(tick)
		finished = res.Outcome == singleton.Completed || res.Outcome == singleton.Duplicate && !res.DoneTick.IsZero() // not if a live holder runs the tick
	}
	r.locked(func() { r.reruns = append(r.reruns, forcedRerun{tick, finished}) })
}
