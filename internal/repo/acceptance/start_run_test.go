package acceptance

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestBackfillOfNewJobIsRejectedWithStart(t *testing.T) {
	withMover(t, movedKinds["long job"], func(m *mover) {
		m.deploy("billing")

		const backfill = "run billing --from 2000-01-02T20:00:00Z --to 2000-01-02T22:00:00Z"
		m.wantRejected(backfill + " --dry-run")
		m.wantRejected(backfill + " --force")
		m.Want(exitOK, m.commandIn(m.wantRejected(backfill), "--start-from"))

		m.finish(simulation.Night.Add(-7 * time.Hour))
	})
}

func TestBackfillOfWaitingJobIsRejectedWithStart(t *testing.T) {
	for _, name := range []string{"long job", "partitions", "adopted partitions"} {
		t.Run(name, func(t *testing.T) {
			withMover(t, movedKinds[name], func(m *mover) {
				m.deploy("billing")
				m.ticks(2)

				m.Want(exitOK, m.commandIn(m.wantRejected("run billing --from 2000-01-02T20:00:00Z"), "--start-from"))

				m.finish(simulation.Night.Add(-7 * time.Hour))
			})
		})
	}
}

func TestTrialBackfillOfNewCalendarDropsNoPeriod(t *testing.T) {
	withMover(t, movedKinds["calendar"], func(m *mover) {
		m.Until(simulation.Night.Add(5*time.Hour + 10*time.Minute))
		m.deploy("billing")

		m.wantRejected("run billing --from 06:00 --to 06:00", "--start-from")
		m.ticks(1)
		m.Want(exitOK, m.commandIn(m.wantRejected("run billing --from 06:00 --to 06:00"), "--start-from"))

		m.finish(simulation.Night)
	})
}

func TestManualRunDoesNotCallStartCompleted(t *testing.T) {
	forMovedKinds(t, func(m *mover) {
		m.deploy("billing")
		m.Want(exitOK, "progress billing --reason new --start-from 01:00")

		for _, ticks := range []string{"--tick 01:00", "--tick 00:00", "--tick 00:00 --dry-run", "--from 00:00 --to 01:00"} {
			out := m.Want(exitFailed, "run billing "+ticks, "after its start", "--force")
			wantAbsent(m.Installation, out.String(), "completed")
		}

		m.finish(cmp.Or(m.kind.oldest, simulation.Night.Add(-time.Hour)))
	})
}

func TestBackfillOfRenamedJobIsRejectedWithOldJob(t *testing.T) {
	withMover(t, movedKinds["calendar"], func(m *mover) {
		m.establish()
		m.rename("invoices")
		m.Pass(20 * time.Minute)

		problem := m.wantRejected("run invoices --from 03:00 --to 03:00 --force")
		m.Want(exitOK, m.commandIn(problem, "--start-from"))

		m.finish(simulation.Night)
	})
}

func TestManualRunOfWaitingJobPrintsStart(t *testing.T) {
	forMovedKinds(t, func(m *mover) {
		m.establish()
		m.rename("invoices")
		m.ticks(1)

		began := time.Now()
		m.Want(exitFailed, "run invoices --tick 05:00", "--start-from")
		m.Want(exitFailed, "run invoices", "--start-from")
		out := m.Want(exitFailed, "run invoices --tick now")
		if took := time.Since(began); took > 2*time.Minute {
			m.Errorf("the commands took %s", took)
		}
		m.Want(exitOK, m.commandIn(out.String(), "--start-from"))

		m.finish(simulation.Night)
	})
}

func TestManualRunCompletesWaitingTickIfHandlerNoLongerAsks(t *testing.T) {
	forMovedKinds(t, func(m *mover) {
		m.Until(simulation.Night.Add(80 * time.Minute)) // too late for a new calendar
		m.deploy("billing")
		m.ticks(1)

		m.kind.work = func(*mover, context.Context, *singleton.Run) error { return nil }

		m.Want(exitOK, "run billing --tick now")
	})
}

func TestOtherRecoveryCommandsPointToStart(t *testing.T) {
	forMovedKinds(t, func(m *mover) {
		m.establish()
		m.rename("invoices")
		m.ticks(1)

		m.Want(exitOK, "run --due", "waiting for its start")
		m.Want(exitOK, "resume invoices", "waiting for its start")
		forced := m.Want(exitFailed, "run invoices --tick 05:00 --force").String()
		wantAbsent(m.Installation, forced, "--resume", "run solotick why")
		m.Want(exitOK, m.commandIn(forced, "--start-from"))

		m.finish(simulation.Night)
	})
}

func TestOldTickGivesRenamedCalendarNoStart(t *testing.T) {
	for name, spec := range map[string]string{"catch-up job": "{}", "long job": longMoved} {
		t.Run(name, func(t *testing.T) {
			kind := movedKinds["calendar"]
			kind.spec = spec
			withMover(t, kind, func(m *mover) {
				m.establish()
				m.rename("invoices")

				m.Want(exitFailed, "run invoices --tick 2000-01-02T02:00:00Z --force")
				m.ticks(1)
				m.Want(exitOK, m.commandIn(m.Shell("why invoices").Stdout, "--start-from billing"))

				m.finish(simulation.Night)
			})
		})
	}
}
