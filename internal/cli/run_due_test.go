package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// newLateWorld has daily jobs that completed yesterday's tick, and have missed today's tick two hours ago.
func newLateWorld(t *testing.T, names ...string) (_ *world, tick time.Time) {
	t.Helper()
	tick = time.Now().UTC().Truncate(time.Hour).Add(-2 * time.Hour)
	var specs []job.Spec
	for _, name := range names {
		specs = append(specs, job.Spec{Name: name, Schedule: fmt.Sprintf("cron(0 %d * * ? *)", tick.Hour()), Lease: 3 * time.Second, Timeout: 10 * time.Second})
	}
	w := newWorld(t, specs...)
	w.Manifest.Jobs = w.Manifest.Jobs[2:]
	for _, name := range names {
		if _, err := w.Deliver(t.Context(), name, tick.AddDate(0, 0, -1)); err != nil {
			t.Fatal(err)
		}
		w.backdateLastRun(name, tick.AddDate(0, 0, -1))
	}
	return w, tick
}

func TestRunDueAsksAndRunsOnce(t *testing.T) { inVirtualTime(t, testRunDueAsksAndRunsOnce) }

func testRunDueAsksAndRunsOnce(t *testing.T) {
	w, tick := newLateWorld(t, "audit", "export", "mail")
	w.SetHandler("mail", func(context.Context, *singleton.Run) error { return errors.New("disk full") })
	w.want(exitOK, "pause audit --reason repair")

	w.want(exitCannotRun, "run --due", "paused: it was paused by jane", "export", "2 jobs", "add --yes")
	w.stdin = "n\n"
	w.want(exitFailed, "run --due", "canceled")
	w.stdin = "y\n"
	w.want(exitFailed, "run --due", "disk full", "3 jobs: 1 completed or continuing, 1 failed, 1 not run.")
	w.want(exitOK, "status export --json", `"done_tick": "`+tick.Format(time.RFC3339))
	w.want(exitOK, "history export", "operator: run", "--due")

	w.stdin = ""
	w.want(exitOK, "run --due", "attempted", "Nothing to run.")
	if strings.Contains(w.out, "export") {
		t.Errorf("a job without a due tick is listed:\n%s", w.out)
	}
	w.want(exitOK, "run --due --json mail", `{"job":"mail","tick":"`+tick.Format(time.RFC3339)+`","not_run":"attempted"`)
}

func TestRunDueReportsRejectedInvocationAndInterrupt(t *testing.T) {
	inVirtualTime(t, testRunDueReportsRejectedInvocationAndInterrupt)
}

func testRunDueReportsRejectedInvocationAndInterrupt(t *testing.T) {
	w, _ := newLateWorld(t, "export")
	w.Deny("Invoke", "AccessDeniedException")
	w.want(exitFailed, "run --due --yes --json", `"outcome":"error"`, "lambda:InvokeFunction")
	w.Deny("Invoke", "")

	ctx, interrupt := context.WithCancel(t.Context())
	w.SetHandler("export", func(ctx context.Context, _ *singleton.Run) error {
		interrupt()
		<-ctx.Done()
		return nil
	})
	var out strings.Builder
	code := Run(ctx, []string{"run", "--due", "--yes"}, Console{Getenv: w.getenv, AWS: w.inMemory, Out: &out, Err: &out})
	if code != exitInterrupt || !strings.Contains(out.String(), "1 job may still be running") {
		t.Errorf("exit code %d: %s", code, &out)
	}
}

func TestRunDueRejectsOtherSelections(t *testing.T) {
	inVirtualTime(t, testRunDueRejectsOtherSelections)
}

func testRunDueRejectsOtherSelections(t *testing.T) {
	w := newWorld(t)
	w.want(exitCannotRun, "run --due --force", "--due", "--force")
	w.want(exitCannotRun, "run --due report --tick now", "--due", "--tick")
	w.want(exitCannotRun, "run --due report --table "+testTable, "--table")
}

func TestStatusPutsWorstJobFirstOnlyInTerminal(t *testing.T) {
	inVirtualTime(t, testStatusPutsWorstJobFirstOnlyInTerminal)
}

func testStatusPutsWorstJobFirstOnlyInTerminal(t *testing.T) {
	w, tick := newLateWorld(t, "audit", "export", "mail")
	if _, err := w.Deliver(t.Context(), "audit", tick); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "pause export --reason repair")
	w.want(exitOK, "status")
	if !strings.HasPrefix(w.out, "JOB     LAST DONE ") || strings.Count(w.out, "\n") != 4 || !strings.HasPrefix(strings.Split(w.out, "\n")[1], "audit") {
		t.Errorf("piped output:\n%s", w.out)
	}
	w.want(exitFailed, "status --check", "1 job: 1 overdue")
	w.want(exitFailed, "status --check --json", `"health": "overdue"`)
	w.want(exitOK, "status --check audit export")
	w.want(exitFailed, "status --check mial --table "+testTable, "1 unknown")

	var out strings.Builder
	code := Run(t.Context(), []string{"status"}, Console{Getenv: w.getenv, AWS: w.inMemory, Out: &out, Err: &out, Width: 100})
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, strings.Join(strings.Fields(line)[:2], " "))
	}
	const want = "JOB HEALTH, mail overdue, export paused, audit healthy, 3 jobs:, For details, solotick why"
	if code != exitOK || strings.Join(got, ", ") != want || !strings.Contains(out.String(), "3 jobs: 1 overdue, 1 paused, 1 healthy.") {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
}

func TestWhySuggestsRunDueForTickWithoutRecord(t *testing.T) {
	inVirtualTime(t, testWhySuggestsRunDueForTickWithoutRecord)
}

func testWhySuggestsRunDueForTickWithoutRecord(t *testing.T) {
	newNightlyReport(t).want(exitFailed, "why report --at yesterday", "outage of the lock table", "  solotick run --due\n")
}

func TestPauseWarnsOfLambdaErrors(t *testing.T) { inVirtualTime(t, testPauseWarnsOfLambdaErrors) }

func testPauseWarnsOfLambdaErrors(t *testing.T) {
	w := newNightlyReport(t)
	w.want(exitCannotRun, "pause --all --reason repair", "Lambda errors")
	for spec, warns := range map[string]bool{`{}`: true, `{"policy":"skip_at_once"}`: false, `{"finishWithin":"1h"}`: false} {
		w.account.Adopted("report", "SOLOTICK_SPEC="+spec)
		if w.want(exitOK, "pause report --replace --reason repair"); strings.Contains(w.out, "Lambda error") != warns {
			t.Errorf("%s: %s", spec, w.out)
		}
	}
}

// backdateLastRun edits a job's lock so that its last run started and ended at the given time.
func (w *world) backdateLastRun(name string, at time.Time) {
	w.Helper()
	key, err := w.Locks.Key(name)
	if err != nil {
		w.Fatal(err)
	}
	item := w.DB.Item(testTable, key)
	record := item["prev"].(*types.AttributeValueMemberM).Value
	record["s"], record["e"] = attribute.Number(at.UnixMilli()), attribute.Number(at.UnixMilli())
	if err := w.DB.Put(testTable, item); err != nil {
		w.Fatal(err)
	}
}
