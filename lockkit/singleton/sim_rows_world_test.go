package singleton_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// rowsWorld runs one plan of TestEveryRowIsHandledOnce.
type rowsWorld struct {
	*singletontest.World
	plan     rowsPlan
	operator *control.Controls
	chain    rowsChain

	mu        sync.Mutex
	started   bool
	floor     time.Time // the Since of the first attempt; all later rows must be handled
	gaps      []span    // all gaps that the lock item has shown
	edits     rowsEdits
	faults    map[*singletontest.Process]rowsFault
	commits   map[string]bool // keys of the counters that each Commit increments
	reruns    []*rowsRerun
	summaries []*rowsSummary
	trace     []string
	found     []violation
}

func (w *rowsWorld) simulate(world *singletontest.World) {
	w.World, w.operator = world, control.New(world.Process().Locks())
	w.CreateTable(effects, "pk", "")
	stopObserver := w.startObserver()
	var steps sync.WaitGroup
	for _, s := range w.plan.steps {
		steps.Go(func() {
			time.Sleep(time.Until(s.at))
			s.do(w, s)
		})
	}
	steps.Wait()
	last := rowsTick(rowsTicks + 3) // after every pause and fault
	time.Sleep(time.Until(last))
	w.deliver(singletontest.At(last), rowsFault{})
	last = w.awaitChain(last)
	w.finishRerun()
	stopObserver()
	if done := w.Completed(w.plan.spec.Name); !done.Equal(last) {
		w.broken(jobRecovers, "the last completed tick is %s, want %s", hour(done), hour(last))
	}
	w.collectGap()
	w.checkRows()
	w.checkFinals()
	w.checkReruns()
	w.checkSummaries()
}

func (w *rowsWorld) checkRows() {
	for key := range w.commits {
		if times := numberIn(w.DB.Item(effects, lockkit.Item{"pk": s(key)})["handled"]); times > 1 {
			w.broken(commitOnce, "%s was applied %d times", key, times)
		}
	}
	for _, r := range w.plan.rows {
		switch times := numberIn(w.DB.Item(effects, lockkit.Item{"pk": s(r.key)})["handled"]); {
		case times > 1+w.edits.repeats[r]:
			w.broken(rowOnce, "row %s, due at %s, was handled %d times", r.key, hour(r.due), times)
		case times == 0 && r.due.After(w.floor) && !slices.ContainsFunc(w.gaps, r.in) && !slices.Contains(w.edits.skippedRows, r):
			w.broken(rowHandled, "row %s, due at %s, was never handled; gaps: %v", r.key, hour(r.due), w.gaps)
		}
	}
}

// collectGap saves the gap on the lock item, which stores only the latest gap. It reports a
// violation unless CatchUp or an operator's skip explains the gap.
func (w *rowsWorld) collectGap() {
	stored := wire.ReadGap(w.Lock(w.plan.spec.Name))
	gap, catchUp := span{stored.From, stored.To}, w.plan.spec.CatchUp
	w.mu.Lock()
	defer w.mu.Unlock()
	if gap.from.IsZero() || slices.Contains(w.gaps, gap) { // a gap without From only marks the start of the first interval
		return
	}
	w.gaps = append(w.gaps, gap)
	if slices.ContainsFunc(w.edits.skippedTicks, gap.to.Equal) {
		return
	}
	if catchUp == 0 || w.Completed(w.plan.spec.Name).Sub(gap.to) < catchUp {
		w.found = append(w.found, violation{gapJustified, fmt.Sprintf("gap %v with CatchUp %s", gap, catchUp)})
	}
}

// rowsFault is how one invocation misbehaves. The zero value is a fast, healthy invocation.
type rowsFault struct {
	pageTime time.Duration
	kind     string
	careless bool   // the handler ignores the error of its Commit
	forced   bool   // set by deliver
	rerun    string // the ID of a forced rerun; set by deliver
	point    int    // when the fault occurs: 2n is before page n is written, and 2n+1 is after
}

func drawRowsFault(rng *rand.Rand) rowsFault {
	return rowsFault{
		pageTime: pick(rng, time.Second, 9*time.Second, 28*time.Second),
		kind:     pick(rng, "", "", "error", "yield", "crash", "late crash", "stall", "panic"),
		careless: rng.IntN(3) == 0,
		point:    pick(rng, 0, 0, 1, 2, 3, 5),
	}
}

func (f rowsFault) trigger(p *singletontest.Process, run *singleton.Run) error {
	switch f.kind {
	case "error":
		return errBoom
	case "yield":
		return run.Yield()
	case "crash":
		p.Kill()
	case "late crash": // during whatever follows, such as a heartbeat or the next page
		time.AfterFunc(6*time.Second, p.Kill)
	case "stall":
		p.Freeze()
		time.AfterFunc(80*time.Second, p.Thaw)
	case "panic":
		panic(errBoom)
	}
	return nil
}

