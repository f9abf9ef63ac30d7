package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// billing is a test job that processes three rows. It fails at row-b until the test sets the fixed
// field.
type billing struct {
	*world
	tick    time.Time // the tick that is stuck
	fixed   bool
	charged []string
}

func stuckBilling(t *testing.T) *billing {
	t.Helper()
	b := &billing{world: newWorld(t), tick: minute().Add(-5 * time.Minute)}
	b.want(exitOK, "run report --tick "+b.at(-1))
	b.SetHandler("report", func(ctx context.Context, run *singleton.Run) error {
		for _, row := range []string{"row-a", "row-b", "row-c"} {
			if row <= run.Cursor || !runtest.Since(run).Before(b.tick) {
				continue
			}
			if row == "row-b" && !b.fixed {
				return errors.New("invalid card")
			}
			if err := run.Checkpoint(ctx, row); err != nil {
				return err
			}
			b.charged = append(b.charged, row)
		}
		return nil
	})
	b.want(exitFailed, "run report --tick "+b.at(0))
	b.want(exitFailed, "run report --tick "+b.at(1))
	return b
}

func (b *billing) at(minutes int) string {
	return b.tick.Add(time.Duration(minutes) * time.Minute).Format(time.RFC3339)
}

func (b *billing) wantCharged(rows ...string) {
	b.Helper()
	if !slices.Equal(b.charged, rows) {
		b.Errorf("charged %v, want %v", b.charged, rows)
	}
}

func TestStatusAndWhyShowTheCursor(t *testing.T) { inVirtualTime(t, testStatusAndWhyShowTheCursor) }

func testStatusAndWhyShowTheCursor(t *testing.T) {
	b := stuckBilling(t)
	b.want(exitOK, "status", "row-a")
	b.want(exitOK, "status report", "row-a")
	b.want(exitOK, "status report --json", `"cursor": "row-a"`, `"cursor_tick": "`+b.at(0))
	b.want(exitFailed, "why report --json", `"reason": "failed"`, `"cursor": "row-a"`, `"cursor_tick": "`+b.at(0))
	b.want(exitFailed, "why report", "invalid card", "row-a", "solotick progress report --set-cursor")
}

func TestProgressSetCursorPassesBadRow(t *testing.T) {
	inVirtualTime(t, testProgressSetCursorPassesBadRow)
}

func testProgressSetCursorPassesBadRow(t *testing.T) {
	b := stuckBilling(t)
	b.want(exitOK, "progress report --set-cursor row-b --reason ticket-7 --yes", "row-a", "row-b")
	b.want(exitOK, "run report --tick "+b.at(2))
	b.wantCharged("row-a", "row-c")
	b.want(exitOK, "history report", "set_cursor", "jane", "ticket-7")
}

func TestProgressClearCursorWarnsAndRepeatsPages(t *testing.T) {
	inVirtualTime(t, testProgressClearCursorWarnsAndRepeatsPages)
}

func testProgressClearCursorWarnsAndRepeatsPages(t *testing.T) {
	b := stuckBilling(t)
	b.want(exitCannotRun, "progress report --clear-cursor --reason x", "repeat", "--yes")
	b.want(exitOK, "progress report --clear-cursor --reason x --yes", "repeat", "row-a")
	b.want(exitOK, "progress report --clear-cursor --reason x --json", `"changed": false`)
	b.fixed = true
	b.want(exitOK, "run report --tick "+b.at(2))
	b.wantCharged("row-a", "row-a", "row-b", "row-c")
}

func TestProgressSkipRecordsGapUntilRerun(t *testing.T) {
	for name, target := range map[string]string{"stack": "", "table": "--table locks "} {
		runInVirtualTime(t, name, func(t *testing.T) {
			b := stuckBilling(t)
			why := "why report --json --at " + b.at(0)
			b.want(exitOK, target+"progress report --skip --reason ticket-7 --yes")
			b.want(exitOK, "history report --json", `"control": "skip"`, "ticket-7", `"from": "`+b.at(-1), `"to": "`+b.at(0))
			b.want(exitFailed, why, `"reason": "gap"`, "ticket-7")
			b.want(exitOK, "run report --tick "+b.at(2))
			b.wantCharged("row-a")
			b.want(exitFailed, why, `"reason": "gap"`, "ticket-7")

			b.fixed = true
			b.want(exitOK, "run report --force --yes --tick "+b.at(0))
			b.wantCharged("row-a", "row-a", "row-b", "row-c")
			b.want(exitOK, why, `"reason": "completed"`)
		})
	}
}

func TestProgressStartFromContinuesRenamedJob(t *testing.T) {
	inVirtualTime(t, testProgressStartFromContinuesRenamedJob)
}

func testProgressStartFromContinuesRenamedJob(t *testing.T) {
	b := stuckBilling(t)
	b.fixed = true
	b.SetHandler("sweeper", b.handlers["f-report"])
	b.want(exitOK, "progress sweeper --start-from report --reason rename --yes")
	b.want(exitOK, "run sweeper --json --tick "+b.at(0), `"since":"`+b.at(-1))
	b.wantCharged("row-a", "row-b", "row-c")
	b.want(exitCannotRun, "progress sweeper --start-from report --reason rename --yes", "already has progress")
}

func TestProgressRejectsInvalidEdits(t *testing.T) { inVirtualTime(t, testProgressRejectsInvalidEdits) }

func testProgressRejectsInvalidEdits(t *testing.T) {
	b := stuckBilling(t)
	const progress = "progress --reason x --yes "
	for args, value := range map[string]string{
		"report":                                          "--set-cursor",
		"report --skip --reason=":                         "--reason",
		"report --skip --clear-cursor":                    "--clear-cursor",
		"report --clear-cursor --tick now":                "--tick",
		"report --skip --tick 2999-01-01T00:00Z":          "2999",
		"report --skip --tick " + b.at(-2):                b.at(-2),
		"report --set-cursor " + strings.Repeat("x", 513): "513",
		"sweeper --skip":                                  "--tick",
		"sweeper --start-from missing":                    `"missing"`,
	} {
		b.want(exitCannotRun, progress+args, value)
	}
	b.simulateHolder("report", "host", time.Hour, 0)
	b.want(exitCannotRun, progress+"report --skip", "solotick stop report")
	b.BackdateHeartbeat("report", 2*time.Hour)
	b.want(exitCannotRun, progress+"report --skip", "solotick release report")
	b.want(exitOK, "status report --json", `"cursor": "row-a"`, `"done_tick": "`+b.at(-1))
}

func TestWhyLeadsWithLastFailure(t *testing.T) {
	yearly := nightly
	yearly.Schedule = "cron(0 4 1 1 ? *)"
	for name, before := range map[string]time.Duration{"first run": 0, "after a completed tick": time.Minute} {
		runInVirtualTime(t, name, func(t *testing.T) {
			w := newWorld(t, yearly)
			if before > 0 {
				w.want(exitOK, "run nightly --tick "+minute().Add(-before).Format(time.RFC3339))
			}
			w.SetHandler("nightly", func(context.Context, *singleton.Run) error { return errors.New("disk full") })
			w.want(exitFailed, "run nightly --tick now")
			w.want(exitFailed, "why nightly")
			if first, _, _ := strings.Cut(w.out, "\n"); !strings.Contains(first, "disk full") {
				t.Errorf("the error is not on the first line: %s", w.out)
			}
		})
	}
}
