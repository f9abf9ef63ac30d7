package retries

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// closeNotice expects the notice of a restart, and runs the printed command that closes it.
func (e *export) closeNotice() {
	e.Helper()
	alert := e.WantMessages("export completed despite an error")
	for _, want := range []string{"may have run twice", "First deploy the handler without the retry", "Only if work is missing", simulation.ErrDown.Error()} {
		if !strings.Contains(alert, want) {
			e.Errorf("the alert lacks %q:\n%s", want, alert)
		}
	}
	if status := e.Shell("status export --json"); strings.Contains(status.Stdout, "unfinished_incomplete") {
		e.Errorf("the observer has no copy of the notice:\n%s", status)
	}

	e.Want(1, "status export --check", "--close")
	e.follow(e.Shell("why export"), "--close")
	e.Want(0, "status export --check")
}

func TestRestartIsReportedIfRetrySucceeds(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.failRow(1, 1, simulation.ErrDown)
		e.passTick(retried(e.loop))

		e.wantRows("0012")
		e.closeNotice()
	})
}

func TestRestartIsReportedIfEveryAttemptFails(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.failRow(1, 2, simulation.ErrDown)
		e.passTick(retried(e.loop))

		e.wantRows("0012")
		e.closeNotice()
	})
}

func TestRestartIsReportedAfterCommit(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.failRow(1, 1, simulation.ErrDown)
		e.passTick(func(ctx context.Context, run *singleton.Run) error {
			if err := retried(e.loop)(ctx, run); err != nil {
				return err
			}
			return run.Commit(ctx)
		})

		e.wantRows("0012")
		e.closeNotice()
	})
}

func TestRestartIsReportedIfKilledInFirstPage(t *testing.T) {
	forEachLoop(t, func(e *export) {
		faults := map[int]error{2: simulation.ErrDown, 3: simulation.ErrKilled}
		calls := 0
		e.fault = func(int) error {
			calls++
			return faults[calls]
		}
		e.passTick(retried(e.loop))

		e.closeNotice()
	})
}

func TestFailuresAtFirstPageAreNotReported(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.failRow(0, 2, simulation.ErrDown)
		e.passTick(retried(e.loop))

		e.wantCompleteWithoutAlert()
	})
}

func TestAdviceRestoresOutputOfFinishedLoop(t *testing.T) {
	forEachLoop(t, func(e *export) {
		publishErr := simulation.ErrDown
		handler := func(ctx context.Context, run *singleton.Run) error {
			if err := e.replaceRows(ctx, run); err != nil {
				return err
			}
			return publishErr
		}
		e.passTick(retried(handler))
		e.wantRows("")
		e.WantMessages("export is overdue")

		publishErr = nil
		e.function.Work = handler
		e.follow(e.Want(1, "why export", "check its output", "If the output is gone"), "--clear-cursor")
		e.follow(e.Shell("why export"), "run export")

		e.wantRows("012")
		e.Want(0, "status export --check")
	})
}

func TestRestartCommandInErrorRunsWithoutTerminal(t *testing.T) {
	forEachLoop(t, func(e *export) {
		var runErr error
		e.passTick(func(ctx context.Context, run *singleton.Run) error {
			_ = e.replaceRows(ctx, run)
			runErr = e.replaceRows(ctx, run)
			return runErr
		})
		e.wantRows("")

		_, advice, _ := strings.Cut(fmt.Sprint(runErr), "from its first page with: ")
		command, _, _ := strings.Cut(advice, ". If the first loop")
		e.Answers = ""
		e.function.Work = e.replaceRows
		e.follow(simulation.Output{Stdout: command}, "--clear-cursor")
		e.follow(e.Shell("why export"), "run export")

		e.wantRows("012")
	})
}

func TestAdviceForLongJobPutsCursorBeforeRetry(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.deploy(longJob)
		e.passTick(retried(func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(e.loop(ctx, run), simulation.ErrDown)
		}))

		e.Want(1, "why export", "After you correct the handler and the cursor", "If the output is gone")
	})
}
