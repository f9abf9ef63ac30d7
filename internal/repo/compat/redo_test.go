//go:build compat

package compat

import (
	"path/filepath"
	"strings"
	"testing"
)

// singleRerunRelease is the last release without the redo attribute. mixedReruns tests its observer.
const singleRerunRelease = "0fff4b52"

// This test needs python3 and the Git history.
func TestReleaseKeepsRedoList(t *testing.T) {
	source := checkOut(t, singleRerunRelease)
	compileIn(t, source, "build", "-o", "released", "./cmd/solotick")
	releasedCLI := filepath.Join(source, "released")
	releasedLayer := buildLayer(t, singleRerunRelease, source)
	currentCLI := build(t)
	currentLayer := buildLayer(t, "current", library.dir)

	t.Run("CLI", func(t *testing.T) {
		f := newHourlyFunction(t, releasedCLI)
		f.use(currentLayer)
		f.listFailedRerun()
		f.command(0, "status function")
		f.command(0, "why function --at 2026-12-01T04:00:00Z")
		f.wantFailedRerun(currentCLI, true)

		f.run(0, "", forceHour("03"))
		f.run(0, "", forceHour("04"))
		f.wantFailedRerun(currentCLI, false)
		f.wantEffects(listedEffects + " 03/1 03/2 04/1 04/2")
	})

	t.Run("layer rolled back", func(t *testing.T) {
		f := newHourlyFunction(t, currentCLI)
		f.use(currentLayer)
		f.listFailedRerun()

		f.use(releasedLayer)
		f.run(0, "", "--tick 2026-12-01T05:00:00Z")
		f.wantFailedRerun(currentCLI, true)

		// The released layer cannot remove the entry, so the upgrade notes say to close it before the rerun.
		f.command(0, "progress function --close --tick 2026-12-01T03:00:00Z --reason rollback --yes")
		f.run(0, "", forceHour("03"))
		f.run(0, "", forceHour("04"))
		f.wantFailedRerun(currentCLI, false)
		f.wantEffects(listedEffects + " 05/1 05/2 03/1 03/2 04/1 04/2")
	})

	t.Run("layer upgraded", func(t *testing.T) {
		f := newHourlyFunction(t, currentCLI)
		f.use(releasedLayer)
		f.failRerun()

		f.use(currentLayer)
		f.run(0, "", forceHour("04"))
		f.wantFailedRerun(currentCLI, true)
		f.wantEffects(listedEffects)
	})
}

func forceHour(hour string) string { return "--force --yes --tick 2026-12-01T" + hour + ":00:00Z" }

// failRerun completes 03:00 and 04:00. Then a rerun of 03:00 fails after its first page.
func (f *hourlyFunction) failRerun() {
	f.Helper()
	f.run(0, "", "--tick 2026-12-01T03:00:00Z")
	f.run(0, "", "--tick 2026-12-01T04:00:00Z")
	f.run(1, "03/2", forceHour("03"))
}

// listedEffects are the handler's effects after listFailedRerun.
const listedEffects = "03/1 03/2 04/1 04/2 03/1 04/1 04/2"

// listFailedRerun replaces the failed rerun of 03:00 with a rerun of 04:00.
func (f *hourlyFunction) listFailedRerun() {
	f.Helper()
	f.failRerun()
	f.run(0, "", forceHour("04"))
}

// wantFailedRerun checks whether the given CLI lists a failed rerun.
func (f *hourlyFunction) wantFailedRerun(cli string, want bool) {
	f.Helper()
	reader := *f
	reader.cli = cli
	if out := reader.command(0, "status function --json"); strings.Contains(out, `"failed_rerun"`) != want {
		f.Errorf("want a failed rerun in the status: %t; got %s", want, out)
	}
}
