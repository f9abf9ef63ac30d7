package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/mattn/go-shellwords"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// printedCommands returns the arguments of each solotick command in the last output.
func (w *world) printedCommands() (all [][]string) {
	for line := range strings.Lines(w.out) {
		if args, is := strings.CutPrefix(line, "  solotick "); is {
			words, err := shellwords.Parse(args)
			if err != nil {
				w.Fatalf("%s: %v", line, err)
			}
			all = append(all, words)
		}
	}
	return all
}

// follow runs a printed command, and confirms it.
func (w *world) follow(args []string) {
	w.Helper()
	if i := slices.Index(args, "..."); i >= 0 {
		args[i] = "checked" // the reason
	}
	w.stdin = "y\n"
	if code := w.solotick(args...); code != exitOK {
		w.Fatalf("%q: exit code %d: %s%s", args, code, w.out, w.err)
	}
	w.stdin = ""
}

// followFlag runs the first printed command that has the flag.
func (w *world) followFlag(flag string) {
	w.Helper()
	all := w.printedCommands()
	i := slices.IndexFunc(all, func(args []string) bool { return slices.Contains(args, flag) })
	if i < 0 {
		w.Fatalf("no command with %s in:\n%s", flag, w.out)
	}
	w.follow(all[i])
}

// looping is the report job with a loop of four pages.
type looping struct {
	*world
	start   time.Time
	badPage int
	pages   []int
}

func newLooping(t *testing.T) *looping {
	t.Helper()
	l := &looping{world: newWorld(t), start: minute().Add(-10 * time.Minute), badPage: -1}
	l.SetHandler("report", l.loop)
	l.want(exitOK, "run report --tick "+l.at(0))
	l.pages = nil
	return l
}

func (l *looping) at(minutes int) string {
	return l.start.Add(time.Duration(minutes) * time.Minute).Format(time.RFC3339)
}

func (l *looping) loop(ctx context.Context, run *singleton.Run) error {
	return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
		if page == l.badPage {
			return nil, 0, errors.New("connection refused")
		}
		l.pages = append(l.pages, page)
		return nil, (page + 1) % 4, nil
	})
}

func (l *looping) wantPages(want ...int) {
	l.Helper()
	if !slices.Equal(l.pages, want) {
		l.Errorf("pages %v, want %v", l.pages, want)
	}
	l.pages = nil
}

// leaveWork fails a tick at its third page. The retry returns before the loop.
func (l *looping) leaveWork(minutes int) {
	l.Helper()
	l.badPage = 2
	l.want(exitFailed, "run report --tick "+l.at(minutes))
	l.SetHandler("report", func(context.Context, *singleton.Run) error { return nil })
	l.want(exitOK, "run report --tick "+l.at(minutes), "work left", `cursor "2"`, "--force")
	l.SetHandler("report", l.loop)
	l.badPage, l.pages = -1, nil
}

func TestWhyPrintsCommandThatDoesOnlyWorkLeft(t *testing.T) {
	inVirtualTime(t, testWhyPrintsCommandThatDoesOnlyWorkLeft)
}

func testWhyPrintsCommandThatDoesOnlyWorkLeft(t *testing.T) {
	l := newLooping(t)
	l.leaveWork(2)
	l.wantWhy(exitFailed, "report --at "+l.at(1), "gap", "work left") // the interval includes that tick
	l.want(exitOK, "run report --tick "+l.at(3))
	l.wantPages(0, 1, 2, 3)
	l.want(exitOK, "status", "work left")
	l.want(exitOK, "status report --json", `"kind": "work_left"`)
	l.solotick("why", "report")
	if l.followFlag("--force"); !strings.Contains(l.out+l.err, "repeats no pages") {
		t.Errorf("the confirmation does not mention the position: %s%s", l.out, l.err)
	}
	l.wantPages(2, 3)
	l.wantWhy(exitOK, "report --at "+l.at(2), "completed", "Nothing to do")
	if l.want(exitOK, "status report"); strings.Contains(l.out, "work left") || strings.Contains(l.out, "not covered") {
		t.Error(l.out)
	}
}

func TestRestartIgnoresKeptPosition(t *testing.T) { inVirtualTime(t, testRestartIgnoresKeptPosition) }

func testRestartIgnoresKeptPosition(t *testing.T) {
	l := newLooping(t)
	l.leaveWork(1)
	l.want(exitOK, "run report --force --yes --restart --tick "+l.at(1))
	l.wantPages(0, 1, 2, 3)
}

