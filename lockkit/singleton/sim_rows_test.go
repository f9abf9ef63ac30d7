package singleton_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/repo/trial"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// TestEveryRowIsHandledOnce checks the user's data. Rows keep arriving while a job pages
// through them, runs fail in every way, clocks are wrong, and an operator intervenes. In the end each
// row must have been handled exactly once, or be in a recorded gap, apart from cursor edits.
// A forced rerun must handle each row of its interval once more.
//
// To cover a new feature, draw its setting in drawRowsPlan or add an entry to rowsActions.
// For a long run: go test ./lockkit/singleton -run TestEveryRow -rapid.checks=5000.
func TestEveryRowIsHandledOnce(t *testing.T) {
	slow.SkipIfRace(t)
	trial.Few(t, 70)
	seed.Check(t, func(rt *rapid.T) {
		plan := drawRowsPlan(rapid.Uint64().Draw(rt, "seed"))
		w := &rowsWorld{plan: plan, edits: rowsEdits{repeats: map[dataRow]int64{}}, faults: map[*singletontest.Process]rowsFault{}, commits: map[string]bool{}}
		singletontest.Test(t, w.simulate, singletontest.Final(w.finalProgram))
		if len(w.found) > 0 {
			rt.Logf("%+v, key order %t, commit %t\n%s\n%s", plan.spec, plan.keyOrder, plan.commits, strings.Join(w.trace, "\n"), w.found[0].text)
			rt.Fatalf("broken: %s", w.found[0].of)
		}
	})
}

const (
	rowOnce      invariant = "no row is handled twice"
	rowHandled   invariant = "every row is handled or in a recorded gap"
	gapJustified invariant = "only CatchUp or an operator leaves a gap"
	commitOnce   invariant = "no tick is committed twice"
	jobRecovers  invariant = "the job catches up after the faults end"
)

const (
	rowsPeriod = time.Minute // time between ticks
	rowsTicks  = 8           // number of ticks during which faults occur
)

// rowsTick returns the time of the nth tick.
func rowsTick(n int) time.Time {
	return time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC).Add(time.Duration(n) * rowsPeriod)
}

// dataRow is a row of user data. It arrives at its due time.
type dataRow struct {
	key string
	due time.Time
}

func (r dataRow) in(s span) bool { return r.due.After(s.from) && !r.due.After(s.to) }

func (r dataRow) customer() string { return r.key[:1] }

// rowsPlan holds the job settings, rows and actions of one simulation, all generated from a
// seed.
type rowsPlan struct {
	seed     uint64
	spec     job.Spec
	final    bool // the job has a final handler while it has partitions
	keyOrder bool // the job pages by key, like a Scan, instead of by time
	commits  bool // the last page uses Commit instead of Checkpoint
	rerunIDs bool // forced reruns have IDs
	rows     []dataRow
	steps    []rowsStep
}

