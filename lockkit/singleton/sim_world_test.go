package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var simPolicies = []job.Policy{job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue, job.Supersede}

// simWorld runs the simulation that a jobPlan describes. Like Lambda, it reuses a process for
// later invocations until the process is killed.
type simWorld struct {
	plan     jobPlan
	base     time.Time // where the first tick's interval begins
	db       *locktest.DB
	inFlight sync.WaitGroup // requests in flight
	runs     sync.WaitGroup // deliveries in progress
	over     chan struct{}  // closed at the end to unblock dead processes

	mu        sync.Mutex // guards the rest, the endpoint and the processes' state
	quiet     bool       // fault injection has ended
	made      int        // processes created
	sent      int        // requests sent
	transacts int        // transactions sent
	stamps    int64      // writes by Run.Write
	processes map[int]*simProcess
	working   map[int64]func() error // the ctx.Err of each running handler, by token
	reports   map[int64]tokenReport  // by token
	checker   *checker
	trace     []string
}

// tokenReport is the result that a run reported.
type tokenReport struct {
	outcome   singleton.Outcome
	committed bool
	unknown   bool      // a transaction's outcome was unknown
	disturbed bool      // a response may have been lost
	warned    bool      // the release was not confirmed
	at        time.Time // when the run returned
}

// simEnd is the time by which all runs and requests of a plan have ended.
const simEnd = 10 * time.Minute

// simulate executes a plan. Call it inside a synctest bubble.
func simulate(ctx context.Context, p jobPlan) *simWorld {
	w := &simWorld{
		plan: p, base: time.Now().UTC(), db: locktest.New(), over: make(chan struct{}),
		processes: map[int]*simProcess{}, working: map[int64]func() error{}, reports: map[int64]tokenReport{}, checker: newChecker(p.Policy, p.MaxAge),
	}
	if err := errors.Join(locktest.CreateTable(ctx, w.db.Client(), table, "pk", "sk"), locktest.CreateTable(ctx, w.db.Client(), effects, "pk", "")); err != nil {
		panic(err)
	}
	for _, d := range p.Deliveries {
		w.runs.Go(func() { w.deliver(ctx, d) })
	}
	for _, c := range p.Controls {
		time.AfterFunc(c.At, func() { w.control(ctx, c) })
	}
	time.Sleep(simEnd)
	w.finalTick(ctx)
	close(w.over)
	w.runs.Wait()
	w.inFlight.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checker.checkRecords(w.reports)
	return w
}

