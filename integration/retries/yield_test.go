package retries

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// yieldAfterFirstRow makes row 0 so slow that the loop has no time for row 1.
func (e *export) yieldAfterFirstRow() {
	e.fault = func(row int) error {
		if row == 0 {
			time.Sleep(12 * time.Second)
		}
		return nil
	}
}

// repairAfterYield expects the notice of a retry after a yield, and follows the alert's steps.
func (e *export) repairAfterYield() {
	e.Helper()
	const cause, firstStep = "called its loop again after a yield, and may have cleared finished pages", "First deploy the handler without the retry."

	alert := e.WantMessages("export completed despite an error")
	for _, want := range []string{cause, "\n" + firstStep} {
		if !strings.Contains(alert, want) {
			e.Errorf("the alert lacks %q:\n%s", want, alert)
		}
	}

	status := e.Want(1, "status export --check", cause, firstStep)
	why := e.Want(0, "why export", cause, firstStep)
	reports := alert + status.Stdout + why.Stdout
	for _, untrue := range []string{"RetryAfter", "run twice", "ignored an error", "Nothing to do"} {
		if strings.Contains(reports, untrue) {
			e.Errorf("the reports say %q:\n%s", untrue, reports)
		}
	}

	e.function.Work = e.replaceRows
	e.follow(simulation.Output{Stdout: alert}, "--force")
	e.Pass(20 * time.Minute)

	e.wantRows("012")
	e.Want(0, "status export --check")
}

func TestRetryAfterYieldIsReported(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.yieldAfterFirstRow()
		e.passTick(retried(e.replaceRows))

		e.wantRows("12")
		e.repairAfterYield()
	})
}

func TestRetryAfterLongWaitIsReported(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.deploy(longJob)
		e.failRow(2, 1, singleton.RetryAfter(time.Minute))
		e.passTick(retried(e.replaceRows))

		e.wantRows("2")
		e.repairAfterYield()
	})
}

func TestRetryAfterYieldIsReportedIfKilled(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.deploy(longJob)
		e.yieldAfterFirstRow()
		e.passTick(func(ctx context.Context, run *singleton.Run) error {
			if retried(e.replaceRows)(ctx, run) != nil {
				return simulation.ErrKilled
			}
			return nil
		})

		e.wantRows("12")
		e.repairAfterYield()
	})
}

func TestYieldWithoutRetryIsNotReported(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.deploy(longJob)
		e.yieldAfterFirstRow()
		e.passTick(e.replaceRows)

		e.wantCompleteWithoutAlert()
	})
}

func TestRetryAfterWaitAtFirstRowIsNotReported(t *testing.T) {
	forEachLoop(t, func(e *export) {
		e.deploy(longJob)
		e.failRow(0, 1, singleton.RetryAfter(time.Minute))
		e.passTick(retried(e.replaceRows))

		e.wantCompleteWithoutAlert()
	})
}
