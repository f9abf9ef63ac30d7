package cli

import (
	"strings"
	"testing"
)

// A real restart deletes the cursor of a rerun without an ID.
func TestDryRunKeepsCursorOfRerunWithoutID(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		t.Helper()
		l := failedBackfill(t, true)
		resume := l.printedCommand()

		l.want(exitOK, "run ledger --from 2026-01-04 --to 2026-01-05 --force --restart --dry-run", "2 of 2 ticks would run")
		l.want(exitOK, resume+" --dry-run", "2 of 2 ticks would run")
		if strings.Contains(l.out+l.err, "--resume") {
			t.Errorf("the dry run printed a command that starts work:\n%s%s", l.out, l.err)
		}

		l.want(exitOK, resume)
		l.wantIntervals("2-3", "3-4", "4-5")
	})
}
