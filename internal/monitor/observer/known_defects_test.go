package observer_test

// Each test in this file asserts a wrong result that the manual admits. If it fails because the result
// is now right, make it an ordinary test, and remove its sentence from the manual.

import (
	"slices"
	"testing"
)

// TestMissedTickProperties/1798871077 found this. The rerun has no interval start, so it looks like the first run.
//
// limits.md: a forced rerun by direct invocation can hide the ticks that were missed before it.
func TestKnownDefectDirectRerunHidesFirstFailure(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-30 * second)
		j := f.adopt("cron(0/5 * * * ? *)")
		f.held = true
		f.fire(j, 5*minute, errExport)
		f.fire(j, 10*minute, nil)
		f.runManually(j, night, true, nil)

		slices.Reverse(f.Held)
		f.flush()

		until(14 * minute)
		f.check()
		f.wantMissed(j) // the right result has the tick 5m0s
	})
}
