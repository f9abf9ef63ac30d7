package acceptance

// This file has a job that stages rows in a loop and then publishes them, as docs/jobs.md recommends.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	stagedRows     = 9 // for each due time
	stagedPageSize = 3
)

type stagingLoop string

const (
	loopOverKeys   stagingLoop = "List"
	loopOverTokens stagingLoop = "ListPage"
	loopOverPages  stagingLoop = "Pages"
)

// The steps at which a staging job can fail, in addition to the rows "0" to "8".
const (
	stepSetup   = "setup"
	stepAfter   = "after" // follows the loop in the main handler
	stepPublish = "publish"
)

// stagingShape is a staging job's code and deployment.
type stagingShape struct {
	runtime    simulation.Runtime
	long       bool
	partitions int // if set, the final handler publishes
	loop       stagingLoop
	guard      bool // the handler returns early if it has sent all its rows
	rowTakes   time.Duration
}

type stagingArea struct {
	tick      time.Time
	partition int
}

type publication struct {
	since, tick time.Time
	rows        int
}

// stagingJob is the function "export" and its data.
type stagingJob struct {
	stagingShape
	s *simulation.Installation
	f *simulation.Function

	mu        sync.Mutex
	broken    string           // a step that always fails
	mishaps   map[string]error // steps that fail once
	invalid   []string         // rows that the handler skips at every due time
	staging   map[stagingArea]map[string]bool
	sent      map[string][]string // the idempotency key of each call, by row
	published []publication
	ticks     []time.Time // in the order of their first handler calls
}

// deployStaging deploys an hourly job, and lets it complete its first tick.
func deployStaging(s *simulation.Installation, shape stagingShape) *stagingJob {
	j := &stagingJob{stagingShape: shape, s: s, staging: map[stagingArea]map[string]bool{}, sent: map[string][]string{}}
	j.f = &simulation.Function{Name: "export", Runtime: shape.runtime, Schedule: simulation.Hourly, Work: j.work}
	if shape.partitions > 0 {
		j.f.Final = j.work
	}
	j.deploy(shape.partitions)
	s.PassTicks(j.f, 1)
	return j
}

func (j *stagingJob) deploy(partitions int) {
	if j.long {
		j.f.Spec = fmt.Sprintf(`{"finishWithin":"3h","partitions":%d}`, partitions)
	}
	j.s.Deploy(j.f)
}

func (j *stagingJob) locked(f func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	f()
}

func (j *stagingJob) breakStep(step string) { j.locked(func() { j.broken = step }) }

func (j *stagingJob) failOnce(steps map[string]error) { j.locked(func() { j.mishaps = steps }) }

func (j *stagingJob) invalidate(rows ...string) { j.locked(func() { j.invalid = rows }) }

// tick returns the argument of --tick for the job's nth tick. Tick 0 precedes all faults.
func (j *stagingJob) tick(n int) (text string) {
	j.locked(func() { text = j.ticks[n].Format(time.RFC3339) })
	return text
}

// rows returns the keys of an interval in order. The last character of a key is its step.
func (j *stagingJob) rows(since, tick time.Time) (keys []string) {
	for _, due := range j.s.Dues(j.f) {
		if due.At.After(since) && !due.At.After(tick) {
			for row := range stagedRows {
				keys = append(keys, fmt.Sprint(due.At.Format("15h/"), row))
			}
		}
	}
	return keys
}

func (j *stagingJob) reach(step string) (err error) {
	j.locked(func() {
		err = j.mishaps[step]
		delete(j.mishaps, step)
		if step == j.broken {
			err = simulation.ErrDown
		}
	})
	return err
}

func (j *stagingJob) work(ctx context.Context, run *singleton.Run) error {
	j.s.Note("handler: tick %s, partition %d of %d, final %t, cursor %q", run.Tick.Format(time.TimeOnly), run.Partition, run.Partitions, run.Final, run.Cursor)
	if run.Final {
		return j.publish(run)
	}
	if run.Cursor != "" && !json.Valid([]byte(run.Cursor)) {
		return fmt.Errorf("cannot parse cursor %q", run.Cursor)
	}
	j.locked(func() {
		if !slices.Contains(j.ticks, run.Tick) {
			j.ticks = append(j.ticks, run.Tick)
		}
	})
	if run.Cursor == "" && j.guard && !j.hasUnsent(run) {
		return nil
	}
	if run.Cursor == "" {
		j.locked(func() { j.staging[stagingArea{run.Tick, run.Partition}] = map[string]bool{} })
	}
	if err := j.reach(stepSetup); err != nil {
		return err
	}
	if err := j.fill(ctx, run); err != nil {
		return err
	}
	if err := j.reach(stepAfter); err != nil || j.partitions > 0 {
		return err
	}
	return j.publish(run)
}

