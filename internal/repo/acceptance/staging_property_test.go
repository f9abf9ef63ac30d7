package acceptance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
)

// TestPublishedDataProperties draws a job that resets its staging area, fills it in a loop and publishes it,
// with guards, partitions and a final handler. One tick fails, crashes and skips rows, and an operator
// recovers it with cursor edits, --skip, --force and --skipped. It checks:
//
//   - No publication is partial, apart from rows that are still skipped.
//   - In the end, every row is published once, and has had one idempotency key.
//   - A rerun after --skip does not repeat a finished loop.
//
// To repeat a case, set TEST_SEED=N and pass -run 'PublishedDataProperties/^N$'.
func TestPublishedDataProperties(t *testing.T) {
	slow.SkipIfRace(t)
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 12)) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			t.Parallel()
			c := drawStagingCase(first + i)
			t.Logf("%+v", c)
			simulate(t, c.play)
		})
	}
}

// stagingCase is the random input of one simulation.
type stagingCase struct {
	stagingShape
	broken  string // the step that blocks the tick until the operator acts
	queued  bool   // a later tick is due by then
	remedy  string // a flag of progress, or "" if the operator only repairs the step
	invalid []string
	mishaps [2]map[string]error // in the tick, and in the reruns

	forces     bool // the operator reruns the whole tick before the skipped rows
	redeployed int  // the partition count at the time of the reruns
}

func oneOf[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

func drawStagingCase(n uint64) stagingCase {
	rng := rand.New(rand.NewPCG(n, 0))
	c := stagingCase{
		stagingShape: stagingShape{runtime: simulation.GoStart, guard: rng.IntN(2) == 0},
		broken:       oneOf(rng, "4", "8", stepPublish, stepPublish),
		queued:       rng.IntN(3) > 0,
		remedy:       []string{"", "--clear-cursor", "--set-cursor", "--skip"}[n%4], // consecutive seeds cover every remedy and kind of job
	}
	c.loop = oneOf(rng, loopOverKeys, loopOverKeys, loopOverTokens, loopOverTokens, loopOverPages)
	if kind := n / 4 % 3; kind > 0 {
		c.long = true
		c.runtime = oneOf(rng, simulation.GoStart, simulation.Layer)
		c.rowTakes = oneOf(rng, 0, 3*time.Second)
		if kind == 2 {
			c.partitions = oneOf(rng, 2, 3)
			c.redeployed = oneOf(rng, c.partitions, 4)
		}
	}
	if c.loop != loopOverPages {
		c.invalid = oneOf(rng, nil, []string{"1"}, []string{"0", "3", "7"})
	}
	for i := range c.mishaps {
		c.mishaps[i] = map[string]error{}
		for range rng.IntN(3) {
			step := oneOf(rng, stepSetup, stepAfter, stepPublish, strconv.Itoa(rng.IntN(stagedRows)))
			c.mishaps[i][step] = oneOf(rng, simulation.ErrDown, simulation.ErrKilled)
		}
	}
	c.forces = rng.IntN(3) == 0

	// A guard takes work that starts again for finished work, if all rows are sent.
	restarts := c.remedy == "--clear-cursor" || (c.remedy == "--skip" && c.partitions > 0)
	if c.forces || (restarts && c.broken == stepPublish) {
		c.guard = c.guard && len(c.invalid) > 0
	}
	return c
}

func (c stagingCase) play(s *simulation.Installation) {
	j := deployStaging(s, c.stagingShape)
	j.invalidate(c.invalid...)
	j.failOnce(c.mishaps[0])
	j.breakStep(c.broken)
	s.PassTicks(j.f, 1)
	if c.queued {
		s.PassTicks(j.f, 1)
	}
	j.failOnce(nil)
	c.unblock(j)
	s.PassTicks(j.f, 1)

	j.failOnce(c.mishaps[1])
	if c.redeployed != c.partitions {
		j.deploy(c.redeployed)
	}
	if c.forces {
		j.rerun(j.tick(1), "--force")
	}
	j.invalidate()
	for _, tick := range j.skippedTicks() {
		j.rerun(tick, "--skipped")
	}
	j.audit(len(c.invalid))
}

// unblock applies the remedy, and repairs the broken step.
func (c stagingCase) unblock(j *stagingJob) {
	state := j.state()
	edit := "progress export --reason test --yes"
	for _, p := range state.Partitions {
		if p.Status != control.PartitionDone && c.remedy != "--skip" {
			state = p.State
			edit += fmt.Sprint(" --partition ", p.Index)
			break
		}
	}
	switch {
	case c.remedy == "--skip":
		c.skipAndRerun(j, edit, state)
	case c.remedy == "" || state.Cursor == "": // a final handler without a loop has no cursor
	case c.remedy == "--set-cursor":
		start := map[stagingLoop]string{loopOverKeys: `{"after_item":""}`, loopOverTokens: `{"items_token":""}`, loopOverPages: "0"}
		j.s.Want(exitOK, fmt.Sprintf("%s --set-cursor '%s'", edit, start[c.loop]))
	default:
		j.s.Want(exitOK, edit+" --clear-cursor")
	}
	j.breakStep("")
}

func (c stagingCase) skipAndRerun(j *stagingJob, edit string, state control.State) {
	finishedLoop := c.partitions == 0 && state.Cursor == itemloop.Finished
	ticks := []string{j.tick(1)}
	if finishedLoop && c.queued { // a longer gap would give unfinished rows new keys
		dues := j.s.Dues(j.f)
		ticks = append(ticks, dues[len(dues)-1].At.Add(time.Duration(state.CursorTick.Second())*time.Second).Format(time.RFC3339))
	}
	j.s.Want(exitOK, edit+" --skip --tick "+ticks[len(ticks)-1])
	j.breakStep("")
	j.s.Pass(10 * time.Minute)
	calls := j.calls()
	j.rerun(ticks[0], "--force")
	if repeated := j.calls() - calls; finishedLoop && repeated > 0 {
		j.s.Errorf("the rerun of a finished loop handled %d rows", repeated)
	}
	for _, tick := range ticks[1:] {
		j.rerun(tick, "--force")
	}
}

func (j *stagingJob) state() control.State {
	client, jobs := j.s.Client(j.f.Name)
	state, err := client.Look(j.s.Context(), jobs[0].Spec.Name)
	j.s.Must(err)
	return state
}

func (j *stagingJob) skippedTicks() (ticks []string) {
	for _, item := range j.state().Skipped {
		if tick := item.Tick.Format(time.RFC3339); !slices.Contains(ticks, tick) {
			ticks = append(ticks, tick)
		}
	}
	return ticks
}

// rerun repeats a command that a mishap has ended.
func (j *stagingJob) rerun(tick, flag string) {
	j.s.Helper()
	line := fmt.Sprintf("run export --tick %s %s --yes", tick, flag)
	var out simulation.Output
	for range 3 {
		if out = j.s.Shell(line); out.Code == exitOK {
			return
		}
	}
	j.s.Errorf("%s: exit code %d:\n%s", line, out.Code, out)
}
