package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const exportPages = 6

// export is a test job that sets FinishWithin and writes one page per invocation. Its fake observer
// invokes it again in response to events, but never polls.
type export struct {
	*world
	tick         time.Time
	badPage      atomic.Int64 // the page that fails, or -1
	observerDown atomic.Bool
	running      sync.WaitGroup // tracks the invocations that the fake observer starts
	pagesMu      sync.Mutex
	pages        []int
}

func newExport(t *testing.T, within time.Duration, partitions int) *export {
	t.Helper()
	spec := job.Spec{Name: "export", Schedule: "cron(0 4 1 1 ? *)", Lease: 5 * time.Second, Timeout: time.Minute, FinishWithin: within, Partitions: partitions}
	e := &export{world: newWorld(t, spec), tick: minute().Add(-5 * time.Minute)}
	e.badPage.Store(-1)
	e.SetHandler("export", e.work)
	ctx := context.WithoutCancel(t.Context())
	observer := reconcile.New(e.Locks, reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
		input, err := events.Encode(tick, tick.Time)
		e.running.Go(func() { _, _ = e.Invoke(ctx, "f-export", input) }) // the lock records failures
		return err
	}), 10*time.Minute)
	e.OnEvent = func(d events.Detail) {
		if e.observerDown.Load() {
			return
		}
		if err := observer.OnEvent(ctx, reconcile.JobOf(spec), d); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(e.running.Wait)
	return e
}

func (e *export) work(ctx context.Context, run *singleton.Run) error {
	page, err := strconv.Atoi(run.Cursor)
	if err != nil {
		page = run.Partition
	}
	if int64(page) == e.badPage.Load() {
		return errors.New("invalid row")
	}
	e.pagesMu.Lock()
	e.pages = append(e.pages, page)
	e.pagesMu.Unlock()
	if page += run.Partitions; page >= exportPages {
		return nil
	}
	if err := run.Checkpoint(ctx, strconv.Itoa(page)); err != nil {
		return err
	}
	return run.Yield()
}

// want runs a command and checks its exit code and output. It then waits for any job invocations
// that the command triggered.
func (e *export) want(code int, args string, words ...string) {
	e.Helper()
	e.world.want(code, args, words...)
	e.running.Wait()
}

func (e *export) at(minutes int) string {
	return e.tick.Add(time.Duration(minutes) * time.Minute).Format(time.RFC3339)
}

// start runs only the first invocation of the tick.
func (e *export) start() {
	e.Helper()
	e.observerDown.Store(true)
	defer e.observerDown.Store(false)
	if r, err := e.Deliver(e.Context(), "export", e.tick); err != nil || r.Outcome != singleton.Continued {
		e.Fatalf("first invocation: %+v, %v", r, err)
	}
}

func (e *export) status() status.Status {
	e.Helper()
	e.world.want(exitOK, "status export --json")
	var out struct{ Jobs []status.Status }
	if err := json.Unmarshal([]byte(e.out), &out); err != nil {
		e.Fatal(err)
	}
	return out.Jobs[0]
}

func (e *export) wantReason(code int, reason string) {
	e.Helper()
	e.world.want(code, "why export --json", fmt.Sprintf(`"reason": %q`, reason))
}

func (e *export) wantCompleted(pages ...int) {
	e.Helper()
	slices.Sort(e.pages)
	if s := e.status(); s.Chain != nil || s.State != "idle" || s.Done.Before(e.tick) || !slices.Equal(e.pages, pages) {
		e.Errorf("pages = %v, want %v; status: %s", e.pages, pages, e.out)
	}
}

func TestRunFollowsContinuations(t *testing.T) { inVirtualTime(t, testRunFollowsContinuations) }

