package observer_test

// This file has the job of TestHandlerShapeProperties: a loop with code before and after it.

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	shapeTicks  = 2
	shapePeriod = 30 * time.Minute
	shapeRows   = 6 // in each tick; a run has time for about half of them
	sentinelRow = 4
)

// errorStyle is how a handler treats errors.
type errorStyle string

const (
	returnsErrors errorStyle = "returns errors"
	catchesAll    errorStyle = "catches all"   // returns nil after any error
	usesSentinel  errorStyle = "uses sentinel" // ends its loop at sentinelRow with an error, and later calls Commit
	retriesLoop   errorStyle = "retries loop"  // calls the loop again after a row fails
	commitsEarly  errorStyle = "commits early" // calls Commit before the code after the loop
)

// errHidden never fails a tick, so an alert that quotes it must be about an ignored error.
var errHidden = errors.New("hidden from the runner")

// The places at which an attempt can go wrong, in addition to the rows.
const (
	beforeLoop = "before"
	afterLoop  = "after"
)

// mishap is what goes wrong in one attempt.
type mishap struct {
	place string
	kind  string // "error", "crash", "stall", "guard" for a guard that finds nothing due, or "" for nothing
}

// share is one lock's part of a tick.
type share struct {
	tick      time.Duration
	partition int
}

// shape is the random input of one simulation. Mishaps are scripted by attempt and not by time, so
// a handler's effects do not depend on how soon it is retried.
type shape struct {
	items      bool // the loop is Items instead of Pages
	style      errorStyle
	partitions int
	mishaps    map[share][]mishap
}

func (s shape) String() string {
	return fmt.Sprintf("items %t, %s, %d partitions, mishaps %v", s.items, s.style, s.partitions, s.mishaps)
}

func (s shape) spec() job.Spec {
	return job.Spec{Schedule: "cron(0/30 * * * ? *)", Timeout: 2 * time.Minute, FinishWithin: shapePeriod, Partitions: s.partitions}
}

// drawShape draws a handler's loop and up to three mishaps for each share. A mishap at a place that
// its attempt does not reach has no effect.
func drawShape(rng *rand.Rand, style errorStyle, mishaps []mishap) shape {
	s := shape{items: rng.IntN(2) == 0, style: style, partitions: pick(rng, 0, 0, 0, 2), mishaps: map[share][]mishap{}}
	for tick := range shapeTicks {
		for partition := range max(s.partitions, 1) {
			script := make([]mishap, 3)
			for i := range script {
				script[i] = pick(rng, mishaps...)
				if script[i].place == "" && script[i].kind != "" {
					script[i].place = strconv.Itoa(rng.IntN(shapeRows))
				}
			}
			s.mishaps[share{time.Duration(tick) * shapePeriod, partition}] = script
		}
	}
	return s
}

// shapedJob runs one shape. The stack's mu guards its maps.
type shapedJob struct {
	shape
	*stack
	attempts map[share]int
	effects  map[string]int64 // effects outside of transactions, by effectKey

	undetectable map[string]bool        // effects that the runner cannot know to be missing, by effectKey
	bypassed     map[time.Duration]bool // ticks in which a run returned nil without calling its inherited loop
	hid          map[time.Duration]bool // ticks in which a row's error was swallowed, or an error followed Commit
}

func newShapedJob(s shape) *shapedJob {
	return &shapedJob{
		shape: s, attempts: map[share]int{}, effects: map[string]int64{},
		undetectable: map[string]bool{}, bypassed: map[time.Duration]bool{}, hid: map[time.Duration]bool{},
	}
}

func effectKey(tick time.Duration, what ...any) string { return fmt.Sprint(tick, what) }

// times returns how often an effect happened.
func (j *shapedJob) times(tick time.Duration, what ...any) (n int64) {
	key := effectKey(tick, what...)
	j.locked(func() { n = j.effects[key] })
	return n + j.counter(key)
}

// attempt is one call of the job's handler.
type attempt struct {
	*shapedJob
	share
	run    *singleton.Run
	mishap mishap
}

