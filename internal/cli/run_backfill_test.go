package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const ledgerPages = 3

// ledger is a nightly test job that writes one page per invocation. Its ticks are days in January
// 2026. Its fake observer invokes it in response to events.
type ledger struct {
	*world
	spec     job.Spec
	observer *reconcile.Reconciler
	muted    atomic.Bool    // the observer receives no events
	running  sync.WaitGroup // the observer's and the schedule's invocations

	// before, if set, is called before each page, and can make the run fail.
	before func(day, page int) error
	// withoutID removes the rerun ID from each event, to force a tick as a direct invocation does.
	withoutID bool

	writesMu sync.Mutex
	writes   []string // such as "2-3:0" for page 0 of the interval from January 2 to January 3
}

func january(day int) time.Time { return time.Date(2026, 1, day, 3, 0, 0, 0, time.UTC) }

// newLedger returns a job that has completed the given day's tick, or that has never run if the
// day is 0.
func newLedger(t *testing.T, done int, changes ...func(*job.Spec)) *ledger {
	t.Helper()
	spec := job.Spec{Name: "ledger", Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin", Lease: 5 * time.Second, Timeout: time.Minute, FinishWithin: time.Hour}
	for _, change := range changes {
		change(&spec)
	}
	l := &ledger{world: newWorld(t, spec), spec: spec}
	l.cloud.Lambda = l
	ctx := context.WithoutCancel(t.Context())
	l.observer = reconcile.New(l.Locks, reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
		input, err := events.Encode(tick, tick.Time)
		l.running.Go(func() { _, _ = l.Invoke(ctx, "f-ledger", input) }) // the lock records failures
		return err
	}), time.Minute)
	l.OnEvent = func(d events.Detail) {
		if l.muted.Load() {
			return
		}
		if err := l.observer.OnEvent(ctx, reconcile.JobOf(spec), d); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(l.running.Wait)
	if done > 0 {
		l.want(exitOK, fmt.Sprintf("run ledger --tick 2026-01-%02d", done))
	}
	l.SetHandler("ledger", l.work)
	return l
}

func (l *ledger) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	if l.withoutID {
		input = regexp.MustCompile(`,"solotick_rerun":"[^"]*"`).ReplaceAll(input, nil)
	}
	return l.testAccount.Invoke(context.WithoutCancel(ctx), function, input) // Lambda ignores a disconnect
}

func (l *ledger) work(ctx context.Context, run *singleton.Run) error {
	page, _ := strconv.Atoi(run.Cursor) // no cursor means page 0
	if l.before != nil {
		if err := l.before(run.Tick.Day(), page); err != nil {
			return err
		}
	}
	if run.Partition == 0 {
		l.writesMu.Lock()
		l.writes = append(l.writes, fmt.Sprintf("%d-%d:%d", runtest.Since(run).YearDay(), run.Tick.Day(), page))
		l.writesMu.Unlock()
	}
	if page++; page == ledgerPages {
		return nil
	}
	if err := run.Checkpoint(ctx, strconv.Itoa(page)); err != nil {
		return err
	}
	return run.Yield()
}

// at calls do before the first attempt of one page. If do returns an error, the run fails.
func (l *ledger) at(day, page int, do func() error) {
	var once sync.Once
	l.before = func(d, p int) (err error) {
		if d == day && p == page {
			once.Do(func() { err = do() })
		}
		return err
	}
}

// schedule delivers a scheduled tick while a run holds the lock. It requires FinishWithin.
func (l *ledger) schedule(day int) error {
	return l.observer.Check(l.Context(), reconcile.Job{Name: "ledger", FinishWithin: 100 * 365 * 24 * time.Hour}, january(day))
}

// wantIntervals checks that every page of the given intervals was written once, in any order.
func (l *ledger) wantIntervals(intervals ...string) {
	l.Helper()
	l.running.Wait()
	var want []string
	for _, interval := range intervals {
		for page := range ledgerPages {
			want = append(want, fmt.Sprint(interval, ":", page))
		}
	}
	if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(l.writes)), want) {
		l.Errorf("writes = %v, want each page of %v\n%s%s", l.writes, intervals, l.out, l.err)
	}
}

// printedCommand returns the arguments of the command that ends the error output.
func (l *ledger) printedCommand() string {
	l.Helper()
	_, args, found := strings.Cut(l.err, "\n\tsolotick ")
	if !found {
		l.Fatalf("no command in: %s", l.err)
	}
	return args
}

