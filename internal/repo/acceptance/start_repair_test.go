package acceptance

// This file follows docs/repairs.md#correct-a-wrong-start.

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestRepairOfLateStart(t *testing.T) {
	withMover(t, movedKinds["long job"], func(m *mover) {
		m.deploy("billing")
		m.Want(exitOK, "progress billing --reason new --start-from 01:00")

		problem := m.wantRejected("progress billing --reason earlier --start-from 2000-01-02T22:00:00Z")
		m.Want(exitOK, strings.NewReplacer("START", "2000-01-02T23:00:00Z", "END", "2000-01-03T01:00:00Z").Replace(quotedCommand(problem)))

		m.finish(simulation.Night.Add(-4 * time.Hour))
	})
}

func TestRepairOfEarlyStart(t *testing.T) {
	withMover(t, movedKinds["long job"], func(m *mover) {
		m.deploy("billing")
		m.Want(exitOK, "progress billing --reason new --start-from 2000-01-01")

		out := m.Want(exitOK, "progress billing --skip --tick 01:00 --reason unwanted")
		m.Want(exitOK, quotedCommand(out.Stdout))

		m.finish(simulation.Night.Add(-time.Hour))
	})
}

func TestRepairOfCopyFromWrongJob(t *testing.T) {
	forMovedKinds(t, func(m *mover) {
		m.establish()
		wrong := m.lock().Job
		m.Want(exitOK, "pause billing --reason maintenance")
		other := &mover{Installation: m.Installation, kind: m.kind, handled: map[time.Time]int{}}
		other.deploy("other")
		m.Want(exitOK, "progress other --reason rename --start-from "+wrong)
		m.Want(exitOK, "pause other --reason repair")

		m.Want(exitOK, "resume billing")
		m.ticks(1)
		m.Want(exitOK, m.commandIn(m.Want(exitFailed, "why billing").Stdout, "--reason restore"))
		m.Must(m.DB.Put("solotick", resetItem(lockItem(m.Installation, other.lock().Job), time.Time{})))
		m.Want(exitOK, "progress other --reason new --start-from 03:00")
		m.Want(exitOK, "resume other")

		m.finish(simulation.Night)
		other.wantRowsOnce(simulation.Night.Add(time.Hour))
	})
}