// finalTick delivers a new tick after all faults have ended. The tick must complete after
// waiting at most one lease.
func (w *simWorld) finalTick(ctx context.Context) {
	w.control(ctx, simControl{Kind: controlResume})
	w.mu.Lock()
	w.quiet = true
	w.mu.Unlock()
	d := simDelivery{Tick: lastTick, Process: math.MaxInt, Attempt: 1, Page: 20, FailAt: -1, YieldAt: -1, RejectedAt: -1}
	time.Sleep(time.Until(w.tickAt(d.Tick)))
	tick := w.tickAt(d.Tick)
	d.At = 0
	res, err := w.invoke(ctx, w.newProcess(), d, tick)
	if w.plan.FinishWithin > 0 && res.Outcome == singleton.Queued && res.Token != 0 { // the run has completed an older tick
		d.Continues = true
		res, err = w.invoke(ctx, w.newProcess(), d, tick)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if res.Outcome != singleton.Completed {
		w.checker.broken(takenOver, "without faults, tick %s ended as %s: %v", hour(tick), res.Outcome, err)
	}
	if waited := time.Duration(res.WaitedMS) * time.Millisecond; waited > simLease+2*time.Second {
		w.checker.broken(takenOver, "without faults, the takeover took %s", waited)
	}
}

func (w *simWorld) tracef(format string, args ...any) {
	at := time.Since(w.base).Truncate(time.Millisecond)
	w.trace = append(w.trace, fmt.Sprintf("%12s ", at)+fmt.Sprintf(format, args...))
}

// process returns the process of the given execution environment. It starts a new process if
// the previous one was killed.
func (w *simWorld) process(slot int) *simProcess {
	w.mu.Lock()
	p := w.processes[slot]
	if p != nil && !p.dead {
		defer w.mu.Unlock()
		return p
	}
	w.mu.Unlock()
	p = w.newProcess()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.processes[slot] = p
	return p
}

func (w *simWorld) deliver(ctx context.Context, d simDelivery) {
	time.Sleep(d.At)
	p := w.process(d.Process)
	if d.Killed > 0 {
		time.AfterFunc(d.Killed, p.kill)
	}
	if d.Frozen > 0 {
		time.AfterFunc(d.Frozen, func() { p.freeze(d.For) })
	}
	tick := time.Time{}
	if d.Tick >= 0 {
		tick = w.tickAt(d.Tick)
	}
	_, _ = w.invoke(ctx, p, d, tick)
}

// invoke runs a delivery and checks its result.
func (w *simWorld) invoke(ctx context.Context, p *simProcess, d simDelivery, due time.Time) (res singleton.Result, err error) {
	if !p.waitThawed() {
		return res, errGone
	}
	tick := events.Tick{Time: due, Source: events.KindSchedule, ID: "e", Attempt: d.Attempt, Force: d.Force}
	if d.Attempt == 0 {
		tick.Source = events.KindManual
	}
	if d.Continues {
		tick = events.Tick{Time: due, Source: events.KindContinuation}
	}
	ctx, cancel := context.WithTimeout(lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{AwsRequestID: "r"}), simTimeout)
	defer cancel()
	begin := time.Now()
	func() {
		defer func() {
			if v := recover(); v != nil {
				err, _ = v.(error)
				p.kill() // in Lambda, a panic ends the process
			}
		}()
		res, err = singleton.Do(ctx, p.locks, w.plan.spec(), tick, w.work(d))
	}()
	if !p.waitThawed() {
		return res, errGone
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tracef("process %d, tick %s: %s, token %d, %v", p.id, hour(due), res.Outcome, res.Token, err)
	w.reports[res.Token] = tokenReport{res.Outcome, res.Committed, errors.Is(err, lockkit.ErrUnknownOutcome), !p.disturbed.Before(begin), res.Warning != "", time.Now()}
	w.checker.checkReport(report{
		res: res, err: err, process: p.id, begin: begin, end: time.Now(),
		disturbed: p.disturbed.After(begin) || p.disturbed.Equal(begin), maxAge: w.plan.MaxAge, finishWithin: w.plan.FinishWithin,
	})
	return res, err
}

// workBegins records the start of a handler call. The returned function records its end.
func (w *simWorld) workBegins(ctx context.Context, run *singleton.Run, d simDelivery) (ends func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	token := run.Token()
	w.tracef("token %d works on tick %s since %s, cursor %q", token, hour(run.Tick), hour(runtest.Since(run)), run.Cursor)
	if ctx.Err() == nil {
		for other, theirs := range w.working {
			if theirs() == nil {
				w.checker.checkOverlap(other, token)
			}
		}
		w.checker.workBegins(token, run.Tick, d.Force)
	}
	w.working[token] = ctx.Err
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.working, token)
	}
}

// nextFault counts a request and returns its fault, if the plan has one.
func (w *simWorld) nextFault(p *simProcess, operation string) simFault {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent++
	if operation == "TransactWriteItems" {
		w.transacts++
	}
	if w.quiet {
		return simFault{}
	}
	for _, f := range w.plan.Faults {
		count := w.sent
		if f.Transactions {
			if operation != "TransactWriteItems" {
				continue
			}
			count = w.transacts
		}
		if count >= f.At && count < f.At+f.Count {
			w.tracef("process %d, %s, request %d: %s %s", p.id, operation, w.sent, f.Kind, f.Wait)
			return f
		}
	}
	return simFault{}
}

// apply sends a request to the in-memory DynamoDB, and checks the result against the
// invariants.
func (w *simWorld) apply(p *simProcess, req *http.Request, operation string, body []byte) simResponse {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.lock()
	resp, err := w.db.Do(copyRequest(req, body))
	w.checkItem(p.id, operation, before)
	if stamped := w.db.Item(effects, stampKey()); numberIn(stamped["n"]) != w.stamps {
		w.stamps = numberIn(stamped["n"])
		w.checker.checkHolderWrote(numberIn(stamped["token"]))
	}
	return simResponse{resp, err}
}

