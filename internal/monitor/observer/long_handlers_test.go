package observer_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// TestHandlerShapeProperties runs handlers with code before and after their loop, swallowed errors
// and guards in a simulated stack. It checks:
//
//   - Every tick completes before the next.
//   - A completed tick has all its effects, or an alert reports the gap or the ignored error. Only
//     an error that is swallowed before the first checkpoint or after the loop may go unreported.
//   - No alert reports a gap in a tick whose runs all called their loop.
//   - Pages writes each row at most once, and a forced run of a gap does only the rest.
func TestHandlerShapeProperties(t *testing.T) {
	slow.SkipIfRace(t)
	t.Parallel()
	styles := []errorStyle{returnsErrors, catchesAll, commitsEarly, catchesAll, usesSentinel, retriesLoop}
	mishaps := []mishap{
		{},
		{},
		{beforeLoop, "guard"},
		{beforeLoop, "error"},
		{beforeLoop, "error"},
		{beforeLoop, "crash"},
		{kind: "error"},
		{kind: "error"},
		{kind: "crash"},
		{kind: "stall"},
		{afterLoop, "error"},
		{afterLoop, "error"},
		{afterLoop, "error"},
		{afterLoop, "crash"},
		{afterLoop, "stall"},
	}
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 18)) {
		n := first + i
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			rng := rand.New(rand.NewPCG(n, 0))
			j := newShapedJob(drawShape(rng, styles[n%uint64(len(styles))], mishaps))
			fault := dynamotest.Fault{
				Operation: pick(rng, "UpdateItem", "TransactWriteItems"), Skip: rng.IntN(14), Count: 1 + rng.IntN(2), Wait: time.Second,
				Kind: pick(rng, dynamotest.FaultDropAnswer, dynamotest.FaultLate, dynamotest.FaultFailBefore, dynamotest.FaultConflict),
			}
			j.simulate(t, func() { j.DB.Inject(fault) }, j.checkEffects)
		})
	}
}

// TestHandlersKeepReleasedEffects runs handlers with a guard, a sentinel error or a retry wrapper.
// The file has the effects that they had with commit 6b16a115, where a loop completed its tick.
// Never edit it.
func TestHandlersKeepReleasedEffects(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	recorded, err := os.ReadFile("testdata/effects-6b16a115.txt")
	if err != nil {
		t.Fatal(err)
	}
	styles := []errorStyle{returnsErrors, usesSentinel, retriesLoop}
	mishaps := []mishap{{}, {beforeLoop, "guard"}, {beforeLoop, "error"}, {kind: "error"}, {kind: "error"}, {kind: "error"}, {kind: "crash"}}
	for n, want := range strings.Split(strings.TrimSpace(string(recorded)), "\n") {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			j := newShapedJob(drawShape(rand.New(rand.NewPCG(uint64(n), 0)), styles[n%len(styles)], mishaps))
			j.simulate(t, func() {}, func() {
				if got := j.summary(); got != want {
					j.Errorf("effects differ:\n got %s\nwant %s", got, want)
				}
			})
		})
	}
}

// simulate deploys the job, calls prepare, waits until its ticks are completed and calls check.
func (j *shapedJob) simulate(t *testing.T, prepare, check func()) {
	t.Helper()
	t.Log(j.shape)
	inStack(t, function{spec: j.spec(), work: j.work}, func(s *stack) {
		j.stack = s
		until(-time.Second)
		prepare()
		for tick := time.Duration(0); tick < shapeTicks*shapePeriod; tick += shapePeriod {
			if !s.completes(tick, tick+shapePeriod-time.Second) {
				s.Fatalf("tick %s is not completed when the next is due", tick)
			}
		}
		time.Sleep(time.Minute) // a handler can continue after Commit
		check()
	})
}

// summary lists how often each effect happened in each tick.
func (j *shapedJob) summary() string {
	text := fmt.Sprintf("items %t, %s", j.items, j.style)
	for tick := time.Duration(0); tick < shapeTicks*shapePeriod; tick += shapePeriod {
		text += "; rows "
		for row := range shapeRows {
			text += fmt.Sprint(j.times(tick, row))
		}
		for p := range max(j.partitions, 1) {
			text += fmt.Sprintf(", guard %d before %d after %d", j.times(tick, "guard", p), j.times(tick, beforeLoop, p), j.times(tick, afterLoop, p))
		}
	}
	return text
}

// missing returns the effects that a tick lacks, apart from the undetectable losses.
func (j *shapedJob) missing(tick time.Duration) (keys []string) {
	want := func(what ...any) {
		key, excused := effectKey(tick, what...), false
		if j.locked(func() { excused = j.undetectable[key] }); !excused && j.times(tick, what...) == 0 {
			keys = append(keys, key)
		}
	}
	for row := range shapeRows {
		if j.style != usesSentinel || row < sentinelRow {
			want(row)
		}
	}
	for p := range max(j.partitions, 1) {
		want(afterLoop, p)
	}
	return keys
}

// alerted reports whether one alert has all of the texts.
func (j *shapedJob) alerted(texts ...string) bool {
	return slices.ContainsFunc(j.alertsSince(-day), func(a sentAlert) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(a.text, text) })
	})
}

func (j *shapedJob) checkEffects() {
	j.Log(j.summary())
	deadline := elapsed() + 12*time.Minute // after the next full check
	for tick := time.Duration(0); tick < shapeTicks*shapePeriod; tick += shapePeriod {
		var bypassed, hid bool
		j.locked(func() { bypassed, hid = j.bypassed[tick], j.hid[tick] })
		name := night.Add(tick).Format(time.RFC3339)
		gapReported := func() bool { return j.alerted(name+" completed with work left", "--tick "+name+" --force") }
		told := gapReported
		if !bypassed { // ignored errors alert once a day, so an earlier tick's alert counts
			told = func() bool { return hid && j.alerted(errHidden.Error()) }
		}
		if missing := j.missing(tick); len(missing) > 0 && !eventually(deadline, told) {
			j.Errorf("tick %s is completed without %v, and no alert says so: %v", tick, missing, j.alertsSince(-day))
		}
		j.checkRowsOnce(tick)
		switch {
		case !bypassed && gapReported():
			j.Errorf("tick %s has no gap, but an alert reports one: %v", tick, j.alertsSince(-day))
		case bypassed && j.partitions == 0: // the rerun of a partitioned tick repeats all rows
			j.forceGap(tick)
		}
	}
}

func (j *shapedJob) checkRowsOnce(tick time.Duration) {
	if j.items || j.style == retriesLoop { // a retried loop starts again at the run's cursor
		return
	}
	for row := range shapeRows {
		if n := j.times(tick, row); n > 1 {
			j.Errorf("row %d of tick %s was written %d times", row, tick, n)
		}
	}
}

// forceGap runs the command from a gap's alert, and repeats it while the rerun yields.
func (j *shapedJob) forceGap(tick time.Duration) {
	for range shapeRows {
		if res, _ := j.run(events.Tick{Time: night.Add(tick), Force: true, Rerun: "operator"}); res.Outcome == singleton.Completed {
			break
		}
	}
	if missing := j.missing(tick); len(missing) > 0 {
		j.Errorf("after a forced run, tick %s still lacks %v", tick, missing)
	}
	j.checkRowsOnce(tick)
}
