package singleton_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/driver"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// This file adds FinishWithin and Partitions to TestEveryRowIsHandledOnce.

const (
	finalOnce     invariant = "the final step commits once"
	tokenAccepted invariant = "a resource accepts the token of the rightful holder"
)

// rowsCustomers lists the customer IDs, one character each. Every row's key starts with a
// customer ID, and fencing tokens are checked per customer.
const rowsCustomers = "0123456789abcdef"

// rowsChain holds the simulation's state for FinishWithin and Partitions, including the
// observer.
type rowsChain struct {
	locks      *lockkit.LockTable
	background sync.WaitGroup

	// Guarded by the world's mu.
	partitions int // the currently deployed value of Spec.Partitions
	downUntil  time.Time
	over       bool
	opened     map[time.Time]bool // ticks that ran as partitions
	marks      map[rune]int64     // the highest token of each customer
}

// drawChain gives the plan's job a random FinishWithin, and sometimes Partitions. It returns
// the extra actions that apply to such a job, such as stopping a tick or redeploying.
func (p *rowsPlan) drawChain(rng *rand.Rand) []func(*rowsWorld, rowsStep) {
	p.spec.FinishWithin = pick(rng, 24*time.Hour, 24*time.Hour, 3*rowsPeriod)
	if p.spec.Policy == job.Supersede {
		p.spec.Policy = job.SkipWhenAlive
	}
	if p.spec.CatchUp > 0 {
		p.spec.CatchUp = p.spec.FinishWithin + rowsPeriod
	}
	actions := []func(*rowsWorld, rowsStep){(*rowsWorld).stopTick, (*rowsWorld).renew, (*rowsWorld).forgeContinuation}
	if rng.IntN(3) == 0 {
		actions = append(actions, (*rowsWorld).breakObserver)
	}
	if rng.IntN(3) > 0 {
		p.spec.Partitions, p.final = pick(rng, 0, 2, 3), pick(rng, true, true, false)
		actions = append(actions, (*rowsWorld).deploy, (*rowsWorld).deploy, (*rowsWorld).deploy, (*rowsWorld).deploy)
	}
	return actions
}

func (w *rowsWorld) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *rowsWorld) deployed() job.Spec {
	spec := w.plan.spec
	w.locked(func() { spec.Partitions = w.chain.partitions })
	return spec
}

// startObserver starts the periodic check. The returned function waits for all events and
// continuations.
func (w *rowsWorld) startObserver() (stop func()) {
	c := &w.chain
	c.partitions, c.opened, c.marks = w.plan.spec.Partitions, map[time.Time]bool{}, map[rune]int64{}
	c.locks = w.Process().Locks()
	ctx, cancel := context.WithCancel(w.T.Context())
	c.background.Go(func() {
		for tick := 0; sleep(ctx, time.Until(rowsTick(tick).Add(rowsPeriod/2))) == nil; tick++ {
			w.observe(ctx, nil, rowsTick(min(tick, rowsTicks)))
		}
	})
	return func() {
		cancel()
		w.locked(func() { c.over = true })
		c.background.Wait()
	}
}

// observe handles an event, or runs a check if the event is nil.
func (w *rowsWorld) observe(ctx context.Context, event events.Detail, missed time.Time) {
	var down bool
	w.locked(func() { down = w.chain.over || time.Now().Before(w.chain.downUntil) })
	if down {
		return
	}
	d := driver.Driver[any]{Locks: w.chain.locks, Job: reconcile.JobOf(w.plan.spec), Period: rowsPeriod, Missed: missed}
	ticks, err := d.Reconcile(ctx, event)
	if err != nil {
		w.tracef("observer: %v", err)
	}
	for _, tick := range ticks {
		w.transmit(tick.Partition, func(fault rowsFault) { w.deliver(tick, fault) }) //nolint:contextcheck // an invocation outlives its request
	}
}

// transmit delivers a message. Until the faults end, the message may be lost, repeated or
// late. The random choices depend only on the seed, time and partition, so goroutine
// scheduling does not affect them.
func (w *rowsWorld) transmit(partition int, receive func(rowsFault)) {
	rng := rand.New(rand.NewPCG(w.plan.seed, uint64(time.Now().UnixNano())+uint64(partition)))
	faulty, copies := time.Now().Before(rowsTick(rowsTicks)), 1
	if faulty {
		copies = pick(rng, 0, 1, 1, 1, 1, 2, 2)
	}
	for range copies {
		delay, fault := time.Duration(rng.Int64N(int64(time.Second))), rowsFault{}
		if faulty {
			delay, fault = pick(rng, delay, delay, delay, 20*delay, 150*delay), pick(rng, fault, drawRowsFault(rng))
		}
		w.chain.background.Go(func() {
			time.Sleep(delay)
			receive(fault)
		})
	}
}

