//go:build adoption

package adoption

import (
	"os"
	"path/filepath"
	"strings"
	"time"
)

// wantSummaryAfterLedger tests the Python job "summary", which was just deployed to run after the Go
// job "ledger".
func (a account) wantSummaryAfterLedger() {
	a.Helper()
	runs, closed := filepath.Join(a.dir, "summary"), filepath.Join(a.dir, "ledger-closed")
	a.check(os.WriteFile(runs, nil, 0o600))
	a.want(0, "scan summary", " job ")

	a.check(os.WriteFile(closed, nil, 0o600))
	failed := a.tick("ledger", "id")
	a.invoke("ledger", failed, true)
	a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false)
	a.want(0, "status summary", "ledger")
	a.want(2, "run summary --tick "+failed["time"].(string))
	a.check(os.Remove(closed))

	want := ""
	for range 2 {
		tick := a.runLedger()
		want += tick + " after " + tick + "\n"
		for deadline := time.Now().Add(3 * time.Minute); !a.completed("summary", tick); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				a.Fatalf("summary did not complete %s: %s", tick, a.solotick(0, "history", "summary"))
			}
		}
	}
	if got := read(a.T, runs); got != want {
		a.Errorf("got runs:\n%swant:\n%s", got, want)
	}
}

func (a account) completed(function, tick string) bool {
	a.Helper()
	return strings.Contains(a.solotick(0, "status", function, "--json"), `"done_tick": "`+tick+`"`)
}

// runLedger delivers a new tick twice to the job that uses solotick.Start, and returns the tick.
func (a account) runLedger() string {
	a.Helper()
	tick := a.tick("ledger", "id")
	a.invoke("ledger", tick, false)
	a.invoke("ledger", tick, false)
	return tick["time"].(string)
}
