//go:build compat

package compat

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// calendarReleases have a calendar in each language.
var calendarReleases = releasesFrom("8f07587a")

// Users store the periods' keys, and a lock stores them as cursors and skipped items. A release's own
// tests pin those keys, the bounds and the API, so they run against the current calendars.
func TestCalendarsPassReleasedTests(t *testing.T) {
	for _, release := range toBuild(calendarReleases) {
		source := checkOut(t, release)
		pkg := filepath.Join(source, "lockkit/singleton/period")
		scripts := filepath.Join(source, "integration/runtimes/testdata")
		const cases = "testdata/cases.json"

		t.Run(release+"/Go", func(t *testing.T) {
			tests := compileAgainstLibrary(t, filepath.Join(pkg, "period_test.go"))
			wantOutput(t, "--- PASS: TestEndedPassesSharedCases", output(t, pkg, tests, "-test.v"))
		})

		t.Run(release+"/Python", func(t *testing.T) {
			modules := currentClient(t, "clients/python/solotick")
			wantOutput(t, "passed", output(t, pkg, "env", "PYTHONPATH="+modules, "python3", filepath.Join(scripts, "periods.py"), cases))
		})

		t.Run(release+"/Node.js", func(t *testing.T) {
			modules := currentClient(t, "clients/node")
			wantOutput(t, "passed", output(t, pkg, "env", "NODE_PATH="+modules, "node", filepath.Join(scripts, "periods.cjs"), cases))
		})
	}
}

// finishCalendarUnder fails the second of three days under one layer, and retries the tick under another.
func finishCalendarUnder(t *testing.T, first, second layer) {
	t.Helper()
	j := newPythonJob(t, "days")
	j.env["SOLOTICK_SPEC"] = `{"name": "report", "schedule": "rate(1 day)"}`

	j.deploy(first).MustFail(wrappertest.Tick(1, "2026-11-29", ""), "ConnectionError", "step 2026-11-29")
	j.deploy(second).MustSucceed(wrappertest.Tick(1, "", ""), singleton.Completed)
	j.wantEffects("2026-11-28 2026-11-29 2026-11-30 publish")
}

// compileAgainstLibrary compiles a test file in the current module, and returns the executable's path.
func compileAgainstLibrary(t *testing.T, file string) string {
	t.Helper()
	dir := t.TempDir()
	overlay := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {"released/released_test.go": %q}}`, file), 0o600); err != nil {
		t.Fatal(err)
	}

	executable := filepath.Join(dir, "released.test")
	output(t, library.dir, "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", executable, "./released")
	return executable
}

// currentClient returns a directory from which a client can be imported as solotick.
func currentClient(t *testing.T, client string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "solotick"), os.DirFS(filepath.Join(library.dir, client))); err != nil {
		t.Fatal(err)
	}
	return dir
}

func wantOutput(t *testing.T, want string, got []byte) {
	t.Helper()
	if !bytes.Contains(got, []byte(want)) {
		t.Errorf("the output lacks %q:\n%s", want, got)
	}
}
