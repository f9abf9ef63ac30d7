//go:build unix

package cli

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/slow"
)

func TestExecSkipsIfHolderRenews(t *testing.T) {
	w := newWorld(t)
	lease, err := w.Locks.Acquire(t.Context(), "backup", 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer lease.Release(t.Context())

	w.want(75, "--table locks exec backup --skipped 75 -- true", "backup", "skipped")
}

// A supervisor restarts a killed exec while its last heartbeat is still recent.
func TestExecTakesOverFromRunThatJustCrashed(t *testing.T) {
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	w := newWorld(t)
	w.simulateHolder("backup", "gone", 2*time.Second, 0)

	w.want(exitOK, "--table locks exec backup --skipped 75 -- echo second", "second", "`solotick --table locks status backup`")
	if n := strings.Count(w.err, "waiting"); n != 1 {
		t.Errorf("reported the wait %d times: %s", n, w.err)
	}
	if strings.Contains(log.String(), "lock_taken_over") {
		t.Errorf("the CLI logged: %s", &log)
	}
}

func TestNestedExecFailsIfSkippedWorkIsNotDone(t *testing.T) {
	const inner = "--table locks exec inner --tick "
	const earlier, done, open = "2026-12-01T01:00:00Z", "2026-12-01T02:00:00Z", "2026-12-01T03:00:00Z"
	w := newWorld(t)
	w.env["SOLOTICK_RUN"] = "http://127.0.0.1/outer"
	w.want(exitOK, inner+done+" -- true")

	w.want(exitOK, inner+done+" -- false")
	w.want(exitOK, inner+earlier+" -- false")
	w.want(75, inner+done+" --skipped 75 -- false")

	w.want(exitOK, "--table locks pause inner --reason moving")
	w.want(exitFailed, inner+open+" -- true", "moving", "--skipped 0")
	w.want(exitFailed, "--table locks exec inner -- true", "moving")
	w.want(exitOK, inner+open+" --skipped 0 -- false")
	w.want(exitOK, inner+done+" -- false")
}

func TestNestedExecFailsIfHolderRunsItsTick(t *testing.T) {
	slow.SkipIfShort(t)
	const tick = "--tick 2026-12-01T02:00:00Z"
	w := newWorld(t)
	holder, _ := startExec(t, "echo ready; exec sleep 600", strings.Fields(tick+" --lease "+shortLease)...)
	t.Cleanup(func() { _ = holder.Wait() })

	w.want(exitOK, "--table locks exec backup "+tick+" -- false")
	w.env["SOLOTICK_RUN"] = "http://127.0.0.1/outer"
	w.want(exitFailed, "--table locks exec backup "+tick+" -- true", "--skipped 0")
}
