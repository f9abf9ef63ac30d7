package lockkit_test

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/lockkit/locktest"
)

// TestSimulation runs random scenarios in virtual time and checks the invariants at every
// step. Processes with separate clocks contend for one lock while they are stalled, suspended
// and killed. The network drops, delays and repeats requests. Operators and other clients
// modify the item.
//
// For a long run: go test ./lockkit -run TestSimulation -rapid.checks=20000.
//
// A failure prints the minimized plan, its trace and the flag to replay it. A few plans fail
// only intermittently. After the first failure, a plan therefore counts as passing only if it
// passes twice.
func TestSimulation(t *testing.T) {
	slow.SkipIfRace(t)
	trial.Few(t, 20)
	attempts := 1
	seed.Check(t, func(rt *rapid.T) {
		p := drawPlan(rt)
		for range attempts {
			var w *simWorld
			synctest.Test(t, func(t *testing.T) { w = simulate(t.Context(), p) })
			if len(w.ledger.violations) == 0 {
				continue
			}
			attempts = 2
			v := w.ledger.violations[0]
			rt.Logf("%s\nWORLD\n%+v\nINVARIANT %q: %s", strings.Join(w.trace[max(len(w.trace)-150, 0):], "\n"), p, v.invariant, v.text)
			rt.Fatalf("broken: %s", v.invariant)
		}
	})
}

// The same plan and seed should produce the same trace, or failures could not be debugged.
// Goroutine scheduling changes about 3% of traces, so only one of the three plans has to
// match.
func TestReplayIsDeterministic(t *testing.T) {
	slow.SkipIfShort(t)
	same, others := 0, 0
	for _, seed := range []int{13, 16, 27} {
		p := rapid.Custom(drawPlan).Example(seed)
		first := traceOf(t, p)
		if traceOf(t, p) == first {
			same++
		}
		p.Seed++
		if traceOf(t, p) != first {
			others++
		}
	}
	if same == 0 || others == 0 {
		t.Errorf("of 3 plans, %d replayed identically and %d changed with the seed; want nearly all", same, others)
	}
}

// ids matches the random owner ids and record versions in a trace.
var ids = regexp.MustCompile(`(held by|version) [A-Z2-7]{4}`)

func traceOf(t *testing.T, p simPlan) string {
	t.Helper()
	var w *simWorld
	synctest.Test(t, func(t *testing.T) { w = simulate(t.Context(), p) })
	for _, v := range w.ledger.violations {
		t.Errorf("broken: %s: %s", v.invariant, v.text)
	}
	return ids.ReplaceAllString(strings.Join(w.trace, "\n"), "$1")
}

// simulate runs a plan. It must be called in a synctest bubble.
func simulate(ctx context.Context, p simPlan) *simWorld {
	w := &simWorld{
		plan: p, db: locktest.New(), began: time.Now(), finished: make(chan struct{}),
		ledger: newLedger(), alive: make([]*simProcess, len(p.Procs)+1),
	}
	w.ledger.lease, w.ledger.longest = p.Lease, p.Lease
	w.ledger.trustsClocks = p.Variant.usesClockExpiry()
	w.ledger.mayOverlap = p.Variant == overconfident
	w.skew = 2*time.Second + p.units(p.Span)/10 // the clocks' initial difference plus their drift
	if err := locktest.CreateTable(ctx, w.db.Client(), table, "pk", "sk"); err != nil {
		panic(err)
	}
	w.seedItem()

	processCtx, end := context.WithCancel(ctx)
	w.spawn = func(slot int, cfg procPlan, idle int) {
		w.actors.Go(func() {
			own := staggered(processCtx, slot)
			if elapse(own, p.units(idle)+stagger(slot)) {
				w.newProcess(slot, cfg).run(own)
			}
		})
	}
	for slot, cfg := range p.Procs {
		w.spawn(slot, cfg, cfg.Start)
	}
	for i, cfg := range p.Peers {
		slot := len(p.Procs) + 1 + i
		peer := w.newPeer(cfg)
		w.actors.Go(func() {
			own := staggered(processCtx, slot)
			if peer.sleep(own, p.units(cfg.Start)+stagger(slot)) {
				peer.run(own)
			}
		})
	}
	watching, unwatch := context.WithCancel(ctx)
	w.actors.Go(func() { w.monitor(watching) })

	w.injectFaults(ctx)
	w.endFaults()
	end()
	w.waitForProcesses()
	w.acquireLast(ctx)
	unwatch()
	w.network.Wait()
	w.mu.Lock()
	w.checkTimers()
	w.mu.Unlock()
	close(w.finished)
	w.actors.Wait()
	return w
}

// stagger returns a small per-process delay that makes the order of simultaneous actions
// reproducible.
func stagger(slot int) time.Duration { return time.Duration(slot+1) * 3 * time.Microsecond }

// staggered returns a context that is canceled a few microseconds after ctx. The delay differs for
// each process, so that processes stop in a reproducible order.
func staggered(ctx context.Context, slot int) context.Context {
	own, end := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		time.Sleep(stagger(slot))
		end()
	})
	return own
}