// deliver invokes the job in a new process and waits until it responds or times out.
func (w *rowsWorld) deliver(tick events.Tick, fault rowsFault) singleton.Result {
	p := w.Process()
	fault.forced, fault.rerun = tick.Force, tick.Rerun
	w.locked(func() { w.faults[p] = fault })
	w.tracef("deliver %s %s, partition %d, fault %+v", tick.Source, hour(tick.Time), tick.Partition, fault)
	select {
	case e := <-p.Start(w.deployed(), w.program(fault), tick):
		w.tracef("delivery of %s: %s", hour(tick.Time), e)
		w.publish(e.Result)
		if e.Result.Marked && w.Completed(w.plan.spec.Name).Before(tick.Time) {
			w.broken(reportTrue, "tick %s is not completed, but its result is %+v", hour(tick.Time), e.Result)
		}
		return e.Result
	case <-time.After(w.plan.spec.Timeout):
		return singleton.Result{}
	}
}

// program returns the simulated user's job. Its writes increment counters, which reveals
// repeated pages.
func (w *rowsWorld) program(fault rowsFault) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		point := -1
		reach := func(run *singleton.Run) error {
			if point++; point == fault.point {
				return fault.trigger(p, run)
			}
			return nil
		}
		return func(ctx context.Context, run *singleton.Run) error {
			w.presentToken(ctx, run)
			if run.Tick.IsZero() {
				return run.Checkpoint(ctx, "~") // sorts after every row, and must not be stored
			}
			w.sealSummaries(ctx, run)
			counter := w.begin(run, fault)
			for cursor, more := run.Cursor, true; more; {
				if err := sleep(ctx, fault.pageTime); err != nil {
					return err
				}
				if err := reach(run); err != nil {
					return err
				}
				var page []dataRow
				if page, more = w.readPage(run, cursor); len(page) == 0 {
					return nil
				}
				cursor = w.position(page[len(page)-1])
				if err := w.writePage(ctx, run, page, counter, more); err != nil {
					if fault.careless && w.plan.commits && !more {
						return nil // the run must fail anyway
					}
					return err
				}
				if err := reach(run); err != nil {
					return err
				}
			}
			if !w.plan.commits || counter != "handled" {
				return nil
			}
			if fault.kind == "stall" && point < fault.point {
				fault.trigger(p, run)
			}
			return w.writeSummary(ctx, run)
		}
	}
}

// begin records the start of a handler call. It returns the attribute that the handler
// increments for each row: "rerun" and the ID in a forced rerun, and "handled" otherwise.
func (w *rowsWorld) begin(run *singleton.Run, fault rowsFault) (counter string) {
	w.tracef("handler: (%s, %s], partition %d of %d, cursor %q", hour(runtest.Since(run)), hour(run.Tick), run.Partition, run.Partitions, run.Cursor)
	w.collectGap()
	if fault.forced && !run.Tick.After(w.Completed(w.plan.spec.Name)) {
		return "rerun" + fault.rerun
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.started {
		w.started, w.floor = true, runtest.Since(run)
	}
	return "handled"
}

// position returns the value by which the job sorts a row for paging: its key or its due time.
func (w *rowsWorld) position(r dataRow) string {
	if w.plan.keyOrder {
		return r.key
	}
	return hour(r.due)
}

// readPage returns the next rows of a run, among the rows that have arrived.
func (w *rowsWorld) readPage(run *singleton.Run, cursor string) (page []dataRow, more bool) {
	const size = 3
	page = slices.DeleteFunc(slices.Clone(w.plan.rows), func(r dataRow) bool {
		return r.due.After(time.Now()) || !r.in(span{runtest.Since(run), run.Tick}) || !run.Owns(r.customer()) || w.position(r) <= cursor
	})
	slices.SortFunc(page, func(a, b dataRow) int { return strings.Compare(w.position(a), w.position(b)) })
	return page[:min(size, len(page))], len(page) > size
}

func (w *rowsWorld) writePage(ctx context.Context, run *singleton.Run, page []dataRow, counter string, more bool) error {
	var items []types.TransactWriteItem
	for _, r := range page {
		items = append(items, increment(r.key, counter))
	}
	if w.plan.commits && !more {
		key := fmt.Sprintf("the Commit of tick %s, partition %d", hour(run.Tick), run.Partition)
		w.locked(func() { w.commits[key] = true })
		return run.Commit(ctx, append(items, increment(key, counter))...)
	}
	return run.Checkpoint(ctx, w.position(page[len(page)-1]), items...)
}

func increment(key, counter string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: new(effects), Key: lockkit.Item{"pk": s(key)}, UpdateExpression: new("ADD " + counter + " :one"),
		ExpressionAttributeValues: lockkit.Item{":one": n(1)},
	}}
}

func (w *rowsWorld) tracef(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trace = append(w.trace, hour(time.Now().UTC())+" "+fmt.Sprintf(format, args...))
}

func (w *rowsWorld) broken(of invariant, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.found = append(w.found, violation{of, fmt.Sprintf(format, args...)})
}