const backfillLedger = "run ledger --from 2026-01-03 --to 2026-01-05 --force"

// failedBackfill returns a job whose backfill has stopped at the second page of its second tick.
func failedBackfill(t *testing.T, withoutID bool) *ledger {
	t.Helper()
	l := newLedger(t, 10)
	l.withoutID = withoutID
	l.at(4, 1, func() error { return errors.New("disk full") })
	l.want(exitFailed, backfillLedger+" --yes", "disk full", "to resume")
	l.withoutID = false

	state, err := control.New(l.Locks).Look(t.Context(), "ledger")
	if err != nil || state.Rerun == nil || (state.Rerun.ID == "") != withoutID {
		t.Fatalf("got the rerun %+v and %v, want one without an ID: %t", state.Rerun, err, withoutID)
	}
	return l
}

func TestBackfillFinishesEveryTick(t *testing.T) {
	slow.SkipIfShort(t)
	for name, change := range map[string]func(*job.Spec){
		"FinishWithin": func(*job.Spec) {},
		"partitions":   func(s *job.Spec) { s.Partitions = 2 },
		"cursor only":  func(s *job.Spec) { s.FinishWithin = 0 },
	} {
		for _, done := range []int{0, 4, 10} {
			runInVirtualTime(t, fmt.Sprint(name, ", completed up to ", done), func(t *testing.T) {
				l := newLedger(t, done, change)
				if done == 0 {
					l.want(exitOK, "progress ledger --reason new --yes --start-from "+january(2).Format(time.RFC3339))
				}
				l.want(exitOK, backfillLedger+" --yes", "3 of 3: 2026-01-05 04:00 CET")
				l.wantIntervals("2-3", "3-4", "4-5")
			})
		}
	}
}

func TestBackfillShowsProgressAndOneResultPerTick(t *testing.T) {
	inVirtualTime(t, testBackfillShowsProgressAndOneResultPerTick)
}

func testBackfillShowsProgressAndOneResultPerTick(t *testing.T) {
	l := newLedger(t, 10)
	l.want(exitOK, backfillLedger+" --yes", `2 invocations; cursor "2"`)
	if l.want(exitOK, backfillLedger+" --yes --json"); strings.Count(l.out, "\n") != 3 || strings.Count(l.out, `{"job":"ledger","tick"`) < 3 {
		t.Errorf("want three results:\n%s", l.out)
	}
	l.wantIntervals("2-3", "3-4", "4-5", "2-3", "3-4", "4-5")
}

func TestLocalRangeOfNewJobStartsAtPreviousTick(t *testing.T) {
	inVirtualTime(t, testLocalRangeOfNewJobStartsAtPreviousTick)
}

func testLocalRangeOfNewJobStartsAtPreviousTick(t *testing.T) {
	l := newLedger(t, 0)
	l.account.Cloud.Stack = "local"
	l.want(exitOK, "--stack local pause ledger --reason test")
	l.want(exitFailed, "--stack local run ledger --from 2026-01-02 --to 2026-01-02", "paused")
	l.want(exitOK, "--stack local resume ledger")
	l.want(exitOK, "--stack local run ledger --from 2026-01-04 --to 2026-01-05", "starts at 2026-01-03 04:00 CET")
	l.wantIntervals("3-4", "4-5")
}

func TestBackfillLetsScheduledTickRunFirst(t *testing.T) {
	inVirtualTime(t, testBackfillLetsScheduledTickRunFirst)
}

func testBackfillLetsScheduledTickRunFirst(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		l := newLedger(t, 10, func(s *job.Spec) { s.Partitions = partitions })
		l.at(4, 1, func() error { return l.schedule(11) })
		l.want(exitOK, backfillLedger+" --yes")
		l.wantIntervals("2-3", "3-4", "4-5", "10-11")
		if slices.Index(l.writes, "10-11:2") > slices.Index(l.writes, "3-4:2") {
			t.Errorf("the rerun did not wait: %v", l.writes)
		}
	}
}

func TestBackfillDoesNotRepeatTicksThatTheScheduleCovers(t *testing.T) {
	inVirtualTime(t, testBackfillDoesNotRepeatTicksThatTheScheduleCovers)
}

func testBackfillDoesNotRepeatTicksThatTheScheduleCovers(t *testing.T) {
	l := newLedger(t, 3)
	l.at(3, 1, func() error { return l.schedule(11) })
	l.want(exitOK, backfillLedger+" --yes", "covered")
	if n := strings.Count(l.err, health.CoverageCaveat); n != 1 {
		t.Errorf("got %d caveats, want 1: %s", n, l.err)
	}
	l.wantIntervals("2-3", "3-11")
}