func testRunFollowsContinuations(t *testing.T) {
	for partitions, invocations := range map[int]int{0: exportPages, 2: exportPages + 2} {
		e := newExport(t, time.Hour, partitions)
		e.want(exitOK, "run export --tick "+e.at(0), "completed")
		e.wantCompleted(0, 1, 2, 3, 4, 5)
		total := fmt.Sprint(invocations, " invocations")
		e.want(exitOK, "why export --at "+e.at(0), "summed over "+total)
		e.want(exitOK, "history export --limit 2", total)
		e.want(exitOK, "history export --invocations --to "+e.at(0))
		if rows := strings.Count(e.out, " continued "); rows != invocations-1 {
			t.Errorf("%d continued rows, want %d", rows, invocations-1)
		}
		e.want(exitFailed, "run export --json --tick "+e.at(0), `"outcome":"duplicate"`)
	}
}

// The wrapper survives a crash of the runtime, and records the crash as a failed run.
func TestRunWaitsAfterRuntimeExits(t *testing.T) { inVirtualTime(t, testRunWaitsAfterRuntimeExits) }

func testRunWaitsAfterRuntimeExits(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		e := newExport(t, time.Hour, partitions)
		var crashed atomic.Bool
		e.SetHandler("export", func(ctx context.Context, run *singleton.Run) error {
			err := e.work(ctx, run)
			if crashed.CompareAndSwap(false, true) {
				return errors.New("the runtime exited: signal: killed")
			}
			return err
		})
		observe := e.OnEvent
		e.OnEvent = func(d events.Detail) {
			if ended, is := d.(events.RunEnded); is && ended.Outcome == string(singleton.Failed) {
				e.running.Go(func() {
					time.Sleep(500 * time.Millisecond) // lets the command read the failed run from the lock
					observe(d)
				})
				return
			}
			observe(d)
		}
		e.want(exitOK, "run export --tick "+e.at(0), "completed")
		e.wantCompleted(0, 1, 2, 3, 4, 5)
	}
}

func TestRunFinishesEarlierTickFirst(t *testing.T) { inVirtualTime(t, testRunFinishesEarlierTickFirst) }

func testRunFinishesEarlierTickFirst(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		e := newExport(t, time.Hour, partitions)
		e.start()
		e.want(exitFailed, "why export --at "+e.at(1), "earlier tick")
		e.want(exitOK, "run export --json --tick "+e.at(1), `"outcome":"completed"`)
		e.wantCompleted(0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5)
	}
}

func TestControlsSuspendAndResumeTick(t *testing.T) {
	inVirtualTime(t, testControlsSuspendAndResumeTick)
}

func testControlsSuspendAndResumeTick(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		for command, state := range map[string]string{"stop export --yes": "stopped", "pause export --reason x": "paused"} {
			e := newExport(t, time.Hour, partitions)
			e.start()
			if s := e.status(); s.State != "continuing" || s.Chain.Invocations != 1 || !s.Chain.Tick.Equal(e.tick) || s.Overdue || len(s.Partitions) != partitions {
				t.Errorf("status: %s", e.out)
			}
			e.wantReason(exitOK, "continued")
			e.want(exitOK, command)
			if s := e.status(); string(s.State) != state || s.Chain.Invocations != 1 {
				t.Errorf("after %s: %s", command, e.out)
			}
			e.wantReason(exitFailed, state)
			e.want(exitFailed, "why export", "solotick resume export")
			e.want(exitOK, "resume export")
			e.wantCompleted(0, 1, 2, 3, 4, 5)
		}
	}
}

func TestTickIsOverdueAfterFinishWithin(t *testing.T) {
	inVirtualTime(t, testTickIsOverdueAfterFinishWithin)
}

func testTickIsOverdueAfterFinishWithin(t *testing.T) {
	e := newExport(t, time.Second, 0)
	e.observerDown.Store(true)
	e.want(exitFailed, "run export --json --tick "+e.at(0), `"outcome":"overdue"`)
	before := e.status()
	if !before.Overdue || before.State != "overdue" {
		t.Errorf("status: %s", e.out)
	}
	e.want(exitOK, "resume export")
	if after := e.status(); !after.Chain.Deadline.After(before.Chain.Deadline) {
		t.Errorf("resume did not extend the deadline %s: %s", before.Chain.Deadline, e.out)
	}
}