func (j *shapedJob) work(ctx context.Context, run *singleton.Run) error {
	a := &attempt{shapedJob: j, run: run, share: share{run.Tick.Sub(night), run.Partition}}
	j.locked(func() {
		if script, n := j.mishaps[a.share], j.attempts[a.share]; n < len(script) && rerunID(ctx, run) == "" {
			a.mishap = script[n]
		}
		j.attempts[a.share]++
	})
	j.Note("handler: %+v, cursor %q, mishap %v", a.share, run.Cursor, a.mishap)
	if a.mishap.kind == "guard" {
		a.record("guard", a.partition)
		a.bypassLoop()
		return nil
	}
	if err := a.steps(ctx); j.style != catchesAll {
		return err
	}
	return nil
}

func (a *attempt) steps(ctx context.Context) error {
	if err := a.reach(ctx, beforeLoop); err != nil {
		return err
	}
	a.record(beforeLoop, a.partition)
	err := a.loop(ctx)
	if a.style == retriesLoop && errors.Is(err, errDown) {
		err = a.loop(ctx)
	}
	endedEarly := a.style == usesSentinel && errors.Is(err, errHidden)
	if endedEarly {
		err = nil
	}
	if a.style == commitsEarly && err == nil {
		err = a.run.Commit(ctx)
	}
	if err != nil {
		return err
	}
	if err := a.reach(ctx, afterLoop); err != nil {
		return err
	}
	a.record(afterLoop, a.partition)
	if endedEarly {
		return a.run.Commit(ctx)
	}
	return nil
}

// loop handles the rows that the run owns. Pages writes them in its transactions.
func (a *attempt) loop(ctx context.Context) error {
	if !a.items {
		return singleton.Pages(ctx, a.run, func(ctx context.Context, row int) (writes []types.TransactWriteItem, next int, _ error) {
			if a.run.Owns(strconv.Itoa(row)) {
				writes = append(writes, increment(effectKey(a.tick, row)))
			}
			return writes, (row + 1) % shapeRows, a.handleRow(ctx, row)
		})
	}
	return singleton.Items(ctx, a.run, singleton.Loop[int]{
		List: func(_ context.Context, after string) (rows []int, more bool, _ error) {
			for row := range shapeRows {
				if strconv.Itoa(row) > after {
					rows = append(rows, row)
				}
			}
			return rows, false, nil
		},
		Key: strconv.Itoa,
		Handle: func(ctx context.Context, row int, _ string) error {
			err := a.handleRow(ctx, row)
			if err == nil {
				a.record(row)
			}
			return err
		},
		Shared: true,
	})
}

func (a *attempt) handleRow(ctx context.Context, row int) error {
	if a.style == usesSentinel && row >= sentinelRow {
		return errHidden
	}
	if err := a.reach(ctx, strconv.Itoa(row)); err != nil {
		return err
	}
	return sleep(ctx, 25*time.Second)
}

func (a *attempt) record(what ...any) {
	a.locked(func() { a.effects[effectKey(a.tick, what...)]++ })
}

// reach applies the attempt's mishap, once, if it belongs to the place.
func (a *attempt) reach(ctx context.Context, place string) error {
	if a.mishap.place != place {
		return nil
	}
	kind, committed := a.mishap.kind, a.style == commitsEarly && place == afterLoop
	a.mishap = mishap{}
	switch {
	case kind == "stall":
		simulation.ProcessOf(ctx).Stall(3 * time.Minute)
		return nil
	case kind == "crash":
		if simulation.ProcessOf(ctx).Kill(); committed {
			a.excuse(afterLoop, a.partition)
		}
		return errors.New("killed")
	case a.style != catchesAll && !committed:
		return errDown
	case place == beforeLoop:
		a.bypassLoop()
	case place == afterLoop && !committed:
		a.excuse(afterLoop, a.partition)
	default:
		a.locked(func() { a.hid[a.tick] = true })
	}
	return errHidden
}

// bypassLoop notes that the handler returns nil without calling its loop. The runner can detect
// that only if an earlier run has stored a cursor.
func (a *attempt) bypassLoop() {
	if a.run.Cursor != "" {
		a.locked(func() { a.bypassed[a.tick] = true })
		return
	}
	a.excuse(afterLoop, a.partition)
	for row := range shapeRows {
		if a.run.Owns(strconv.Itoa(row)) {
			a.excuse(row)
		}
	}
}

func (a *attempt) excuse(what ...any) {
	a.locked(func() { a.undetectable[effectKey(a.tick, what...)] = true })
}