func TestBackfillWarnsOfKeptPosition(t *testing.T) { inVirtualTime(t, testBackfillWarnsOfKeptPosition) }

func testBackfillWarnsOfKeptPosition(t *testing.T) {
	l := newLooping(t)
	l.leaveWork(1)
	if l.want(exitOK, "run report --force --yes --from "+l.at(0)+" --to "+l.at(1)); !strings.Contains(l.err, "--restart") {
		t.Errorf("no warning in: %s", l.err)
	}
	l.wantPages(0, 1, 2, 3, 2, 3)
}

func TestWhyPrintsRangeForMergedTicksWithWorkLeft(t *testing.T) {
	inVirtualTime(t, testWhyPrintsRangeForMergedTicksWithWorkLeft)
}

func testWhyPrintsRangeForMergedTicksWithWorkLeft(t *testing.T) {
	l := newLooping(t)
	for tick := range 5 {
		l.leaveWork(tick + 1)
	}
	l.wantWhy(exitFailed, "report --at "+l.at(1), "gap", "2 ticks", "repeats the pages")
	l.followFlag("--from")
	l.wantPages(0, 1, 2, 3, 0, 1, 2, 3)
	l.wantWhy(exitOK, "report --at "+l.at(1), "completed")
}

func TestWhyReportsIgnoredError(t *testing.T) { inVirtualTime(t, testWhyReportsIgnoredError) }

func testWhyReportsIgnoredError(t *testing.T) {
	l := newLooping(t)
	l.badPage = 2
	l.SetHandler("report", func(ctx context.Context, run *singleton.Run) error {
		_ = l.loop(ctx, run)
		return nil
	})
	l.want(exitFailed, "run report --tick "+l.at(1), "ignored its loop's error", "connection refused")
	l.badPage = -1
	l.want(exitOK, "run report --tick "+l.at(1), "ignored an error", "connection refused")
	l.wantPages(0, 1, 2, 3)
	l.wantWhy(exitOK, "report --at "+l.at(1), "completed", "connection refused", "--force")
	l.followFlag("--force")
	l.wantPages(0, 1, 2, 3)
	l.wantWhy(exitOK, "report --at "+l.at(1), "completed", "Nothing to do")
}

func TestWhyExplainsFinishedLoop(t *testing.T) { inVirtualTime(t, testWhyExplainsFinishedLoop) }

func testWhyExplainsFinishedLoop(t *testing.T) {
	l := newLooping(t)
	l.SetHandler("report", func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(l.loop(ctx, run), errors.New("upload failed"))
	})
	l.want(exitFailed, "run report --tick "+l.at(1), "upload failed")
	l.want(exitOK, "status report", "only the code after the loop remains")
	if l.wantWhy(exitFailed, "report", "failed", "only the code after the loop remains", "Do not clear"); strings.Contains(l.out, "-cursor") {
		t.Errorf("why suggests a cursor edit:\n%s", l.out)
	}
}

func TestWhyPrintsCommandsForRefusedSecondLoop(t *testing.T) {
	inVirtualTime(t, testWhyPrintsCommandsForRefusedSecondLoop)
}

func testWhyPrintsCommandsForRefusedSecondLoop(t *testing.T) {
	for flag, want := range map[string][]int{"--clear-cursor": {0, 1, 2, 3}, "--set-cursor": nil} {
		l := newLooping(t)
		l.SetHandler("report", func(ctx context.Context, run *singleton.Run) error {
			_, _ = l.loop(ctx, run), l.loop(ctx, run)
			return nil
		})
		l.want(exitFailed, "run report --tick "+l.at(1))
		l.wantPages(0, 1, 2, 3)
		l.SetHandler("report", l.loop)
		l.wantWhy(exitFailed, "report", "failed", "second loop")
		l.followFlag(flag)
		l.want(exitOK, "run report --tick "+l.at(1))
		l.wantPages(want...)
	}
}