func TestBackfillRerunsTicksThatCatchUpCutsOff(t *testing.T) {
	inVirtualTime(t, testBackfillRerunsTicksThatCatchUpCutsOff)
}

func testBackfillRerunsTicksThatCatchUpCutsOff(t *testing.T) {
	l := newLedger(t, 3, func(s *job.Spec) { s.CatchUp = 48 * time.Hour })
	l.at(3, 1, func() error { return l.schedule(7) })
	l.want(exitOK, backfillLedger+" --yes")
	l.wantIntervals("2-3", "3-4", "4-5", "5-7")
	if l.want(exitOK, "status ledger --json"); strings.Contains(l.out, `"gap"`) {
		t.Errorf("the gap remains: %s", l.out)
	}
}

func TestBackfillContinuesAfterFailureWithProgress(t *testing.T) {
	inVirtualTime(t, testBackfillContinuesAfterFailureWithProgress)
}

func testBackfillContinuesAfterFailureWithProgress(t *testing.T) {
	l := newLedger(t, 10)
	l.SetHandler("ledger", func(ctx context.Context, run *singleton.Run) error {
		if err := l.work(ctx, run); err != nil {
			return errors.New("connection reset")
		}
		return nil
	})
	l.want(exitOK, "run ledger --tick 2026-01-03 --force --yes", "connection reset", "was completed")
	l.wantIntervals("2-3")
}

func TestPrintedCommandResumesBackfill(t *testing.T) {
	inVirtualTime(t, testPrintedCommandResumesBackfill)
}

func testPrintedCommandResumesBackfill(t *testing.T) {
	for _, withoutID := range []bool{false, true} {
		l := failedBackfill(t, withoutID)
		l.want(exitOK, l.printedCommand())
		l.wantIntervals("2-3", "3-4", "4-5")
	}
}

// The schedule covers the last two ticks between the commands, so the second must not force them.
func TestInterruptedBackfillResumesWithoutRepeats(t *testing.T) {
	inVirtualTime(t, testInterruptedBackfillResumesWithoutRepeats)
}

func testInterruptedBackfillResumesWithoutRepeats(t *testing.T) {
	for _, page := range []int{1, ledgerPages - 1} {
		l := newLedger(t, 3)
		ctx, interrupt := context.WithCancel(t.Context())
		exited := make(chan struct{})
		l.at(3, page, func() error { interrupt(); <-exited; return l.schedule(11) })
		var stderr strings.Builder
		code := Run(ctx, strings.Fields(backfillLedger+" --yes"), Console{Getenv: l.getenv, AWS: l.inMemory, Out: &strings.Builder{}, Err: &stderr})
		close(exited)
		if l.err = stderr.String(); code != exitInterrupt {
			t.Fatalf("exit code %d: %s", code, l.err)
		}
		l.want(exitOK, l.printedCommand())
		l.wantIntervals("2-3", "3-11")
	}
}

func TestUnfinishedRerunIsResumedOrRestarted(t *testing.T) {
	slow.SkipIfShort(t)
	inVirtualTime(t, testUnfinishedRerunIsResumedOrRestarted)
}

func testUnfinishedRerunIsResumedOrRestarted(t *testing.T) {
	for _, c := range []struct {
		flags, answer string
		restarts      bool
	}{{" --yes", "", false}, {" --yes --restart", "", true}, {"", "resume", false}, {"", "restart", true}} {
		l := failedBackfill(t, false)
		if c.answer != "" {
			l.stdin = "y\n" + c.answer + "\n"
		}
		want := []string{"2-3", "3-4", "4-5"}
		if c.restarts {
			l.writes = nil
		}
		l.want(exitOK, backfillLedger+c.flags)
		l.wantIntervals(want...)
	}
	l := failedBackfill(t, true)
	l.writes = nil
	l.want(exitOK, "run ledger --tick 2026-01-04 --force --yes --restart")
	l.wantIntervals("3-4")
}

func TestRerunOfOtherTicksDiscardsUnfinishedRerun(t *testing.T) {
	inVirtualTime(t, testRerunOfOtherTicksDiscardsUnfinishedRerun)
}