// rowsStep is an action that starts at a given time, concurrently with the others.
type rowsStep struct {
	at   time.Time
	tick int // the newest tick that is due
	rng  *rand.Rand
	do   func(*rowsWorld, rowsStep)
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// drawRowsPlan generates a plan with uniform random choices. It avoids rapid's generators,
// because they prefer small plans that rarely combine features.
func drawRowsPlan(seed uint64) rowsPlan {
	rng := rand.New(rand.NewPCG(seed, 0))
	p := rowsPlan{
		spec: job.Spec{
			Name: "rows", Lease: 15 * time.Second, Timeout: 100 * time.Second,
			Policy:           pick(rng, job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue, job.Supersede),
			CatchUp:          pick(rng, 0, 0, 2*rowsPeriod),
			ExpectedInterval: pick(rng, 0, rowsPeriod, rowsPeriod),
			MaxAge:           pick(rng, 0, 0, 3*rowsPeriod),
			WorkTime:         pick(rng, 0, 50*time.Second),
		},
		seed: seed, keyOrder: pick(rng, true, true, false), commits: pick(rng, true, false), rerunIDs: pick(rng, true, true, false),
	}
	actions := rowsActions()
	if rng.IntN(2) == 0 {
		actions = append(actions, p.drawChain(rng)...)
	}
	for due := rowsTick(-4); due.Before(rowsTick(rowsTicks)); due = due.Add(rowsPeriod / 4) {
		p.rows = append(p.rows, dataRow{fmt.Sprintf("%016x", rng.Uint64()), due})
	}
	add := func(tick int, after time.Duration, do func(*rowsWorld, rowsStep)) {
		// Give each step a slightly different time, so that the same seed always produces the same
		// order.
		at := rowsTick(tick).Add(after + time.Duration(len(p.steps))*time.Millisecond)
		p.steps = append(p.steps, rowsStep{at, tick, rand.New(rand.NewPCG(rng.Uint64(), 0)), do})
	}
	for tick := range rowsTicks {
		if rng.IntN(6) > 0 {
			add(tick, 0, (*rowsWorld).deliverOnTime)
		}
		for range rng.IntN(4) {
			add(tick, time.Duration(rng.IntN(60))*time.Second, pick(rng, actions...))
		}
	}
	return p
}

// rowsActions lists the actions that can occur between two ticks.
func rowsActions() []func(*rowsWorld, rowsStep) {
	return []func(*rowsWorld, rowsStep){
		(*rowsWorld).deliverOnTime, (*rowsWorld).deliverLate, (*rowsWorld).runManually, (*rowsWorld).runManually,
		(*rowsWorld).force, (*rowsWorld).force, (*rowsWorld).runWithoutTick,
		(*rowsWorld).stop, (*rowsWorld).pause, (*rowsWorld).breakNetwork, (*rowsWorld).breakNetwork, (*rowsWorld).replayTransaction,
		(*rowsWorld).skipTick, (*rowsWorld).skipRow, (*rowsWorld).clearCursor,
	}
}

func (w *rowsWorld) deliverOnTime(s rowsStep) {
	w.deliver(singletontest.At(rowsTick(s.tick)), drawRowsFault(s.rng))
}

func (w *rowsWorld) deliverLate(s rowsStep) {
	w.deliver(singletontest.At(rowsTick(s.tick-1-s.rng.IntN(3))), drawRowsFault(s.rng))
}

// runManually runs a tick that is not on the schedule and may not be due yet, in a process whose
// clock may be wrong. It cannot use Process.Start, which would wait for the tick.
func (w *rowsWorld) runManually(s rowsStep) {
	skew := pick(s.rng, 0, 0, 20*time.Second, 10*time.Minute, -20*time.Second, -10*time.Minute)
	offset := pick(s.rng, 0, 0, skew, 3*time.Second, 30*time.Second, time.Hour, -90*time.Second)
	tick := events.Tick{Time: time.Now().Add(offset).Truncate(time.Second)}
	p, spec := w.Process(), w.deployed()
	opts := []singleton.Option{singleton.WithClock(func() time.Time { return time.Now().Add(skew) })}
	if spec.Partitions > 0 {
		opts = append(opts, singleton.WithFinal(w.finalProgram(p)))
	}
	ctx, cancel := context.WithTimeout(w.T.Context(), spec.Timeout)
	defer cancel()
	res, err := singleton.Do(ctx, p.Locks(), spec, tick, w.program(rowsFault{})(p), opts...)
	w.tracef("manual tick %s, clock off by %s: %s, %v", hour(tick.Time), skew, res.Outcome, err)
	w.publish(res)
}

func (w *rowsWorld) runWithoutTick(rowsStep) { w.deliver(events.Tick{}, rowsFault{}) }

func (w *rowsWorld) stop(rowsStep) {
	state, err := w.operator.Look(w.T.Context(), w.plan.spec.Name)
	if err == nil && state.Held() {
		w.tracef("stop: %v", w.operator.Stop(w.T.Context(), state.Job, state.Token, "operator"))
	}
}

func (w *rowsWorld) pause(s rowsStep) {
	until := time.Now().Add(pick(s.rng, rowsPeriod/2, 2*rowsPeriod))
	_, err := w.operator.Pause(w.T.Context(), w.plan.spec.Name, control.Pause{By: "operator", Why: "test", Until: until})
	w.tracef("pause until %s: %v", hour(until), err)
}

func (w *rowsWorld) breakNetwork(s rowsStep) {
	f := locktest.Fault{
		Operation: pick(s.rng, "", "UpdateItem", "TransactWriteItems", "TransactWriteItems"),
		Skip:      s.rng.IntN(3), Count: 1 + s.rng.IntN(4), Wait: pick(s.rng, time.Second, time.Second, 15*time.Second),
		Kind: pick(s.rng, locktest.FaultDropAnswer, locktest.FaultDelayAnswer, locktest.FaultLate, locktest.FaultFailBefore,
			locktest.FaultBlackHole, locktest.FaultThrottle, locktest.FaultConflict),
	}
	w.tracef("network fault: %s on %q", f.Kind, f.Operation)
	defer w.DB.Inject(f)()
	time.Sleep(rowsPeriod)
}

// replayTransaction sends a copy of the next transaction after DynamoDB has forgotten its
// idempotency token.
func (w *rowsWorld) replayTransaction(s rowsStep) {
	bodies := make(chan []byte, 1)
	defer w.DB.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultFailBefore, Match: func(r locktest.FaultRequest) bool {
		select {
		case bodies <- requestToken.ReplaceAll(r.Body, []byte(`"ClientRequestToken":"`+fmt.Sprint(s.at.UnixMilli())+`"`)):
		default:
		}
		return false
	}})()
	select {
	case body := <-bodies:
		time.Sleep(pick(s.rng, 0, 5*time.Millisecond, 2*time.Second, 20*time.Second))
		ctx, cancel := context.WithTimeout(w.T.Context(), rowsPeriod/2)
		defer cancel()
		req := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", bytes.NewReader(body))
		req.Header.Set("X-Amz-Target", "DynamoDB_20120810.TransactWriteItems")
		if resp, err := w.DB.Do(req); err == nil {
			w.tracef("replayed a transaction: status %d", resp.StatusCode)
			resp.Body.Close()
		}
	case <-time.After(rowsPeriod):
	}
}

var requestToken = regexp.MustCompile(`"ClientRequestToken":"[^"]*"`)