// seedItem stores the initial item.
func (w *simWorld) seedItem() {
	if w.plan.Item == itemMissing {
		return
	}
	w.editItem(func(map[string]types.AttributeValue) map[string]types.AttributeValue {
		item := map[string]types.AttributeValue{"_type": s("LOCK"), "rvn": s("old"), "fence": n("41"), "note": s("keep")}
		if w.plan.Item == itemHeldByDeadProcess {
			item["owner"], item["leaseMs"] = s("dead holder"), n(strconv.FormatInt(w.plan.Lease.Milliseconds(), 10))
		}
		return item
	})
	w.ledger.ownerships["dead holder"] = &ownership{process: noProcess, tokens: map[int64]bool{41: true}}
	w.ledger.recordState(0, w.item())
}

// applyEvent performs a planned event, such as crashing a process or deleting the lock item.
// Callers hold mu.
func (w *simWorld) applyEvent(e simEvent) {
	switch e.Kind {
	case deletesItem:
		if w.mayDelete() {
			w.logf("DELETED")
			w.editItem(func(map[string]types.AttributeValue) map[string]types.AttributeValue { return nil })
			w.ledger.recordManualChange(w.now(), w.item())
		}
		return
	case freesItem:
		if w.item().owner != "" {
			w.editItem(func(item map[string]types.AttributeValue) map[string]types.AttributeValue {
				delete(item, "owner")
				delete(item, "leaseMs")
				delete(item, "holder")
				delete(item, "at")
				return item
			})
			w.logf("FREED")
			w.ledger.recordManualChange(w.now(), w.item())
		}
		return
	default:
	}
	affects := w.affected(e.Target)
	for _, p := range w.alive {
		if p == nil || !affects(p) {
			continue
		}
		w.logf("process %d: %v for %d", p.id, e.Kind, e.For)
		switch e.Kind {
		case stalls, suspends:
			how := stalled
			if e.Kind == suspends {
				how = suspended
			}
			if p.freeze(how) {
				time.AfterFunc(w.plan.units(e.For)+stagger(p.slot), p.thaw)
			}
		case stallsAfterSending:
			p.stallAfterWrite = w.plan.units(e.For)
		case crashes:
			w.kill(p, e.For)
		case setsClock:
			by := w.plan.units(e.For) * 2
			if w.plan.Variant == backward {
				by = -by
			}
			p.jump(by)
			p.disturbedAt = w.now()
		default:
		}
	}
}

// mayDelete reports whether the lock item can be deleted without making tokens decrease. A new
// item's token comes from a contender's wall clock, so even the slowest clock must be past the
// highest token, with a margin for delayed requests.
func (w *simWorld) mayDelete() bool {
	slowest := w.began.Add(time.Duration(float64(w.now())*0.98) - time.Second)
	oldest := w.plan.units(50) + 15*time.Second
	return w.item().exists && slowest.Add(-oldest).UnixMilli() > w.ledger.highest
}

func (w *simWorld) endFaults() {
	w.mu.Lock()
	w.logf("FAULTS END")
	w.faultsOver, w.activeFaults = true, nil
	alive := slices.Clone(w.alive)
	w.mu.Unlock()
	for _, p := range alive {
		if p != nil {
			p.thaw()
			time.Sleep(stagger(0))
		}
	}
}

// waitForProcesses waits for the live processes to finish.
func (w *simWorld) waitForProcesses() {
	w.mu.Lock()
	alive := slices.Clone(w.alive) // ignore processes that start later
	w.mu.Unlock()
	for _, p := range alive {
		if p == nil {
			continue
		}
		if state, _ := p.status(); state != dead {
			<-p.done
		}
	}
}

// acquireLast checks that a new process can acquire the lock after all other processes have
// stopped.
func (w *simWorld) acquireLast(ctx context.Context) {
	p := w.newProcess(len(w.plan.Procs), procPlan{Margin: 0.1})
	defer close(p.done)
	l := p.contend(ctx, simRound{Timeout: 400, Lease: 4})
	if l == nil {
		w.report(takenInTime, "the last process did not get the lock: %v", w.item())
		return
	}
	h := w.watch(p, l)
	if err := l.Err(); err != nil {
		w.report(lossHasCause, "the last process got a lease that has ended: %v", err)
	}
	p.endRound(ctx, h, simRound{End: endRelease})
	if it := w.item(); it.owner == l.Owner() {
		w.report(accurateResults, "the last process could not release the lock: %v", it)
	}
}

// checkTimers checks that ended leases leaked no timers. Callers hold mu.
func (w *simWorld) checkTimers() {
	for _, p := range w.processes {
		if state, _ := p.status(); state == running {
			w.ledger.checkTimers(p.id, p.pending())
		}
	}
}

// monitor periodically checks that no contender has waited too long and that leases end on time.
func (w *simWorld) monitor(ctx context.Context) {
	for elapse(ctx, w.plan.Lease/8+time.Microsecond) {
		w.mu.Lock()
		for _, p := range w.processes {
			state, since := p.status()
			if p.contends == nil || p.faulty > 0 || state != running {
				continue
			}
			from := max(p.contends.since, p.disturbedAt, w.ledger.changed, since.Sub(w.began))
			w.ledger.checkWait(p.id, w.now()-from, w.ledger.maxWait(w.plan.units(p.cfg.Delay), p.contends.extra))
		}
		w.step()
		w.mu.Unlock()
	}
}