func testRerunOfOtherTicksDiscardsUnfinishedRerun(t *testing.T) {
	l := failedBackfill(t, false)
	resume := l.printedCommand()
	l.stdin = "y\nn\n"
	l.want(exitFailed, "run ledger --from 2026-01-02 --to 2026-01-04 --force", "discards", "--tick 2026-01-04T03:00:00Z --force")
	l.stdin = "y\nperhaps\n"
	l.want(exitFailed, backfillLedger, `"perhaps"`)
	l.at(2, 1, func() error { return errors.New("disk full") })
	l.want(exitFailed, "run ledger --tick 2026-01-02 --force --yes", "discards")
	l.want(exitOK, resume, "unfinished rerun of tick 2026-01-02", "discards")
}

func TestBackfillStopsIfAnotherRerunReplacesIt(t *testing.T) {
	inVirtualTime(t, testBackfillStopsIfAnotherRerunReplacesIt)
}

func testBackfillStopsIfAnotherRerunReplacesIt(t *testing.T) {
	l := newLedger(t, 10)
	l.cloud.Lambda = &afterFirst{ledger: l, do: func(ctx context.Context) {
		if _, err := l.Invoke(ctx, "f-ledger", []byte(`{"tick":"2026-01-08T03:00:00Z","force":true,"solotick_rerun":"other"}`)); err != nil {
			t.Error(err)
		}
	}}
	l.want(exitCannotRun, backfillLedger+" --yes", "unfinished rerun of tick 2026-01-08", "to resume")
	if len(l.writes) != 2 {
		t.Errorf("writes = %v, want one page of each rerun", l.writes)
	}
}

// afterFirst calls a function between the command's first invocation and its response.
type afterFirst struct {
	*ledger
	once sync.Once
	do   func(context.Context)
}

func (a *afterFirst) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	defer a.once.Do(func() { a.do(ctx) })
	return a.ledger.Invoke(ctx, function, input)
}

func TestRunRejectsInvalidResumeFlags(t *testing.T) {
	inVirtualTime(t, testRunRejectsInvalidResumeFlags)
}

func testRunRejectsInvalidResumeFlags(t *testing.T) {
	l := newLedger(t, 10)
	for flags, value := range map[string]string{
		"--resume a.0": "--force", "--restart": "--force", "--force --resume a.0 --restart": "--restart", "--force --resume=": "--resume",
		"--force --resume nothing": `"nothing"`, "--force --resume .1": `".1"`, "--force --resume a.-1": `"a.-1"`,
	} {
		l.want(exitCannotRun, "run ledger --tick 2026-01-03 --yes "+flags, value)
	}
	l.wantIntervals()
}

func TestRunWaitsIfFirstInvocationCrashes(t *testing.T) {
	inVirtualTime(t, testRunWaitsIfFirstInvocationCrashes)
}

func testRunWaitsIfFirstInvocationCrashes(t *testing.T) {
	l := newLedger(t, 2, func(s *job.Spec) { s.Lease = time.Second })
	l.cloud.Lambda = crashing{l}
	l.want(exitOK, "run ledger --tick 2026-01-03", "signal: killed", "was completed.")
	l.wantIntervals("2-3")
}

// crashing makes a manual run crash after its first page. The lock keeps a dead holder until the
// observer's next check.
type crashing struct{ *ledger }

func (c crashing) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	c.muted.Store(true)
	out, err := c.ledger.Invoke(ctx, function, input)
	c.muted.Store(false)
	c.simulateHolder("ledger", "crashed", time.Second, time.Minute) //nolint:contextcheck // uses the test's context
	out.FunctionError, out.Payload = "Runtime.ExitError", []byte(`{"errorMessage":"Runtime exited with error: signal: killed"}`)
	return out, errors.Join(err, c.observer.Check(ctx, reconcile.JobOf(c.spec), time.Time{}))
}

func TestSkipOfFirstTickHasNoStart(t *testing.T) { inVirtualTime(t, testSkipOfFirstTickHasNoStart) }

func testSkipOfFirstTickHasNoStart(t *testing.T) {
	l := newLedger(t, 0)
	l.before = func(int, int) error { return errors.New("invalid row") }
	l.want(exitFailed, "run ledger --tick 2026-01-03")
	l.want(exitOK, "progress ledger --skip --reason test --yes", "gap up to 2026-01-03 04:00 CET")
	if l.want(exitOK, "history ledger", "no run covers the time up to 2026-01-03 04:00 CET"); strings.Contains(l.out, "1970") {
		t.Error(l.out)
	}
}