// failedPartition returns a job in which partition 1 has written page 1 and failed at page 3.
func failedPartition(t *testing.T) *export {
	t.Helper()
	e := newExport(t, time.Hour, 2)
	e.badPage.Store(3)
	e.want(exitFailed, "run export --tick "+e.at(0), "partition 1", "invalid row")
	return e
}

func TestCommandsReportFailedPartition(t *testing.T) {
	e := failedPartition(t)
	e.want(exitOK, "status", "1 of 2 done", "1 failed")
	e.want(exitOK, "status export", "partition 1", "invalid row", "next attempt", "time left")
	e.want(exitOK, "--table locks status export", "1 failed")
	e.want(exitOK, "history export", "partition 1", "invalid row", "1 of 2 partitions done")
	e.want(exitFailed, "why export", "partition 1", "--partition 1 --set-cursor")
	e.wantReason(exitFailed, "failed")
	e.want(exitCannotRun, "exec export -- true", "partitions")
	e.want(exitFailed, "run export", "partitions")
	for args, value := range map[string]string{
		"--clear-cursor": "--partition", "--clear-cursor --partition 2": "between 0 and 1", "--clear-cursor --partition 0": "done", "--skip --partition 1": "--skip",
	} {
		e.want(exitCannotRun, "progress export --reason x --yes "+args, value)
	}
	e.badPage.Store(-1)
	e.want(exitOK, "run export --tick "+e.at(0)) // the earlier failure must not make this command fail
	e.wantCompleted(0, 1, 2, 3, 4, 5)
	e.want(exitOK, "exec export -- true")
}

func TestProgressEditsOpenTick(t *testing.T) { inVirtualTime(t, testProgressEditsOpenTick) }

func testProgressEditsOpenTick(t *testing.T) {
	for edit, pages := range map[string][]int{
		"--partition 1 --set-cursor 5": {0, 1, 2, 4, 5}, "--partition 1 --clear-cursor": {0, 1, 1, 2, 3, 4, 5}, "--skip": {0, 1, 2, 4},
	} {
		e := failedPartition(t)
		e.badPage.Store(-1)
		e.want(exitOK, "progress export --reason ticket-7 --yes "+edit)
		e.wantCompleted(pages...)
		e.world.want(exitOK, "history export", "ticket-7")
	}
}

func TestWhyAfterSettingsAreRemoved(t *testing.T) { inVirtualTime(t, testWhyAfterSettingsAreRemoved) }

func testWhyAfterSettingsAreRemoved(t *testing.T) {
	for partitions, reason := range map[int]string{0: "out_of_time", 2: "blocked"} {
		e := newExport(t, time.Hour, partitions)
		e.start()
		spec := &e.Manifest.Jobs[len(e.Manifest.Jobs)-1].Spec
		spec.FinishWithin, spec.Partitions = 0, 0
		e.wantReason(exitFailed, reason)
	}
}

func TestReleaseFreesDeadPartition(t *testing.T) { inVirtualTime(t, testReleaseFreesDeadPartition) }

func testReleaseFreesDeadPartition(t *testing.T) {
	e := newExport(t, time.Hour, 2)
	e.start()
	e.simulateHolder(job.PartitionLock("export", 1), "host", time.Hour, 2*time.Hour)
	e.wantReason(exitFailed, "dead_holder")
	e.want(exitCannotRun, "release export --reason x --yes", "--partition")
	e.want(exitCannotRun, "progress export --partition 1 --clear-cursor --reason x --yes", "solotick release export", "--partition 1")
	e.want(exitOK, "release export --partition 1 --reason x --yes")
	e.wantCompleted(0, 1, 2, 3, 4, 5)
}

func TestSkipTakesOverDeadPartition(t *testing.T) { inVirtualTime(t, testSkipTakesOverDeadPartition) }

func testSkipTakesOverDeadPartition(t *testing.T) {
	e := newExport(t, time.Hour, 2)
	e.start()
	e.simulateHolder(job.PartitionLock("export", 1), "host", time.Second, time.Hour)
	e.want(exitOK, "progress export --skip --reason x --yes")
	e.wantCompleted()
}