func (w *rowsWorld) publish(res singleton.Result) {
	if res.PartitionDone {
		w.locked(func() { w.chain.opened[res.Tick] = true })
	}
	w.transmit(0, func(rowsFault) {
		w.observe(w.T.Context(), events.RunEnded{Outcome: string(res.Outcome), Partition: res.Partition}, time.Time{})
	})
}

// awaitChain gives the observer time to finish a tick. If late faults prevent that, the schedule
// delivers one more tick after they end. It returns the tick that must be completed.
func (w *rowsWorld) awaitChain(tick time.Time) time.Time {
	await := func(limit time.Time) bool {
		for w.Completed(w.plan.spec.Name).Before(tick) && time.Now().Before(limit) {
			time.Sleep(rowsPeriod)
		}
		return !w.Completed(w.plan.spec.Name).Before(tick)
	}
	calm := tick.Add(4 * rowsPeriod) // a late invocation can still stall
	w.locked(func() {
		if w.chain.downUntil.After(calm) {
			calm = w.chain.downUntil
		}
	})
	if w.plan.spec.FinishWithin == 0 || await(calm) {
		return tick
	}
	// A deployment without Partitions is a fault while a tick is open, and ends with a new deployment.
	if state, _ := w.operator.Look(w.T.Context(), w.plan.spec.Name); len(state.Partitions) > 0 {
		w.locked(func() { w.chain.partitions = max(w.chain.partitions, 1) })
	}
	tick = time.Now().UTC().Truncate(rowsPeriod).Add(rowsPeriod)
	w.deliver(singletontest.At(tick), rowsFault{})
	await(tick.Add(3 * rowsPeriod))
	return tick
}

func (w *rowsWorld) deploy(s rowsStep) {
	count := pick(s.rng, 0, 1, 2, 3, 5)
	w.locked(func() { w.chain.partitions = count })
	w.tracef("deploy %d partitions", count)
}

func (w *rowsWorld) breakObserver(rowsStep) {
	w.locked(func() { w.chain.downUntil = time.Now().Add(time.Hour) })
	w.tracef("the observer is down for an hour")
}

func (w *rowsWorld) stopTick(rowsStep) {
	w.tracef("stop tick: %v", w.operator.StopTick(w.T.Context(), w.plan.spec.Name, "operator"))
}

func (w *rowsWorld) renew(rowsStep) {
	w.tracef("renew: %v", w.operator.Renew(w.T.Context(), w.plan.spec.Name))
}

func (w *rowsWorld) forgeContinuation(s rowsStep) {
	tick := events.Tick{Time: rowsTick(s.tick - s.rng.IntN(3)), Source: events.KindContinuation}
	if tick.Partitioned = pick(s.rng, true, false); tick.Partitioned {
		tick.Partition = s.rng.IntN(6)
	}
	w.deliver(tick, drawRowsFault(s.rng))
}

// presentToken simulates a fenced write for each customer in the run's partition. It reports a
// violation if a customer has already seen a higher fencing token. It does nothing if the run
// has lost its lock.
func (w *rowsWorld) presentToken(ctx context.Context, run *singleton.Run) {
	lease, _ := lockkit.LeaseFromContext(ctx)
	if textIn(w.Lock(lease.Name())[lockitem.AttrOwner]) != lease.Owner() {
		return
	}
	for _, customer := range rowsCustomers {
		if !run.Owns(string(customer)) {
			continue
		}
		var mark int64
		w.locked(func() {
			mark = w.chain.marks[customer]
			w.chain.marks[customer] = max(mark, run.Token())
		})
		if run.Token() < mark {
			w.broken(tokenAccepted, "lock %s has token %d, but customer %c has seen %d", lease.Name(), run.Token(), customer, mark)
		}
	}
}

// finalProgram returns a final handler that checkpoints, triggers the invocation's fault, and
// commits.
func (w *rowsWorld) finalProgram(p *singletontest.Process) singleton.Work {
	if !w.plan.final {
		return nil
	}
	var fault rowsFault
	w.locked(func() { fault = w.faults[p] })
	return func(ctx context.Context, run *singleton.Run) error {
		w.presentToken(ctx, run)
		w.sealSummaries(ctx, run)
		if run.Tick.IsZero() || fault.forced && !run.Tick.After(w.Completed(w.plan.spec.Name)) {
			return run.Checkpoint(ctx, "~") // must never become the cursor of the main handler
		}
		if run.Cursor == "" {
			if err := run.Checkpoint(ctx, "combined"); err != nil {
				return err
			}
		}
		if err := fault.trigger(p, run); err != nil {
			return err
		}
		return run.Commit(ctx, increment(hour(run.Tick), "handled"))
	}
}

func (w *rowsWorld) checkFinals() {
	for tick := range w.chain.opened {
		times := numberIn(w.DB.Item(effects, lockkit.Item{"pk": s(hour(tick))})["handled"])
		if times > 1 || times == 0 && w.plan.final && !slices.ContainsFunc(w.gaps, dataRow{due: tick}.in) {
			w.broken(finalOnce, "the final step of tick %s committed %d times", hour(tick), times)
		}
	}
}