func TestWhyPrintsCommandsThatMoveProgressOfRenamedJob(t *testing.T) {
	const old, renamed = accounttest.FunctionARN + "report#rule/old", accounttest.FunctionARN + "report#rule/nightly"
	day := func(n int) time.Time { return time.Date(2025, 3, n, 2, 0, 0, 0, time.UTC) }
	stops := func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, "page 2"), errors.New("timeout"))
	}
	for name, c := range map[string]struct {
		lock       string // has an unfinished tick
		partitions int
		done       time.Time
	}{
		"idle":                   {done: day(1)},
		"old job has a cursor":   {lock: old, done: day(1)},
		"old job has partitions": {lock: old, partitions: 2, done: day(2)},
	} {
		runInVirtualTime(t, name, func(t *testing.T) {
			w := newNightlyReport(t)
			w.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin":"1h"}`)
			spec := job.Spec{Name: old, FinishWithin: time.Hour}
			_, err := singleton.Do(t.Context(), w.Locks, spec, events.Tick{Time: day(1)}, func(context.Context, *singleton.Run) error { return nil })
			if spec.Name, spec.Partitions = c.lock, c.partitions; c.lock != "" {
				_, _ = singleton.Do(t.Context(), w.Locks, spec, events.Tick{Time: day(2)}, stops) // the tick stays unfinished
			}
			if err := errors.Join(err, w.History.Watch(t.Context(), renamed, history.Watched{Replaces: old})); err != nil {
				t.Fatal(err)
			}
			w.want(exitFailed, "why report", "replaces that job")
			for _, args := range w.printedCommands() {
				if args[0] == "pause" || slices.Contains(args, "rename") {
					w.follow(args)
				}
			}
			s, err := control.New(w.Locks).Look(t.Context(), renamed)
			if resumes := c.lock == old && c.partitions == 0; err != nil || !s.Tick.Equal(c.done) || (s.Cursor != "") != resumes {
				t.Errorf("the new job has completed %s with cursor %q, error %v", s.Tick, s.Cursor, err)
			}
		})
	}
}

func TestWhyLeadsWithBrokenDeployment(t *testing.T) {
	inVirtualTime(t, testWhyLeadsWithBrokenDeployment)
}

func testWhyLeadsWithBrokenDeployment(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin":"1h"}`) // without the tag
	spec := job.Spec{Name: accounttest.FunctionARN + "report#rule/nightly", FinishWithin: time.Hour}
	_, err := singleton.Do(t.Context(), w.Locks, spec, events.Tick{Time: minute()}, func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, "page 2"), run.Yield())
	})
	w.wantWhy(exitFailed, "report", "blocked", "cannot continue", "solotick scan report")

	w.account.Adopted("mail", `SOLOTICK_SPEC={"finishWithin":"1h","after":"missing"}`)
	spec.Name = accounttest.FunctionARN + "mail"
	_, mailErr := singleton.Do(t.Context(), w.Locks, spec, events.Tick{Time: minute()}, func(context.Context, *singleton.Run) error { return nil })
	w.wantWhy(exitFailed, "mail", "blocked", "missing", "solotick scan mail")
	if err := errors.Join(err, mailErr); err != nil {
		t.Error(err)
	}
}

func TestRunReportsWorkLeftByPartition(t *testing.T) {
	inVirtualTime(t, testRunReportsWorkLeftByPartition)
}

func testRunReportsWorkLeftByPartition(t *testing.T) {
	e := newExport(t, time.Hour, 2)
	e.SetHandler("export", func(ctx context.Context, run *singleton.Run) error {
		if run.Cursor != "" {
			return nil
		}
		return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
			if page == 1 {
				return nil, 0, run.Yield()
			}
			return nil, 1, nil
		})
	})
	e.want(exitOK, "run export --tick "+e.at(0), "work left", "partition 0", "repeats all pages")
	e.wantReason(exitFailed, "gap")
}

func TestWhyPrintsCommandForRefusedLoopOfPartition(t *testing.T) {
	inVirtualTime(t, testWhyPrintsCommandForRefusedLoopOfPartition)
}

func testWhyPrintsCommandForRefusedLoopOfPartition(t *testing.T) {
	e := newExport(t, time.Hour, 2)
	loop := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(context.Context, int) ([]types.TransactWriteItem, int, error) { return nil, 0, nil })
	}
	e.SetHandler("export", func(ctx context.Context, run *singleton.Run) error {
		if run.Partition == 1 {
			_ = loop(ctx, run)
		}
		return loop(ctx, run)
	})
	e.want(exitFailed, "run export --tick "+e.at(0))
	e.SetHandler("export", loop)
	e.want(exitFailed, "why export", "Partition 1", "second loop")
	e.followFlag("--set-cursor")
	e.running.Wait()
	e.wantCompleted()
}