func (w *simWorld) lock() lockkit.Item {
	return w.db.Item(table, lockkit.Item{"pk": s("LOCK#" + spec.Name), "sk": s("LOCK")})
}

// checkItem checks a write's changes to the lock item and the effects table.
func (w *simWorld) checkItem(process int, operation string, item lockkit.Item) {
	before, after := readState(item), readState(w.lock())
	if before == after {
		return
	}
	w.tracef("process %d, %s: %s", process, operation, after)
	transaction := operation == "TransactWriteItems"
	w.checker.checkWrite(lockWrite{at: time.Now(), process: process, transaction: transaction, before: before, after: after})
	if w.plan.Style == marked {
		return
	}
	if transaction {
		for n := range w.unitsUpTo(w.tickAt(lastTick)) {
			normal, _ := w.counts(n + 1)
			w.checker.checkCounted(n+1, normal)
		}
	}
	if after.tick.After(before.tick) {
		gone := 0
		if w.plan.CatchUp > 0 {
			gone = w.unitsUpTo(after.tick.Add(-w.plan.CatchUp))
		}
		w.checker.checkCovered(after.tick, gone, w.unitsUpTo(after.tick), w.counts)
	}
}

// counts returns how many times normal runs and forced runs processed the nth unit of time.
func (w *simWorld) counts(n int) (normal, forced int64) {
	item := w.db.Item(effects, unitKey(n))
	return numberIn(item["n"]), numberIn(item["forced"])
}

// simControl is an operator action.
type simControl struct {
	At   time.Duration
	Kind simControlKind
	For  time.Duration // duration of a pause; 0 if indefinite
}

type simControlKind int

const (
	controlPause simControlKind = iota
	controlResume
	controlStop       // stop the current holder
	controlStopFormer // stop an earlier holder
	controlRelease    // release the lock, even if its holder is alive
)

func (o simControlKind) String() string {
	return [...]string{"pause", "resume", "stop", "stop a former holder", "release"}[o]
}

// simControlKinds lists the actions to draw from. Repeated entries are more likely.
var simControlKinds = []simControlKind{controlPause, controlResume, controlStop, controlStop, controlStopFormer, controlRelease, controlRelease}

// control applies an operator action atomically.
func (w *simWorld) control(ctx context.Context, c simControl) {
	w.mu.Lock()
	defer w.mu.Unlock()
	item := w.lock()
	if item == nil {
		return
	}
	now, next := time.Now(), maps.Clone(item)
	held := readState(item)
	switch c.Kind {
	case controlPause:
		pause := lockkit.Item{"id": s("p"), "at": n(now.UnixMilli())}
		if c.For > 0 {
			pause["until"] = n(now.Add(c.For).UnixMilli())
		}
		next[lockitem.AttrPaused] = &types.AttributeValueMemberM{Value: pause}
	case controlResume:
		delete(next, lockitem.AttrPaused)
	case controlStop, controlStopFormer:
		if held.owner == "" {
			return
		}
		token := held.token
		if c.Kind == controlStopFormer {
			token--
		}
		next[lockitem.AttrStop] = &types.AttributeValueMemberM{Value: lockkit.Item{"token": n(token), "by": s("operator")}}
	case controlRelease:
		if held.owner != "" {
			w.release(ctx)
			w.checkItem(0, c.Kind.String(), item)
		}
		return
	}
	if err := w.db.Put(table, next); err != nil {
		panic(err)
	}
	w.checkItem(0, c.Kind.String(), item)
}

// release frees the lock through package control, bypassing fault injection.
func (w *simWorld) release(ctx context.Context) {
	locks, err := lockkit.New(w.db.Client(), table)
	if err != nil {
		panic(err)
	}
	ctl := control.New(locks)
	seen, err := ctl.Look(ctx, spec.Name)
	if err == nil {
		err = ctl.Release(ctx, seen, "operator", "dead")
	}
	if err != nil {
		panic(err)
	}
}