func (j *stagingJob) hasUnsent(run *singleton.Run) (found bool) {
	rows := j.rows(runtest.Since(run), run.Tick)
	j.locked(func() {
		found = slices.ContainsFunc(rows, func(row string) bool { return run.Owns(row) && len(j.sent[row]) == 0 })
	})
	return found
}

func (j *stagingJob) fill(ctx context.Context, run *singleton.Run) error {
	rows := j.rows(runtest.Since(run), run.Tick)
	page := func(from int) (_ []string, next int) {
		if end := from + stagedPageSize; end < len(rows) {
			return rows[from:end], end
		}
		return rows[from:], 0
	}
	if j.loop == loopOverPages {
		return singleton.Pages(ctx, run, func(ctx context.Context, from int) ([]types.TransactWriteItem, int, error) {
			list, next := page(from)
			for _, row := range list {
				if !run.Owns(row) {
					continue
				}
				if err := j.stage(ctx, run, row, row); err != nil {
					return nil, 0, err
				}
			}
			return nil, next, nil
		})
	}
	loop := singleton.Loop[string]{
		Key:    func(row string) string { return row },
		Handle: func(ctx context.Context, row, key string) error { return j.stage(ctx, run, row, key) },
		Shared: true,
	}
	if j.loop == loopOverKeys {
		loop.List = func(_ context.Context, after string) ([]string, bool, error) {
			list, next := page(slices.Index(rows, after) + 1)
			return list, next > 0, nil
		}
	} else {
		loop.ListPage = func(_ context.Context, token string) ([]string, string, error) {
			from, _ := strconv.Atoi(token)
			list, next := page(from)
			if next == 0 {
				return list, "", nil
			}
			return list, strconv.Itoa(next), nil
		}
	}
	return singleton.Items(ctx, run, loop)
}

func (j *stagingJob) stage(ctx context.Context, run *singleton.Run, row, idempotencyKey string) (err error) {
	step := row[len(row)-1:]
	if !wait.For(ctx, j.rowTakes) {
		return context.Cause(ctx)
	}
	if err := j.reach(step); err != nil {
		return err
	}
	j.locked(func() {
		area := j.staging[stagingArea{run.Tick, run.Partition}]
		switch {
		case slices.Contains(j.invalid, step):
			err = singleton.Skip(errors.New("invalid row"))
		case area == nil:
			err = fmt.Errorf("partition %d has no staging area", run.Partition)
		default:
			area[row] = true
			j.sent[row] = append(j.sent[row], idempotencyKey)
		}
	})
	return err
}

// publish adds up the partitions, so a wrong partition count gives a wrong total.
func (j *stagingJob) publish(run *singleton.Run) error {
	if err := j.reach(stepPublish); err != nil {
		return err
	}
	j.locked(func() {
		p := publication{since: runtest.Since(run), tick: run.Tick}
		for partition := range run.Partitions {
			p.rows += len(j.staging[stagingArea{run.Tick, partition}])
		}
		j.published = append(j.published, p)
	})
	return nil
}

// calls returns the number of calls of the API.
func (j *stagingJob) calls() (n int) {
	j.locked(func() {
		for _, keys := range j.sent {
			n += len(keys)
		}
	})
	return n
}

// audit checks that every row is in its tick's latest publication, and has one idempotency key. An earlier
// publication may lack only the given number of skipped rows for each due time.
func (j *stagingJob) audit(skipped int) {
	j.s.Helper()
	j.mu.Lock()
	defer j.mu.Unlock()
	latest := map[time.Time]publication{}
	for _, p := range j.published {
		all := len(j.rows(p.since, p.tick))
		if p.rows > all || p.rows < all-skipped*all/stagedRows {
			j.s.Errorf("tick %s published %d of %d rows", p.tick, p.rows, all)
		}
		latest[p.tick] = p
	}
	complete := map[string]int{}
	for _, p := range latest {
		if rows := j.rows(p.since, p.tick); p.rows == len(rows) {
			for _, row := range rows {
				complete[row]++
			}
		}
	}
	for _, row := range j.rows(time.Time{}, time.Now()) {
		keys := slices.Compact(slices.Sorted(slices.Values(j.sent[row])))
		if complete[row] != 1 || len(keys) != 1 {
			j.s.Errorf("row %s is in %d complete publications and has %d idempotency keys, want 1 of each", row, complete[row], len(keys))
		}
	}
}
